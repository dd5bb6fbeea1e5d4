package bench

import (
	"context"
	"errors"
	"math"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"sojourn/internal/users/identity"
	"sojourn/internal/users/password"
)

// Requests go to the members round-robin: the two requests of a login go to two different members, and the next
// login continues with the member after those.
func TestRequestsAreRoundRobin(t *testing.T) {
	for name, tc := range map[string]struct {
		subject func(Server) Subject
		before  int   // number of requests that prepare sends
		want    []int // for each request, the offset of its member from the first request's member
	}{
		"login": {func(s Server) Subject { return LoginSubject("login", s, demoUser()) }, 2, []int{0, 1, 2, 0, 1, 2}},
		"echo":  {func(s Server) Subject { return EchoSubject("echo", s.Members, []byte(`{"a":1}`)) }, 0, []int{0, 1, 2}},
		// prepare walks through the three pages once, and the last page leads back to the first.
		"step":  {func(s Server) Subject { return StepSubject("step", s) }, 4, []int{0, 1, 2, 0}},
		"write": {func(s Server) Subject { return ZeroPageLoginSubject("write", s, demoUser()) }, 0, []int{0, 1, 2}},
		// prepare creates the session with two requests, and each operation then validates it.
		"validate": {func(s Server) Subject { return ValidateSubject("validate", s, demoUser(), 1) }, 2, []int{0, 1, 2}},
	} {
		t.Run(name, func(t *testing.T) {
			server, asked := startFakeCluster(t, 3)
			subject := tc.subject(server)
			if len(subject.PIDs) != 3 {
				t.Errorf("the subject measures the CPU time of %d processes, want 3", len(subject.PIDs))
			}
			first := make(map[int]bool)
			for range 3 { // workers, one after another
				op, err := subject.prepare(t.Context())
				if err != nil {
					t.Fatal(err)
				}
				defer op.close()
				for range 3 {
					if err := op.do(t.Context()); err != nil {
						t.Fatal(err)
					}
				}
			}
			met, one := asked(), len(asked())/3
			for ; len(met) > 0; met = met[one:] {
				mine := met[tc.before:one]
				first[mine[0]] = true
				for i, want := range tc.want {
					if (mine[0]+want)%3 != mine[i] {
						t.Errorf("the requests went to the members %v, want round-robin order", mine)
					}
				}
			}
			if len(first) != 3 {
				t.Errorf("the workers begin at %d of 3 members", len(first))
			}
		})
	}
}

// The response of every member of a cluster is checked. Here, one of three members does not know the session.
func TestWrongResponseFromOneMemberIsAnError(t *testing.T) {
	s := serve(t, fakeMember{})
	ignorant := serve(t, fakeMember{override: func(r *http.Request) string {
		if strings.Contains(r.URL.Path, "/sessions/") {
			return `{"valid":false}`
		}
		return ""
	}})
	s.Members = append(s.Members, s.Members[0], ignorant.Members[0])
	op, err := ValidateSubject("validate", s, demoUser(), 1).prepare(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer op.close()
	failed := 0
	for range 6 {
		if op.do(t.Context()) != nil {
			failed++
		}
	}
	if failed != 2 {
		t.Errorf("%d of 6 responses were counted as errors, want 2", failed)
	}
}

// Each operation of the fsync subject writes one block to a file, and closing the operation removes the file.
func TestFsync(t *testing.T) {
	folder := t.TempDir()
	op, err := FsyncSubject("fsync", folder, os.Getpid()).prepare(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for range 3 {
		if err := op.do(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	files, err := os.ReadDir(folder)
	if err != nil || len(files) != 1 {
		t.Fatalf("%d files, %v", len(files), err)
	}
	if info, err := files[0].Info(); err != nil || info.Size() != 3*fsyncBytes {
		t.Errorf("the file is %v, %v", info, err)
	}
	op.close()
	if files, err := os.ReadDir(folder); err != nil || len(files) != 0 {
		t.Errorf("%d files are left, %v", len(files), err)
	}
	if err := op.do(t.Context()); err == nil {
		t.Error("a write to the closed file succeeded, want an error")
	}
	if _, err := FsyncSubject("fsync", folder+"/none", os.Getpid()).prepare(t.Context()); err == nil {
		t.Error("prepare succeeded in a directory that does not exist")
	}
}

func TestHashes(t *testing.T) {
	for name, hash := range map[string]func() (identity.Hash, identity.Secret, error){"cheap": BcryptHash, "least": TrivialHash} {
		h, secret, err := hash()
		if err != nil {
			t.Fatal(err)
		}
		if ok, err := password.Verify(h, secret); err != nil || !ok {
			t.Errorf("%s: %v, %v", name, ok, err)
		}
		if ok, err := password.Verify(h, secret+"!"); err != nil || ok {
			t.Errorf("%s, wrong password: %v, %v", name, ok, err)
		}
	}
}

// The idle CPU usage of several processes is the sum of their usage.
func TestMeasureIdle(t *testing.T) {
	me := Member{PID: os.Getpid()}
	ctx, stop := context.WithCancelCause(t.Context())
	var busy sync.WaitGroup
	busy.Go(func() {
		for x := 0; ctx.Err() == nil; {
			x++
		}
	})
	got, err := MeasureIdle(t.Context(), 50*time.Millisecond, Server{Members: []Member{me}}, Server{Members: []Member{me, me}})
	if err != nil {
		t.Fatal(err)
	}
	one, two := got[0], got[1]
	if one.Members != 1 || two.Members != 2 || one.Seconds < 0.05 || one.Percent < 1 || math.Abs(two.Percent/one.Percent-2) > 0.6 {
		t.Errorf("a busy process: %+v; the same counted twice: %+v", one, two)
	}
	stop(errStop)
	busy.Wait()
	if _, err := MeasureIdle(ctx, time.Hour); !errors.Is(err, errStop) {
		t.Errorf("ended with %v, want %v", err, errStop)
	}
	if _, err := MeasureIdle(t.Context(), time.Millisecond, Server{Members: []Member{{PID: 1 << 21}}}); err == nil {
		t.Error("MeasureIdle returned no error for a process that does not exist")
	}
}
