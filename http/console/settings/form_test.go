package settings_test

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"sojourn/http/api/apitest"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
	"sojourn/internal/testenv"
)

const sessions = "/settings/topic?name=sessions"

func TestIndex(t *testing.T) {
	s, chief := newServer(t)
	if text := chief.Get("/settings").Expect(http.StatusOK, "Password policy", "All settings").Text(); strings.Contains(text, "core.orgConfig") {
		t.Errorf("the index lists keys: %s", text)
	}
	for search, want := range map[string]string{"passkey": "Sign-in methods and MFA", "SMTP": "SMTP server", "ldap": "LDAP directory", "idle+timeout": "Session lifetimes"} {
		if text := chief.Get("/settings?find="+search).Expect(http.StatusOK, want).Text(); strings.Contains(text, "Password policy") {
			t.Errorf("the search for %s finds too much: %s", search, text)
		}
	}
	if page := s.SignIn("/alpha", "local").Get("/settings"); strings.Contains(page.Text(), "SMTP server") {
		t.Error("the index links to a page that the viewer cannot open")
	}
}

// Each form covers one document, and stores nothing unless a field is changed.
func TestUntouchedFormsStoreNothing(t *testing.T) {
	testenv.SkipUnlessSlow(t, "renders many pages")
	s, chief := newServer(t)
	s.store(realm.KindSettings, "/", realm.DocumentProvider, `{}`)
	s.store(realm.KindGlobal, "/", "sojourn", `{"defaults":{"roles":{"readers":["b","a"]}}}`)
	documents := map[settings.FormID]string{}
	for _, setting := range settings.Reference() {
		if other := documents[setting.Form]; setting.Form != "" && other != "" && other != setting.Document {
			t.Errorf("the form %s has settings of %s and %s", setting.Form, other, setting.Document)
		}
		documents[setting.Form] = setting.Document
	}
	for _, form := range settings.Forms() {
		chief.Get("/settings/global/topic?name="+string(form.ID)).Submit("Save", nil).Expect(http.StatusOK, "already have these values")
		if page := chief.Get("/settings/topic?name=" + string(form.ID)); form.ID == "webhook-hosts" {
			page.Expect(http.StatusNotFound)
		} else {
			page.Submit("Save", nil).Expect(http.StatusOK, "already have these values")
		}
	}
}

func TestFormStoresOnlyChanges(t *testing.T) {
	s, chief := newServer(t)
	s.store(realm.KindGlobal, "/", "session", `{"dynamic":{"maxIdleTime":45}}`)
	form := chief.Get(sessions).Expect(http.StatusOK, "Idle timeout Global setting", "End the oldest session")
	s.store(realm.KindGlobal, "/", "session", `{"dynamic":{"maxIdleTime":50}}`)
	changes := url.Values{"dynamic.maxSessionTime": {"8", "hours"}, "quotas.iplanet-am-session-enable-session-constraint": {"true"}, "dynamic.quotaLimit": {"0"}}
	refused := form.Submit("Save", changes).Expect(http.StatusBadRequest)
	if !strings.Contains(refused.HTML, `name="dynamic.quotaLimit" required aria-invalid`) {
		t.Errorf("the invalid field is not marked: %s", refused.Text())
	}
	s.wantStored("session", "")
	saved := refused.Submit("Save", url.Values{"dynamic.quotaLimit": {"5"}}).Expect(http.StatusOK, "dynamic.maxSessionTime=480")
	const want = `{"dynamic":{"maxSessionTime":480},"quotas":{"iplanet-am-session-enable-session-constraint":"ON"}}`
	s.wantStored("session", want)
	saved.Submit("Save", url.Values{"dynamic.maxIdleTime": {"050", "minutes"}}).Expect(http.StatusOK, "already have these values")
	form.Submit("Save", url.Values{"dynamic.maxSessionTime": {"1", "days"}}).Expect(http.StatusPreconditionFailed, "Stored value: 8 hours")
	s.wantStored("session", want)
}

func TestDefaultJourneyIsAChoice(t *testing.T) {
	s, chief := newServer(t)
	s.store(realm.KindSettings, "/", "authentication", `{"core":{"orgConfig":"Gone"}}`)
	s.store(realm.KindTree, "/", "Staff", apitest.Tree)
	form := chief.Get("/settings/topic?name=default-journey").Expect(http.StatusOK, "Gone (missing or disabled) Staff")
	warning := form.Submit("Save", url.Values{"core.orgConfig": {"Other"}}).Expect(http.StatusUnprocessableEntity, `has no journey "Other"`)
	warning.Submit("Save", url.Values{"core.orgConfig": {"Other"}, "confirm": {"true"}, "postauthprocess.loginFailureUrl": {"https://example.com/"}}).Expect(http.StatusOK)
	s.wantStored("authentication", `{"core":{"orgConfig":"Other"},"postauthprocess":{"loginFailureUrl":["https://example.com/"]}}`)
}

func TestMisspelledGroups(t *testing.T) {
	s, chief := newServer(t)
	addGroup := func(name string) {
		s.store(realm.KindGroup, "/", name, fmt.Sprintf(`{"name":%q,"id":%[1]q}`, name))
	}
	addGroup("desk")
	const roles = "/settings/topic?name=roles"
	saved := chief.Get("/settings/edit?service=sojourn&name=roles.support").Submit("Save", value("DESK\ndesc"))
	if text := saved.Expect(http.StatusOK, "has no group “desc”").Text(); strings.Contains(text, "“DESK”") {
		t.Errorf("an existing group causes a warning: %s", text)
	}
	chief.Get("/settings/edit?service=sojourn&name=mfa.groups").Submit("Save", value("stuff")).Expect(http.StatusOK, "has no group “stuff”")
	chief.Get(roles).Expect(http.StatusOK, "Support staff desk desc This realm has no such group")
	for i := range 30 {
		addGroup(fmt.Sprint("team", i))
	}
	chief.Get(roles).Expect(http.StatusOK, "One entry per line").Submit("Save", url.Values{"roles.readers": {"team1\nteam"}}).Expect(http.StatusOK, "has no group “team”")
}
