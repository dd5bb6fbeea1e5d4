//go:build amd64 || arm64

package workers

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"sojourn/internal/testenv"
)

// runInSubprocess runs the calling test again in a process of its own, where it returns true.
// A seccomp filter cannot be removed.
func runInSubprocess(t *testing.T) bool {
	t.Helper()
	const variable = "SOJOURN_TEST_SUBPROCESS"
	if os.Getenv(variable) != "" {
		return true
	}
	c := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	c.Env = append(os.Environ(), variable+"=1")
	if out, _ := c.CombinedOutput(); !strings.HasPrefix(string(out), "PASS") { // with coverage it fails to write its profile
		t.Errorf("%s", out)
	}
	return false
}

func TestConfinedProcessCannotReachOut(t *testing.T) {
	if !runInSubprocess(t) {
		return
	}
	parent := os.Getppid()
	if err := confine(); err != nil {
		t.Fatal(err)
	}
	_, open := unix.Open(os.Args[0], unix.O_RDONLY, 0)
	_, socket := unix.Socket(unix.AF_UNIX, unix.SOCK_STREAM, 0)
	// CLONE_SIGHAND without CLONE_VM is invalid, so no process starts even without the filter.
	_, _, fork := unix.RawSyscall(unix.SYS_CLONE, unix.CLONE_SIGHAND, 0, 0)
	for what, err := range map[string]error{
		"open a file":            open,
		"open a socket":          socket,
		"start a process":        fork,
		"run a program":          unix.Exec("", nil, nil),
		"signal another process": unix.Tgkill(parent, parent, 0),
	} {
		if !errors.Is(err, unix.ENOSYS) {
			t.Errorf("%s: %v", what, err)
		}
	}
	if err := unix.Tgkill(os.Getpid(), unix.Gettid(), 0); err != nil {
		t.Errorf("signal its own thread: %v", err)
	}
}

// Every thread of a worker has the seccomp filter, and scripts can still look up time zones.
func TestWorkersAreConfined(t *testing.T) {
	s := open(t, 1)
	const source = `outcome = String(java.time.Instant.ofEpochMilli(0).atZone(java.time.ZoneId.of("Asia/Tokyo")).getHour())`
	if got, err := runScript(t.Context(), s, source, &fakeHost{}); err != nil || got != "9" {
		t.Fatalf("got %q, %v; want 9", got, err)
	}
	s.scheduler.mu.Lock()
	defer s.scheduler.mu.Unlock()
	threads := 0
	for w := range s.scheduler.workers {
		files, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/status", w.cmd.Process.Pid))
		if err != nil {
			t.Fatal(err)
		}
		for _, file := range files {
			status, err := os.ReadFile(file)
			if err != nil {
				continue // the thread has ended
			}
			if threads++; !strings.Contains(string(status), "NoNewPrivs:\t1") || !strings.Contains(string(status), "Seccomp:\t2") {
				t.Errorf("%s shows no filter", file)
			}
		}
	}
	if threads == 0 {
		t.Error("no thread of a worker was found")
	}
}

// A worker reads the machine's time zone before it can no longer open files.
func TestConfinedWorkerKnowsLocalTimeZone(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts worker processes")
	// A TZif version 2 file (RFC 8536) for UTC+9: a header and one time type, twice, then the rule.
	block := "TZif2" + strings.Repeat("\x00", 31) + "\x00\x00\x00\x01\x00\x00\x00\x04" + "\x00\x00\x7e\x90\x00\x00JST\x00"
	zone := block + block + "\nJST-9\n"
	file := filepath.Join(t.TempDir(), "zone")
	if err := os.WriteFile(file, []byte(zone), 0o600); err != nil {
		t.Fatal(err)
	}
	s := New(Config{CPUTimeLimit: limit, MaxWorkers: 1, MaxQueued: 1, Command: commandWith("TZ=" + file)})
	t.Cleanup(s.Close)
	const source = `outcome = new Date(0).getHours() + " " + java.time.Instant.ofEpochMilli(0).atZone(java.time.ZoneId.systemDefault()).getHour()`
	if got, err := runScript(t.Context(), s, source, &fakeHost{}); err != nil || got != "9 9" {
		t.Errorf("got %q, %v; want the hour 9 twice", got, err)
	}
}
