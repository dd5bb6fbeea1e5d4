package fleet

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/textproto"
	"strings"
	"sync"
)

// mailServer is a minimal SMTP server that records the recipients of emails, and delivers nothing.
type mailServer struct {
	listener   net.Listener
	stop       context.CancelFunc
	goroutines sync.WaitGroup
	recipients sync.Map // the keys are email addresses
}

// startMailServer listens on a free port of the given IP address.
func startMailServer(ctx context.Context, host string) (*mailServer, error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", host+":0")
	if err != nil {
		return nil, fmt.Errorf("fleet: start the mail server: %w", err)
	}
	s := &mailServer{listener: listener}
	ctx, s.stop = context.WithCancel(context.WithoutCancel(ctx))
	s.goroutines.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			s.goroutines.Go(func() { s.serve(ctx, conn) })
		}
	})
	return s, nil
}

// args returns the arguments that make a member send its emails to s.
func (s *mailServer) args() []string {
	host, port, _ := net.SplitHostPort(s.listener.Addr().String()) // a TCP address has both
	return []string{"--set", "mail.host=" + host, "--set", "mail.port=" + port, "--set", "mail.tls=none", "--set", "mail.from=chaos@chaos.invalid"}
}

// serve accepts every command until the connection closes or ctx is done.
func (s *mailServer) serve(ctx context.Context, conn net.Conn) {
	defer func() { _ = conn.Close() }()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	text := textproto.NewConn(conn)
	recipient := ""
	for reply := "220 chaos"; text.PrintfLine("%s", reply) == nil; {
		line, err := text.ReadLine()
		if err != nil {
			return
		}
		reply = "250 OK"
		switch address, isRecipient := strings.CutPrefix(line, "RCPT TO:<"); {
		case isRecipient:
			recipient, _, _ = strings.Cut(address, ">")
		case line == "QUIT":
			reply = "221 bye"
		case line == "DATA":
			_ = text.PrintfLine("354 continue") // the read fails too
			if _, err := io.Copy(io.Discard, text.DotReader()); err != nil {
				return
			}
			s.recipients.Store(recipient, true)
		}
	}
}

func (s *mailServer) close() {
	s.stop()
	_ = s.listener.Close() // fails only if it is closed already
	s.goroutines.Wait()
}

// WasEmailed reports whether a member has sent a complete email to the address. It requires
// Config.MailServer, and is safe for concurrent use.
func (f *Fleet) WasEmailed(address string) bool {
	_, found := f.mail.recipients.Load(address)
	return found
}
