package server

import (
	"bytes"
	"errors"
	"log/slog"
	"net"
	"strings"
	"syscall"
	"testing"
)

// exhausted is a listener that has run out of file descriptors.
type exhausted struct{ net.Listener }

func (exhausted) Accept() (net.Conn, error) {
	return nil, &net.OpError{Op: "accept", Net: "tcp", Err: syscall.EMFILE}
}

// busy is a listener that accepts two connections and then reports that it is closed.
type busy struct {
	net.Listener

	given int
}

func (b *busy) Accept() (net.Conn, error) {
	if b.given++; b.given > 2 {
		return nil, net.ErrClosed
	}
	ours, theirs := net.Pipe()
	return ours, errors.Join(theirs.Close())
}

// Failed and refused connections are logged, at most once a minute.
func TestRefusedConnectionsAreLogged(t *testing.T) {
	var said bytes.Buffer
	log := slog.New(slog.NewTextHandler(&said, nil))
	none := &limitedListener{Listener: exhausted{}, conns: newConnTracker(1, true), log: log}
	for range 3 {
		if _, err := none.Accept(); !errors.Is(err, syscall.EMFILE) {
			t.Fatal(err)
		}
	}
	one := &limitedListener{Listener: &busy{}, conns: newConnTracker(1, true), log: log}
	for range 2 { // the second connection is refused; the listener's closing is not logged
		_, _ = one.Accept()
	}
	if text := said.String(); strings.Count(text, "\n") != 2 || !strings.Contains(text, "too many open files") || !strings.Contains(text, "refusing connections") {
		t.Errorf("want one line for the accept error and one for the refusal, got the log:\n%s", text)
	}
}
