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

// syslogSink writes audit events to the local syslog daemon or to a remote syslog server.
type syslogSink struct {
	network, address string // both empty for the local syslog daemon
	host             string
	now              func() time.Time
	reportDropped    func(lines int64, err error)

	conn       net.Conn   // nil while disconnected
	connClosed chan error // receives the error that ended the connection, or nil if the server closed it cleanly
	// recentLines counts the audit lines in the current burst of writes to syslog. A pause of
	// syslogTimeout starts a new burst. If the connection breaks soon after a write, the whole
	// burst is reported as dropped, because the server may not have read it.
	recentLines int64
	lastWrite   time.Time
}

// syslogTimeout limits the time to connect to syslog or to write one line.
const syslogTimeout = 3 * time.Second

// syslogPriority is the PRI value of each message: facility LOG_AUTHPRIV and severity LOG_INFO.
const syslogPriority = 10<<3 | 6

// openSyslog returns a sink for target, which is "local", udp://HOST:PORT or tcp://HOST:PORT. It
// does not connect yet. The sink calls reportDropped for lines that it could not deliver.
func openSyslog(target string, now func() time.Time, reportDropped func(int64, error)) (*syslogSink, error) {
	s := &syslogSink{now: now, reportDropped: reportDropped}
	if target == "local" {
		return s, nil
	}
	u, err := url.Parse(target)
	if err != nil || u.Host == "" || u.Scheme != "udp" && u.Scheme != "tcp" {
		return nil, fmt.Errorf("audit.syslog is %q, but must be local, udp://HOST:PORT or tcp://HOST:PORT", target)
	}
	s.network, s.address = u.Scheme, u.Host
	s.host, _ = os.Hostname()
	return s, nil
}

// connect connects to syslog unless the current connection is still open. If that connection broke
// shortly after a write, connect reports the recent lines as dropped.
func (s *syslogSink) connect() error {
	select {
	case err := <-s.connClosed:
		if err != nil && s.now().Sub(s.lastWrite) < syslogTimeout {
			s.reportDropped(s.recentLines, fmt.Errorf("lost the connection to syslog: %w", err))
		}
		s.disconnect()
	default:
	}
	if s.conn != nil {
		return nil
	}
	conn, err := s.dial()
	if err != nil {
		return fmt.Errorf("connect to syslog: %w", err)
	}
	closed := make(chan error, 1)
	s.conn, s.connClosed, s.recentLines = conn, closed, 0
	if s.network != "udp" {
		go func() { // detects a closed connection, and exits then
			_, err := io.Copy(io.Discard, conn)
			closed <- err
		}()
	}
	return nil
}

// dial connects to the remote syslog server or, if none is configured, to the first local syslog
// socket that accepts the connection.
func (s *syslogSink) dial() (net.Conn, error) {
	dialer, ctx := net.Dialer{Timeout: syslogTimeout}, context.Background()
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

// write sends one line to syslog, and connects first if necessary. After an error, the caller may
// retry the line.
func (s *syslogSink) write(_ Topic, line []byte) error {
	if err := s.connect(); err != nil {
		return err
	}
	now := s.now()
	stamp := now.Format(time.RFC3339) + " " + s.host
	if s.network == "" {
		stamp = now.Format(time.Stamp)
	}
	if err := s.conn.SetWriteDeadline(time.Now().Add(syslogTimeout)); err != nil {
		return err
	}
	_, err := fmt.Fprintf(s.conn, "<%d>%s sojourn[%d]: %s", syslogPriority, stamp, os.Getpid(), line)
	if errors.Is(err, syscall.EMSGSIZE) { // the line is too long for a datagram, so a retry cannot succeed
		s.reportDropped(1, err)
		return nil
	}
	if err != nil {
		s.disconnect() // part of the line may have been sent, so the retry needs a new connection
		return fmt.Errorf("write to syslog: %w", err)
	}
	if now.Sub(s.lastWrite) >= syslogTimeout {
		s.recentLines = 0
	}
	s.recentLines, s.lastWrite = s.recentLines+1, now
	return nil
}

func (s *syslogSink) disconnect() {
	_ = s.Close()
	s.conn, s.connClosed = nil, nil
}

func (s *syslogSink) Close() error {
	if s.conn == nil {
		return nil
	}
	return s.conn.Close()
}
