package effect

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/actors/script"
	"sojourn/actors/script/machine"
	"sojourn/cts/token"
	"sojourn/internal/realm"
)

// fakeTokenStore is an in-memory fake of the replicated token store.
type fakeTokenStore struct {
	mu     sync.Mutex
	stored map[token.ID]token.Token
	down   bool
}

func (s *fakeTokenStore) Token(_ context.Context, _ token.Kind, id token.ID, _ uint64) (token.Token, error) {
	return s.LatestToken(context.Background(), 0, id)
}

func (s *fakeTokenStore) LatestToken(_ context.Context, _ token.Kind, id token.ID) (token.Token, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	found, ok := s.stored[id]
	if !ok {
		return found, token.ErrNotFound
	}
	return found, nil
}

func (s *fakeTokenStore) PutToken(ctx context.Context, p token.Put) (token.Token, bool, error) {
	if err := ctx.Err(); err != nil {
		return token.Token{}, false, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.down {
		return token.Token{}, false, errors.New("no leader")
	}
	if now := s.stored[p.ID]; now.Seq != p.Seq {
		return now, false, nil
	}
	now := token.Token{Kind: p.Kind, ID: p.ID, Seq: p.Seq + 1, Expires: p.Expires, Body: p.Body}
	s.stored[p.ID] = now
	return now, true, nil
}

// fakeHTTPServer is a fake HTTP server that records its requests.
type fakeHTTPServer struct {
	requests []string
	crashOn  func(n int) error // called with each request's number; an error simulates a crash of the member
}

func (s *fakeHTTPServer) Call(_ context.Context, r script.Request) (script.Response, error) {
	s.requests = append(s.requests, r.Method+" "+r.URL+" "+r.Body)
	if s.crashOn != nil {
		if err := s.crashOn(len(s.requests)); err != nil {
			panic(err)
		}
	}
	return script.Response{Status: 200, Headers: map[string][]string{}, Body: fmt.Sprintf(`{"n":%d}`, len(s.requests))}, nil
}

// newScriptRunner returns a Runner that runs scripts, and shares store with the other members.
func newScriptRunner(t *testing.T, store *fakeTokenStore, s *fakeHTTPServer, at time.Time) *Runner {
	t.Helper()
	limits := machine.DefaultLimits()
	limits.Time = time.Minute // enough for a busy machine with the race detector
	scripts, err := NewScripts(ScriptsConfig{
		SendRequest: s.Call, Tokens: store, Key: []byte("key"), Run: limits.Run,
		Variable: func(string) (string, bool) { return "", false }, Secret: func(string) (string, bool) { return "", false },
		Log: slog.New(slog.DiscardHandler), Now: func() time.Time { return at }, Rand: zeroReader{},
	})
	if err != nil {
		t.Fatal(err)
	}
	return &Runner{config: Config{Scripts: scripts, Logger: slog.New(slog.DiscardHandler)}}
}

type zeroReader struct{}

func (zeroReader) Read(p []byte) (int, error) { clear(p); return len(p), nil }

var errCrash = errors.New("power is gone")

// visits runs a script on a member. It returns a simulated crash as an error.
func visits(t *testing.T, e *Runner, text string, at time.Time, seed byte) (r node.ScriptResult, err error) {
	t.Helper()
	return visitsFor(t.Context(), e, text, at, seed)
}

// visitsFor is like visits, with a context that the client may cancel.
func visitsFor(ctx context.Context, e *Runner, text string, at time.Time, seed byte) (r node.ScriptResult, err error) {
	defer func() {
		if lost := recover(); lost != nil {
			err, _ = lost.(error)
		}
	}()
	once := Invocation{Journey: journey.ID{1}, Step: 2, Expires: at.Add(time.Hour)}
	got, err := e.Run(ctx, once, realm.Root, node.RunScript{
		Program: &script.Program{Name: "S", Text: text, Next: true},
		Input:   script.Input{Realm: "/", Now: at, Seed: [32]byte{seed}},
	})
	r, _ = got.(node.ScriptResult)
	return r, err
}

const two = `
	httpClient.send("https://a/0");
	var a = httpClient.send("https://a/1", {method: "POST", body: {id: utils.crypto.randomUUID(), at: Date.now()}}).get();
	var b = httpClient.send("https://a/2", {method: "POST", body: {after: a.status, n: a.status == 200 ? a.json().n : 0, r: Math.random(), at: Date.now()}}).get();
	action.goTo(a.status + "-" + b.status)`

// Whenever a member crashes, another member resumes the script. It repeats neither a POST that has a response nor
// a POST whose outcome is unknown.
func TestScriptResumesAfterCrash(t *testing.T) {
	at := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	calm := &fakeHTTPServer{}
	want, err := visits(t, newScriptRunner(t, &fakeTokenStore{stored: map[token.ID]token.Token{}}, calm, at), two, at, 1)
	if err != nil || want.Err != nil || want.Result.Outcome != "200-200" || len(calm.requests) != 3 {
		t.Fatalf("without a crash: got %+v, %v after the requests %q", want, err, calm.requests)
	}
	for n, tt := range map[int]struct {
		outcome string
		asked   []string // the requests of both members
	}{
		1: {"200-200", []string{calm.requests[0], "GET", "POST https://a/1", "POST https://a/2"}}, // a GET is safe to repeat
		2: {"502-200", []string{calm.requests[0], calm.requests[1], "POST https://a/2"}},
		3: {"200-502", calm.requests},
	} {
		store := &fakeTokenStore{stored: map[token.ID]token.Token{}}
		s := &fakeHTTPServer{crashOn: func(call int) error {
			if call == n {
				return errCrash
			}
			return nil
		}}
		if _, err := visits(t, newScriptRunner(t, store, s, at), two, at, 1); !errors.Is(err, errCrash) {
			t.Fatalf("call %d: the member did not crash: %v", n, err)
		}
		s.crashOn = nil
		got, err := visits(t, newScriptRunner(t, store, s, at.Add(time.Minute)), two, at.Add(time.Minute), 2)
		if err != nil || got.Err != nil || got.Result.Outcome != tt.outcome {
			t.Errorf("call %d: got %+v, %v, want %s", n, got, err, tt.outcome)
		}
		if !slices.EqualFunc(s.requests, tt.asked, strings.HasPrefix) {
			t.Errorf("call %d: got the requests\n%s\nwant\n%s", n, strings.Join(s.requests, "\n"), strings.Join(tt.asked, "\n"))
		}
	}
}

// Repeating a completed step sends no POST again, and has the same outcome.
func TestRepeatedScriptStepResendsNoPOST(t *testing.T) {
	at := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	store, s := &fakeTokenStore{stored: map[token.ID]token.Token{}}, &fakeHTTPServer{}
	for range 2 {
		if got, err := visits(t, newScriptRunner(t, store, s, at), two, at, 1); err != nil || got.Result.Outcome != "200-200" {
			t.Fatalf("got %+v, %v; want the outcome 200-200", got, err)
		}
	}
	if posts := strings.Count(strings.Join(s.requests, "\n"), "POST"); posts != 2 {
		t.Errorf("got %d POST requests, want 2: %q", posts, s.requests)
	}
	got, err := visits(t, newScriptRunner(t, store, s, at), `httpClient.send("https://a/other", {method: "POST"}); action.goTo("a")`, at, 1)
	if err != nil || got.Err == nil || !strings.Contains(got.Err.Error(), "made a different call") {
		t.Errorf("a script that sends a different request when it is repeated: got %+v, %v; want a script error", got, err)
	}
	store.down = true
	if _, err := visits(t, newScriptRunner(t, store, s, at), two, at, 1); err == nil {
		t.Error("the script succeeded although its requests could not be recorded")
	}
}

// Several members may crash in turn. A request with an unknown outcome stays unknown in later runs, which replay
// the time at which the lost response was detected.
func TestScriptResumesAfterRepeatedCrashes(t *testing.T) {
	at := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	store, s := &fakeTokenStore{stored: map[token.ID]token.Token{}}, &fakeHTTPServer{}
	for n, dies := range []int{2, 3} { // during the first POST, and then during the second
		s.crashOn = func(call int) error {
			if call == dies {
				return errCrash
			}
			return nil
		}
		now := at.Add(time.Duration(n) * time.Minute)
		if _, err := visits(t, newScriptRunner(t, store, s, now), two, now, byte(n)); !errors.Is(err, errCrash) {
			t.Fatalf("member %d did not crash: %v", n, err)
		}
	}
	s.crashOn = nil
	later := at.Add(time.Hour)
	got, err := visits(t, newScriptRunner(t, store, s, later), two, later, 9)
	if err != nil || got.Err != nil || got.Result.Outcome != "502-502" || len(s.requests) != 3 {
		t.Errorf("third member: got %+v, %v after the requests %q; want 502-502 after 3 requests", got, err, s.requests)
	}
}

// If the client cancels during a script's HTTP request, its retry uses the response to that request.
func TestScriptOutlivesItsClient(t *testing.T) {
	at := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	store, s := &fakeTokenStore{stored: map[token.ID]token.Token{}}, &fakeHTTPServer{}
	ctx, giveUp := context.WithCancel(t.Context())
	s.crashOn = func(call int) error {
		if call == 2 {
			giveUp()
		}
		return nil
	}
	if _, err := visitsFor(ctx, newScriptRunner(t, store, s, at), two, at, 1); err == nil {
		t.Fatal("the script continued after the client canceled")
	}
	got, err := visits(t, newScriptRunner(t, store, s, at), two, at, 2)
	if err != nil || got.Err != nil || got.Result.Outcome != "200-200" {
		t.Errorf("retry: got %+v, %v; want the outcome 200-200", got, err)
	}
	if len(s.requests) != 3 {
		t.Errorf("got the requests %q, want 3", s.requests)
	}
}

// A script that is stopped during a slow HTTP request gets the response when it is replayed. Its log lines are
// written only once.
func TestStoppedScriptGetsSlowResponseOnReplay(t *testing.T) {
	at := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	calm := &fakeHTTPServer{}
	e := newScriptRunner(t, &fakeTokenStore{stored: map[token.ID]token.Token{}}, calm, at)
	var log strings.Builder
	e.config.Scripts.config.Log = slog.New(slog.NewTextHandler(&log, nil))
	run, runs := e.config.Scripts.config.Run, 0
	e.config.Scripts.config.Run = func(ctx context.Context, p *script.Program, w *script.Input, h script.Host) (script.Result, error) {
		runs++
		r, err := run(ctx, p, w, &leaves{Host: h, at: runs})
		if errors.Is(err, errLeft) {
			err = script.ErrReplay
		}
		return r, err
	}
	r, err := visits(t, e, `logger.info("before"); `+two, at, 1)
	if err != nil || r.Err != nil || r.Result.Outcome != "200-200" {
		t.Fatalf("got %+v, %v; want the outcome 200-200", r, err)
	}
	if runs != 4 || len(calm.requests) != 3 || strings.Count(log.String(), "before") != 1 {
		t.Errorf("%d runs sent the requests %q, want 4 runs, 3 requests and one log line; log:\n%s", runs, calm.requests, &log)
	}
}

var errLeft = errors.New("left")

// leaves is a Host that sends one of the script's requests but withholds the response: the first request in the
// first run, the second request in the second run, and so on.
type leaves struct {
	script.Host

	at, calls int
}

func (l *leaves) SendRequest(r script.Request) (script.Response, error) {
	answer, err := l.Host.SendRequest(r)
	if l.calls++; l.calls == l.at {
		return script.Response{}, errLeft
	}
	return answer, err
}
