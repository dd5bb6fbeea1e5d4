package bench

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/internal/users/identity"
	"sojourn/internal/users/password"
)

var errStop = errors.New("stop")

func demoUser() User { return User{Name: "demo", Password: "pw"} }

func verify(t *testing.T, h identity.Hash, secret identity.Secret) Task {
	t.Helper()
	c, err := VerifyPasswordTask(password.StandardArgon2{}, h, secret)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestSubjects(t *testing.T) {
	ctx := t.Context()
	cheap, secret, err := BcryptHash()
	if err != nil {
		t.Fatal(err)
	}
	hash := verify(t, cheap, secret)
	member, echo := serve(t, fakeMember{}), serve(t, EchoHandler(hash, hash))
	body, err := BaselineBody(ctx, member, demoUser())
	if err != nil {
		t.Fatal(err)
	}
	h, err := password.Hash("pw", password.Params{Memory: 8, Time: 1, Threads: 1}, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	plan := Plan{
		Subjects: []Subject{
			EchoSubject("echo", echo.Members, body), EchoHashSubject("echo-bcrypt", echo.Members[0], body), EchoLoginSubject("echo-login", echo.Members[0], body), StartLoginSubject(member), ValidateSubject("validate", member, demoUser(), 1), LoginSubject("login", member, demoUser()),
			ZeroPageLoginSubject("login-zero", member, demoUser()), StepSubject("step", member), HashSubject("hash", os.Getpid(), 1, password.StandardArgon2{}, h, "pw"),
		},
		Concurrency: []int{1, 3}, Rounds: 2, RoundLimit: RoundLimit{Count: 20},
	}
	records, err := Run(ctx, plan)
	if err != nil {
		t.Fatal(err)
	}
	if want := 9 * 2 * 2; len(records) != want {
		t.Fatalf("%d records, want %d", len(records), want)
	}
	for _, r := range records {
		if r.Errors != 0 || r.Ops != 20 || r.CPU <= 0 || r.Wall <= 0 || r.latency.TotalCount() != 20 {
			t.Errorf("%s at %d: %d of 20 operations, %d errors (%v), CPU %s", r.Subject, r.Concurrency, r.Ops, r.Errors, r.FirstError, r.CPU)
		}
	}
}

// Every incorrect response counts as an error, even if it is almost correct.
func TestWrongResponsesAreErrors(t *testing.T) {
	onSession := func(body string) func(*http.Request) string {
		return func(r *http.Request) string {
			if strings.Contains(r.URL.Path, "/sessions/") {
				return body
			}
			return ""
		}
	}
	onAnswer := func(body string) func(*http.Request) string {
		return func(r *http.Request) string {
			if r.ContentLength > 0 && strings.Contains(r.URL.Path, "/authenticate") {
				return body
			}
			return ""
		}
	}
	always := func(body string) func(*http.Request) string {
		return func(*http.Request) string { return body }
	}
	member := func(f func(Server) Subject) func(Server) Subject { return f }
	for name, tc := range map[string]struct {
		subject func(Server) Subject
		broken  func(*http.Request) string
	}{
		"invalid session":       {member(func(s Server) Subject { return ValidateSubject("validate", s, demoUser(), 1) }), onSession(`{"valid":false,"uid":"demo"}`)},
		"another user":          {member(func(s Server) Subject { return ValidateSubject("validate", s, demoUser(), 1) }), onSession(`{"valid":true,"uid":"eve"}`)},
		"validation not JSON":   {member(func(s Server) Subject { return ValidateSubject("validate", s, demoUser(), 1) }), onSession(`valid`)},
		"login without token":   {member(func(s Server) Subject { return LoginSubject("login", s, demoUser()) }), onAnswer(`{"tokenId":"","successUrl":"/x","realm":"/"}`)},
		"login without URL":     {member(func(s Server) Subject { return LoginSubject("login", s, demoUser()) }), onAnswer(`{"tokenId":"t","realm":"/"}`)},
		"login asks again":      {member(func(s Server) Subject { return LoginSubject("login", s, demoUser()) }), onAnswer(`{"authId":"a.b.c","callbacks":[]}`)},
		"zero page asks":        {member(func(s Server) Subject { return ZeroPageLoginSubject("login-zero", s, demoUser()) }), always(`{"authId":"a.b.c","callbacks":` + pageBody + `}`)},
		"echo says another":     {member(func(s Server) Subject { return EchoSubject("echo", s.Members, paddedEchoBody(99)) }), always(`{}`)},
		"zero page, wrong word": {member(func(s Server) Subject { return ZeroPageLoginSubject("login-zero", s, User{"demo", "no"}) }), nil},
	} {
		t.Run(name, func(t *testing.T) {
			broken := false
			s := serve(t, fakeMember{override: func(r *http.Request) string {
				if broken && tc.broken != nil {
					return tc.broken(r)
				}
				return ""
			}})
			subject := tc.subject(s)
			op, err := subject.prepare(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			defer op.close()
			broken = true
			err = op.do(t.Context())
			if err == nil {
				t.Fatal("the incorrect response was accepted")
			}
			if strings.Contains(err.Error(), "a.b.c") || strings.Contains(err.Error(), `"t"`) {
				t.Errorf("the error shows a token: %v", err)
			}
		})
	}
}

// The echo server's tasks really run: a password hash that does not match fails the request, both in the hash
// subject and in the login subject. Nothing else would show that the hash is verified at all.
func TestEchoServerVerifiesPasswordHash(t *testing.T) {
	hash, password, err := BcryptHash()
	if err != nil {
		t.Fatal(err)
	}
	for name, tc := range map[string]struct {
		password identity.Secret
		subject  func(Member) Subject
		right    bool
	}{
		"with the hash":              {password, func(m Member) Subject { return EchoHashSubject("h", m, paddedEchoBody(99)) }, true},
		"with a hash of another":     {"no", func(m Member) Subject { return EchoHashSubject("h", m, paddedEchoBody(99)) }, false},
		"a login with it":            {password, func(m Member) Subject { return EchoLoginSubject("l", m, paddedEchoBody(99)) }, true},
		"a login with another's":     {"no", func(m Member) Subject { return EchoLoginSubject("l", m, paddedEchoBody(99)) }, false},
		"echo alone has no such use": {"no", func(m Member) Subject { return EchoSubject("echo", []Member{m}, paddedEchoBody(99)) }, true},
	} {
		t.Run(name, func(t *testing.T) {
			chore := verify(t, hash, tc.password)
			s := serve(t, EchoHandler(chore, chore.Then(chore)))
			op, err := tc.subject(s.Members[0]).prepare(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			defer op.close()
			if err := op.do(t.Context()); (err == nil) != tc.right {
				t.Errorf("the operation returned %v, which is the wrong result for this case", err)
			}
		})
	}
}

func TestStartComparesThePage(t *testing.T) {
	other := false
	s := serve(t, fakeMember{override: func(*http.Request) string {
		if other {
			return `{"authId":"a.b.c","callbacks":[{"type":"ChoiceCallback"}]}`
		}
		return ""
	}})
	op, err := StartLoginSubject(s).prepare(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer op.close()
	if err := op.do(t.Context()); err != nil {
		t.Fatal(err)
	}
	other = true
	if op.do(t.Context()) == nil {
		t.Error("a different page was accepted as the journey's first page")
	}
}

func TestRunCountsErrors(t *testing.T) {
	s := serve(t, fakeMember{})
	records, err := Run(t.Context(), Plan{
		Subjects:    []Subject{ZeroPageLoginSubject("login", s, User{"demo", "no"})},
		Concurrency: []int{2}, Rounds: 1, RoundLimit: RoundLimit{Count: 10},
	})
	if err != nil {
		t.Fatal(err)
	}
	r := NewReport(nil, records)
	if records[0].Errors != 10 || records[0].Ops != 0 || records[0].FirstError == nil || r.Errors() != 0 {
		t.Errorf("record %+v", records[0])
	}
	if r = NewReport([]Subject{{Name: "login"}}, records); r.Errors() != 10 {
		t.Errorf("the report counts %d errors, want 10", r.Errors())
	}
}

func TestRunEndsWithItsContext(t *testing.T) {
	s := serve(t, fakeMember{})
	ctx, cancel := context.WithCancelCause(t.Context())
	plan := Plan{
		Subjects: []Subject{StartLoginSubject(s)}, Concurrency: []int{2}, Rounds: 2, RoundLimit: RoundLimit{Duration: time.Hour, Count: 8},
		Progress: func(string, int, int) { cancel(errStop) },
	}
	if _, err := Run(ctx, plan); !errors.Is(err, errStop) {
		t.Errorf("ended with %v, want %v", err, errStop)
	}
}

// A subject that has its own concurrency levels is measured only at those levels, in the same rounds as the other
// subjects that use them.
func TestConcurrencyOfASubject(t *testing.T) {
	s := serve(t, fakeMember{})
	write, flush := ZeroPageLoginSubject("write", s, demoUser()), FsyncSubject("fsync", t.TempDir(), os.Getpid())
	write.Concurrency, flush.Concurrency = []int{1, 3}, []int{3}
	var got []string
	records, err := Run(t.Context(), Plan{
		Subjects: []Subject{StartLoginSubject(s), flush, write}, Concurrency: []int{2, 1}, Rounds: 2, RoundLimit: RoundLimit{Count: 4},
		Progress: func(subject string, concurrency, round int) {
			got = append(got, fmt.Sprintf("%s@%d#%d", subject, concurrency, round))
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	want := "start@2#0 start@2#1 start@1#0 write@1#0 start@1#1 write@1#1 fsync@3#0 write@3#0 fsync@3#1 write@3#1"
	if strings.Join(got, " ") != want {
		t.Errorf("measured %q, want %q", got, want)
	}
	for _, r := range records {
		if r.Errors != 0 || r.Ops != 4 {
			t.Errorf("%s at %d: %d of 4 operations, %d errors (%v)", r.Subject, r.Concurrency, r.Ops, r.Errors, r.FirstError)
		}
	}
}

func TestPacer(t *testing.T) {
	begun := time.Unix(1000, 0)
	for name, tc := range map[string]struct {
		pace  RoundLimit
		after time.Duration
		want  int // how many of 5 requested operations are allowed
	}{
		"by count":            {RoundLimit{Count: 3}, time.Hour, 3},
		"by time, within":     {RoundLimit{Duration: time.Second}, time.Second - 1, 5},
		"by time, over":       {RoundLimit{Duration: time.Second}, time.Second, 0},
		"both, count first":   {RoundLimit{Duration: time.Second, Count: 2}, 0, 2},
		"both, time is first": {RoundLimit{Duration: time.Second, Count: 2}, time.Minute, 0},
	} {
		t.Run(name, func(t *testing.T) {
			p, got := newRoundBudget(tc.pace, begun), 0
			for range 5 {
				if p.tryAcquire(begun.Add(tc.after)) {
					got++
				}
			}
			if got != tc.want {
				t.Errorf("%d operations, want %d", got, tc.want)
			}
		})
	}
}

func TestLoopback(t *testing.T) {
	for addr, ok := range map[string]bool{
		"127.0.0.1:80": true, "127.9.9.9:80": true, "[::1]:80": true, "localhost:80": true,
		"10.0.0.1:80": false, "example.com:80": false, ":80": false, "localhost": false, "localhost.example.com:80": false,
	} {
		if err := CheckLoopback(addr); (err == nil) != ok {
			t.Errorf("%s: %v", addr, err)
		}
	}
}

func TestPaddedEchoBodySize(t *testing.T) {
	for _, size := range []int{60, 120, 4000} {
		if got := len(paddedEchoBody(size)); got != size {
			t.Errorf("%d bytes, want %d", got, size)
		}
	}
}

// The CPU clock of a process counts its work, not elapsed time.
func TestCPUTime(t *testing.T) {
	before, err := cpuTime(os.Getpid())
	if err != nil {
		t.Fatal(err)
	}
	begun := time.Now()
	for x := 0; time.Since(begun) < 30*time.Millisecond; {
		x++
	}
	after, err := cpuTime(os.Getpid())
	if err != nil {
		t.Fatal(err)
	}
	if used := after - before; used < time.Millisecond {
		t.Errorf("30 ms of work counted as %s", used)
	}
	if _, err := cpuTime(1 << 21); err == nil {
		t.Error("cpuTime returned no error for a process that does not exist")
	}
}

// RunOperations performs exactly the requested number of operations, and returns an error if one of them fails.
func TestRunOperations(t *testing.T) {
	var done atomic.Int64
	count := Subject{Name: "count", PIDs: []int{os.Getpid()}, prepare: func(context.Context) (operation, error) {
		return operation{close: func() {}, do: func(context.Context) error {
			if done.Add(1) > 50 {
				return errStop
			}
			return nil
		}}, nil
	}}
	if err := RunOperations(t.Context(), count, 4, 50); err != nil || done.Load() != 50 {
		t.Errorf("%d of 50 operations, %v", done.Load(), err)
	}
	if err := RunOperations(t.Context(), count, 4, 1); !errors.Is(err, errStop) {
		t.Errorf("an operation failed, but RunOperations returned %v", err)
	}
}

// The workers of a subject run with GOMAXPROCS=1 if, and only if, the subject sets OneThread.
func TestOneThread(t *testing.T) {
	all := runtime.GOMAXPROCS(0)
	var had []int
	look := func(name string, one bool) Subject {
		return Subject{Name: name, PIDs: []int{os.Getpid()}, MaxWorkers: 1, OneThread: one, prepare: func(context.Context) (operation, error) {
			return operation{close: func() {}, do: func(context.Context) error {
				had = append(had, runtime.GOMAXPROCS(0))
				return nil
			}}, nil
		}}
	}
	_, err := Run(t.Context(), Plan{Subjects: []Subject{look("one", true), look("all", false)}, Concurrency: []int{1}, Rounds: 1, RoundLimit: RoundLimit{Count: 1}})
	if want := []int{1, all, 1, all}; err != nil || !slices.Equal(had, want) { // the warm-up, and the round
		t.Errorf("processors: %v, %v; want %v", had, err, want)
	}
}
