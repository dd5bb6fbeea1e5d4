package cli

import (
	"bytes"
	"errors"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"time"

	"github.com/creack/pty"
	"github.com/rogpeppe/go-internal/testscript"
)

// runInTerminal implements "talk FILE PROGRAM ARG...". It runs a program in a pseudo-terminal, and writes the terminal's
// output to FILE.out. A line of FILE that begins with "> " is typed, and "> ^C" sends Ctrl-C. Any other line is
// output to wait for.
func runInTerminal(ts *testscript.TestScript, neg bool, args []string) {
	program, err := exec.LookPath(args[1])
	for dir := range strings.SplitSeq(ts.Getenv("PATH"), string(os.PathListSeparator)) {
		if path, unknown := exec.LookPath(dir + "/" + args[1]); err != nil && unknown == nil {
			program, err = path, nil
		}
	}
	ts.Check(err)
	cmd := exec.Command(program, args[2:]...) //nolint:noctx // the program exits when its terminal closes
	cmd.Args[0], cmd.Dir = args[1], ts.Getenv("WORK")
	for _, name := range []string{"PATH", "HOME", "XDG_CONFIG_HOME", "SOJOURN_SERVER", "SOJOURN_SECRET_FILE", "SOJOURN_CA", "GORACE"} {
		cmd.Env = append(cmd.Env, name+"="+ts.Getenv(name))
	}
	terminal, err := pty.Start(cmd)
	ts.Check(err)
	defer terminal.Close() //nolint:errcheck // the terminal has no data to flush
	seen := &terminalOutput{}
	read := make(chan struct{})
	go func() {
		defer close(read)
		_, _ = io.Copy(seen, terminal) // fails when the program exits
	}()
	for line := range strings.Lines(ts.ReadFile(args[0])) {
		line = os.Expand(strings.TrimRight(line, "\n"), ts.Getenv)
		typed, types := strings.CutPrefix(line, "> ")
		switch {
		case typed == "^C":
			_, err = terminal.WriteString("\x03")
		case types:
			_, err = terminal.WriteString(typed + "\r")
		case !seen.wait(line):
			_ = cmd.Process.Kill()
			<-read
			ts.Fatalf("timed out waiting for %q in the output:\n%s", line, seen.all())
		}
		ts.Check(err)
	}
	err = cmd.Wait()
	<-read
	ts.Check(os.WriteFile(ts.MkAbs(args[0]+".out"), []byte(seen.all()), 0o600))
	ts.Logf("%s", seen.all())
	if failed, ok := errors.AsType[*exec.ExitError](err); (err != nil) != neg || err != nil && !ok {
		ts.Fatalf("the program ended with the unexpected result %v", failed)
	}
}

// terminalOutput collects the output of a program.
type terminalOutput struct {
	mu   sync.Mutex
	text bytes.Buffer
	at   int // the offset after the last text that wait found
}

func (o *terminalOutput) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.Write(p)
}

func (o *terminalOutput) all() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.String()
}

// wait waits for text to appear after the previous match, and reports whether it appeared in time.
func (o *terminalOutput) wait(text string) bool {
	for end := time.Now().Add(20 * time.Second); time.Now().Before(end); time.Sleep(5 * time.Millisecond) {
		all := o.all()
		if i := strings.Index(all[o.at:], text); i >= 0 {
			o.at += i + len(text)
			return true
		}
	}
	return false
}
