package workers

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"sojourn/actors/script"
	"sojourn/actors/script/machine"
	"sojourn/internal/testenv"
)

const limit = 300 * time.Millisecond

// noSandboxVariable makes a worker fail to confine itself, as on a kernel without seccomp.
const noSandboxVariable = "SOJOURN_TEST_NO_SANDBOX"

func TestMain(m *testing.M) {
	if len(os.Args) == 2 && os.Args[1] == Subcommand {
		l := machine.DefaultLimits()
		l.Time = limit
		if reason := os.Getenv(noSandboxVariable); reason != "" {
			os.Exit(runWorker(l, func() error { return errors.New(reason) }))
		}
		os.Exit(runWorker(l, confine))
	}
	os.Exit(m.Run())
}

func open(t testing.TB, most int) *Pool {
	t.Helper()
	return openFor(t, limit, most)
}

func openFor(t testing.TB, limit time.Duration, most int) *Pool {
	t.Helper()
	s := New(Config{Command: NewCommand, CPUTimeLimit: limit, MaxWorkers: most, MaxQueued: 100})
	t.Cleanup(s.Close)
	return s
}

// fakeHost is a script.Host that provides variables and records log lines.
type fakeHost struct {
	script.Host

	wait chan struct{} // if set, Env blocks on it
	mu   sync.Mutex
	logs []string
}

func (h *fakeHost) Env(name string) (string, bool) {
	if h.wait != nil {
		<-h.wait // the script has called Env
		<-h.wait // Env may return
	}
	return "value of " + name, true
}

func (h *fakeHost) Log(_, text string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.logs = append(h.logs, text)
}

func runScript(ctx context.Context, s *Pool, text string, h script.Host) (string, error) {
	r, err := s.Run(ctx, &script.Program{Name: "S", Text: text}, &script.Input{Realm: "/", Now: time.Unix(1, 0)}, h)
	return r.Outcome, err
}

// commandWith returns a variant of NewCommand with an additional environment variable.
func commandWith(variable string) func() (*exec.Cmd, error) {
	return func() (*exec.Cmd, error) {
		c, err := NewCommand()
		if err == nil {
			c.Env = append(c.Env, variable)
		}
		return c, err
	}
}

// Without a sandbox scripts still run, and the log says why there is none.
func TestWorkerWithoutSandbox(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts worker processes")
	var log strings.Builder
	s := New(Config{CPUTimeLimit: limit, MaxWorkers: 1, MaxQueued: 1, Log: slog.New(slog.NewTextHandler(&log, nil)), Command: commandWith(noSandboxVariable + "=no seccomp here")})
	t.Cleanup(s.Close)
	if got, err := runScript(t.Context(), s, `outcome = "ran"`, &fakeHost{}); err != nil || got != "ran" || !strings.Contains(log.String(), "no seccomp here") {
		t.Errorf("%q, %v; the log has %q", got, err, log.String())
	}
}

func TestRun(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts worker processes")
	s := open(t, 1)
	h := &fakeHost{}
	for _, tc := range []struct{ text, want string }{
		{`outcome = "a"`, "a"},
		{`logger.message("said"); outcome = String(systemEnv.getProperty("esv.x"))`, "value of esv.x"},
		{`var changed = 1; Array.prototype.mine = 2; outcome = "b"`, "b"},
		{`outcome = typeof changed + typeof [].mine`, "undefinedundefined"},
		{"\n\nnothing.there()", `script "S", line 3: `},
		{`for (;;) {}`, "stopped at the time limit, after 300ms of computing"},
		{`new Array(4294967295).indexOf(1)`, "stopped at the time limit, after 300ms of computing"},
		{`outcome = "c"`, "c"},
	} {
		got, err := runScript(t.Context(), s, tc.text, h)
		if fault, own := errors.AsType[*script.Error](err); own {
			got = fault.Error()
		} else if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(got, tc.want) {
			t.Errorf("%s: %q, want %q", tc.text, got, tc.want)
		}
	}
	if len(h.logs) != 1 || h.logs[0] != "said" {
		t.Errorf("logged %q", h.logs)
	}
}

// Scripts in an endless computation do not block other scripts.
func TestEndlessScriptsDoNotBlockOthers(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts worker processes")
	s := openFor(t, time.Minute, 4)
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second) // so that a failing test ends soon
	defer cancel()
	var endless sync.WaitGroup
	for range 10 {
		endless.Go(func() {
			if _, err := runScript(ctx, s, `new Array(4294967295).indexOf(1)`, nil); err == nil || ctx.Err() == nil {
				t.Errorf("an endless script returned before it was canceled: %v", err)
			}
		})
	}
	for range 20 {
		if got, err := runScript(t.Context(), s, `outcome = "a"`, nil); got != "a" {
			t.Fatal(got, err)
		}
	}
	cancel()
	endless.Wait()
}

// A script that waits for a slow host call does not occupy a worker.
func TestSlowHostCallDoesNotOccupyWorker(t *testing.T) {
	s := open(t, 1)
	h := &fakeHost{wait: make(chan struct{})}
	done := make(chan error)
	go func() {
		_, err := runScript(t.Context(), s, `outcome = systemEnv.getProperty("x")`, h)
		done <- err
	}()
	h.wait <- struct{}{} // wait until the script has called Env
	if got, err := runScript(t.Context(), s, `outcome = "a"`, nil); got != "a" {
		t.Error(got, err)
	}
	close(h.wait)
	if err := <-done; !errors.Is(err, script.ErrReplay) {
		t.Errorf("slow script: got %v, want ErrReplay", err)
	}
}

func TestKilledWorkerIsReplaced(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts worker processes")
	s := open(t, 1)
	if _, err := runScript(t.Context(), s, `outcome = "a"`, nil); err != nil {
		t.Fatal(err)
	}
	s.scheduler.idle[0].kill() // as the OOM killer would
	if got, err := runScript(t.Context(), s, `outcome = "a"`, nil); got != "a" {
		t.Errorf("after the worker was killed: got %q, %v", got, err)
	}
	s.scheduler.newCommand = func() (*exec.Cmd, error) { return exec.Command("/nothing/there"), nil }
	s.scheduler.idle[0].kill()
	_, err := runScript(t.Context(), s, `outcome = "a"`, nil)
	if fault, own := errors.AsType[*script.Error](err); !own || !strings.Contains(fault.Text, "cannot start a script worker") {
		t.Errorf("missing worker binary: got %v, want a script error that reports it", err)
	}
}

func TestClientGivesUp(t *testing.T) {
	s := open(t, 1)
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if _, err := runScript(ctx, s, `new Array(4294967295).indexOf(1)`, nil); err == nil || errors.As(err, new(*script.Error)) {
		t.Errorf("got %v, want a cancellation error, not a script error", err)
	}
	if got, err := runScript(t.Context(), s, `outcome = "a"`, nil); got != "a" {
		t.Errorf("the next script: got %q, %v", got, err)
	}
}

func BenchmarkRun(b *testing.B) {
	s := open(b, 1)
	used := func() time.Duration {
		all := machine.CPUTime()
		for w := range s.scheduler.workers {
			all += processCPUTime(w.cmd.Process.Pid)
		}
		return all
	}
	for name, text := range map[string]string{
		"line":    `outcome = sharedState.get("username") ? "true" : "false"`,
		"typical": typical,
	} {
		b.Run(name, func(b *testing.B) {
			if _, err := runScript(b.Context(), s, text, &fakeHost{}); err != nil {
				b.Fatal(err)
			}
			before := used()
			for b.Loop() {
				if _, err := runScript(b.Context(), s, text, &fakeHost{}); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64((used()-before).Microseconds())/float64(b.N), "cpu-µs/op")
		})
	}
}

// typical is as long as most published scripts, and makes three host calls.
const typical = `
var fr = JavaImporter(org.forgerock.openam.auth.node.api.Action, javax.security.auth.callback.TextOutputCallback);
var names = ["esv.one", "esv.two", "esv.three"];
var found = [];
for (var i = 0; i < names.length; i++) {
  found.push(String(systemEnv.getProperty(names[i])));
}
function longest(texts) {
  var best = "";
  for (var i = 0; i < texts.length; i++) {
    if (texts[i].length > best.length) best = texts[i];
  }
  return best;
}
var name = sharedState.get("username");
if (name === null || longest(found).length > 100) {
  sharedState.put("count", found.length);
  action = fr.Action.goTo("unknown").build();
} else {
  sharedState.put("greeting", "Hello " + name);
  action = fr.Action.goTo("known").build();
}`
