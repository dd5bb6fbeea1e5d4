package page_test

import (
	"errors"
	"html"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"sojourn/http/api"
	"sojourn/http/page"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// authorize is the gallery's fake authorization endpoint. The state parameter selects the page that it shows.
const authorize = "/am/oauth2/authorize"

// authorizeURL returns the URL of an authorization request that shows the page named by what.
func authorizeURL(what string, more ...string) string {
	query := url.Values{"realm": {"/"}, "client_id": {"plans"}, "redirect_uri": {"http://elsewhere.test/back?a=<b>"}, "state": {what}}
	for i := 0; i+1 < len(more); i += 2 {
		query.Set(more[i], more[i+1])
	}
	return authorize + "?" + query.Encode()
}

// fakeAuthorizeHandler returns the handler of the fake authorization endpoint, which calls the pages as package oauth2
// does.
func fakeAuthorizeHandler(pages *page.Pages) func(*api.Request, error) {
	client := &realm.Client{
		ID: "plans", Name: map[string]string{"en": "Plans & <i>more</i>", "de_DE": "Pläne"}, Description: map[string]string{"": "Who works when."},
	}
	return func(r *api.Request, err error) {
		settings := *r.Settings
		settings.Provider = &realm.Provider{Scopes: map[string]map[string]string{
			"openid": {"": ""}, "rota": {"en": "Your <b>rota</b>", "de": "Ihren Dienstplan"}, "phone": nil,
		}}
		r.Settings = &settings
		if faulty := r.HTTP.ParseForm(); err != nil || faulty != nil {
			r.WriteError(errors.Join(err, faulty))
			return
		}
		fields := r.HTTP.Form
		to := fields.Get("redirect_uri")
		switch {
		case r.HTTP.Method == http.MethodPost:
			http.Redirect(r.Writer, r.HTTP, to+"&"+url.Values{"decision": {fields.Get("decision")}, "csrf": {fields.Get("csrf")}}.Encode(), http.StatusFound)
		case fields.Get("state") == "consent":
			fields.Set("csrf", "a secret")
			pages.ShowConsent(r, client, []string{"openid", "profile", "phone", "rota", "x:y"}, fields)
		case fields.Get("state") == "userCode":
			pages.ShowUserCodeForm(r, http.StatusOK, "")
		case fields.Get("state") == "wrongUserCode":
			pages.ShowUserCodeForm(r, http.StatusBadRequest, `"><b>`)
		case fields.Get("state") == "deviceConsent":
			fields.Del("redirect_uri")
			pages.ShowDeviceConsent(r, client, []string{"openid", "profile"}, "WDJBMJHT", fields)
		case fields.Get("state") == "deviceApproved":
			pages.ShowDeviceResult(r, true)
		case fields.Get("state") == "dynamic":
			dynamic := &realm.Client{ID: "https://agent.example.com/client.json", Dynamic: true, RedirectURIs: []string{"agent://bank.example.com/cb"}}
			pages.ShowConsent(r, dynamic, nil, url.Values{})
		case fields.Get("state") == "post":
			pages.ShowFormPost(r, to, url.Values{"code": {`a"b`}, "state": {"post"}})
		case fields.Get("state") == "busy":
			pages.ShowUnavailable(r, &unavailable.Error{Reason: "a test", RetryAfter: time.Second}, fields)
		case fields.Get("state") == "broken":
			pages.ShowUnavailable(r, errors.New("explained nowhere"), fields)
		default:
			pages.ShowAuthorizeError(r, `redirect_uri "<x>" is not registered`)
		}
	}
}

// unmarked removes the Unicode bidirectional isolates that surround names in a text.
func unmarked(text string) string {
	return strings.NewReplacer("\u2068", "", "\u2069", "").Replace(text)
}

// The consent page warns that a dynamic client is unverified, and shows where it redirects to and where its
// details come from.
func TestConsentWarnsOfDynamicClient(t *testing.T) {
	g := newGallery(t)
	token, _ := g.fixture.Login("/", "bjensen")
	text := unmarked(textContent(parse(t, g.get(authorizeURL("dynamic"), withSession(token)).Body.String()).all("main")[0]))
	for _, want := range []string{"This application is unverified", "you trust agent://.", "details come from agent.example.com"} {
		if !strings.Contains(text, want) {
			t.Errorf("the page lacks %q: %s", want, text)
		}
	}
}

// The consent page shows the application, the user and the scopes, in the user's language and without rendering
// markup. Both the allow and the deny form repeat the parameters of the request.
func TestConsent(t *testing.T) {
	g := newGallery(t)
	token, _ := g.fixture.Login("/", "bjensen")
	shown := g.get(authorizeURL("consent"), withSession(token))
	asked := parse(t, shown.Body.String())
	main := unmarked(textContent(asked.all("main")[0]))
	for _, part := range []string{
		"Plans & <i>more</i> requests access", "bjensen", "Who works when.", "Your name and profile", "Your phone number", "Your <b>rota</b>", "x:y", "Whichever you choose, you will be redirected to elsewhere.test.",
	} {
		if !strings.Contains(main, part) {
			t.Errorf("the page lacks %q:\n%s", part, main)
		}
	}
	if strings.Contains(main, "username") || strings.Contains(main, "openid") {
		t.Errorf("the page shows a scope that should be hidden:\n%s", main)
	}
	if german := unmarked(textContent(parse(t, g.get(authorizeURL("consent", "ui_locales", "tlh de"), withSession(token)).Body.String()).all("main")[0])); !strings.Contains(german, "Pläne bittet um Zugriff") || !strings.Contains(german, "Ihren Dienstplan") {
		t.Errorf("in German:\n%s", german)
	}
	if policy := shown.Header().Get("Content-Security-Policy"); shown.Code != http.StatusOK || !strings.Contains(policy, "frame-ancestors 'none'") || strings.Contains(policy, "form-action") {
		t.Errorf("%d, the policy is %s", shown.Code, policy)
	}
	for i, decision := range []string{"allow", "deny"} {
		to, _ := attr(asked.all("form")[i], "action")
		sent := asked.submit(t, i, "", nil)
		if to != authorize+"?realm=%2F" || sent.Has("realm") || sent.Get("decision") != decision || sent.Get("csrf") != "a secret" || sent.Get("redirect_uri") != "http://elsewhere.test/back?a=<b>" || sent.Get("state") != "consent" {
			t.Errorf("%s is sent to %s as %v", decision, to, sent)
		}
	}
	other, _ := attr(asked.all("a")[0], "href")
	if u, err := url.Parse(other); err != nil || u.Path != "/am/XUI/logout" || u.Query().Get("goto") != authorizeURL("consent") {
		t.Errorf("the link to switch users leads to %s, want the logout page with a return URL", other)
	}
}

// An invalid authorization request shows an error for the application's developers, and does not send the user to
// the application.
func TestAuthorizationErrorPage(t *testing.T) {
	g := newGallery(t)
	answer := g.get(authorizeURL("wrong"))
	page := parse(t, answer.Body.String())
	if said := page.alert(); answer.Code != http.StatusBadRequest || !strings.HasSuffix(said, `send this message to its developers: redirect_uri "<x>" is not registered 4f2a-17`) || strings.Contains(page.text, "elsewhere.test") {
		t.Errorf("%d %q", answer.Code, said)
	}
}

// The error page for a busy or failing server lets the user repeat the authorization request with all its
// parameters.
func TestOutagePageRetriesAuthorizationRequest(t *testing.T) {
	g := newGallery(t)
	for state, status := range map[string]int{"busy": http.StatusServiceUnavailable, "broken": http.StatusInternalServerError} {
		answer := g.get(authorizeURL(state))
		page := parse(t, answer.Body.String())
		to, _ := attr(page.all("form")[0], "action")
		method, _ := attr(page.all("form")[0], "method")
		if again := to + "?" + page.submit(t, 0, "Try again", nil).Encode(); answer.Code != status || method != "get" || again != authorizeURL(state) {
			t.Errorf("%s: %d, then %s %s", state, answer.Code, method, again)
		}
	}
}

// The form_post page submits itself to the application, and has no other form.
func TestFormPostPage(t *testing.T) {
	g := newGallery(t)
	page := parse(t, g.get(authorizeURL("post")).Body.String())
	to, _ := attr(page.all("form")[0], "action")
	_, byItself := attr(page.all("form")[0], "data-press")
	if sent := page.submit(t, 0, "Continue", nil); !byItself || to != "http://elsewhere.test/back?a=%3cb%3e" || len(page.all("form")) != 1 || sent.Encode() != (url.Values{"code": {`a"b`}, "state": {"post"}}).Encode() {
		t.Errorf("the form sends %v to %s, submits itself: %v", sent, to, byItself)
	}
}

// The login page names the application if the client and its redirect URI are registered, and prefills the
// username from login_hint.
func TestSignInForApplication(t *testing.T) {
	g := newGallery(t)
	g.fixture.Grants.Clients = map[string]*realm.Client{"plans": {ID: "plans", Name: map[string]string{"": "Plans"}, RedirectURIs: []string{"http://elsewhere.test/back?a=<b>"}}}
	for to, want := range map[string]string{
		authorizeURL("consent"): "to continue to Plans",
		authorizeURL("consent", "redirect_uri", "http://evil.test/"): "",
		authorizeURL("consent", "client_id", "other"):                "",
		"/am/json/authorize?client_id=plans":                         "",
	} {
		page := parse(t, g.get(login+"?"+url.Values{"goto": {to}, "login_hint": {`ann"`}}.Encode()).Body.String())
		if said := unmarked(textContent(page.all("main")[0])); strings.Contains(said, "to continue to Plans") != (want != "") {
			t.Errorf("%s: %s", to, said)
		}
		if back := strings.Contains(page.text, html.EscapeString(strings.ReplaceAll(to, "+", "%2B")+"&decision=deny")+`">Cancel</a>`); back != (want != "") {
			t.Errorf("%s: the page has a Cancel link: %v, want the opposite\n%s", to, back, textContent(page.all("footer")[0]))
		}
		if sent := page.submit(t, 0, "", nil); sent.Get("IDToken1") != `ann"` {
			t.Errorf("the username field is %q, want the login_hint", sent.Get("IDToken1"))
		}
	}
	token, _ := g.fixture.Login("/", "bjensen")
	if page := parse(t, g.get(login+"?service=Secret&login_hint=ann", withSession(token)).Body.String()); strings.Contains(page.text, ">ann<") || !strings.Contains(page.text, "bjensen") {
		t.Errorf("the password page must name the signed-in user, not the login_hint:\n%s", textContent(page.all("main")[0]))
	}
}

// The forms that repeat an authorization request retain all of its resource parameters.
func TestFormsRetainAllResources(t *testing.T) {
	g := newGallery(t)
	token, _ := g.fixture.Login("/", "bjensen")
	for _, state := range []string{"consent", "busy"} {
		body := g.get(authorizeURL(state)+"&resource=a&resource=b&resource=c", withSession(token)).Body.String()
		for _, resource := range []string{"a", "b", "c"} {
			if got, want := strings.Count(body, `name="resource" value="`+resource+`"`), strings.Count(body, "<form"); got != want || want == 0 {
				t.Errorf("%s: %d of %d forms send the resource %s", state, got, want, resource)
			}
		}
	}
}
