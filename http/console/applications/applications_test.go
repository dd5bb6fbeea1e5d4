package applications_test

import (
	"bytes"
	"context"
	"fmt"
	"mime/multipart"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"sojourn/http/api/apitest"
	"sojourn/http/clientstatus"
	"sojourn/http/console/applications"
	"sojourn/http/console/consoletest"
	"sojourn/http/console/ui"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

const (
	callback = "https://grafana.example.com/login/generic_oauth"
	view     = "/applications/view?name=grafana"
	edit     = "/applications/edit?name=grafana"
)

// fixture is a console in which an administrator has added Grafana.
type fixture struct {
	*consoletest.Server

	chief *consoletest.Browser
	added consoletest.Page
}

func newFixture(t *testing.T) fixture {
	s := consoletest.New(t, consoletest.Config{Screens: []ui.Screen{applications.Screen()}, API: func(c *apitest.Config) { c.Admin.Logouts = failedLogouts{} }})
	s.Mux.HandleFunc("/am/oauth2/", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"issuer":"https://login.example.com/am/oauth2","token_endpoint":"https://login.example.com/am/oauth2/access_token"}`)
	})
	f := fixture{Server: s, chief: s.SignIn("/", "chief")}
	f.chief.Get("/applications").Expect(http.StatusOK, "No applications yet")
	f.added = f.chief.Get("/applications/add?preset=grafana").Submit("Add application", url.Values{"url": {"https://grafana.example.com/"}, "group": {"ops"}})
	return f
}

func (f fixture) stored(id string) *realm.Client {
	f.T.Helper()
	doc, err := f.Docs.Document(f.T.Context(), realm.KindClient, "/", id)
	if err != nil {
		f.T.Fatal(err)
	}
	c, _ := settings.DecodeStoredClient(id, doc.Body)
	return c
}

func (f fixture) key() clientstatus.Key {
	return clientstatus.Key{Realm: "/", ID: "grafana", StableID: f.stored("grafana").StableID}
}

// refuse records a request with the given redirect URI, and returns the path of its review.
func (f fixture) refuse(uri string) string {
	f.Clients.RecordRefusal(f.key(), clientstatus.Refusal{Endpoint: "authorize", Code: "redirect_uri_mismatch", RedirectURI: uri}, time.Now())
	return "/applications/review-redirect?name=grafana&uri=" + url.QueryEscape(uri)
}

func secretOn(page consoletest.Page) string {
	return strings.TrimPrefix(regexp.MustCompile(`<output>\w+`).FindString(page.HTML), "<output>")
}

func TestAddShowsTheSecretOnce(t *testing.T) {
	f := newFixture(t)
	secret := secretOn(f.added)
	f.added.Expect(http.StatusOK, "Grafana was added", "client_secret = "+secret, "sojourn clients add grafana --preset grafana --url https://grafana.example.com/ --group ops")
	if c := f.stored("grafana"); !c.VerifySecret(secret, time.Now()) || !slices.Equal(c.RedirectURIs, []string{callback}) || !slices.Equal(c.AllowedGroups, []string{"ops"}) {
		t.Errorf("stored: %+v", c)
	}
	f.chief.Get("/applications/setup?name=grafana").Expect(http.StatusOK, "client_secret = SECRET", "root_url = https://grafana.example.com")
	f.chief.Get("/applications/add?preset=grafana").Submit("Add application", url.Values{"url": {"https://other.example.com"}}).Expect(http.StatusBadRequest, "already exists")
	refused := f.chief.Get("/applications/add?preset=web").Submit("Add application", url.Values{"id": {"wiki"}, "redirect": {"https://*.example.com"}})
	if refused.Expect(http.StatusBadRequest, "wildcards are not supported"); !strings.Contains(refused.HTML, `value="wiki"`) {
		t.Error("the form has lost the client ID")
	}
}

func TestEditWritesOnlyChangedSettings(t *testing.T) {
	f := newFixture(t)
	f.chief.Get(edit).Submit("Save changes", nil).Expect(http.StatusOK, "already has these settings")
	form, changes := f.chief.Get(edit), url.Values{"group": {""}, "require-mfa": {"true"}, "access-token-lifetime": {"900"}, "logout-redirect": {"https://a.example/\r\n\r\n"}}
	form.Submit("Save changes", changes).Expect(http.StatusOK,
		"sojourn clients set grafana --logout-redirect https://a.example/ --all-users --require-mfa --access-token-lifetime 15m ")
	if c := f.stored("grafana"); len(c.AllowedGroups) > 0 || !c.RequireMFA || c.AccessTokenLifetime != 15*time.Minute || c.Disabled {
		t.Errorf("stored: %+v", c)
	}
	form.Submit("Save changes", changes).Expect(http.StatusOK, "already has these settings")
	f.chief.Get(edit).Submit("Save changes", url.Values{"redirect": {""}}).Expect(http.StatusBadRequest, "Enter at least one value")
}

func TestEditRetainsAnotherChange(t *testing.T) {
	f := newFixture(t)
	stale, staleDelete := f.chief.Get(edit), f.chief.Get("/applications/delete?name=grafana")
	f.chief.Get(edit).Submit("Save changes", url.Values{"require-mfa": {"true"}})
	staleDelete.Submit("Delete application", nil).Expect(http.StatusPreconditionFailed)
	stale.Submit("Save changes", url.Values{"revision": {""}, "name": {"Mine"}}).Expect(http.StatusPreconditionFailed)
	stale.Submit("Save changes", url.Values{"name": {"Mine"}}).Expect(http.StatusOK, "sojourn clients set grafana --name Mine ")
	conflict := stale.Submit("Save changes", url.Values{"name": {"Late"}}).Expect(http.StatusPreconditionFailed, "Stored value: Mine")
	if c := f.stored("grafana"); c.Name[""] != "Mine" || !c.RequireMFA {
		t.Errorf("stored after the conflict: %+v", c)
	}
	if conflict.Submit("Save changes", nil).Expect(http.StatusOK, "--name Late "); !f.stored("grafana").RequireMFA {
		t.Error("saving again has reverted the other change")
	}
}

func TestLogoIsUploadedAndRemoved(t *testing.T) {
	f := newFixture(t)
	upload := func(content string) consoletest.Page {
		var body bytes.Buffer
		form := multipart.NewWriter(&body)
		doc, _ := f.Docs.Document(t.Context(), realm.KindClient, "/", "grafana")
		for name, value := range map[string]string{"revision": doc.Rev, "enabled": "true", "redirect": callback, "scope": "openid"} {
			form.WriteField(name, value)
		}
		file, _ := form.CreateFormFile("logo", "mark.svg")
		fmt.Fprint(file, content)
		form.Close()
		return f.chief.Send(http.MethodPost, edit, form.FormDataContentType(), &body)
	}
	upload("plain text").Expect(http.StatusBadRequest, "not an image")
	if page := upload(`<svg xmlns="http://www.w3.org/2000/svg"/>`).Expect(http.StatusOK, "--logo mark.svg"); !strings.Contains(page.HTML, `<img class="tile" src="data:image/svg`) {
		t.Error("the page does not show the logo")
	}
	if f.chief.Get(edit).Submit("Save changes", url.Values{"remove-logo": {"true"}}); f.stored("grafana").Logo != "" {
		t.Error("the logo was not removed")
	}
}

func TestRotationThatIsSentTwiceKeepsBothSecrets(t *testing.T) {
	f := newFixture(t)
	form := f.chief.Get("/applications/rotate-secret?name=grafana")
	otherTab := f.chief.Get(form.Path)
	rotated := form.Submit("Rotate secret", nil).Expect(http.StatusOK, "stays valid for 1 day", "--keep-old 1d")
	form.Submit("Rotate secret", nil).Expect(http.StatusConflict, "already sent")
	otherTab.Submit("Rotate secret", nil).Expect(http.StatusPreconditionFailed, "was not rotated")
	if c := f.stored("grafana"); !c.VerifySecret(secretOn(f.added), time.Now()) || !c.VerifySecret(secretOn(rotated), time.Now()) {
		t.Error("the old or the new secret is invalid")
	}
	f.Clients.RecordSecret(f.key(), true, time.Now())
	f.chief.Get("/applications").Expect(http.StatusOK, "Still uses the old secret It expires in 23 hours")
}

func TestDeleteSaysWhatItAffects(t *testing.T) {
	f := newFixture(t)
	f.Clients.RecordSuccess(f.key(), true, f.Now)
	form := f.chief.Get("/applications/delete?name=grafana").Expect(http.StatusOK, "The members of ops", "1 sign-in in the last 14 days")
	form.Submit("Delete application", nil).Expect(http.StatusOK, "Grafana was deleted", "No applications yet")
	form.Submit("Delete application", nil).Expect(http.StatusOK, "already been deleted")
	f.chief.Get(view).Expect(http.StatusNotFound, "does not exist")
}

func TestRefusedURINeedsItsHostTyped(t *testing.T) {
	f := newFixture(t)
	const moved = "https://grafana.example.com/grafana/login/generic_oauth"
	review := f.refuse(moved)
	if list := f.chief.Get("/applications").Expect(http.StatusOK, "The redirect URI is not registered"); !strings.Contains(list.HTML, "<mark>grafana/</mark>") {
		t.Error("the list does not mark the difference")
	}
	f.chief.Get(review).Submit("Register the URI", nil).Expect(http.StatusBadRequest)
	host := url.Values{"host": {"grafana.example.com"}}
	f.chief.Get(f.refuse("https://grafana.example.com@other.example/")).Expect(http.StatusOK, "No registered URI has the host other.example").
		Submit("Register the URI", host).Expect(http.StatusBadRequest, "another host name")
	f.chief.Post(f.refuse("https://grafana.example.com/\u202e"), host).Expect(http.StatusBadRequest, `\u202e`, "cannot be registered")
	f.chief.Post(f.refuse("other-app://grafana.example.com/"), host).Expect(http.StatusBadRequest, "another host name")
	f.chief.Post(review+"x", host).Expect(http.StatusNotFound)
	f.chief.Get(review).Submit("Register the URI", host).Expect(http.StatusOK, "The URI was registered", "Registered since")
	if got := f.stored("grafana").RedirectURIs; !slices.Equal(got, []string{callback, moved}) {
		t.Errorf("redirect URIs = %q", got)
	}
}

func TestListIsPagedAndSearched(t *testing.T) {
	f := newFixture(t)
	for i := range 50 {
		id := fmt.Sprintf("app%02d", i)
		f.Docs.All[apitest.DocumentKey{Kind: realm.KindClient, Realm: "/", ID: id}] = realm.Document{Kind: realm.KindClient, Realm: "/", ID: id, Body: []byte("{}")}
	}
	f.Clients.MissingMembers = []string{"m3"}
	first := f.chief.Get("/applications").Expect(http.StatusOK, "app49", "51 applications", "unreachable: m3")
	next := regexp.MustCompile(`after=[\w-]+`).FindString(first.HTML)
	for _, query := range []string{next, "search=GRAFANA.example"} {
		if page := f.chief.Get("/applications?"+query).Expect(http.StatusOK, "Grafana"); strings.Contains(page.Text(), "app49") {
			t.Errorf("%s shows other applications", query)
		}
	}
	f.chief.Get("/applications?search=nothing").Expect(http.StatusOK, "No applications found")
}

func TestMarkupStaysText(t *testing.T) {
	f := newFixture(t)
	const markup = `"><i>x`
	f.chief.Get(edit).Submit("Save changes", url.Values{"name": {markup}, "group": {markup}}).Expect(http.StatusOK, markup)
	f.Clients.RecordRefusal(f.key(), clientstatus.Refusal{GrantType: markup, Reason: markup}, time.Now())
	for _, path := range []string{"/applications", "/applications?search=" + url.QueryEscape(markup), view, edit, f.refuse(markup), "/applications/delete?name=grafana"} {
		if page := f.chief.Get(path).Expect(http.StatusOK, markup); strings.Contains(page.HTML, "<i>") {
			t.Errorf("%s contains the markup", path)
		}
	}
}

func TestOnlyTheRealmsAdministratorsHaveAccess(t *testing.T) {
	f := newFixture(t)
	for _, browser := range []*consoletest.Browser{f.SignIn("/", "helper"), f.SignIn("/alpha", "local")} {
		for _, route := range applications.Screen().Routes {
			browser.Get(route.Path + "?name=grafana&realm=/").Expect(http.StatusForbidden)
		}
	}
}

func TestRealmFromFilesAllowsOnlyNewSecrets(t *testing.T) {
	f := newFixture(t)
	f.Service.RealmsDir = "realms"
	if page := f.chief.Get(view).Expect(http.StatusOK, "managed from files", "Rotate secret"); strings.Contains(page.HTML, "/applications/edit") {
		t.Error("the page offers to edit the application")
	}
	for _, path := range []string{edit, "/applications/add", "/applications/delete?name=grafana"} {
		f.chief.Get(path).Expect(http.StatusForbidden, "managed from files")
	}
}

// failedLogouts is an admin.Logouts for which a logout at Grafana has failed.
type failedLogouts struct{}

func (failedLogouts) Clients(context.Context, realm.Name) (map[string]*realm.Client, error) {
	return map[string]*realm.Client{"grafana": {}}, nil
}

func (failedLogouts) Status(context.Context, realm.Name, *realm.Client) (wire.LogoutStatus, error) {
	return wire.LogoutStatus{Failures: []wire.LogoutFailure{{User: "anna", Attempts: 3, Error: "status 502"}}}, nil
}

func TestFailedLogoutsAreShown(t *testing.T) {
	f := newFixture(t)
	f.chief.Get(edit).Submit("Save changes", url.Values{"backchannel-logout": {"https://grafana.example.com/out"}}).
		Expect(http.StatusOK, "Back-channel logouts anna : status 502", "3 attempts", "sojourn clients failed-logouts grafana")
}

func TestSelfRegisteredApplicationsAreMarked(t *testing.T) {
	f := newFixture(t)
	body := fmt.Sprintf(`{"name":"<i>Grafana","firstUser":"anna","source":"192.0.2.1","expires":%q}`, time.Now().Add(time.Hour).Format(time.RFC3339))
	doc := realm.Document{Kind: realm.KindRegistration, Realm: "/", ID: realm.RegistrationIDPrefix + "1", Body: []byte(body)}
	if _, _, err := f.Docs.PutDocument(t.Context(), doc, realm.Precondition{}); err != nil {
		t.Fatal(err)
	}
	f.chief.Get("/applications/registered?search=ANNA").Expect(http.StatusOK, "<i>Grafana Self-registered")
	f.chief.Get("/applications/registered?search=bob").Expect(http.StatusOK, "No self-registered applications found")
	form := f.chief.Get("/applications/registered/delete?name="+doc.ID).Expect(http.StatusOK, "anna was the first user")
	form.Submit("Delete application", nil).Expect(http.StatusOK, "was deleted", "No self-registered applications")
	form.Submit("Delete application", nil).Expect(http.StatusOK, "already been deleted")
}

func TestNewWebApplicationHasAPostLogoutURI(t *testing.T) {
	f := newFixture(t)
	fields := url.Values{"id": {"wiki"}, "redirect": {"https://wiki.example/callback"}, "logout-redirect": {"https://wiki.example/"}}
	f.chief.Get("/applications/add?preset=web").Expect(http.StatusOK, "Post-logout redirect URIs").
		Submit("Add application", fields).Expect(http.StatusOK, "--logout-redirect https://wiki.example/")
}
