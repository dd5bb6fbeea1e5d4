package cli

import (
	"fmt"
	"net"
	"path/filepath"
	"testing"
	"time"
)

func TestNotify(t *testing.T) {
	for name, socket := range map[string]string{
		"path":     filepath.Join(t.TempDir(), "notify"),
		"abstract": fmt.Sprintf("@sojourn-test-%d", time.Now().UnixNano()),
	} {
		t.Run(name, func(t *testing.T) {
			manager, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: socket, Net: "unixgram"})
			if err != nil {
				t.Fatal(err)
			}
			defer manager.Close()
			if err := notifySystemd(t.Context(), socket, systemdReady); err != nil {
				t.Fatal(err)
			}
			if err := manager.SetReadDeadline(time.Now().Add(10 * time.Second)); err != nil {
				t.Fatal(err)
			}
			got := make([]byte, 100)
			n, err := manager.Read(got)
			if err != nil || string(got[:n]) != systemdReady {
				t.Errorf("systemd got %q, %v", got[:n], err)
			}
		})
	}
}

func TestNotifySystemdWithoutSocket(t *testing.T) {
	if err := notifySystemd(t.Context(), "", systemdReady); err != nil {
		t.Errorf("without a socket: %v", err)
	}
	if err := notifySystemd(t.Context(), filepath.Join(t.TempDir(), "gone"), systemdReady); err == nil {
		t.Error("got no error for a socket that does not exist")
	}
}
