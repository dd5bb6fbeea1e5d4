package cli

import (
	"context"
	"io"
	"net"
	"path/filepath"
	"testing"
	"time"

	"sojourn/cmd/internal/cli/command"
	"sojourn/internal/testenv"
)

// TestServeNotifiesSystemd checks that a member notifies systemd when it starts, when it is ready and when it stops.
func TestServeNotifiesSystemd(t *testing.T) {
	testenv.SkipUnlessSlow(t, "runs many commands against a whole member")
	socket := filepath.Join(t.TempDir(), "notify")
	manager, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: socket, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	defer manager.Close()
	cmd := newServeCommand(command.Env{Stdout: io.Discard, Stderr: t.Output(), Environ: []string{envNotifySocket + "=" + socket}})
	cmd.SetArgs([]string{"--dev", "--http", "127.0.0.1:0", "--data", t.TempDir(), "--set", "limits.minFreeDisk=16MiB"})
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	ended := make(chan error, 1)
	go func() { ended <- cmd.ExecuteContext(ctx) }()
	for _, want := range []string{systemdStarting, systemdReady, systemdStopping} {
		if err := manager.SetReadDeadline(time.Now().Add(time.Minute)); err != nil {
			t.Fatal(err)
		}
		got := make([]byte, 200)
		n, err := manager.Read(got)
		if err != nil || string(got[:n]) != want {
			t.Fatalf("systemd got %q, %v; want %q", got[:n], err, want)
		}
		if want == systemdReady {
			stop()
		}
	}
	if err := <-ended; err != nil {
		t.Error(err)
	}
}
