package page_test

import (
	"bytes"
	"cmp"
	"context"
	"crypto/aes"
	"crypto/cipher"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/api/apitest"
	"sojourn/http/page"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// gallery is a test server with fake journeys that each show one thing. For example, "Login" asks for a username
// and a password, and "Choice" shows a choice. See scenes and failures.
type gallery struct {
	t       testing.TB
	fixture *apitest.Fixture
	http    http.Handler

	mu sync.Mutex
	// lastAnswers holds the most recent answers.
	lastAnswers []callback.Answer
	// lastParams holds the request parameters that came with those answers.
	lastParams map[string][]string
	// started counts the logins that were started.
	started int
	// busy is the number of upcoming requests that fail with 503.
	busy int
	// finished holds the logins that have ended.
	finished map[journey.ID]bool
	// passkeys holds the WebAuthn outcomes that browsers have sent.
	passkeys []string
	// locales holds the languages of the most recently started login.
	locales []string
	// links are the journeys that pages link to.
	links *realm.TreeLinks
	// postTo, if set, makes every journey start with a POST redirect to this URL.
	postTo string
}

func newGallery(t testing.TB, edit ...func(*apitest.Config)) *gallery {
	t.Helper()
	g := &gallery{t: t, finished: map[journey.ID]bool{}}
	edit = append([]func(*apitest.Config){func(c *apitest.Config) {
		c.Login.Journeys = g
		c.API.Now, c.API.TransactionID = time.Now, func(context.Context) string { return "4f2a-17" }
	}}, edit...)
	g.fixture = apitest.New(t, edit...)
	g.fixture.Now = time.Now()
	for _, settings := range g.fixture.Realms {
		settings.Lockout.Duration = 10 * time.Minute
	}
	block, err := aes.NewCipher(bytes.Repeat([]byte{3}, 32))
	if err != nil {
		t.Fatal(err)
	}
	seal, err := cipher.NewGCMWithRandomNonce(block)
	if err != nil {
		t.Fatal(err)
	}
	pages, err := page.New(page.Config{API: g.fixture.Handler, FormCipher: seal, Client: g.fixture.Grants.Client, TreeLinks: func(context.Context, realm.Name) *realm.TreeLinks { return g.links }})
	if err != nil {
		t.Fatal(err)
	}
	mux := http.NewServeMux()
	mux.Handle("/am/json/", g.fixture.Handler)
	mux.Handle("/am/", g.fixture.MountPage(api.InRealm, pages.Serve))
	mux.Handle(authorize, g.fixture.MountPage(api.InRealm, fakeAuthorizeHandler(pages)))
	g.http = mux
	return g
}

// Start returns the step of the requested journey.
func (g *gallery) Start(_ context.Context, r journey.StartRequest) (journey.Reply, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.busy > 0 {
		g.busy--
		return journey.Reply{}, &unavailable.Error{Reason: "a test", RetryAfter: time.Second}
	}
	g.started++
	g.locales = r.Request.Locales
	tree := r.Tree
	if tree == "" {
		tree = "Login"
	}
	if tree == "In" { // signed in already
		return journey.Reply{Done: &journey.Done{Success: true, URL: "/am/console"}, Realm: r.Realm, Existing: true}, nil
	}
	if failure, ok := failures()[tree]; ok && failure.err != nil {
		return journey.Reply{}, failure.err
	}
	s, ok := gallerySteps()[tree]
	if !ok {
		return journey.Reply{}, journey.ErrNoTree
	}
	if g.postTo != "" {
		s.callbacks = []callback.Callback{newCallback(callback.Redirect, nil, out("redirectUrl", g.postTo), out("redirectMethod", "POST"))}
	}
	now := time.Now()
	return journey.Reply{
		Realm: r.Realm,
		Ref: journey.Ref{
			Journey: journey.ID{byte(g.started), byte(g.started >> 8), 1}, Step: 1, Realm: r.Realm, IndexType: "service", IndexValue: tree,
			Started: now, Expires: now.Add(5 * time.Minute),
		},
		Ask: &journey.Ask{Callbacks: s.callbacks, Header: s.header, Description: s.description, Stage: s.stage},
	}, nil
}

// Resume validates answers as a real journey does. The entered username or the journey's name selects the result.
func (g *gallery) Resume(_ context.Context, r journey.ResumeRequest) (journey.Reply, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	switch {
	case g.busy > 0:
		g.busy--
		return journey.Reply{}, &unavailable.Error{Reason: "a test", RetryAfter: time.Second}
	case g.finished[r.Ref.Journey]:
		return journey.Reply{}, journey.ErrGone
	}
	s := gallerySteps()[r.Ref.IndexValue]
	if r.RepeatPrompt {
		return journey.Reply{Ref: r.Ref, Ask: &journey.Ask{Callbacks: s.callbacks}, Realm: r.Ref.Realm}, nil
	}
	if len(r.Answers) > 0 || len(s.callbacks) != 1 || s.callbacks[0].Type != callback.Redirect {
		if err := callback.Match(s.callbacks, r.Answers); err != nil {
			return journey.Reply{}, err
		}
	}
	g.lastAnswers, g.lastParams = r.Answers, r.Request.Parameters
	for _, a := range r.Answers {
		if text, ok := firstValue(a).(string); ok && a.Type == callback.HiddenValue {
			g.passkeys = append(g.passkeys, text)
		}
	}
	if enteredName(r.Answers) == "busy" && !g.finished[journey.ID{0xfe}] {
		g.finished[journey.ID{0xfe}] = true
		return journey.Reply{}, &unavailable.Error{Reason: "a test", RetryAfter: time.Second}
	}
	if onlyJudged(r.Answers) {
		again := s.withFailedPolicy()
		r.Ref.Step++
		return journey.Reply{Realm: r.Ref.Realm, Ref: r.Ref, Ask: &journey.Ask{Callbacks: again, Header: s.header, Description: s.description, Stage: s.stage}}, nil
	}
	if next, ok := nexts()[cmp.Or(enteredName(r.Answers), r.Ref.IndexValue)]; ok {
		s := gallerySteps()[next.tree]
		r.Ref.Step, r.Ref.IndexValue = r.Ref.Step+1, next.tree
		return journey.Reply{Realm: r.Ref.Realm, Ref: r.Ref, Ask: &journey.Ask{Callbacks: s.callbacks, Header: s.header, Because: next.because}}, nil
	}
	g.finished[r.Ref.Journey] = true
	if failure, ok := failures()[enteredName(r.Answers)]; ok {
		return journey.Reply{Done: &failure.done, Realm: r.Ref.Realm}, failure.err
	}
	token, x := g.fixture.Login(r.Ref.Realm, "bjensen")
	url := "/am/console"
	if to := r.Request.Parameters["goto"]; len(to) > 0 {
		url = to[0]
	}
	return journey.Reply{Done: &journey.Done{Success: true, URL: url, Session: x}, Realm: r.Ref.Realm, Token: token}, nil
}

// ResumeSuspended accepts one emailed link, and only once.
func (g *gallery) ResumeSuspended(ctx context.Context, r journey.ResumeSuspendedRequest) (journey.Reply, error) {
	g.mu.Lock()
	used := g.finished[journey.ID{0xff}]
	g.finished[journey.ID{0xff}] = true
	g.mu.Unlock()
	if r.ID != "mailed" || used {
		return journey.Reply{}, journey.ErrCannotResume
	}
	return g.Start(ctx, journey.StartRequest{Realm: r.Realm, Tree: "Login"})
}

func onlyJudged(answers []callback.Answer) bool {
	for _, a := range answers {
		if len(a.Values) == 2 && a.Values[1] == true {
			return true
		}
	}
	return false
}

func enteredName(answers []callback.Answer) string {
	for _, a := range answers {
		if text, ok := firstValue(a).(string); ok && a.Type == callback.Name {
			return text
		}
	}
	return ""
}

func firstValue(a callback.Answer) any {
	if len(a.Values) == 0 {
		return nil
	}
	return a.Values[0]
}

// next is the step that follows an entered name, or a journey that asks for none, and the reason for it.
type next struct {
	tree    string
	because node.Reason
}

func nexts() map[string]next {
	return map[string]next{
		"known":   {tree: "Secret"},
		"Setup":   {tree: "AppCode"},
		"000000":  {"AppCode", node.WrongCode},
		"654321":  {tree: "Code"},
		"secret":  {"Secret", node.WrongPassword},
		"retry":   {"Login", node.WrongPassword},
		"digits":  {"Code", node.WrongCode},
		"same":    {"Login", node.Repeated},
		"taken":   {"Login", node.NameTaken},
		"unfit":   {"Secret", node.PasswordRejected},
		"told":    {"Notes", node.WrongPassword},
		"unasked": {"Choice", node.Repeated},
		"renew":   {"Renew", node.PasswordExpired},
	}
}

// failure is the result of a failed login. It is selected by the entered username or the journey's name.
type failure struct {
	done journey.Done
	err  error
}

func failures() map[string]failure {
	return map[string]failure{
		"wrong":   {done: journey.Done{Because: node.WrongPassword}},
		"old":     {done: journey.Done{}}, // from a member that reports no failure reasons
		"code":    {done: journey.Done{Because: node.WrongCode}},
		"answer":  {done: journey.Done{Because: node.WrongAnswer}},
		"passkey": {done: journey.Done{Because: node.NoPasskey}},
		"expired": {done: journey.Done{Because: node.PasswordExpired}},
		"cancel":  {done: journey.Done{Because: node.Denied}},
		"fault":   {done: journey.Done{Because: node.InternalError}},
		"nobody":  {done: journey.Done{Message: "User Requires Profile to Login", Because: node.Denied}},
		"barred":  {done: journey.Done{Message: "User Locked Out.", Lockout: true, Because: node.AccountInactive}},
		"last":    {done: journey.Done{Message: "Warning: You will be locked out after 2 more failure(s).", Lockout: true}},
		"locked":  {done: journey.Done{Message: "User Locked Out.", Lockout: true}},
		"devices": {done: journey.Done{Message: session.ErrQuotaExceeded.Error()}},
		"tree":    {done: journey.Done{Message: "Your <b>contract</b> has ended."}},
		"java":    {done: journey.Done{Message: "org.forgerock.openam.auth.node.api.NodeProcessException: x"}},
		"away":    {done: journey.Done{URL: "/sorry"}},
		"other":   {err: journey.ErrOtherUser},
		"Broken":  {err: errors.New("explained nowhere")},
		"Busy":    {err: &unavailable.Error{Reason: "a test", RetryAfter: 2 * time.Second}},
	}
}

// get requests a page as a browser does.
func (g *gallery) get(path string, edit ...func(*http.Request)) *httptest.ResponseRecorder {
	return g.do(http.MethodGet, path, "", edit...)
}

func (g *gallery) do(method, path, body string, edit ...func(*http.Request)) *httptest.ResponseRecorder {
	g.t.Helper()
	in := httptest.NewRequestWithContext(g.t.Context(), method, "http://login.example.com"+path, strings.NewReader(body))
	in.Header.Set("Accept", "text/html,*/*")
	in.Header.Set("Sec-Fetch-Site", "same-origin")
	in.Header.Set("Sec-Fetch-Dest", "document")
	if method == http.MethodPost {
		in.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	for _, e := range edit {
		e(in)
	}
	out := httptest.NewRecorder()
	g.http.ServeHTTP(out, in)
	return out
}

func withSession(token session.TokenID) func(*http.Request) {
	return func(r *http.Request) { r.Header.Set("Cookie", "iPlanetDirectoryPro="+string(token)) }
}

func withHeader(name, value string) func(*http.Request) {
	return func(r *http.Request) { r.Header.Set(name, value) }
}
