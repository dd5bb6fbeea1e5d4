package consoletest

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"net/http"
	"testing"

	"sojourn/http/page"
	"sojourn/internal/realm"
)

// newPages returns the login pages, for realms without links to journeys and without OAuth clients.
func newPages(t testing.TB, api http.Handler) *page.Pages {
	block, err := aes.NewCipher(make([]byte, aes.BlockSize))
	if err != nil {
		t.Fatal(err)
	}
	formCipher, err := cipher.NewGCMWithRandomNonce(block)
	if err != nil {
		t.Fatal(err)
	}
	pages, err := page.New(page.Config{
		API: api, FormCipher: formCipher,
		TreeLinks: func(context.Context, realm.Name) *realm.TreeLinks { return nil },
		Client:    func(context.Context, realm.Name, string) (*realm.Client, error) { return nil, realm.ErrNoDocument },
	})
	if err != nil {
		t.Fatal(err)
	}
	return pages
}
