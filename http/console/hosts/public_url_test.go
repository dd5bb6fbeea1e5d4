package hosts_test

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"testing"

	"sojourn/http/api/apitest"
	"sojourn/http/console/consoletest"
	"sojourn/http/console/hosts"
	"sojourn/http/console/ui"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

func newServer(t *testing.T, edit func(*apitest.Config)) (*consoletest.Server, *consoletest.Browser) {
	t.Helper()
	s := consoletest.New(t, consoletest.Config{Screens: []ui.Screen{hosts.PublicURLScreen(), hosts.DirectoryScreen()}, API: edit})
	return s, s.SignIn("/", "chief")
}

func expectStored(t *testing.T, s *consoletest.Server, kind realm.DocumentKind, r realm.Name, want string) {
	t.Helper()
	if d, _ := s.Service.Document(t.Context(), kind, r, realm.DocumentDefault); string(d.Body) != want {
		t.Fatalf("the store has %s, want %s", d.Body, want)
	}
}

func TestAnotherPublicURLMustPassTheTestAndBeAcknowledged(t *testing.T) {
	s, b := newServer(t, func(c *apitest.Config) {
		c.Admin.ProbeURL = func(_ context.Context, origin string) error {
			return map[string]error{"https://lgoin.example.com": errors.New("no such host")}[origin]
		}
	})
	typo := url.Values{"url": {"https://lgoin.example.com"}}
	b.Get("/public-url").Submit("Test", typo).Expect(http.StatusBadGateway, "no such host")
	b.Get("/public-url").Submit("Save", typo).Expect(http.StatusBadRequest, "no such host")
	other := url.Values{"url": {"https://login.example.com"}}
	b.Get("/public-url").Submit("Test", other).Expect(http.StatusOK, "leads to this cluster")
	warning := b.Get("/public-url").Submit("Save", other).Expect(http.StatusBadRequest, "You are using")
	warning.Submit("Save", url.Values{"url": {"https://id.example.com"}, "acknowledged": {"true"}}).Expect(http.StatusBadRequest, "must use https://id.example.com")
	expectStored(t, s, realm.KindPublicURL, realm.Root, "")
	warning.Submit("Save", url.Values{"acknowledged": {"true"}}).Expect(http.StatusOK, "was saved")
	expectStored(t, s, realm.KindPublicURL, realm.Root, `{"url":"https://login.example.com"}`)
}

func TestPublicURLOfTheConfigurationFileIsReadOnly(t *testing.T) {
	_, b := newServer(t, func(c *apitest.Config) {
		c.Ops.Setup = func(context.Context) (wire.Setup, error) {
			return wire.Setup{InFile: wire.SetupInFile{PublicURL: true}}, nil
		}
	})
	b.Get("/public-url").Expect(http.StatusOK, "configuration file sets http.publicURL")
}
