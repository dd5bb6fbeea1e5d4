package settings_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"sojourn/http/console/consoletest"
	screen "sojourn/http/console/settings"
	"sojourn/http/console/ui"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
	"sojourn/internal/testenv"
	"sojourn/internal/unavailable"
)

const idleTime = "/settings/edit?service=session&name=dynamic.maxIdleTime"

type server struct{ *consoletest.Server }

func newServer(t testing.TB) (server, *consoletest.Browser) {
	s := consoletest.New(t, consoletest.Config{Screens: []ui.Screen{screen.Screen()}})
	return server{s}, s.SignIn("/", "chief")
}

func (s server) store(kind realm.DocumentKind, realmName realm.Name, id, body string) {
	s.T.Helper()
	if _, _, err := s.Docs.PutDocument(s.T.Context(), realm.Document{Kind: kind, Realm: realmName, ID: id, Body: []byte(body)}, realm.Precondition{}); err != nil {
		s.T.Fatal(err)
	}
}

func (s server) wantStored(service, want string) {
	s.T.Helper()
	if d, _ := s.Docs.Document(s.T.Context(), realm.KindSettings, realm.Root, service); string(d.Body) != want {
		s.T.Errorf("stored %s, want %s", d.Body, want)
	}
}

func value(text string) url.Values { return url.Values{"value": {text}} }

func TestList(t *testing.T) {
	s, chief := newServer(t)
	s.store(realm.KindGlobal, "/", "session", `{"dynamic":{"maxSessionTime":480}}`)
	s.store(realm.KindSettings, "/", "sojourn", `{"pages":{"name":"<b>Acme</b>"}}`)
	s.store(realm.KindSettings, "/", "session", `{"dynamic":{"maxCachingTime":9},"stateless":{"statelessSigningHmacSecret":"hush"}}`)
	chief.Get("/settings").Expect(http.StatusOK, "1 stored setting without effect dynamic.maxCachingTime")
	page := chief.Get("/settings/all").Expect(http.StatusOK, "480 minutes Default: 120 minutes Global setting", "<b>Acme</b> Default: none Set in this realm")
	if text := page.Text(); strings.Index(text, "pages.name") > strings.Index(text, "trees.authenticationSessionsMaxDuration") {
		t.Error("a changed setting is not listed first")
	}
	for _, hidden := range []string{"<b>Acme", "hush", "statelessSigningHmacSecret", "denyLoginWhenRepoDown", "cookieDomains"} {
		if strings.Contains(page.HTML, hidden) {
			t.Errorf("the list contains %s", hidden)
		}
	}
	if text := chief.Get("/settings?find=IDLE+timeout").Expect(http.StatusOK, "dynamic.maxIdleTime").Text(); strings.Contains(text, "quotaLimit") {
		t.Errorf("the search finds too much: %s", text)
	}
	chief.Get("/settings?find=nothing+like+it").Expect(http.StatusOK, "No setting matches")
	chief.Get("/settings/global/all").Expect(http.StatusOK, "cookieDomains", "accessTokenLifetime", "sojourn realms settings @global")
	chief.Get("/settings/edit?service=session&name=dynamic.maxCachingTime").Submit("Reset", nil).Expect(http.StatusOK, "was reset")

	s.Docs.FailWith(&unavailable.Error{Reason: "no leader"})
	chief.Get("/settings").Expect(http.StatusServiceUnavailable)
}

// Each type of setting has a form that the API accepts as it is shown, without a change of the value.
func TestEachControlRetainsTheValue(t *testing.T) {
	testenv.SkipUnlessSlow(t, "renders many pages")
	_, chief := newServer(t)
	tried := map[string]bool{}
	for _, setting := range settings.Reference() {
		var value any
		if err := json.Unmarshal(setting.Default, &value); err != nil {
			t.Fatal(err)
		}
		control := fmt.Sprintf("%T %t %d", value, value == "", min(len(setting.Choices), 5)/3)
		if setting.Ignored || !setting.Global || value == nil || tried[control] {
			continue
		}
		tried[control] = true
		chief.Get("/settings/global/edit?service="+setting.Document+"&name="+setting.Path).Submit("Save", nil).Expect(http.StatusOK, setting.Path+" was saved")
		if strings.Contains(chief.Get("/settings/global/all").Text(), "Changed from the default") {
			t.Fatalf("saving %s has changed its value", setting.Path)
		}
	}
}

func TestEditAndReset(t *testing.T) {
	s, chief := newServer(t)
	s.store(realm.KindGlobal, "/", "session", `{"dynamic":{"maxIdleTime":45}}`)
	form := chief.Get(idleTime).Expect(http.StatusOK, "Value 45 minutes Source Global setting Default 30 minutes")
	form.Submit("Save", value("soon")).Expect(http.StatusBadRequest, "Enter a whole number")
	if refused := form.Submit("Save", value("-4")).Expect(http.StatusBadRequest); !strings.Contains(refused.HTML, `aria-invalid="true"`) || !strings.Contains(refused.HTML, `value="-4"`) {
		t.Errorf("the field lacks the input or the reason: %s", refused.Text())
	}
	for range 2 { // sending the form again does no harm
		form.Submit("Save", value("15")).Expect(http.StatusOK, "sojourn realms set / session dynamic.maxIdleTime=15")
	}
	s.wantStored("session", `{"dynamic":{"maxIdleTime":15}}`)
	reset := chief.Get(idleTime).Expect(http.StatusOK, "the value is 45 minutes (global setting)")
	for range 2 {
		reset.Submit("Reset", nil).Expect(http.StatusOK, "dynamic.maxIdleTime=null")
	}
	s.wantStored("session", `{"dynamic":{}}`)
}

func TestListsAndObjects(t *testing.T) {
	s, chief := newServer(t)
	s.store(realm.KindSettings, "/", "sojourn", `{"terms":{"texts":{"de":"Hallo","en":"Hello"}}}`)
	chief.Get("/settings/edit?service=sojourn&name=terms.texts").Submit("Save", value(`{"en": "Hi"}`)).Expect(http.StatusOK)
	chief.Get("/settings/edit?service=sojourn&name=roles.readers").Submit("Save", value("cn=a,dc=b\r\n\r\n c ")).Expect(http.StatusOK)
	s.wantStored("sojourn", `{"roles":{"readers":["cn=a,dc=b","c"]},"terms":{"texts":{"en":"Hi"}}}`)
}

func TestConflict(t *testing.T) {
	s, chief := newServer(t)
	first, second := chief.Get(idleTime), chief.Get(idleTime)
	otherSetting := chief.Get("/settings/edit?service=session&name=dynamic.maxSessionTime")
	first.Submit("Save", value("15"))
	refused := second.Submit("Save", value("20")).Expect(http.StatusPreconditionFailed, "Stored value: 15")
	s.wantStored("session", `{"dynamic":{"maxIdleTime":15}}`)
	refused.Submit("Save", nil).Expect(http.StatusOK)
	otherSetting.Submit("Save", value("90")).Expect(http.StatusOK)
	s.wantStored("session", `{"dynamic":{"maxIdleTime":20,"maxSessionTime":90}}`)
}

func TestLockoutWarning(t *testing.T) {
	s, chief := newServer(t)
	warning := chief.Get("/settings/edit?service=sojourn&name=administrators.level").Submit("Save", value("9"))
	warning.Expect(http.StatusUnprocessableEntity, "could lock administrators out", "Your current session").Submit("Save", nil).Expect(http.StatusUnprocessableEntity)
	s.wantStored("sojourn", "")
	warning.Submit("Save", url.Values{"confirm": {"true"}})
	s.wantStored("sojourn", `{"administrators":{"level":9}}`)
}

func TestFromFiles(t *testing.T) {
	s, chief := newServer(t)
	form := chief.Get(idleTime)
	s.Service.RealmsDir = "realms"
	form.Submit("Save", value("15")).Expect(http.StatusConflict, "read-only")
	for _, path := range []string{idleTime, sessions, "/realms"} {
		if page := chief.Get(path).Expect(http.StatusOK, "managed from files"); strings.Contains(page.Text(), "Save") || strings.Contains(page.Text(), "Add a realm") {
			t.Errorf("%s offers a change", path)
		}
	}
}

func TestAddAndDeleteRealm(t *testing.T) {
	s, chief := newServer(t)
	form := chief.Get("/realms/add")
	form.Submit("Add realm", url.Values{"name": {"a/b"}}).Expect(http.StatusBadRequest, "without slashes")
	form.Submit("Add realm", url.Values{"name": {"users"}}).Expect(http.StatusBadRequest, "reserved")
	form.Submit("Add realm", url.Values{"name": {"staff"}}).Expect(http.StatusOK, "sojourn realms create /staff")
	form.Submit("Add realm", url.Values{"name": {"staff"}}).Expect(http.StatusConflict, "already exists")
	form.Submit("Add realm", url.Values{"name": {"eu"}, "parent": {"/staff"}}).Expect(http.StatusOK, "/staff/eu was added")

	chief.Get("/realms/delete?name=/staff").Expect(http.StatusOK, "Delete its sub-realms first. /staff/eu")
	s.AddUser("/staff/eu", "anna", "")
	s.store(realm.KindClient, "/staff/eu", "wiki", `{}`)
	confirmation := chief.Get("/realms/delete?name=/staff/eu").Expect(http.StatusOK, "This deletes 1 user, 1 application and the realm's settings.")
	confirmation.Submit("Delete realm", url.Values{"confirm": {"/staff"}}).Expect(http.StatusBadRequest, "Type the path")
	for range 2 {
		confirmation.Submit("Delete realm", url.Values{"confirm": {"/staff/eu"}}).Expect(http.StatusOK, "/staff/eu was deleted")
	}
	chief.Get("/realms/delete?name=/staff/eu").Expect(http.StatusNotFound)
}

func TestRealmAdministrator(t *testing.T) {
	s, _ := newServer(t)
	local := s.SignIn("/alpha", "local")
	if page := local.Get("/settings").Expect(http.StatusOK, "sojourn realms settings /alpha"); strings.Contains(page.Text(), "Global settings") {
		t.Error("the page links to the global settings")
	}
	local.Get(idleTime).Submit("Save", value("15")).Expect(http.StatusOK, "sojourn realms set /alpha session")
	local.Get("/settings/global").Expect(http.StatusForbidden)
}

func BenchmarkLists(b *testing.B) {
	s, chief := newServer(b)
	s.store(realm.KindSettings, "/", realm.DocumentProvider, `{}`)
	for i := range 1000 {
		s.store(realm.KindRealm, "/", fmt.Sprint("/realm-", i), fmt.Sprintf(`{"name":"realm-%d","parentPath":"/"}`, i))
	}
	for _, path := range []string{"/settings", "/settings/all", "/settings/topic?name=roles", "/settings?find=timeout", "/settings/global", "/realms"} {
		b.Run(path[1:], func(b *testing.B) {
			for b.Loop() {
				if page := chief.Get(path); page.Status != http.StatusOK {
					b.Fatal(page.Text())
				}
			}
		})
	}
}
