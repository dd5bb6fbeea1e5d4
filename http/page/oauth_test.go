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

// authorize is where the gallery's application asks for its user. It shows what the state says.
const authorize = "/am/oauth2/authorize"

// asks is how the application asks, for the page that shows something.
func asks(what string, more ...string) string {
	query := url.Values{"realm": {"/"}, "client_id": {"plans"}, "redirect_uri": {"http://elsewhere.test/back?a=<b>"}, "state": {what}}
	for i := 0; i+1 < len(more); i += 2 {
		query.Set(more[i], more[i+1])
	}
	return authorize + "?" + query.Encode()
}

// application serves these pages as somebody does who serves applications.
func application(pages *page.Pages) func(*api.Request, error) {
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

// unmarked is a text without the marks that keep names in it apart.
func unmarked(text string) string {
	return strings.NewReplacer("\u2068", "", "\u2069", "").Replace(text)
}

// People read who asks for what in whose name, in their language and as text, and either answer
// comes with what the request had.
func TestConsentWarnsOfDynamicClient(t *testing.T) {
	g := newGallery(t)
	token, _ := g.rig.Login("/", "bjensen")
	text := unmarked(words(parse(t, g.get(asks("dynamic"), as(token)).Body.String()).all("main")[0]))
	for _, want := range []string{"This application is unverified", "you trust agent://.", "details come from agent.example.com"} {
		if !strings.Contains(text, want) {
			t.Errorf("the page lacks %q: %s", want, text)
		}
	}
}

func TestConsent(t *testing.T) {
	g := newGallery(t)
	token, _ := g.rig.Login("/", "bjensen")
	shown := g.get(asks("consent"), as(token))
	asked := parse(t, shown.Body.String())
	main := unmarked(words(asked.all("main")[0]))
	for _, part := range []string{
		"Plans & <i>more</i> requests access", "bjensen", "Who works when.", "Your name and profile", "Your phone number", "Your <b>rota</b>", "x:y", "Whichever you choose, you will be redirected to elsewhere.test.",
	} {
		if !strings.Contains(main, part) {
			t.Errorf("nobody reads %q:\n%s", part, main)
		}
	}
	if strings.Contains(main, "username") || strings.Contains(main, "openid") {
		t.Errorf("a scope is shown that is not to be:\n%s", main)
	}
	if german := unmarked(words(parse(t, g.get(asks("consent", "ui_locales", "tlh de"), as(token)).Body.String()).all("main")[0])); !strings.Contains(german, "Pläne bittet um Zugriff") || !strings.Contains(german, "Ihren Dienstplan") {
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
	if u, err := url.Parse(other); err != nil || u.Path != "/am/XUI/logout" || u.Query().Get("goto") != asks("consent") {
		t.Errorf("somebody else goes to %s", other)
	}
}

// An application that is at fault is told of to its developers, and its user is not sent to it.
func TestFault(t *testing.T) {
	g := newGallery(t)
	answer := g.get(asks("wrong"))
	page := parse(t, answer.Body.String())
	if said := page.alert(); answer.Code != http.StatusBadRequest || !strings.HasSuffix(said, `send this message to its developers: redirect_uri "<x>" is not registered 4f2a-17`) || strings.Contains(page.text, "elsewhere.test") {
		t.Errorf("%d %q", answer.Code, said)
	}
}

// A server that is busy has the application's request made again, with all that it had.
func TestApplicationWaits(t *testing.T) {
	g := newGallery(t)
	for state, status := range map[string]int{"busy": http.StatusServiceUnavailable, "broken": http.StatusInternalServerError} {
		answer := g.get(asks(state))
		page := parse(t, answer.Body.String())
		to, _ := attr(page.all("form")[0], "action")
		method, _ := attr(page.all("form")[0], "method")
		if again := to + "?" + page.submit(t, 0, "Try again", nil).Encode(); answer.Code != status || method != "get" || again != asks(state) {
			t.Errorf("%s: %d, then %s %s", state, answer.Code, method, again)
		}
	}
}

// An answer by a form goes to the application, and nowhere else.
func TestPost(t *testing.T) {
	g := newGallery(t)
	page := parse(t, g.get(asks("post")).Body.String())
	to, _ := attr(page.all("form")[0], "action")
	_, byItself := attr(page.all("form")[0], "data-press")
	if sent := page.submit(t, 0, "Continue", nil); !byItself || to != "http://elsewhere.test/back?a=%3cb%3e" || len(page.all("form")) != 1 || sent.Encode() != (url.Values{"code": {`a"b`}, "state": {"post"}}).Encode() {
		t.Errorf("%v is sent to %s, by itself: %v", sent, to, byItself)
	}
}

// Whoever signs in for an application reads its name, where it is known at the address that it
// names, and finds the user name that it expects.
func TestSignInForApplication(t *testing.T) {
	g := newGallery(t)
	g.rig.Grants.Clients = map[string]*realm.Client{"plans": {ID: "plans", Name: map[string]string{"": "Plans"}, RedirectURIs: []string{"http://elsewhere.test/back?a=<b>"}}}
	for to, want := range map[string]string{
		asks("consent"): "to continue to Plans",
		asks("consent", "redirect_uri", "http://evil.test/"): "",
		asks("consent", "client_id", "other"):                "",
		"/am/json/authorize?client_id=plans":                 "",
	} {
		page := parse(t, g.get(login+"?"+url.Values{"goto": {to}, "login_hint": {`ann"`}}.Encode()).Body.String())
		if said := unmarked(words(page.all("main")[0])); strings.Contains(said, "to continue to Plans") != (want != "") {
			t.Errorf("%s: %s", to, said)
		}
		if back := strings.Contains(page.text, html.EscapeString(strings.ReplaceAll(to, "+", "%2B")+"&decision=deny")+`">Cancel</a>`); back != (want != "") {
			t.Errorf("%s: there is a way back: %v\n%s", to, back, words(page.all("footer")[0]))
		}
		if sent := page.submit(t, 0, "", nil); sent.Get("IDToken1") != `ann"` {
			t.Errorf("the name is %q", sent.Get("IDToken1"))
		}
	}
	token, _ := g.rig.Login("/", "bjensen")
	if page := parse(t, g.get(login+"?service=Secret&login_hint=ann", as(token)).Body.String()); strings.Contains(page.text, ">ann<") || !strings.Contains(page.text, "bjensen") {
		t.Errorf("whose password is wanted says the application:\n%s", words(page.all("main")[0]))
	}
}

// The forms that repeat an authorization request retain all of its resource parameters.
func TestFormsRetainAllResources(t *testing.T) {
	g := newGallery(t)
	token, _ := g.rig.Login("/", "bjensen")
	for _, state := range []string{"consent", "busy"} {
		body := g.get(asks(state)+"&resource=a&resource=b&resource=c", as(token)).Body.String()
		for _, resource := range []string{"a", "b", "c"} {
			if got, want := strings.Count(body, `name="resource" value="`+resource+`"`), strings.Count(body, "<form"); got != want || want == 0 {
				t.Errorf("%s: %d of %d forms send the resource %s", state, got, want, resource)
			}
		}
	}
}
