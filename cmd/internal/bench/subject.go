package bench

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"sync/atomic"

	"sojourn/internal/users/identity"
	"sojourn/internal/users/password"
)

// Subject is a benchmark workload: one kind of operation, and the baseline that it is compared
// with.
type Subject struct {
	// Name identifies the benchmark case in reports and in the --subjects flag.
	Name string
	// PIDs lists the processes whose combined CPU time is charged to the operations.
	PIDs []int
	// MaxWorkers limits this benchmark case's concurrent workers, even if the run requests more.
	// Zero means no limit.
	MaxWorkers int
	// Concurrency lists the numbers of concurrent workers with which to measure this benchmark
	// case. If it is nil, the list for the whole run (Plan.Concurrency) applies.
	Concurrency []int
	// CPUBaseline names the benchmark case whose CPU time this case is compared with. The default
	// is "echo", a server that only sends a JSON body back.
	CPUBaseline string
	// HashBaseline names a benchmark case that measures the CPU cost of password hashing, so that
	// the comparison can exclude that cost. The cost is the named case's CPU time minus that of the
	// trivial "echo" case. It is subtracted from this case, and from the CPUBaseline case if one is
	// set.
	HashBaseline string
	// RateBaseline names the benchmark case whose operations per second this case is compared with.
	// If it is set, CPU times are not compared.
	RateBaseline string
	// LatencyBaseline names the benchmark case whose median latency is subtracted from this case's,
	// to report the added latency.
	LatencyBaseline string
	// OneThread runs the load-generating workers with GOMAXPROCS=1, for benchmark cases that need
	// little client CPU. Idle Go scheduler threads would otherwise spin on the cores that the
	// server needs.
	OneThread bool
	// inProcess marks benchmark cases that run in this process and send no requests, and so are not
	// compared with the baseline echo server.
	inProcess bool
	// prepare sets up one worker and returns its operation. Requests that prepare sends are not
	// measured.
	prepare func(ctx context.Context) (operation, error)
}

// operation is what one worker repeats: do performs the operation once and checks the response, and
// close releases the worker's resources.
type operation struct {
	do    func(ctx context.Context) error
	close func()
}

// Member is one process of a server.
type Member struct {
	Addr string // HOST:PORT of the HTTP listener, on loopback
	PID  int
}

// Server is the system under load: a single member or a cluster. Each worker sends its requests to
// the members in round-robin order, so the two requests of a login reach different members.
type Server struct {
	Members []Member
	Path    string // base path of the URLs, such as "/am"
	// Realm is a realm path such as "/alpha". Empty means the top-level realm.
	Realm string
	// Journey names the journey with which the benchmark logs in. For most benchmark cases it must
	// be a single page that asks for a username and password. LoginSubject and ValidateSubject also
	// support several pages.
	Journey string
	// LoopJourney names a journey in the top-level realm that never completes, so that the
	// benchmark of single login steps (StepSubject) can keep submitting pages. The journey asks for
	// names, choices and confirmations, and then returns to its first page.
	LoopJourney string
}

// PIDs returns the process IDs of all members.
func (s Server) PIDs() []int {
	out := make([]int, len(s.Members))
	for i, m := range s.Members {
		out[i] = m.PID
	}
	return out
}

// User holds the credentials of a test user.
type User struct {
	Name     string
	Password identity.Secret
}

func (s Server) realmAPIPath() string {
	return s.Path + "/json/realms/root" + strings.ReplaceAll(s.Realm, "/", "/realms/")
}

func (s Server) authenticatePath() string {
	return s.realmAPIPath() + "/authenticate?authIndexType=service&authIndexValue=" + s.Journey
}

// EchoSubject returns a subject that sends body to the echo servers in round-robin order and
// expects it back. Any extra cost with several servers comes from processes competing for this
// machine's cores and caches.
func EchoSubject(name string, servers []Member, body []byte) Subject {
	return echoSubjectAt(name, servers, "/", body)
}

// EchoHashSubject is like EchoSubject, but the echo server also verifies a password hash for each
// request. The extra CPU time is the cost of that hash in a running HTTP server.
func EchoHashSubject(name string, m Member, body []byte) Subject {
	return echoSubjectAt(name, []Member{m}, hashPath, body)
}

// EchoLoginSubject returns a benchmark case that models the minimum work of a two-request login. It
// sends two requests to the echo server m: one that only returns body, and one that also verifies a
// password and syncs a write to disk.
func EchoLoginSubject(name string, m Member, body []byte) Subject {
	return Server{Members: []Member{m}}.newSubject(name, func(_ context.Context, r *connRing) (func(context.Context) error, error) {
		return func(ctx context.Context) error {
			if err := r.sendEcho(ctx, name, "/", body); err != nil {
				return err
			}
			return r.sendEcho(ctx, name, loginPath, body)
		}, nil
	})
}

// StartLoginSubject returns a benchmark case that sends the first request of a login and then
// abandons the login.
func StartLoginSubject(s Server) Subject {
	return s.newSubject("start", func(ctx context.Context, r *connRing) (func(context.Context) error, error) {
		p, err := fetchFirstPage(ctx, r, s)
		if err != nil {
			return nil, err
		}
		return func(ctx context.Context) error {
			_, err := p.startLogin(ctx, r)
			return err
		}, nil
	})
}

// ZeroPageLoginSubject returns a benchmark case that logs the user in with a single request, which
// carries the name and password in headers.
func ZeroPageLoginSubject(name string, s Server, user User) Subject {
	headers := "X-OpenAM-Username: " + user.Name + "\r\nX-OpenAM-Password: " + string(user.Password) + "\r\n"
	return s.newSubject(name, func(_ context.Context, r *connRing) (func(context.Context) error, error) {
		return func(ctx context.Context) error {
			status, body, err := r.send(ctx, request{path: s.authenticatePath(), headers: headers})
			if err != nil {
				return err
			}
			_, err = parseSessionToken(s.Realm, status, body)
			return err
		}, nil
	})
}

func echoSubjectAt(name string, servers []Member, path string, body []byte) Subject {
	return Server{Members: servers}.newSubject(name, func(_ context.Context, r *connRing) (func(context.Context) error, error) {
		return func(ctx context.Context) error { return r.sendEcho(ctx, name, path, body) }, nil
	})
}

// sendEcho posts body to path on the next echo server, and checks that the same body comes back.
func (r *connRing) sendEcho(ctx context.Context, name, path string, body []byte) error {
	status, got, err := r.send(ctx, request{path: path, body: body})
	if err == nil && (status != http.StatusOK || !bytes.Equal(bytes.TrimSpace(got), body)) {
		err = wrongResponseError(name, status, got)
	}
	return err
}

// ValidateSubject returns a benchmark case that validates session tokens at all members in
// round-robin order. During setup, each worker creates the given number of sessions, which it then
// cycles through.
func ValidateSubject(name string, s Server, user User, sessions int) Subject {
	return s.newSubject(name, func(ctx context.Context, r *connRing) (func(context.Context) error, error) {
		requests := make([]request, sessions)
		for i := range requests {
			var err error
			if requests[i], err = s.newValidateRequest(ctx, r, user); err != nil {
				return nil, err
			}
		}
		next := 0
		return func(ctx context.Context) error {
			req := requests[next]
			next = (next + 1) % len(requests)
			status, body, err := r.send(ctx, req)
			if err != nil {
				return err
			}
			var resp struct {
				Valid bool   `json:"valid"`
				UID   string `json:"uid"`
			}
			if status != 200 || json.Unmarshal(body, &resp) != nil || !resp.Valid || !strings.EqualFold(resp.UID, user.Name) {
				return wrongResponseError("validate", status, body)
			}
			return nil
		}, nil
	})
}

// newValidateRequest logs the user in with s.Journey, and returns a request that validates the new
// session.
func (s Server) newValidateRequest(ctx context.Context, r *connRing, user User) (request, error) {
	_, token, err := recordLogin(ctx, r, s, user)
	if err != nil {
		return request{}, err
	}
	body, err := json.Marshal(map[string]string{"tokenId": token})
	return request{path: s.realmAPIPath() + "/sessions/?_action=validate", body: body}, err
}

// BaselineBody returns the JSON body to send to the baseline echo server. Its fields resemble a
// session validation response, and its size is the average of a real validation request and
// response on server s.
func BaselineBody(ctx context.Context, s Server, user User) ([]byte, error) {
	r := newConnRing(s.Members, 0)
	defer r.close()
	req, err := s.newValidateRequest(ctx, r, user)
	if err != nil {
		return nil, err
	}
	status, respBody, err := r.send(ctx, req)
	if err != nil {
		return nil, err
	}
	if status != 200 {
		return nil, wrongResponseError("validate", status, respBody)
	}
	return paddedEchoBody((len(req.body) + len(respBody)) / 2), nil
}

// paddedEchoBody returns a JSON object of size bytes, or the smallest possible object if size is
// too small. Its keys are sorted as encoding/json sorts them, so the echo server returns identical
// bytes.
func paddedEchoBody(size int) []byte {
	const head, tail = `{"realm":"/","sessionUid":"`, `","uid":"demo","valid":true}`
	return []byte(head + strings.Repeat("x", max(0, size-len(head)-len(tail))) + tail)
}

// HashSubject returns a benchmark case that only verifies a password hash, in this process and in
// the way that a member does. It measures the minimum cost of any login with that hash.
func HashSubject(name string, pid, maxWorkers int, hasher password.Argon2, hash identity.Hash, secret identity.Secret) Subject {
	return Subject{Name: name, PIDs: []int{pid}, MaxWorkers: maxWorkers, inProcess: true, prepare: func(context.Context) (operation, error) {
		verify, err := VerifyPasswordTask(hasher, hash, secret)
		return operation{do: verify, close: func() {}}, err
	}}
}

// FsyncSubject returns a benchmark case in which a single writer appends to a file in dir and syncs
// it. It measures the minimum cost of an unbatched durable write on that disk. The reported CPU
// time is that of the process with ID pid.
func FsyncSubject(name, dir string, pid int) Subject {
	return Subject{Name: name, PIDs: []int{pid}, MaxWorkers: 1, inProcess: true, prepare: func(context.Context) (operation, error) {
		f, err := os.CreateTemp(dir, "fsync-")
		if err != nil {
			return operation{}, fmt.Errorf("prepare %s: %w", name, err)
		}
		return operation{
			do:    FsyncTask(f),
			close: func() { _ = errors.Join(f.Close(), os.Remove(f.Name())) }, // errors do not matter: the directory is removed later
		}, nil
	}}
}

// newSubject returns a benchmark case that sends requests to server s. For each worker, it calls
// prepare with that worker's connections to get the operation to repeat.
func (s Server) newSubject(name string, prepare func(context.Context, *connRing) (func(context.Context) error, error)) Subject {
	out := Subject{Name: name, PIDs: s.PIDs()}
	var workers atomic.Int64 // counts the workers, so that each starts at the next member
	out.prepare = func(ctx context.Context) (operation, error) {
		r := newConnRing(s.Members, int(workers.Add(1)))
		do, err := prepare(ctx, r)
		if err != nil {
			r.close()
			return operation{}, fmt.Errorf("prepare %s: %w", name, err)
		}
		return operation{do: do, close: r.close}, nil
	}
	return out
}

// wrongResponseError returns the error for an unexpected response. It quotes the start of the body,
// unless the body may contain a session token or an authId.
func wrongResponseError(operationName string, status int, body []byte) error {
	if bytes.Contains(body, []byte(`"tokenId"`)) || bytes.Contains(body, []byte(`"authId"`)) {
		return fmt.Errorf("%s: wrong response: status %d, %d bytes with a token", operationName, status, len(body))
	}
	return fmt.Errorf("%s: wrong response: status %d, body %.160q", operationName, status, body)
}
