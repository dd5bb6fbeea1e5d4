package e2e

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"sojourn/internal/testenv"
	"sojourn/internal/users/factor/phonetest"
)

// TestSocialLoginAndPushInABrowser signs users in through an identity provider on another site (npm's oidc-provider), and
// with push approval on a phone. The identity provider "club" uses the form_post response mode, as Apple does.
// BROWSER_SCRIPTS names a directory with the packages of .ci/pages.
func TestSocialLoginAndPushInABrowser(t *testing.T) {
	packages := testenv.BrowserScripts(t)
	b := newProxiedCluster(t, "--set", "cookie.secure=true") // browsers treat localhost as a secure origin
	free := httptest.NewServer(nil)
	free.Close()
	const secret = "a secret: 100% + more"
	b.admin(t, secret, "providers", "add", "office", "--title", "Head office", "--issuer", free.URL, "--client-id", "office", "--client-secret-file", "-")
	_, err := b.members[0].client(t).PutIdentityProvider(t.Context(), "/", "oidcConfig", "club",
		fmt.Appendf(nil, `{"issuer":%q,"clientId":"club","clientSecret":%q,"responseMode":"FORM_POST"}`, free.URL, secret))
	must(t, err)
	b.admin(t, "", "journeys", "add", "providers", "provider-registration", "push")
	b.members[0].importJourneys(t, "beside.yaml")
	for _, way := range []string{"click", "keyboard", "phone", "plain"} {
		b.admin(t, phonePassword, "users", "add", way, "--password-stdin")
		b.admin(t, "", "users", "set", way, "mail="+way+"@example.com")
	}

	last := b.startGateway(t)
	broken := httptest.NewServer(http.NotFoundHandler())
	defer broken.Close()
	var phone phonetest.Phone
	hand := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var post phonetest.Request
		value, err := io.ReadAll(r.Body)
		switch {
		case err != nil:
		case r.URL.Path == "/outage":
			err = b.members[0].client(t).PutWebhook(t.Context(), "/", "push", fmt.Appendf(nil, `{"url":%q}`, broken.URL))
		case r.URL.Path == "/mended":
			last = b.startGateway(t)
		case r.URL.Path == "/scan":
			phone, post, err = phonetest.Scan(string(value), "a phone")
		default:
			post, err = phone.Respond(last().ID, last().Message, map[string]any{"challengeResponse": string(value)})
		}
		if err == nil && post.URL != "" {
			_, err = postPhoneRequest(r.Context(), post)
		}
		if err != nil {
			t.Error(err)
			w.WriteHeader(http.StatusInternalServerError)
		}
	}))
	defer hand.Close()
	walk := exec.CommandContext(t.Context(), "node", filepath.Join(packages, "elsewhere.mjs"), b.site+"/am", free.URL, hand.URL, cmp.Or(os.Getenv("WAY"), testenv.ChooseSize("", "click,plain")))
	walk.Stdout, walk.Stderr = t.Output(), t.Output()
	must(t, walk.Run())
}
