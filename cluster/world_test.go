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

// world is a simulated network with members, inside a synctest bubble.
type world struct {
	t    *testing.T
	net  *simnet.Network
	runs int
}

// run is one process of a member, from start to exit.
type run struct {
	*cluster.Membership
	id   placement.MemberID
	host *simnet.Host
	log  *journal
}

func inBubble(t *testing.T, f func(w *world)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		// Wait for memberlist's pending probes after the members are closed, because synctest fails the test if a
		// goroutine remains.
		t.Cleanup(func() { time.Sleep(5 * time.Second) })
		w := &world{t: t, net: simnet.New(1, simnet.Options{Latency: time.Millisecond, Jitter: time.Millisecond})}
		for n := 1; n <= 2*cluster.MaxMembers; n++ {
			w.net.Host(host(n)) // gives it the address 10.0.0.<n>
		}
		f(w)
	})
}

func host(n int) string { return fmt.Sprintf("m%d", n) }

func key(b byte) []byte { return slices.Repeat([]byte{b}, cluster.KeySize) }

// start starts a member on host 10.0.0.<n>, with hosts 1 to 3 as its seeds.
func (w *world) start(n int, options ...func(*cluster.Config)) *run {
	w.t.Helper()
	w.runs++
	r := &run{id: placement.MemberID(fmt.Sprintf("%032x", w.runs)), host: w.net.Host(host(n)), log: &journal{out: w.t.Output()}}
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

func closeRun(t *testing.T, r *run) {
	t.Helper()
	if err := r.Close(); err != nil {
		t.Errorf("close %s: %v", r.id, err)
	}
}

// kill stops a member as kill -9 would.
func (w *world) kill(r *run) {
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

// until waits for a condition in virtual time, and returns how long that took.
func (w *world) until(limit time.Duration, what string, holds func() bool) time.Duration {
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

// sees reports whether r's view contains exactly these runs.
func (r *run) sees(runs ...*run) bool {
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

func agree(runs ...*run) func() bool {
	return func() bool {
		for _, r := range runs {
			if !r.sees(runs...) {
				return false
			}
		}
		return true
	}
}

func (w *world) form(n int) []*run {
	w.t.Helper()
	var runs []*run
	for i := range n {
		runs = append(runs, w.start(i+1))
	}
	w.until(3*time.Second, "formed", agree(runs...))
	return runs
}

// journal records log lines for the test to inspect.
type journal struct {
	out io.Writer

	mu    sync.Mutex
	lines []map[string]any
}

func (j *journal) Write(b []byte) (int, error) {
	var line map[string]any
	if err := json.Unmarshal(b, &line); err != nil {
		return 0, err
	}
	j.mu.Lock()
	j.lines = append(j.lines, line)
	j.mu.Unlock()
	return j.out.Write(b)
}

// count returns the number of log lines that contain all the given texts.
func (j *journal) count(texts ...string) int {
	j.mu.Lock()
	defer j.mu.Unlock()
	var n int
	for _, line := range j.lines {
		whole := fmt.Sprint(line)
		if !slices.ContainsFunc(texts, func(s string) bool { return !strings.Contains(whole, s) }) {
			n++
		}
	}
	return n
}
