package applications_test

import (
	"net/http"
	"net/url"
	"slices"
	"testing"

	"sojourn/internal/realm"
)

func TestClaimsAndConsent(t *testing.T) {
	f := newFixture(t)
	f.Grants.Clients = map[string]*realm.Client{"grafana": f.stored("grafana")}
	page := f.chief.Get("/applications/claims?name=grafana").Expect(http.StatusOK, "No attribute is mapped", `"sub": "chief"`)
	page.Submit("Add claim", url.Values{"claim": {"sub"}, "source": {"mail"}}).Expect(http.StatusBadRequest, "can set the claim")
	page.Submit("Add claim", url.Values{"claim": {"phone"}, "source": {"telephoneNumber"}}).Expect(http.StatusOK, "Users can change this attribute")
	page = page.Submit("Add claim", url.Values{"claim": {"units"}, "source": {"ou"}, "list": {"true"}}) // the page is stale, and must not drop the first claim
	page.Submit("Remove phone", nil).Expect(http.StatusOK, "The claim phone was removed")
	f.chief.Get(edit).Submit("Save changes", url.Values{"consent": {"true"}}).Expect(http.StatusOK, "Consent page Shown")
	if c := f.stored("grafana"); !slices.Equal(realm.FormatClaimMappings(c.ClaimMappings), []string{"units=ou[]"}) || c.ImpliedConsent {
		t.Errorf("stored: %+v", c)
	}
	f.chief.Get("/applications/claims?name=grafana&for=<nobody>").Expect(http.StatusOK, "There is no user named “<nobody>”")
}

func TestForwardAuthApplication(t *testing.T) {
	f := newFixture(t)
	form := f.chief.Get("/applications/forward-auth/edit")
	form.Submit("Add application", url.Values{"url": {"wiki"}}).Expect(http.StatusBadRequest, "must be a web URL")
	fields := url.Values{"url": {"https://Wiki.example.com"}, "name": {"<b>Wiki"}}
	page := form.Submit("Add application", fields).Expect(http.StatusOK, "<b>Wiki", "realm=/&application=wiki.example.com;", "Browsers do not send it the session cookie")
	form.Submit("Add application", fields).Expect(http.StatusBadRequest, "already exists")
	f.chief.Get(page.Path+"&proxy=caddy&backend=http://app:80").Expect(http.StatusOK, "reverse_proxy http://app:80")

	const editWiki = "/applications/forward-auth/edit?name=wiki.example.com"
	stale := f.chief.Get(editWiki)
	f.chief.Get(editWiki).Submit("Save changes", url.Values{"group": {"ops"}})
	stale.Submit("Save changes", url.Values{"require-mfa": {"true"}}).Expect(http.StatusOK, "Who can use it ops MFA Required")
	f.chief.Get("/applications?search=wiki").Expect(http.StatusOK, "Behind a reverse proxy", "https://Wiki.example.com")
	f.chief.Get("/applications/forward-auth/delete?name=wiki.example.com").Submit("Delete application", nil).Expect(http.StatusOK, "was deleted")
	f.chief.Get(editWiki).Expect(http.StatusNotFound)
}

func TestPathRules(t *testing.T) {
	f := newFixture(t)
	f.chief.Get("/applications/forward-auth/edit").Submit("Add application", url.Values{"url": {"https://wiki.example.com"}, "id": {"wiki"}})
	form := f.chief.Get("/applications/forward-auth/rule?name=wiki")
	form.Submit("Save rule", url.Values{"path": {"/admin/*"}}).Expect(http.StatusBadRequest, "can only restrict access")
	form.Submit("Save rule", url.Values{"path": {"/admin/*"}, "group": {"ops"}, "require-mfa": {"true"}}).Expect(http.StatusOK, "/admin/* ops with MFA")
	form.Submit("Save rule", url.Values{"path": {"/Admin"}, "deny": {"true"}}).Expect(http.StatusBadRequest, "already exists")
	edit := f.chief.Get("/applications/forward-auth/edit?name=wiki")
	edit.Submit("Save changes", url.Values{"policy-set": {"shop"}}).Expect(http.StatusBadRequest, "no policy set")
	edit.Submit("Save changes", url.Values{"name": {"Wiki"}}).Expect(http.StatusOK, "/admin/* ops with MFA")
	page := f.chief.Get("/applications/forward-auth/rule?name=wiki&rule=/admin/*").Submit("Save rule", url.Values{"method": {"POST"}})
	page.Expect(http.StatusOK, "POST /admin/* ops with MFA").Submit("Remove rule", nil).Expect(http.StatusOK, "The rule was removed", "A rule restricts a part")
}
