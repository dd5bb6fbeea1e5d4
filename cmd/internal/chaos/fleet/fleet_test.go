package fleet

import (
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"sojourn/internal/testenv"
)

func testConfig(t *testing.T) Config {
	t.Helper()
	self, err := os.Executable()
	must(t, err)
	return Config{Binary: self, Dir: t.TempDir(), SecretFile: "secret", Members: 3, Timeout: 10 * time.Second}
}

func start(t *testing.T, c Config) *Fleet {
	t.Helper()
	f, err := Start(t.Context(), c)
	must(t, err)
	t.Cleanup(func() { must(t, f.Close()) })
	return f
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// ask sends a request to member i and returns the response body, or "" if the member does not respond.
func ask(t *testing.T, f *Fleet, i int, path string, to ...string) string {
	t.Helper()
	c := http.Client{Timeout: 2 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	r, err := c.Get(f.BaseURL(i) + path + "?" + url.Values{"to": to}.Encode())
	if err != nil {
		return ""
	}
	defer r.Body.Close()
	body, err := io.ReadAll(r.Body)
	must(t, err)
	return string(body)
}

func TestFleet(t *testing.T) {
	testenv.SkipUnlessSlow(t, "waits for real timeouts")
	t.Parallel() // it waits most of the time
	f := start(t, testConfig(t))
	if f.Len() != 3 || f.Name(2) != "m2" {
		t.Fatalf("got %d members, the last named %s; want 3 and m2", f.Len(), f.Name(f.Len()-1))
	}
	first := ask(t, f, 0, "/args")
	if !strings.Contains(first, "--expect 3") || strings.Contains(first, "--join") {
		t.Errorf("the first member was started with %q", first)
	}
	if got := ask(t, f, 1, "/args"); !strings.Contains(got, "--expect 3 --join "+f.Address(0)) {
		t.Errorf("the second member was started with %q", got)
	}

	base, address := f.BaseURL(1), f.Address(1)
	must(t, f.Kill(1))
	must(t, f.Kill(1))
	if f.Running(1) || !f.Running(0) || ask(t, f, 1, "/args") != "" {
		t.Error("Kill must stop member 1 and leave member 0 running")
	}
	must(t, f.Restart(t.Context(), 1))
	must(t, f.WaitReady(t.Context(), 1))
	if f.BaseURL(1) != base || f.Address(1) != address {
		t.Errorf("restarted at %s and %s, want the old addresses %s and %s", f.BaseURL(1), f.Address(1), base, address)
	}
	if got := ask(t, f, 1, "/args"); !strings.Contains(got, "--join "+f.Address(0)+","+f.Address(2)) {
		t.Errorf("restarted with %q, want --join with the other two members", got)
	}
	if f.Restart(t.Context(), 1) == nil {
		t.Error("Restart succeeded for a running member, want an error")
	}

	must(t, f.Terminate(1))
	if got := f.LogTail(1); !strings.Contains(got, "m1 ends in order") {
		t.Errorf("the log does not show a graceful shutdown: %q", got)
	}
	if f.Terminate(1) == nil {
		t.Error("Terminate succeeded for a stopped member, want an error")
	}
	must(t, f.RestartAtNewAddress(t.Context(), 1))
	must(t, f.WaitReady(t.Context(), 1))
	if f.BaseURL(1) != base || f.Address(1) == address {
		t.Errorf("moved to %s and %s from %s and %s, want only the cluster address to change", f.BaseURL(1), f.Address(1), base, address)
	}

	must(t, f.Freeze(2))
	if ask(t, f, 2, "/args") != "" {
		t.Error("a frozen member answered")
	}
	must(t, f.Thaw(2))
	must(t, f.Thaw(2))
	if ask(t, f, 2, "/args") == "" {
		t.Error("a thawed member does not answer")
	}
	must(t, f.Freeze(2))
	must(t, f.Kill(2))
	must(t, f.RestartWithoutData(t.Context(), 2))
	if got := ask(t, f, 2, "/args"); !strings.Contains(got, "--expect 1 --join") {
		t.Errorf("restarted without data with %q, want --expect 1 and --join", got)
	}
	must(t, f.Add(t.Context()))
	if f.Len() != 4 || !f.Running(3) {
		t.Error("no member was added")
	}
	if f.DropPackets(t.Context(), 0, 1) == nil {
		t.Error("DropPackets succeeded for members on loopback, want an error")
	}
	must(t, f.Heal(t.Context()))
	must(t, f.Close())
	for i := range f.Len() {
		if f.Running(i) {
			t.Errorf("%s still runs", f.Name(i))
		}
	}
}

// Spawn returns once the process is ready, and Close shuts the process down gracefully.
func TestSpawn(t *testing.T) {
	c := testConfig(t)
	args := []string{"serve", "--name", "m0", "--data", c.Dir, "--http", "127.0.0.1:0", "--cluster", "127.0.0.1:0"}
	p, err := Spawn(t.Context(), t.Output(), c.Binary, args...)
	must(t, err)
	if _, port, err := net.SplitHostPort(p.ReadyEvent().HTTP); err != nil || port == "0" || p.PID() <= 0 {
		t.Errorf("process %d reported %+v, want a valid PID and a bound HTTP port", p.PID(), p.ReadyEvent())
	}
	must(t, p.Close())
	if !p.hasExited() || p.err != nil {
		t.Errorf("the process did not exit cleanly: %v", p.err)
	}
	if _, err := Spawn(t.Context(), t.Output(), "/bin/true", "x"); err == nil || !strings.Contains(err.Error(), "start /bin/true x: the process exited") {
		t.Errorf("spawning a binary that exits immediately: got %v, want an error that reports the exit", err)
	}
}

func TestStartRefused(t *testing.T) {
	testenv.SkipUnlessSlow(t, "waits for real timeouts")
	t.Parallel() // it waits most of the time
	for name, tc := range map[string]struct {
		change func(*Config)
		want   string
	}{
		"no members":               {func(c *Config) { c.Members = 0 }, "0 members"},
		"more than one alone":      {func(c *Config) { c.Standalone = true }, "3 members"},
		"no such program":          {func(c *Config) { c.Binary = filepath.Join(c.Dir, "none") }, "start m0"},
		"a program that ends":      {func(c *Config) { c.Binary = "/bin/true" }, "m0 is not listening: the process exited"},
		"a member that never says": {func(c *Config) { c.Args, c.Timeout = []string{"--ready", "never"}, 2*time.Second }, "m0 is not ready"},
	} {
		t.Run(name, func(t *testing.T) {
			c := testConfig(t)
			tc.change(&c)
			if _, err := Start(t.Context(), c); err == nil || !strings.Contains(err.Error(), tc.want) {
				t.Errorf("got %v, want %q", err, tc.want)
			}
		})
	}
}

// TestTerminateFailsOnUncleanExit checks that Terminate fails if the member exits with an error.
func TestTerminateFailsOnUncleanExit(t *testing.T) {
	c := testConfig(t)
	c.Members, c.Args = 1, []string{"--more", "unwilling"}
	f := start(t, c)
	if err := f.Terminate(0); err == nil || !strings.Contains(err.Error(), "exit status 1") {
		t.Errorf("got %v, want exit status 1", err)
	}
}

func needsRoot(t *testing.T) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
}

// TestNamespaces checks DropPackets. It blocks datagrams only in the given direction, blocks connections in both
// directions, and never affects clients.
func TestNamespaces(t *testing.T) {
	testenv.SkipUnlessSlow(t, "waits for real timeouts")
	t.Parallel() // it waits most of the time
	needsRoot(t)
	testenv.Program(t, "ip")
	c := testConfig(t)
	c.Namespaces = true
	f := start(t, c)
	// Test one pair at a time: send a datagram, and wait up to 300 ms for the receiver's count to change.
	reaches := func(from, to int) bool {
		t.Helper()
		before := ask(t, f, to, "/heard")
		if got := ask(t, f, from, "/send", f.Address(to)); got != "<nil>" {
			t.Fatalf("member %d failed to send to member %d: %q", from, to, got)
		}
		limit := time.After(300 * time.Millisecond)
		look := time.NewTicker(5 * time.Millisecond)
		defer look.Stop()
		for {
			select {
			case <-look.C:
				if ask(t, f, to, "/heard") != before {
					return true
				}
			case <-limit:
				return false
			}
		}
	}
	connects := func(from, to int) bool {
		t.Helper()
		return ask(t, f, from, "/dial", strings.TrimSuffix(strings.TrimPrefix(f.BaseURL(to), "http://"), "/am")) == "<nil>"
	}
	check := func(what string, cut ...[2]int) {
		t.Helper()
		for from := range 3 {
			for to := range 3 {
				if from == to {
					continue
				}
				if got, want := reaches(from, to), !slices.Contains(cut, [2]int{from, to}); got != want {
					t.Errorf("%s: a datagram from %d to %d arrives: %v, want %v", what, from, to, got, want)
				}
				apart := slices.Contains(cut, [2]int{from, to}) || slices.Contains(cut, [2]int{to, from})
				if got := connects(from, to); got == apart {
					t.Errorf("%s: %d connects to %d: %v, want %v", what, from, to, got, !apart)
				}
			}
		}
	}
	check("whole")
	must(t, f.DropPackets(t.Context(), 0, 1))
	must(t, f.DropPackets(t.Context(), 0, 1))
	check("one way", [2]int{0, 1})
	must(t, f.DropPackets(t.Context(), 1, 0))
	check("both ways", [2]int{0, 1}, [2]int{1, 0})
	must(t, f.Kill(1))
	must(t, f.Restart(t.Context(), 1))
	check("after a restart", [2]int{0, 1}, [2]int{1, 0})
	must(t, f.Heal(t.Context()))
	check("healed")
	run := f.net.(*namespaces).id
	must(t, f.Close())
	for _, args := range [][]string{{"netns"}, {"link"}} {
		if out, err := exec.Command("ip", args...).CombinedOutput(); err != nil || strings.Contains(string(out), run) {
			t.Errorf("network namespaces or links remain after Close: %s (%v)", out, err)
		}
	}
}

// Address returns the HOST:PORT that member i advertises to other members.
func (f *Fleet) Address(i int) string { return f.members[i].clusterAddr }
