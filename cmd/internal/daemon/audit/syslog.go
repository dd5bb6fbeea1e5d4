package audit

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"os"
	"syscall"
	"time"
)

// system is a system's log: this system's own, or a server's.
type system struct {
	network, address string // empty for this system's own
	host             string
	now              func() time.Time
	lost             func(lines int64, err error)

	conn  net.Conn   // nil when there is none
	ended chan error // has what ended the connection, nil for the server's orderly end
	// recent counts the lines that the connection took since, which a server that goes away with
	// them may never have read.
	recent int64
	since  time.Time
}

// patience is how long a system log may take to let a connection or a line in.
const patience = 3 * time.Second

// priority is LOG_AUTHPRIV and LOG_INFO.
const priority = 10<<3 | 6

func openSyslog(where string, now func() time.Time, lost func(int64, error)) (*system, error) {
	s := &system{now: now, lost: lost}
	if where == "local" {
		return s, nil
	}
	at, err := url.Parse(where)
	if err != nil || at.Host == "" || at.Scheme != "udp" && at.Scheme != "tcp" {
		return nil, fmt.Errorf("audit.syslog is %q, but must be local, udp://HOST:PORT or tcp://HOST:PORT", where)
	}
	s.network, s.address = at.Scheme, at.Host
	s.host, _ = os.Hostname()
	return s, nil
}

// connect makes the connection unless there is one.
func (s *system) connect() error {
	select {
	case err := <-s.ended:
		if err != nil && s.now().Sub(s.since) < patience {
			s.lost(s.recent, fmt.Errorf("lost the connection to syslog: %w", err))
		}
		s.drop()
	default:
	}
	if s.conn != nil {
		return nil
	}
	conn, err := s.dial()
	if err != nil {
		return fmt.Errorf("connect to syslog: %w", err)
	}
	ended := make(chan error, 1)
	s.conn, s.ended, s.recent = conn, ended, 0
	if s.network != "udp" {
		go func() { // ends with the connection
			_, err := io.Copy(io.Discard, conn)
			ended <- err
		}()
	}
	return nil
}

func (s *system) dial() (net.Conn, error) {
	dialer, ctx := net.Dialer{Timeout: patience}, context.Background()
	if s.network != "" {
		return dialer.DialContext(ctx, s.network, s.address)
	}
	var errs []error
	for _, network := range [...]string{"unixgram", "unix"} {
		for _, path := range [...]string{"/dev/log", "/var/run/syslog", "/var/run/log"} {
			conn, err := dialer.DialContext(ctx, network, path)
			if err == nil {
				return conn, nil
			}
			errs = append(errs, err)
		}
	}
	return nil, errors.Join(errs...)
}

func (s *system) write(_ Topic, line []byte) error {
	if err := s.connect(); err != nil {
		return err
	}
	now := s.now()
	stamp := now.Format(time.RFC3339) + " " + s.host
	if s.network == "" {
		stamp = now.Format(time.Stamp)
	}
	if err := s.conn.SetWriteDeadline(time.Now().Add(patience)); err != nil {
		return err
	}
	_, err := fmt.Fprintf(s.conn, "<%d>%s sojourn[%d]: %s", priority, stamp, os.Getpid(), line)
	if errors.Is(err, syscall.EMSGSIZE) { // it never will be taken
		s.lost(1, err)
		return nil
	}
	if err != nil {
		s.drop() // a part of the line may have gone
		return fmt.Errorf("write to syslog: %w", err)
	}
	if now.Sub(s.since) >= patience {
		s.recent = 0
	}
	s.recent, s.since = s.recent+1, now
	return nil
}

func (s *system) drop() {
	_ = s.Close()
	s.conn, s.ended = nil, nil
}

func (s *system) Close() error {
	if s.conn == nil {
		return nil
	}
	return s.conn.Close()
}
