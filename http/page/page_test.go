package page_test

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"sojourn/http/api/apitest"
)

const login = "/am/XUI/"

// Every callback type can be shown and answered without JavaScript, and the journey receives what the user
// entered.
func TestCallbacks(t *testing.T) {
	const token = `"unsupported"`
	seen := map[string]bool{"Impossible": true, "Suspended": true, "Away": true} // covered by TestUnsupportedAndWaitingSteps
	for tree, tc := range map[string]struct {
		fill   url.Values
		button string
		want   string // the values of all callbacks, as JSON
	}{
		"Login":        {url.Values{"IDToken1": {"bjensen"}, "IDToken2": {"se cret"}}, "Sign in", `[["bjensen"],["se cret"]]`},
		"Name":         {url.Values{"IDToken1": {"bj"}}, "", `[["bj"]]`},
		"Links":        {url.Values{"IDToken1": {"bj"}}, "", `[["bj"]]`},
		"Code":         {url.Values{"IDToken1": {"123456"}}, "", `[["123456"]]`},
		"Text":         {nil, "", `[["Sales"]]`},
		"Hidden":       {url.Values{"IDToken1": {"bj"}}, "", `[["bj"],["clientScriptOutputData"]]`},
		"Choice":       {nil, "", `[[1]]`},
		"Many":         {url.Values{"IDToken1": {"11"}}, "", `[[11]]`},
		"Confirm":      {nil, "Yes", `[null,[0]]`},
		"Kind":         {nil, "OK", `[[3]]`},
		"Notes":        {nil, "", `[null,null,null,null]`},
		"Poll":         {nil, "I have confirmed it", `[null,[100]]`},
		"Soon":         {nil, "", `[null]`},
		"Metadata":     {url.Values{"IDToken2": {"bj"}}, "", `[null,["bj"]]`},
		"Register":     {url.Values{"IDToken1": {"bj"}, "IDToken2": {"B"}, "IDToken3": {"b@example.com"}, "IDToken4": {"٤٢"}, "IDToken5": {"true"}, "IDToken6": {"12345678"}, "IDToken6again": {"12345678"}}, "Next", `[["bj",false],["B",false],["b@example.com",false],[42,false],[true,false],["12345678",false]]`},
		"Policies":     {url.Values{"IDToken1": {"x"}}, "", `[["x",false]]`},
		"Kba":          {url.Values{"IDToken1question": {""}, "IDToken1own": {"Why?"}, "IDToken1answer": {"So"}}, "", `[["Why?","So"]]`},
		"Terms":        {nil, "Agree and continue", `[[true]]`},
		"Consent":      {nil, "Allow", `[[true],[true]]`},
		"Providers":    {url.Values{"IDToken1": {"bj"}, "IDToken2": {"pw"}}, "", `[["bj"],["pw"],["localAuthentication"]]`},
		"Social":       {nil, "Sign in with Apple", `[["apple"]]`},
		"Device":       {nil, "", `[[""]]`},
		"Language":     {nil, "", `[["en",""]]`},
		"Binding":      {nil, "", `[["","","","Unsupported"]]`},
		"Signing":      {nil, "", `[["","Unsupported"]]`},
		"Integrity":    {nil, "", `[["","Unsupported"]]`},
		"Protect":      {nil, "", `[["Unsupported"]]`},
		"Evaluate":     {nil, "", `[["","Unsupported"]]`},
		"IdP":          {nil, "", `[["",""]]`},
		"ReCaptcha":    {url.Values{"IDToken1": {"bj"}, "IDToken2": {"solved"}, "h-captcha-response": {"solved"}}, "", `[["bj"],["solved"]]`},
		"Score":        {url.Values{"IDToken1": {"bj"}, "IDToken2": {"solved"}}, "", `[["bj"],["solved"]]`},
		"OwnCaptcha":   {url.Values{"IDToken1": {"bj"}}, "", `[["bj"],[""]]`},
		"Enterprise":   {url.Values{"IDToken1": {"bj"}}, "", `[["bj"],["","","Unsupported",""]]`},
		"Values":       {url.Values{"IDToken2": {"bj"}}, "", `[null,["bj"]]`},
		"Unknown":      {url.Values{"IDToken1": {"44"}}, "", `[["44"]]`},
		"Passkey":      {nil, "", `[null,[` + token + `]]`},
		"PasskeyOrNot": {url.Values{"IDToken1": {"bj"}, "IDToken2": {"pw"}}, "", `[["bj"],["pw"],null,[` + token + `]]`},
		"NewPasskey":   {nil, "", `[null,[` + token + `]]`},
		"Scan":         {nil, "Continue", `[null,null,["mfaDeviceRegistration"],[0]]`},
		"Setup":        {url.Values{"IDToken1": {"123456"}}, "Continue", `[["123456"],[0]]`},
		"Reset":        {url.Values{"IDToken1": {"pw"}}, "", `[["pw",false]]`},
		"AppCode":      {nil, "Use a recovery code", `[[""],[1]]`},
		"AppLinks":     {nil, "Continue", `[null,[0]]`},
		"AppOptions":   {nil, "Not now", `[null,[2]]`},
		"Number":       {nil, "", `[null,["pushChallengeNumber"]]`},
		"Stage":        {url.Values{"IDToken1": {"8"}}, "Skip", `[[8],[1]]`},
		"Secret":       {url.Values{"IDToken1": {"pw"}}, "Sign in", `[["pw"]]`},
		"Renew":        {url.Values{"IDToken2": {"old"}, "IDToken3": {"new"}, "IDToken4": {"new"}}, "Continue", `[null,["old"],["new"],["new"],[0]]`},
		"Repeat":       {url.Values{"IDToken1": {"pw"}, "IDToken1again": {"pw"}}, "", `[["pw"]]`},
	} {
		seen[tree] = true
		t.Run(tree, func(t *testing.T) {
			g := newGallery(t)
			shown := g.get(login + "?service=" + tree)
			if shown.Code != http.StatusOK {
				t.Fatalf("%d\n%s", shown.Code, shown.Body)
			}
			answer := g.do(http.MethodPost, login+"?service="+tree, parse(t, shown.Body.String()).submit(t, 0, tc.button, tc.fill).Encode())
			if at := answer.Header().Get("Location"); answer.Code != http.StatusSeeOther || at != "/am/console?signed-in=1" {
				t.Fatalf("%d %s\n%s", answer.Code, at, answer.Body)
			}
			var got [][]any
			for _, a := range g.lastAnswers {
				got = append(got, a.Values)
			}
			raw, err := json.Marshal(got)
			if err != nil || string(raw) != tc.want {
				t.Errorf("the journey got %s, want %s (%v)", raw, tc.want, err)
			}
		})
	}
	for tree := range gallerySteps() {
		if !seen[tree] {
			t.Errorf("no test case covers the scene %s", tree)
		}
	}
}

// The pages for setting up an authenticator app and entering its codes work without JavaScript.
func TestAuthenticatorApps(t *testing.T) {
	g := newGallery(t)
	for tree, wanted := range map[string][]string{
		"Scan":     {`<svg class="qr"`, `href="otpauth://totp/Example:bjensen?secret=JBSWY3DPEHPK3PXPJBSWY3DPEH&amp;issuer=Example"`, ">JBSW Y3DP EHPK 3PXP\nJBSW Y3DP EH</pre>"},
		"AppCode":  {`autocomplete="one-time-code" inputmode="numeric" required`, `value="1" formnovalidate>Use a recovery code`},
		"AppLinks": {`Get an authenticator app: <a href="https://example.com/?a=1&amp;b=2" rel="noopener">here</a></div>`},
	} {
		shown := g.get(login + "?service=" + tree).Body.String()
		for _, part := range wanted {
			if !strings.Contains(shown, part) {
				t.Errorf("%s lacks %s:\n%s", tree, part, shown)
			}
		}
	}
	if shown := g.get(login + "?service=Scan").Body.String(); strings.Count(shown, "Scan ") != 2 {
		t.Errorf("want the scan instruction once as text and once as the QR code's label:\n%s", shown)
	}
}

// A step that this page cannot answer shows an error. A step that waits for an email or a redirect has no form.
func TestUnsupportedAndWaitingSteps(t *testing.T) {
	g := newGallery(t)
	for tree, want := range map[string]struct {
		status int
		text   string
	}{
		"Impossible": {400, "This sign-in page is not available."},
		"Suspended":  {200, "<h1 dir=\"auto\">Check your email</h1>"},
		"Away":       {200, `href="https://idp.example.com/authorize?a=1&amp;state=xyz"`},
	} {
		shown := g.get(login + "?service=" + tree)
		if shown.Code != want.status || !strings.Contains(shown.Body.String(), want.text) || strings.Contains(shown.Body.String(), "<form") {
			t.Errorf("%s: %d\n%s", tree, shown.Code, shown.Body)
		}
	}
}

// Each failure has a helpful message, and a link or button to continue.
func TestFailures(t *testing.T) {
	for who, want := range map[string]struct{ text, kept string }{
		"wrong":   {"Incorrect username or password.Check both and try again.", "wrong"},
		"old":     {"Incorrect username or password.Check both and try again.", "old"},
		"code":    {"That code did not work.It may be mistyped, expired or already used. Try again.", "code"},
		"answer":  {"That answer is not correct.Try again.", "answer"},
		"passkey": {"Your passkey could not be verified.", "passkey"},
		"expired": {"Your password has expired.Choose a new password, or contact your administrator.", "expired"},
		"cancel":  {"You were not signed in.You can try again.", "cancel"},
		"fault":   {"Something went wrong on our side.Contact your administrator and include this request ID. 4f2a-17", "fault"},
		"nobody":  {"You were not signed in.Ask your administrator to create an account for you.", "nobody"},
		"barred":  {"This account is locked.Ask your administrator to unlock it.", ""},
		"last":    {"Sign-in failed.Attempts left before your account is locked: 2.", "last"},
		"locked":  {"This account is locked.Try again in 10 min.", ""},
		"devices": {"You are signed in on too many devices.Sign out on one of them first.", ""},
		"tree":    {"Your <b>contract</b> has ended.", "tree"},
		"java":    {"Incorrect username or password.Check both and try again.", "java"},
		"other":   {"You are signed in as bjensen.Continue with this account, or sign out first.", ""},
	} {
		g := newGallery(t)
		token, _ := g.fixture.Login("/", "bjensen")
		page := parse(t, g.get(login).Body.String())
		answer := g.do(http.MethodPost, login, page.submit(t, 0, "", url.Values{"IDToken1": {who}, "IDToken2": {"hunter2"}}).Encode(), withSession(token))
		next := parse(t, answer.Body.String())
		if answer.Code != http.StatusOK || next.alert() != want.text {
			t.Errorf("%s: %d %q, want %q", who, answer.Code, next.alert(), want.text)
		}
		if strings.Contains(next.text, "hunter2") || strings.Contains(next.text, "org.forgerock") {
			t.Errorf("%s: the page contains the password or an internal class name:\n%s", who, next.text)
		}
		if want.kept != "" && !strings.Contains(next.text, `name="IDToken1" value="`+want.kept+`"`) {
			t.Errorf("%s: the username was not preserved:\n%s", who, next.text)
		}
		if len(next.all("a"))+len(next.all("button")) == 0 {
			t.Errorf("%s: the page has no link or button to continue", who)
		}
	}
	g := newGallery(t)
	page := parse(t, g.get(login).Body.String())
	if answer := g.do(http.MethodPost, login, page.submit(t, 0, "", url.Values{"IDToken1": {"away"}}).Encode()); !strings.Contains(answer.Body.String(), `content="0;url=/sorry"`) {
		t.Errorf("a failure URL is not followed: %s", answer.Body)
	}
}

// A repeated step shows the reason, unless the journey shows its own message. The user is never told to check
// input that the step does not ask for. A password-only page shows the username from the earlier page, for the
// user and for password managers.
func TestRepeatedAndFollowingStepPages(t *testing.T) {
	for who, want := range map[string]struct {
		alert string
		named bool
	}{
		"known":   {"", true},
		"secret":  {"Incorrect password.Check your password and try again.", true},
		"retry":   {"Incorrect username or password.Check both and try again.", false},
		"digits":  {"That code did not work.It may be mistyped, expired or already used. Try again.", false},
		"same":    {"That is not correct.Check what you entered and try again.", false},
		"taken":   {"That username is already taken.Choose another one.", false},
		"unfit":   {"This password cannot be used.Choose a longer password that is hard to guess.", true},
		"told":    {"", false},
		"unasked": {"", false},
		"renew":   {"", false},
	} {
		g := newGallery(t)
		first := parse(t, g.get(login+"?service=Name").Body.String())
		if title := textContent(first.all("title")[0]); title != "Who is it?" {
			t.Errorf("the page title is %q, want the step's header", title)
		}
		next := parse(t, g.do(http.MethodPost, login+"?service=Name", first.submit(t, 0, "", url.Values{"IDToken1": {who}}).Encode()).Body.String())
		if next.alert() != want.alert {
			t.Errorf("%s: %q, want %q", who, next.alert(), want.alert)
		}
		if named := strings.Contains(next.text, `autocomplete="username" value="`+who+`"`) && strings.Contains(next.text, "Not you?"); named != want.named {
			t.Errorf("the page shows the username %s: %v, want the opposite\n%s", who, named, next.text)
		}
	}
}

// An invalid URL or a server failure gives an error page with the matching status code.
func TestOutages(t *testing.T) {
	g := newGallery(t)
	for path, want := range map[string]struct {
		status int
		text   string
	}{
		"?service=None":          {400, "This sign-in page is not available."},
		"?realm=/none":           {400, "This sign-in page is not available."},
		"?authIndexType=x":       {400, "This sign-in page is not available."},
		"?service=Busy":          {503, "We cannot sign you in right now."},
		"?service=Broken":        {500, "Something went wrong on our side."},
		"nothing/here?realm=/":   {404, "This sign-in page is not available."},
		"?service=Name&realm=%2": {400, "This sign-in page is not available."},
	} {
		answer := g.get(login + path)
		page := parse(t, answer.Body.String())
		if answer.Code != want.status || !strings.HasPrefix(page.alert(), want.text) {
			t.Errorf("%s: %d %q", path, answer.Code, page.alert())
		}
		if (want.status == 400 || want.status == 500) && !strings.Contains(page.alert(), "4f2a-17") {
			t.Errorf("%s: the message lacks the request ID: %q", path, page.alert())
		}
		if len(page.all("a"))+len(page.all("button")) == 0 {
			t.Errorf("%s: the page has no link or button to continue", path)
		}
	}
}

// While the server is busy, one button resends the same answers, including passwords. The page contains them only
// in encrypted form.
func TestOverloadPageResendsAnswers(t *testing.T) {
	g := newGallery(t)
	page := parse(t, g.get(login).Body.String())
	g.busy = 2
	sent := page.submit(t, 0, "", url.Values{"IDToken1": {"bjensen"}, "IDToken2": {"hunter2"}})
	for range 2 {
		answer := g.do(http.MethodPost, login, sent.Encode())
		if answer.Code != http.StatusServiceUnavailable || answer.Header().Get("Retry-After") != "1" || strings.Contains(answer.Body.String(), "hunter2") {
			t.Fatalf("%d %s", answer.Code, answer.Body)
		}
		sent = parse(t, answer.Body.String()).submit(t, 0, "Try again", nil)
	}
	if answer := g.do(http.MethodPost, login, sent.Encode()); answer.Code != http.StatusSeeOther || firstValue(g.lastAnswers[1]) != "hunter2" {
		t.Errorf("%d, given %v", answer.Code, g.lastAnswers)
	}
	sent.Set("again", sent.Get("again")[4:])
	if answer := g.do(http.MethodPost, login, sent.Encode()); answer.Code != http.StatusBadRequest {
		t.Errorf("tampered answers got %d, want 400", answer.Code)
	}
}

// The request ID on an error page leads to the reason in the log.
func TestErrorPageRequestIDIsLogged(t *testing.T) {
	for path, why := range map[string]string{"?realm=/none": "Invalid realm, /none", "?authIndexType=x": "Unknown Authentication Index Type"} {
		var log bytes.Buffer
		g := newGallery(t, func(c *apitest.Config) { c.API.Log = slog.New(slog.NewTextHandler(&log, nil)) })
		g.get(login + path)
		if !strings.Contains(log.String(), "txid=4f2a-17") || !strings.Contains(log.String(), why) {
			t.Errorf("%s: the log has %q", path, log.String())
		}
	}
}

// A user who goes back to correct an answer sees no timeout message, unless the journey now asks for something
// else.
func TestBackButtonShowsNoTimeout(t *testing.T) {
	g := newGallery(t)
	page := parse(t, g.get(login).Body.String())
	wrong := page.submit(t, 0, "", url.Values{"IDToken1": {"wrong"}})
	g.do(http.MethodPost, login, wrong.Encode())
	if answer := g.do(http.MethodPost, login, page.submit(t, 0, "", url.Values{"IDToken1": {"right"}}).Encode()); answer.Code != http.StatusSeeOther {
		t.Errorf("corrected: %d %s", answer.Code, answer.Body)
	}
	who := parse(t, g.get(login+"?service=Name").Body.String()).submit(t, 0, "", url.Values{"IDToken1": {"known"}})
	secret := parse(t, g.do(http.MethodPost, login+"?service=Name", who.Encode()).Body.String())
	for _, typed := range []string{"wrong", "right"} {
		if answer := g.do(http.MethodPost, login+"?service=Name", secret.submit(t, 0, "", url.Values{"IDToken1": {typed}}).Encode()); answer.Code != http.StatusSeeOther {
			t.Errorf("%s, on the password's own page: %d %s", typed, answer.Code, answer.Body)
		}
	}
	other := parse(t, g.get(login+"?service=Name").Body.String()).submit(t, 0, "", url.Values{"IDToken1": {"bj"}})
	g.do(http.MethodPost, login+"?service=Name", other.Encode())
	if answer := parse(t, g.do(http.MethodPost, login, other.Encode()).Body.String()); answer.alert() != "Your sign-in timed out.For your security, please start again." || !strings.Contains(answer.text, `value="bj"`) {
		t.Errorf("a step with other callbacks: got %q, want the timeout message and the entered username\n%s", answer.alert(), answer.text)
	}
}

// If the repeated password differs and the browser did not catch it, the server asks again.
func TestPasswordConfirmationMismatch(t *testing.T) {
	g := newGallery(t)
	page := parse(t, g.get(login+"?service=Repeat").Body.String())
	answer := g.do(http.MethodPost, login+"?service=Repeat", page.submit(t, 0, "", url.Values{"IDToken1": {"a"}, "IDToken1again": {"b"}}).Encode())
	again := parse(t, answer.Body.String())
	if !strings.Contains(again.text, "The passwords do not match.") || g.lastAnswers != nil {
		t.Fatalf("%d %s", answer.Code, again.text)
	}
	if answer := g.do(http.MethodPost, login+"?service=Repeat", again.submit(t, 0, "", url.Values{"IDToken1": {"a"}, "IDToken1again": {"a"}}).Encode()); answer.Code != http.StatusSeeOther {
		t.Errorf("%d %s", answer.Code, answer.Body)
	}
}

func TestEntryURLRedirects(t *testing.T) {
	g := newGallery(t)
	token, _ := g.fixture.Login("/", "bjensen")
	for path, want := range map[string]string{
		"/am/":                                     "/am/XUI/",
		"/am/?goto=%2Fa&realm=alpha":               "/am/XUI/?goto=%2Fa&realm=alpha",
		"/am/UI/Login?org=alpha&service=x":         "/am/XUI/?realm=alpha&service=x",
		"/am/UI/Logout?goto=%2Fa":                  "/am/XUI/logout?goto=%2Fa",
		"/am/console":                              "/am/XUI/",
		"/am/XUI/sessions":                         "/am/XUI/?goto=%2Fam%2FXUI%2Fsessions&realm=%2F",
		"/am/XUI/?service=In":                      "/am/console?signed-in=1",
		"/am/XUI/logout?goto=%2Fafter":             "/after",
		"/am/XUI/?arg=newsession&service=Name":     "/am/XUI/?service=Name",
		"/am/XUI/logout?goto=https%3A%2F%2Fx.test": "",
	} {
		answer := g.get(path)
		if at := answer.Header().Get("Location"); at != want || want != "" && answer.Code != http.StatusSeeOther {
			t.Errorf("%s leads to %d %q, want %q", path, answer.Code, at, want)
		}
	}
	for _, path := range []string{"/am/XUI", "/am/XUI/index.html", "/am/XUI/?realm=/alpha&goto=%2Fx", "/am/XUI/?authIndexType=service&authIndexValue=Name"} {
		if answer := g.get(path); answer.Code != http.StatusOK || !strings.Contains(answer.Body.String(), "IDToken1") {
			t.Errorf("%s: %d", path, answer.Code)
		}
	}
	if answer := g.get("/am/console", withSession(token)); !strings.Contains(answer.Body.String(), "bjensen") {
		t.Errorf("signed in: %s", answer.Body)
	}
	if answer := g.get("/am/nothing", withHeader("Accept", "application/json")); answer.Code != http.StatusNotFound || answer.Body.String() != `{"code":404,"reason":"Not Found","message":"Resource '/am/nothing' not found"}` {
		t.Errorf("an API client got %d %s, want a 404 in JSON", answer.Code, answer.Body)
	}
}

// Cross-site posts and malformed forms are rejected.
func TestCrossSiteAndMalformedPostsAreRejected(t *testing.T) {
	g := newGallery(t)
	sent := parse(t, g.get(login).Body.String()).submit(t, 0, "", url.Values{"IDToken1": {"eve"}, "IDToken2": {"x"}})
	answer := g.do(http.MethodPost, login, sent.Encode(), withHeader("Sec-Fetch-Site", "cross-site"), withHeader("Origin", "https://evil.test"))
	if answer.Code != http.StatusForbidden || g.lastAnswers != nil || !strings.Contains(answer.Body.String(), "came from another site") {
		t.Errorf("from another site: %d %s", answer.Code, answer.Body)
	}
	for _, body := range []string{
		sent.Encode() + "&IDToken1=twice", "authId=x", "authId=x&t=", "authId=x&t=:", "authId=x&t=Name:q", "authId=x&t=Name&IDToken1=%ff", "%zz", "again=x",
		"authId=x&t=Name&IDToken1=" + strings.Repeat("x", 300<<10),
	} {
		if answer := g.do(http.MethodPost, login, body); answer.Code != http.StatusBadRequest || g.lastAnswers != nil {
			t.Errorf("%.60s: %d", body, answer.Code)
		}
	}
}

// Only a press of the button uses an emailed link, and only the browser that pressed it can come back.
func TestEmailedLinkRequiresButtonPress(t *testing.T) {
	g := newGallery(t)
	const link = login + "?suspendedId=mailed&realm=%2F"
	if page := parse(t, g.get(link).Body.String()); !strings.Contains(page.text, "Continue signing in?") || strings.Contains(page.text, "data-press") || len(g.finished) != 0 {
		t.Fatalf("opening the link uses it: %s", page.text)
	}
	pressed := g.do(http.MethodPost, link, "")
	if strings.Contains(pressed.Body.String(), "hreflang") {
		t.Error("the page offers to start again in another language")
	}
	var cookies []string
	for _, c := range pressed.Result().Cookies() {
		cookies = append(cookies, c.Name+"="+c.Value)
	}
	if reloaded := g.get(link, withHeader("Cookie", strings.Join(cookies, "; "))).Body.String(); !strings.Contains(reloaded, `name="IDToken2"`) {
		t.Errorf("a reload loses the step: %s", reloaded)
	}
	if again := parse(t, g.do(http.MethodPost, link, "").Body.String()); again.alert() != "This link has been used or has expired.Start again to get a new one." {
		t.Errorf("another browser gets %q", again.alert())
	}
}

func TestLogout(t *testing.T) {
	g := newGallery(t)
	token, x := g.fixture.Login("/", "bjensen")
	asked := g.get("/am/XUI/logout", withSession(token))
	if _, there := g.fixture.Store.All[x.ID]; !there || !strings.Contains(asked.Body.String(), "Do you want to sign out?") {
		t.Fatalf("a GET of the logout page ended the session or did not ask for confirmation: %s", asked.Body)
	}
	answer := g.do(http.MethodPost, "/am/XUI/logout", "", withSession(token))
	if _, there := g.fixture.Store.All[x.ID]; there || parse(t, answer.Body.String()).alert() != "You are signed out.You can close this page." || !strings.Contains(strings.Join(answer.Header()["Set-Cookie"], ";"), "LOGOUT") {
		t.Errorf("%d %s %v", answer.Code, answer.Body, answer.Header())
	}
}

// Users can list their sessions, and end one or all of the others.
func TestSessions(t *testing.T) {
	g := newGallery(t)
	here, _ := g.fixture.Login("/alpha", "bjensen")
	g.fixture.Login("/alpha", "bjensen")
	g.fixture.Login("/alpha", "bjensen")
	g.fixture.Login("/alpha", "scarter")
	shown := parse(t, g.get("/am/XUI/sessions", withSession(here)).Body.String())
	if n := len(shown.all("li")); n != 3 {
		t.Fatalf("%d sessions are shown:\n%s", n, shown.text)
	}
	if answer := g.do(http.MethodPost, "/am/XUI/sessions", shown.submit(t, 0, "", nil).Encode(), withSession(here)); answer.Code != http.StatusSeeOther || len(g.fixture.Store.All) != 3 {
		t.Errorf("ending one session: got %d with %d sessions left, want 303 and 3", answer.Code, len(g.fixture.Store.All))
	}
	if answer := g.do(http.MethodPost, "/am/XUI/sessions", "others=1", withSession(here)); answer.Code != http.StatusSeeOther || len(g.fixture.Store.All) != 2 {
		t.Errorf("ending all other sessions: got %d with %d sessions left, want 303 and 2", answer.Code, len(g.fixture.Store.All))
	}
	if answer := g.get("/am/XUI/sessions", withSession(here)); answer.Code != http.StatusOK {
		t.Errorf("the current session was ended too: got %d, want 200", answer.Code)
	}
}

// Pages have strict security headers, load nothing from other sites, and fit into the first TCP round trip.
func TestHeaders(t *testing.T) {
	g := newGallery(t)
	answer := g.get(login)
	h := answer.Header()
	for name, want := range map[string]string{
		"Cache-Control": "no-store", "X-Content-Type-Options": "nosniff", "Referrer-Policy": "same-origin", "Content-Type": "text/html; charset=utf-8",
	} {
		if h.Get(name) != want {
			t.Errorf("%s is %q, want %q", name, h.Get(name), want)
		}
	}
	policy := h.Get("Content-Security-Policy")
	if !strings.HasPrefix(policy, "default-src 'none'; ") || strings.Contains(policy, "unsafe") || strings.Contains(policy, "http") {
		t.Errorf("the policy is %q", policy)
	}
	const firstFlight = 14_000 // bytes that fit into TCP's initial congestion window
	if answer.Body.Len() > firstFlight {
		t.Errorf("the first page has %d bytes", answer.Body.Len())
	}
	script := httptest.NewRecorder()
	for _, n := range parse(t, answer.Body.String()).all("script") {
		at, _ := attr(n, "src")
		script = g.get(at)
	}
	if !strings.Contains(script.Header().Get("Cache-Control"), "immutable") || script.Body.Len()+answer.Body.Len() > 30_000 {
		t.Errorf("the script has %d bytes and Cache-Control %q; want immutable, and at most 30,000 bytes with the page", script.Body.Len(), script.Header().Get("Cache-Control"))
	}
}
