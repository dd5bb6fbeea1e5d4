package audit

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

// full is a fake full disk: its first writes fail.
type full struct {
	bytes.Buffer

	until int
	tried int
}

func (f *full) Write(p []byte) (int, error) {
	if f.tried++; f.tried <= f.until {
		return 0, errors.New("no space left on device")
	}
	return f.Buffer.Write(p)
}

// A full disk blocks no caller. The lost lines are counted, and the error is logged once.
func TestFullDisk(t *testing.T) {
	var log bytes.Buffer
	disk := &full{until: 3}
	at := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	trail, err := Open(Options{Output: disk}, "run", func() time.Time { return at }, slog.New(slog.NewTextHandler(&log, nil)))
	if err != nil {
		t.Fatal(err)
	}
	for range 5 {
		trail.LogConfigChange(ConfigChange{Kind: realm.KindSettings, ID: "session", After: []byte(`{"a":{"b":1,"adminPassword":"x"}}`)})
	}
	if err := trail.Close(); err != nil {
		t.Fatal(err)
	}
	const want = `{"_id":"run-4","timestamp":"2026-03-01T12:00:00.000Z","eventName":"AM-CONFIG-CHANGE","objectId":"settings/session","operation":"CREATE",` +
		`"after":{"a.b":1},"changedFields":["a.adminPassword","a.b"],"component":"Config","topic":"config"}` + "\n"
	if got := disk.String(); !strings.HasPrefix(got, want) || strings.Count(got, "\n") != 2 {
		t.Errorf("written:\n%s", got)
	}
	if trail.Dropped.Load() != 3 || strings.Count(log.String(), "no space left") != 1 {
		t.Errorf("%d lines are lost; the log has\n%s", trail.Dropped.Load(), log.String())
	}
}

// A request may outlive the server's shutdown. An event that it logs after Close is discarded.
func TestEventAfterCloseIsDiscarded(t *testing.T) {
	var out bytes.Buffer
	trail, err := Open(Options{Output: &out}, "run", time.Now, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	trail.LogConfigChange(ConfigChange{ID: "in time"})
	if err := trail.Close(); err != nil {
		t.Fatal(err)
	}
	trail.LogConfigChange(ConfigChange{ID: "too late"})
	if got := out.String(); strings.Count(got, "\n") != 1 || !strings.Contains(got, "in time") {
		t.Errorf("written:\n%s", got)
	}
}

// If another process removes the audit file, the next line creates a new one.
func TestRemovedAuditFileIsRecreated(t *testing.T) {
	r := &rotatingFile{name: filepath.Join(t.TempDir(), "access.audit.json"), maxBytes: 10, maxBackups: 2, now: time.Now}
	for i := range 3 {
		if i == 1 {
			if err := os.Remove(r.name); err != nil {
				t.Fatal(err)
			}
		}
		if err := r.write(fmt.Appendf(nil, "line%d\n", i)); err != nil {
			t.Errorf("line %d: %v", i, err)
		}
	}
	if err := r.Close(); err != nil {
		t.Fatal(err)
	}
	if raw, err := os.ReadFile(r.name); err != nil || string(raw) != "line2\n" {
		t.Errorf("%q, %v", raw, err)
	}
}

// A file that reaches the size limit is rotated, and only the newest rotated files are retained.
func TestRotation(t *testing.T) {
	at := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	folder := filepath.Join(t.TempDir(), "logs[1]") // must not be read as a glob pattern
	if err := os.Mkdir(folder, 0o700); err != nil {
		t.Fatal(err)
	}
	r := &rotatingFile{name: filepath.Join(folder, "access.audit.json"), maxBytes: 10, maxBackups: 2, now: func() time.Time { at = at.Add(time.Second); return at }}
	for i := range 9 {
		if err := r.write(fmt.Appendf(nil, "line%d\n", i)); err != nil {
			t.Fatal(err)
		}
	}
	if err := r.Close(); err != nil {
		t.Fatal(err)
	}
	entries, err := os.ReadDir(folder)
	if err != nil {
		t.Fatal(err)
	}
	kept := ""
	for _, e := range entries {
		raw, err := os.ReadFile(filepath.Join(folder, e.Name()))
		if err != nil {
			t.Fatal(err)
		}
		kept += e.Name() + " " + string(raw)
	}
	const want = "access.audit.json line8\naccess.audit.json.20260301T120007.000000000 line6\naccess.audit.json.20260301T120008.000000000 line7\n"
	if kept != want {
		t.Errorf("remaining files:\n%s", kept)
	}
}

// An unreachable syslog server does not keep lines out of the files, and does not block a member's startup or
// shutdown. Its lines are queued, and those that it never receives are counted as lost.
func TestSyslogServerUnreachable(t *testing.T) {
	server, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := server.Addr().String()
	if err := server.Close(); err != nil {
		t.Fatal(err)
	}
	folder := t.TempDir()
	away := make(chan struct{}, 1)
	log := slog.New(slog.NewTextHandler(writer(func(p []byte) {
		if strings.Contains(string(p), "audit events are queued") {
			away <- struct{}{}
		}
	}), nil))
	trail, err := Open(Options{Dir: folder, MaxSizeMiB: 1, MaxBackups: 1, Syslog: "tcp://" + address}, "run", time.Now, log)
	if err != nil {
		t.Fatal(err)
	}
	<-away
	trail.LogConfigChange(ConfigChange{ID: "while away"})
	if server, err = net.Listen("tcp", address); err != nil {
		t.Fatal(err)
	}
	conn, err := server.Accept()
	if err != nil {
		t.Fatal(err)
	}
	got, err := bufio.NewReader(conn).ReadString('\n')
	if err != nil || !strings.Contains(got, "while away") || !strings.HasPrefix(got, "<86>") {
		t.Errorf("the server got %q, %v", got, err)
	}
	if err := errors.Join(conn.Close(), server.Close()); err != nil {
		t.Fatal(err)
	}
	for range 3 {
		trail.LogConfigChange(ConfigChange{ID: "when it has gone"})
	}
	if err := trail.Close(); err != nil {
		t.Fatal(err)
	}
	raw, err := os.ReadFile(filepath.Join(folder, "config.audit.json"))
	if err != nil || strings.Count(string(raw), "\n") != 4 {
		t.Errorf("the file has %q, %v", raw, err)
	}
	if lost := trail.Dropped.Load(); lost == 0 {
		t.Error("no line is counted as lost")
	}
}

// A syslog server that accepts connections but reads nothing does not block the other sinks.
func TestSyslogServerHangs(t *testing.T) {
	testenv.SkipUnlessSlow(t, "waits for a real timeout")
	server, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	var out bytes.Buffer
	trail, err := Open(Options{Output: &out, Syslog: "tcp://" + server.Addr().String()}, "run", time.Now, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	long := strings.Repeat("x", 8<<10)
	const logged = 2000 // more than the buffers of a connection hold
	for range logged {
		trail.LogConfigChange(ConfigChange{ID: long})
	}
	if err := trail.Close(); err != nil {
		t.Fatal(err)
	}
	if got := strings.Count(out.String(), "\n"); got != logged || trail.Dropped.Load() == 0 {
		t.Errorf("%d of %d lines are written, %d lost", got, logged, trail.Dropped.Load())
	}
}

type writer func([]byte)

func (w writer) Write(p []byte) (int, error) { w(p); return len(p), nil }
