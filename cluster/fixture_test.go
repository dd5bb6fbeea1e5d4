package cluster_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cluster"
	"sojourn/cluster/placement"
	"sojourn/cluster/simnet"
)

const port = 8700

// testCluster is a simulated network with members, inside a synctest bubble.
type testCluster struct {
	t       *testing.T
	net     *simnet.Network
	members int
}

// testMember is one process of a member, from start to exit.
type testMember struct {
	*cluster.Membership
	id   placement.MemberID
	host *simnet.Host
	log  *logRecorder
}

func inBubble(t *testing.T, f func(w *testCluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		// Wait for memberlist's pending probes after the members are closed, because synctest fails the test if a
		// goroutine remains.
		t.Cleanup(func() { time.Sleep(5 * time.Second) })
		w := &testCluster{t: t, net: simnet.New(1, simnet.Options{Latency: time.Millisecond, Jitter: time.Millisecond})}
		for n := 1; n <= 2*cluster.MaxMembers; n++ {
			w.net.Host(host(n)) // gives it the address 10.0.0.<n>
		}
		f(w)
	})
}

func host(n int) string { return fmt.Sprintf("m%d", n) }

func key(b byte) []byte { return slices.Repeat([]byte{b}, cluster.KeySize) }

// start starts a member on host 10.0.0.<n>, with hosts 1 to 3 as its seeds.
func (w *testCluster) start(n int, options ...func(*cluster.Config)) *testMember {
	w.t.Helper()
	w.members++
	r := &testMember{id: placement.MemberID(fmt.Sprintf("%032x", w.members)), host: w.net.Host(host(n)), log: &logRecorder{out: w.t.Output()}}
	stream, err := r.host.Listen(port)
	if err != nil {
		w.t.Fatal(err)
	}
	packets, err := r.host.ListenUDP(port)
	if err != nil {
		w.t.Fatal(err)
	}
	c := cluster.Config{
		Self: placement.Member{
			ID: r.id, Name: fmt.Sprintf("node-%d", n), Address: r.host.Addr(port), Store: fmt.Sprintf("store-%d", n), Protocol: 1,
		},
		Keys: [][]byte{key(1)}, Seeds: seeds(1, 2, 3),
		Stream: stream, DialStream: r.host.Dial, Packets: packets,
		Lookup: func(_ context.Context, host string) ([]string, error) {
			return nil, fmt.Errorf("no such host: %s", host)
		},
		Log: slog.New(slog.NewJSONHandler(r.log, &slog.HandlerOptions{Level: slog.LevelInfo})),
	}
	for _, o := range options {
		o(&c)
	}
	r.Membership, err = cluster.Join(w.t.Context(), c)
	if err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(func() { _ = r.Close() })
	return r
}

func closeMember(t *testing.T, r *testMember) {
	t.Helper()
	if err := r.Close(); err != nil {
		t.Errorf("close %s: %v", r.id, err)
	}
}

// kill stops a member as kill -9 would.
func (w *testCluster) kill(r *testMember) {
	r.host.Crash()
	_ = r.Close()
}

func seeds(hosts ...int) []string {
	var out []string
	for _, n := range hosts {
		out = append(out, fmt.Sprintf("10.0.0.%d:%d", n, port))
	}
	return out
}

// waitFor waits for a condition in virtual time, and returns how long that took.
func (w *testCluster) waitFor(limit time.Duration, what string, holds func() bool) time.Duration {
	w.t.Helper()
	began := time.Now()
	for !holds() {
		if time.Since(began) > limit {
			w.t.Fatalf("timed out after %v waiting for: %s", limit, what)
		}
		time.Sleep(5 * time.Millisecond)
	}
	return time.Since(began)
}

// hasView reports whether r's view contains exactly these runs.
func (r *testMember) hasView(runs ...*testMember) bool {
	if r.View().Len() != len(runs) {
		return false
	}
	var got, want []placement.MemberID
	for _, m := range r.View().Members() {
		got = append(got, m.ID)
	}
	for _, x := range runs {
		want = append(want, x.id)
	}
	slices.Sort(want) // a view is sorted
	return slices.Equal(got, want)
}

func viewsAgree(runs ...*testMember) func() bool {
	return func() bool {
		for _, r := range runs {
			if !r.hasView(runs...) {
				return false
			}
		}
		return true
	}
}

func (w *testCluster) startMembers(n int) []*testMember {
	w.t.Helper()
	var runs []*testMember
	for i := range n {
		runs = append(runs, w.start(i+1))
	}
	w.waitFor(3*time.Second, "formed", viewsAgree(runs...))
	return runs
}

// logRecorder records log lines for the test to inspect.
type logRecorder struct {
	out io.Writer

	mu    sync.Mutex
	lines []map[string]any
}

func (r *logRecorder) Write(b []byte) (int, error) {
	var line map[string]any
	if err := json.Unmarshal(b, &line); err != nil {
		return 0, err
	}
	r.mu.Lock()
	r.lines = append(r.lines, line)
	r.mu.Unlock()
	return r.out.Write(b)
}

// count returns the number of log lines that contain all the given texts.
func (r *logRecorder) count(texts ...string) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	var n int
	for _, line := range r.lines {
		whole := fmt.Sprint(line)
		if !slices.ContainsFunc(texts, func(s string) bool { return !strings.Contains(whole, s) }) {
			n++
		}
	}
	return n
}
