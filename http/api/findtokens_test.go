package api

import (
	"net/url"
	"testing"

	"sojourn/cts/session"
)

// FuzzFindTokens checks that no surrounding text and no depth of URL encoding hides a session
// token.
func FuzzFindTokens(f *testing.F) {
	token := string(session.NewTokenKeys([]byte("secret"), []byte("mark")).NewToken([16]byte{1}, 7, "01"))
	f.Add("", "", uint8(0))
	f.Add("https://app.example.com/?a=%zz&t", "&b=%", uint8(3))
	f.Add("*AAJTSQACMDEAAlNLABxBQUFBQUFB*", "*AAJTS", uint8(1))
	f.Add("eyJ0eXAiOiJKV1QiLCJraWQiOiJjb29raWUuSFMyNTYuMSJ9.%2", ".signature", uint8(2))
	f.Fuzz(func(t *testing.T, before, after string, depth uint8) {
		text := before + "=" + token + after
		for range depth % 5 {
			text = url.QueryEscape(text)
		}
		found := false
		for kind, candidate := range findTokens(text) {
			found = found || kind == sessionToken && candidate == token
		}
		if !found {
			t.Errorf("the token is not found in %q", text)
		}
	})
}
