package e2e

import (
	"bufio"
	"fmt"
	"io"
	"mime/quotedprintable"
	"net"
	"strings"
	"testing"
	"time"
)

// fakeSMTPServer is a minimal SMTP server that collects the emails it receives.
type fakeSMTPServer struct {
	addr   *net.TCPAddr
	emails chan string
}

func startFakeSMTPServer(t *testing.T) *fakeSMTPServer {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0") //nolint:noctx // a test's own port
	must(t, err)
	b := &fakeSMTPServer{addr: l.Addr().(*net.TCPAddr), emails: make(chan string, 10)}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			b.serve(conn)
		}
	}()
	t.Cleanup(func() {
		must(t, l.Close())
		<-ended
	})
	return b
}

// flags returns the flags that make a member send its emails to this server.
func (s *fakeSMTPServer) flags() []string {
	return []string{
		"--set", "mail.host=127.0.0.1", "--set", fmt.Sprintf("mail.port=%d", s.addr.Port), "--set", "mail.tls=none",
		"--set", "mail.from=no-reply@example.com",
	}
}

func (s *fakeSMTPServer) serve(conn net.Conn) {
	defer func() { _ = conn.Close() }()
	_ = conn.SetDeadline(time.Now().Add(10 * time.Second))
	in := bufio.NewScanner(conn)
	fmt.Fprint(conn, "220 postbox\r\n")
	var data *strings.Builder
	for in.Scan() {
		line := in.Text()
		switch {
		case data != nil && line != ".":
			data.WriteString(line + "\n")
			continue
		case data != nil:
			s.emails <- data.String()
			data = nil
		case strings.EqualFold(line, "DATA"):
			data = &strings.Builder{}
			fmt.Fprint(conn, "354 go on\r\n")
			continue
		}
		if strings.EqualFold(line, "QUIT") {
			fmt.Fprint(conn, "221 bye\r\n")
			return
		}
		fmt.Fprint(conn, "250 well\r\n")
	}
}

// nextEmail waits for the next email and returns its decoded text.
func (s *fakeSMTPServer) nextEmail(t *testing.T) string {
	t.Helper()
	select {
	case raw := <-s.emails:
		text, err := io.ReadAll(quotedprintable.NewReader(strings.NewReader(raw)))
		must(t, err)
		return string(text)
	case <-time.After(readyLimit):
		t.Fatal("timed out waiting for an email")
		return ""
	}
}
