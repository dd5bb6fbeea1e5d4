package login_test

import (
	"bytes"
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/journey"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/api/login"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

var (
	testTime = time.Date(2026, 3, 1, 10, 0, 0, 0, time.UTC)
	authIDs  = wire.AuthIDKeys{Active: bytes.Repeat([]byte{1}, wire.MinKey)}
	tokens   = session.NewTokenKeys([]byte("secret"), []byte("mark"))
)

// journeys implements login.Journeys with functions that each test sets.
type journeys struct {
	start  func(context.Context, journey.StartRequest) (journey.Reply, error)
	resume func(context.Context, journey.ResumeRequest) (journey.Reply, error)
	// resumeSuspended implements ResumeSuspended. If it is nil, every ID is unknown.
	resumeSuspended func(context.Context, journey.ResumeSuspendedRequest) (journey.Reply, error)
}

func (j *journeys) Start(ctx context.Context, r journey.StartRequest) (journey.Reply, error) {
	return j.start(ctx, r)
}

func (j *journeys) Resume(ctx context.Context, r journey.ResumeRequest) (journey.Reply, error) {
	return j.resume(ctx, r)
}

func (j *journeys) ResumeSuspended(ctx context.Context, r journey.ResumeSuspendedRequest) (journey.Reply, error) {
	if j.resumeSuspended == nil {
		return journey.Reply{}, journey.ErrCannotResume
	}
	return j.resumeSuspended(ctx, r)
}

// sessions is a fake session store that records which sessions are touched.
type sessions struct {
	known   map[session.ID]session.Session
	fail    error
	touched []session.ID
}

func (s *sessions) Session(_ context.Context, token session.TokenID) (session.Session, error) {
	if s.fail != nil {
		return session.Session{}, s.fail
	}
	id, _, err := tokens.Parse(token)
	found, ok := s.known[id]
	if err != nil || !ok {
		return session.Session{}, session.ErrNotFound
	}
	return found, nil
}

func (s *sessions) Touch(x session.Session, _ time.Time) { s.touched = append(s.touched, x.ID) }

type realms map[realm.Name]*realm.Settings

func (r realms) SettingsIncludingInactive(_ context.Context, name realm.Name) (*realm.Settings, error) {
	if s, ok := r[name]; ok {
		return s, nil
	}
	return nil, journey.ErrNoRealm
}

// fixture holds the handler's configuration and fake dependencies, which a test may change.
type fixture struct {
	tb          testing.TB
	api         api.Config
	loginConfig login.Config
	journeys    *journeys
	sessions    *sessions
	realms      realms
	push        fakePushService
	log         *bytes.Buffer
}

func newFixture(tb testing.TB) *fixture {
	tb.Helper()
	s := &fixture{
		tb:       tb,
		journeys: &journeys{},
		sessions: &sessions{known: map[session.ID]session.Session{}},
		realms:   realms{},
		log:      &bytes.Buffer{},
	}
	for _, name := range []realm.Name{realm.Root, "/alpha", "/alpha/eu", "/off"} {
		settings := realm.DefaultSettings()
		settings.Enabled = name != "/off"
		s.realms[name] = &settings
	}
	s.api = api.Config{
		Path:            "/am",
		Sessions:        s.sessions,
		Realms:          s.realms,
		ProcessSettings: realm.DefaultDeployment(),
		TransactionID:   func(context.Context) string { return "tx-1" },
		ClientIP:        func(r *http.Request) string { return strings.TrimSuffix(r.RemoteAddr, ":1234") },
		Log:             slog.New(slog.NewTextHandler(s.log, nil)),
		Now:             func() time.Time { return testTime },
	}
	s.loginConfig = login.Config{
		Journeys:          s.journeys,
		Phones:            &s.push,
		AuthIDKeys:        func() *wire.AuthIDKeys { return &authIDs },
		EnsureKeysCurrent: func(context.Context) error { return nil },
		AdmitLogin:        func(context.Context) bool { return true },
	}
	return s
}

// login adds a session and returns its token.
func (f *fixture) login(in realm.Name, user string) session.TokenID {
	id := [16]byte{byte(len(f.sessions.known) + 1)}
	x := session.New(session.Policy{MaxIdle: time.Hour}, session.Principal{Realm: in, Username: user}, testTime)
	x.ID = tokens.SessionID(id)
	f.sessions.known[x.ID] = x
	return tokens.NewToken(id, 7, "01")
}

// request returns a POST request with the given JSON body, if any, after applying the edits.
func (f *fixture) request(path, body string, edits ...func(*http.Request)) *http.Request {
	r := httptest.NewRequestWithContext(f.tb.Context(), http.MethodPost, path, strings.NewReader(body))
	if body == "" {
		r = httptest.NewRequestWithContext(f.tb.Context(), http.MethodPost, path, http.NoBody)
	}
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Accept-API-Version", "resource=2.1, protocol=1.0")
	for _, edit := range edits {
		edit(r)
	}
	return r
}

func (f *fixture) do(r *http.Request) *httptest.ResponseRecorder {
	f.tb.Helper()
	for _, settings := range f.realms {
		settings.Deployment = f.api.ProcessSettings
	}
	h, err := api.New(f.api, f.loginConfig)
	if err != nil {
		f.tb.Fatal(err)
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w
}

func header(name string, values ...string) func(*http.Request) {
	return func(r *http.Request) { r.Header[http.CanonicalHeaderKey(name)] = values }
}

// setReply makes both Start and Resume return r and err.
func (f *fixture) setReply(r journey.Reply, err error) {
	f.journeys.start = func(context.Context, journey.StartRequest) (journey.Reply, error) { return r, err }
	f.journeys.resume = func(context.Context, journey.ResumeRequest) (journey.Reply, error) { return r, err }
}

const start = "/am/json/realms/root/realms/alpha/authenticate"

// ref returns the login reference that the tests use.
func ref() journey.Ref {
	return journey.Ref{
		Journey: journey.ID{0xab}, Step: 1, Realm: "/alpha",
		IndexType: "service", IndexValue: "Login",
		Started: testTime, Expires: testTime.Add(5 * time.Minute),
	}
}

func signAuthID(tb testing.TB, r journey.Ref) wire.SignedAuthID {
	tb.Helper()
	ids, err := wire.NewAuthIDs(authIDs)
	if err != nil {
		tb.Fatal(err)
	}
	text, err := ids.Sign(wire.AuthID{
		Journey: r.Journey, Step: r.Step, Realm: string(r.Realm),
		IndexType: r.IndexType, IndexValue: r.IndexValue, Issued: r.Started, Expires: r.Expires, Trace: r.Trace,
	})
	if err != nil {
		tb.Fatal(err)
	}
	return text
}

// stepReply returns a reply that asks for the username and password on one page.
func stepReply() journey.Reply {
	name, password := callback.NewName("User Name", ""), callback.NewPassword("Password")
	name.Numbered, password.Numbered, password.ID = true, true, 1
	return journey.Reply{
		Ref: ref(),
		Ask: &journey.Ask{
			Callbacks: []callback.Callback{name, password},
			Header:    "Sign in", Description: "Enter your credentials", Stage: "UsernamePassword",
		},
		Realm: "/alpha",
	}
}

func doneReply(d journey.Done) journey.Reply {
	return journey.Reply{Done: &d, Realm: "/alpha", Token: "Zk3.*AAJ*"}
}
