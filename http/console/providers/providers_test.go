package providers_test

import (
	"context"
	"fmt"
	"html"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"sojourn/http/api/apitest"
	"sojourn/http/console/consoletest"
	"sojourn/http/console/providers"
	"sojourn/http/console/ui"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
)

const (
	secret = "client-secret-1234"
	markup = `<img src=x onerror="run()">`
)

func newServer(t testing.TB) (*consoletest.Server, *consoletest.Browser) {
	s := consoletest.New(t, consoletest.Config{Screens: []ui.Screen{providers.Screen()}, API: func(c *apitest.Config) {
		c.Admin.CheckProvider = func(_ context.Context, p *realm.IdentityProvider) (bool, error) {
			if issuer, found := strings.CutSuffix(p.Issuer, "/"); found {
				return true, fmt.Errorf("the discovery document has the issuer %q", issuer)
			}
			return false, nil
		}
	}})
	return s, s.SignIn("/", "chief")
}

func addOffice(b *consoletest.Browser, name string) consoletest.Page {
	return b.Get("/providers/add?type=oidc").Submit("Add identity provider", url.Values{
		"name": {name}, "issuer": {"https://idp.example.com"}, "client-id": {"shop"}, "client-secret-file": {secret},
	})
}

func stored(t *testing.T, s *consoletest.Server, name string) *realm.IdentityProvider {
	t.Helper()
	p, err := realm.DecodeIdentityProvider(name, s.Docs.All[apitest.DocumentKey{Kind: realm.KindIdentityProvider, Realm: "/", ID: name}].Body)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestAddAndEdit(t *testing.T) {
	s, b := newServer(t)
	b.Get("/providers").Expect(http.StatusOK, "No identity providers yet")
	added := addOffice(b, "office").Expect(http.StatusOK, "https://login.example.com/am/XUI/return",
		"sojourn providers add office --type oidc --issuer https://idp.example.com --client-id shop --client-secret-file -")
	addOffice(b, "office").Expect(http.StatusBadRequest, "already has an identity provider with this name")

	form := b.Get("/providers/edit?name=office")
	changes := url.Values{"title": {markup}, "allow-domain": {"example.com\r\nexample.org"}, "sync-groups": {"true"}, "map-group": {"IT => admins\nSales => sales"}}
	form.Submit("Save changes", changes).Expect(http.StatusOK, "--allow-domain example.com,example.org --sync-groups=true --map-group 'IT => admins'")
	form.Submit("Save changes", changes).Expect(http.StatusOK, "already has these settings")
	b.Get("/providers/edit?name=office").Submit("Save changes", url.Values{"allow-domain": {""}, "map-group": {"IT => admins"}}).Expect(http.StatusOK, "--unmap-group Sales")
	if p := stored(t, s, "office"); p.Secret != secret || !p.Allowed.IsZero() || !p.Sync.Groups || len(p.Sync.GroupMapping) != 1 {
		t.Errorf("stored %+v", p)
	}
	for _, page := range []consoletest.Page{added, b.Get("/providers"), b.Get("/providers/edit?name=office"), b.Get("/providers/delete?name=office")} {
		if strings.Contains(page.HTML, secret) || strings.Contains(page.HTML, markup) {
			t.Errorf("%s contains the secret or unescaped markup", page.Path)
		}
	}
}

func TestEveryPresetCanBeAddedAndSavedUnchanged(t *testing.T) {
	_, b := newServer(t)
	for _, preset := range []string{"google", "microsoft", "apple", "github", "facebook"} {
		form := b.Get("/providers/add?type=" + preset)
		form.Submit("Add identity provider", url.Values{"client-id": {"1"}}).Expect(http.StatusBadRequest, "is required")
		refused := form.Submit("Add identity provider", url.Values{"client-id": {"1"}, "client-secret-file": {secret}, "allow-domain": {"*"}})
		if refused.Expect(http.StatusBadRequest, "is not a domain", "Enter it again"); strings.Contains(refused.HTML, secret) {
			t.Errorf("the refused form for %s contains the secret", preset)
		}
		refused.Submit("Add identity provider", url.Values{"client-secret-file": {secret}, "allow-domain": {""}}).Expect(http.StatusOK, "was added")
		b.Get("/providers/edit?name="+preset).Submit("Save changes", nil).Expect(http.StatusOK, "already has these settings")
	}
}

func TestWrongIssuerIsShownAtItsField(t *testing.T) {
	_, b := newServer(t)
	addOffice(b, "office").Submit("Check the connection", nil).Expect(http.StatusOK, "has read the discovery document")
	b.Get("/providers/edit?name=office").Submit("Save changes", url.Values{"issuer": {"https://idp.example.com/"}}).
		Expect(http.StatusBadRequest, `Issuer URL The discovery document has the issuer "https://idp.example.com"`)
}

func TestNewIssuerHostWarnsAboutTheSecret(t *testing.T) {
	_, b := newServer(t)
	addOffice(b, "office")
	b.Get("/providers/edit?name=office").Submit("Save changes", url.Values{"issuer": {"https://new.example.com"}}).Expect(http.StatusOK, "set the client secret again")
}

func TestConcurrentChangesConflict(t *testing.T) {
	s, b := newServer(t)
	addOffice(b, "office")
	edit, deletion := b.Get("/providers/edit?name=office"), b.Get("/providers/delete?name=office")
	b.Get("/providers/disable?name=office").Submit("Disable", nil).Expect(http.StatusOK, "is disabled")
	edit.Submit("Save changes", url.Values{"title": {"First"}}).Expect(http.StatusOK, "is disabled")
	if page := edit.Submit("Save changes", url.Values{"title": {"Typed"}}).Expect(http.StatusPreconditionFailed, "Someone else"); !strings.Contains(page.HTML, `value="Typed"`) {
		t.Error("the typed value was lost")
	}
	deletion.Submit("Delete", nil).Expect(http.StatusPreconditionFailed, "Someone else")
	b.Get("/providers/show?name=office").Submit("Enable", nil).Expect(http.StatusOK, "is enabled")
	if p := stored(t, s, "office"); p.Disabled || p.DisplayName() != "First" {
		t.Errorf("stored %+v", p)
	}
}

func TestDeleteNamesDependents(t *testing.T) {
	s, b := newServer(t)
	addOffice(b, "office")
	addOffice(b, "office-eu")
	for name, link := range map[string]string{"ann": "office-1", "bob": "office-eu-1", "chief": "office-2"} {
		s.AddUser("/", name, "administrator", func(user *identity.Identity) { user.Attributes[identity.AttributeLinks] = []string{link} })
	}
	journey := strings.Replace(apitest.Tree, "DataStoreDecisionNode", "SocialProviderHandlerNodeV2", 1)
	s.Docs.PutDocument(t.Context(), realm.Document{Kind: realm.KindTree, Realm: "/", ID: "Social", Body: []byte(journey)}, realm.Precondition{})
	b.Get("/providers/delete?name=office").
		Expect(http.StatusOK, "linked to 2 accounts: ann and chief.", "Your own account is linked", "no longer offer it: Social.").
		Submit("Delete", nil).Expect(http.StatusOK, "office was deleted")
	b.Get("/providers/show?name=office").Expect(http.StatusNotFound)
}

func TestTrialShowsClaimsAsText(t *testing.T) {
	s, b := newServer(t)
	addOffice(b, "office")
	s.Realms["/"].IdentityProviders = realm.IdentityProviders{stored(t, s, "office")}
	state := html.UnescapeString(regexp.MustCompile(`state=([^"]+)`).FindStringSubmatch(b.Get("/providers/test?name=office").HTML)[1])
	page := b.Post("/providers/test?name=office", url.Values{"state": {state}, "code": {markup}}).Expect(http.StatusOK, "sub "+markup, "No account is linked")
	if strings.Contains(page.HTML, markup) {
		t.Error("a claim is not escaped")
	}
	b.Post("/providers/test?name=office", url.Values{"state": {state}, "error": {"denied"}}).Expect(http.StatusOK, "A real login would fail. denied")
	b.Post("/providers/test?name=office", url.Values{"state": {state + "x"}}).Expect(http.StatusBadRequest, "start a new one")
}

func TestRolesFilesAndOutage(t *testing.T) {
	s, b := newServer(t)
	addOffice(b, "office")
	s.SignIn("/", "helper").Get("/providers").Expect(http.StatusForbidden)
	s.SignIn("/alpha", "local").Post("/providers/delete?realm=/&name=office", nil).Expect(http.StatusForbidden)
	s.Service.RealmsDir = "realms"
	for _, path := range []string{"", "/show", "/edit", "/delete", "/disable"} {
		page := b.Get("/providers"+path+"?name=office").Expect(http.StatusOK, "managed from files")
		if regexp.MustCompile(`<button class="(primary|danger)|/providers/(add|edit|delete)\?`).MatchString(page.HTML) {
			t.Errorf("%s offers a change", page.Path)
		}
	}
	s.Docs.FailWith(&unavailable.Error{Reason: "no leader"})
	b.Get("/providers").Expect(http.StatusServiceUnavailable)
}

// BenchmarkList measures the list, which reads no users and no OAuth clients.
func BenchmarkList(b *testing.B) {
	_, browser := newServer(b)
	for i := range 50 {
		addOffice(browser, fmt.Sprint("office", i))
	}
	for b.Loop() {
		browser.Get("/providers")
	}
}

func TestWarnsUntilTheSignInMethodIsOn(t *testing.T) {
	const notOffered = "does not offer identity providers yet"
	s, b := newServer(t)
	addOffice(b, "office").Expect(http.StatusOK, notOffered, "Sign-in methods")
	s.Realms["/"].SignIn[realm.MethodProviders] = realm.Enabled
	if text := b.Get("/providers").Expect(http.StatusOK).Text(); strings.Contains(text, notOffered) {
		t.Errorf("the warning remains: %s", text)
	}
}
