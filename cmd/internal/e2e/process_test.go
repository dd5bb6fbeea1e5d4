package e2e

import (
	"bufio"
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"

	"sojourn/cmd/internal/secret"
	"sojourn/http/client"
	"sojourn/internal/testenv"
)

// full runs the tests with as many sessions, logins and rounds as the documented targets specify. Without it, the
// same code runs with fewer.
var full = flag.Bool("full", false, "run the long forms of the tests with real processes")

// pick returns the size of a test: most with -full, gate with LONG=1, and short otherwise.
func pick(most, gate, short int) int {
	switch {
	case *full:
		return most
	case !testenv.Long():
		return short
	}
	return gate
}

// buildDir is a temporary directory for the binaries that are built once for all tests.
var buildDir string

func TestMain(m *testing.M) {
	flag.Parse()
	if *full {
		_ = os.Setenv("LONG", "1") // fails only for an invalid variable name
	}
	var err error
	if buildDir, err = os.MkdirTemp("", "sojourn-e2e-"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	goleak.VerifyTestMain(m, goleak.Cleanup(func(code int) {
		if err := os.RemoveAll(buildDir); err != nil {
			fmt.Fprintln(os.Stderr, err)
		}
		os.Exit(code)
	}))
}

// build builds the binary when the first test needs it. It inherits the tests' build flags and environment, so
// that no package is compiled twice. Under .ci/run, those are the flags of the released binary.
var build = sync.OnceValues(func() (string, error) {
	binary := filepath.Join(buildDir, "sojourn")
	cmd := exec.Command("go", "build", "-o", binary, module+"/cmd/sojourn")
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build: %w\n%s", err, out)
	}
	return binary, nil
})

// builtBinary returns the path of the binary. Linking it takes seconds, so every test that needs it is slow.
func builtBinary(t *testing.T) string {
	t.Helper()
	testenv.SkipUnlessSlow(t, "builds and runs the binary")
	binary, err := build()
	must(t, err)
	return binary
}

// Timeouts and the polling interval. A passing test never waits for a timeout to expire.
const (
	readyLimit = 30 * time.Second // from exec to the ready line
	stopLimit  = 30 * time.Second // from SIGTERM to exit; longer than a drain
	tick       = 2 * time.Millisecond
)

// memberEnv is a member's data directory and cluster secret. It outlives the member's processes.
type memberEnv struct {
	dir, data, secretFile string
	operator              client.OperatorToken
	seed                  readyLine // the ready line of the --dev process that seeded the data
	binary                string    // empty for the binary that build returns
}

// binaryPath returns the path of the binary that the environment's members run.
func (e *memberEnv) binaryPath(t *testing.T) string {
	t.Helper()
	if e.binary != "" {
		return e.binary
	}
	return builtBinary(t)
}

// newMemberEnv creates a data directory with the journeys of --dev and the user demo.
func newMemberEnv(t *testing.T) *memberEnv {
	t.Helper()
	return newMemberEnvIn(t, t.TempDir())
}

func newMemberEnvIn(t *testing.T, dir string) *memberEnv {
	t.Helper()
	return newMemberEnvFor(t, dir, "")
}

// newMemberEnvFor is like newMemberEnv, with the given directory and binary.
func newMemberEnvFor(t *testing.T, dir, binary string) *memberEnv {
	t.Helper()
	p := &memberEnv{dir: dir, data: filepath.Join(dir, "data"), secretFile: filepath.Join(dir, "secret"), binary: binary}
	text, err := secret.Generate(rand.Reader)
	must(t, err)
	must(t, os.WriteFile(p.secretFile, []byte(text), 0o600))
	master, err := secret.Parse([]byte(text))
	must(t, err)
	p.operator = client.OperatorToken(master.OperatorToken().Reveal())
	seeding := p.start(t, "--dev")
	p.seed = seeding.readyLine
	seeding.terminate(t)
	return p
}

// readyLine is what a member prints when it serves.
type readyLine struct {
	Event, Name, HTTP, Cluster, Realm, Journey, User, Password string
}

// member is one process.
type member struct {
	readyLine
	env *memberEnv
	cmd *exec.Cmd
	// startupTime is the time from exec to the ready line.
	startupTime time.Duration
	log         *outputRecorder
	// exited is closed when the process has exited and all its output has been read.
	exited chan struct{}
	err    error // the result of Wait, set before exited is closed
}

// start runs a member in the environment and waits until it is ready. It is killed at
// the end of the test unless it ended before.
func (e *memberEnv) start(t *testing.T, args ...string) *member {
	t.Helper()
	m, err := e.tryStart(t, args...)
	if err != nil {
		t.Fatalf("start: %v", err)
	}
	return m
}

// tryStart is like start, but returns an error if the member fails to start.
func (e *memberEnv) tryStart(t *testing.T, args ...string) (*member, error) {
	t.Helper()
	begun := time.Now()
	m, said := e.launch(t, args...)
	var err error
	select {
	case err = <-said:
	case <-time.After(readyLimit):
		m.kill(t)
		return nil, fmt.Errorf("not ready within %v:\n%s", readyLimit, m.log)
	}
	if err != nil {
		m.wait(t, stopLimit)
		return m, fmt.Errorf("%w: %s", err, m.log)
	}
	m.startupTime = time.Since(begun)
	return m, nil
}

// launch starts a member without waiting for it. said receives nil when the member prints its ready line, or an
// error if it fails to start.
func (e *memberEnv) launch(t *testing.T, args ...string) (m *member, said <-chan error) {
	t.Helper()
	m = &member{env: e, log: &outputRecorder{tee: t.Output()}, exited: make(chan struct{})}
	m.cmd = exec.Command(e.binaryPath(t), append([]string{
		"serve", "--name", "one", "--data", e.data, "--secret", e.secretFile, "--http", "127.0.0.1:0",
		"--set", "limits.minFreeDisk=64MiB",
	}, args...)...)
	m.cmd.Env = environment()
	m.cmd.Dir = e.dir
	m.cmd.Stderr = m.log
	m.cmd.SysProcAttr = processAttributes()
	stdout, err := m.cmd.StdoutPipe()
	must(t, err)
	must(t, m.cmd.Start())
	t.Cleanup(func() {
		if !m.hasExited() {
			m.kill(t)
		}
	})
	lines := make(chan string)
	go func() {
		defer close(lines)
		for out := bufio.NewScanner(stdout); out.Scan(); {
			m.log.line(out.Bytes())
			lines <- out.Text()
		}
	}()
	waited := make(chan error, 1)
	go func() {
		waited <- m.waitReady(lines)
		for range lines { // there should be none; TestNoSecretInLogs reads them
		}
		m.err = m.cmd.Wait()
		close(m.exited)
	}()
	return m, waited
}

// waitReady reads up to the ready line. Nothing but the listening line may come
// before it.
func (m *member) waitReady(lines <-chan string) error {
	for line := range lines {
		var said readyLine
		err := json.Unmarshal([]byte(line), &said)
		switch {
		case err == nil && said.Event == "ready":
			m.readyLine = said
			return nil
		case err != nil || said.Event != "listening":
			return fmt.Errorf("instead of a ready line it said %q", line)
		}
	}
	return errors.New("it ended without a ready line")
}

// environment returns this process's environment without the SOJOURN_ variables.
func environment() []string {
	var env []string
	for _, line := range os.Environ() {
		if !strings.HasPrefix(line, "SOJOURN_") {
			env = append(env, line)
		}
	}
	return env
}

func (m *member) pid() int     { return m.cmd.Process.Pid }
func (m *member) base() string { return "http://" + m.HTTP + "/am" }

func (m *member) hasExited() bool {
	select {
	case <-m.exited:
		return true
	default:
		return false
	}
}

// kill ends the process with signal 9 and waits until it is gone.
func (m *member) kill(t *testing.T) {
	t.Helper()
	if err := m.cmd.Process.Kill(); err != nil && !errors.Is(err, os.ErrProcessDone) {
		t.Fatal(err)
	}
	m.wait(t, stopLimit)
}

func (m *member) signal(t *testing.T, s os.Signal) {
	t.Helper()
	must(t, m.cmd.Process.Signal(s))
}

// terminate sends SIGTERM, and requires that the process exits with code 0.
func (m *member) terminate(t *testing.T) {
	t.Helper()
	m.signal(t, syscall.SIGTERM)
	m.wait(t, stopLimit)
	if code := m.exitCode(); code != 0 {
		t.Fatalf("after SIGTERM: exit code %d\n%s", code, m.log)
	}
}

func (m *member) wait(t *testing.T, limit time.Duration) {
	t.Helper()
	select {
	case <-m.exited:
	case <-time.After(limit):
		_ = m.cmd.Process.Signal(syscall.SIGQUIT) // prints the goroutine stacks
		select {
		case <-m.exited:
		case <-time.After(limit):
			_ = m.cmd.Process.Kill()
		}
		t.Fatalf("process %d did not end within %v", m.pid(), limit)
	}
}

// exitCode is the exit code of a process that ended; -1 if a signal ended it.
func (m *member) exitCode() int { return m.cmd.ProcessState.ExitCode() }

// client returns a client with connections of its own.
func (m *member) client(t *testing.T) *client.Client {
	t.Helper()
	c, err := client.New(client.Config{Base: m.base(), Operator: m.env.operator})
	must(t, err)
	t.Cleanup(c.Close)
	return c
}

// run runs a command of the binary, and returns its standard output and standard error. It fails the test unless
// the command exits with code.
func (e *memberEnv) run(t *testing.T, code int, stdin string, args ...string) (stdout, stderr string) {
	t.Helper()
	got, stdout, stderr := e.command(t, stdin, args...)
	if got != code {
		t.Fatalf("sojourn %q: exit code %d, want %d\n%s%s", args, got, code, stdout, stderr)
	}
	return stdout, stderr
}

// command is like run, but accepts and returns any exit code.
func (e *memberEnv) command(t *testing.T, stdin string, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, e.binaryPath(t), args...)
	cmd.Env, cmd.Dir = environment(), e.dir
	cmd.Stdin = strings.NewReader(stdin)
	var out, errOut bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &errOut
	var exit *exec.ExitError
	if err := cmd.Run(); err != nil && !errors.As(err, &exit) {
		t.Fatalf("sojourn %q: %v", args, err)
	}
	return cmd.ProcessState.ExitCode(), out.String(), errOut.String()
}

// outputRecorder records a process's output.
type outputRecorder struct {
	mu   sync.Mutex
	text bytes.Buffer
	tee  io.Writer
}

func (r *outputRecorder) Write(b []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.text.Write(b)
	return r.tee.Write(b)
}

func (r *outputRecorder) line(b []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.text.Write(b)
	r.text.WriteByte('\n')
}

func (r *outputRecorder) String() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.text.String()
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// eventually waits until a condition holds.
func eventually(t *testing.T, limit time.Duration, what string, holds func() bool) {
	t.Helper()
	end := time.NewTimer(limit)
	defer end.Stop()
	look := time.NewTicker(tick)
	defer look.Stop()
	for !holds() {
		select {
		case <-look.C:
		case <-end.C:
			t.Fatalf("timed out after %v waiting until: %s", limit, what)
		}
	}
}

// importJourneys imports a file from testdata with the command line, into the top-level realm unless flags specify
// another.
func (m *member) importJourneys(t *testing.T, file string, flags ...string) {
	t.Helper()
	path, err := filepath.Abs(filepath.Join("testdata", file))
	must(t, err)
	args := append([]string{"journeys", "import", "--server", m.base(), "--secret", m.env.secretFile}, flags...)
	m.env.run(t, 0, "", append(args, path)...)
}
