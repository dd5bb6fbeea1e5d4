package server

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"time"
)

// ErrServerClosed is the cancellation cause for requests that are still in flight when
// Limits.DrainTime expires, and for streams as soon as shutdown begins.
var ErrServerClosed = errors.New("server closed")

// Server is an HTTP server with an open listener. Create it with Listen, and start it with Run.
type Server struct {
	cfg        Config
	listener   net.Listener
	conns      *connTracker
	middleware *middleware
	http       *http.Server
	cancel     context.CancelCauseFunc
}

// Mounts returns the paths that the server serves, with their handlers.
func (s *Server) Mounts() []Mount { return s.cfg.Mounts }

// Listen validates cfg and opens the listener. Connections wait in the kernel's accept queue until
// Run is called.
func Listen(cfg Config) (*Server, error) {
	if err := cfg.validate(); err != nil {
		return nil, fmt.Errorf("server: %w", err)
	}
	cfg.Limits = cfg.Limits.withDefaults()
	mw, err := newMiddleware(cfg)
	if err != nil {
		return nil, fmt.Errorf("server: %w", err)
	}
	var tlsConfig *tls.Config
	if cfg.TLS != nil {
		if tlsConfig, err = newTLSConfig(*cfg.TLS, cfg.Log); err != nil {
			return nil, fmt.Errorf("server: %w", err)
		}
	}
	listener := cfg.Listener
	if listener == nil {
		listener, err = net.Listen("tcp", cfg.Address) //nolint:noctx // opening a listener does not block
		if err != nil {
			return nil, fmt.Errorf("server: listen on %s: %w", cfg.Address, err)
		}
	}
	base, cancel := context.WithCancelCause(context.Background())
	conns := newConnTracker(cfg.Limits.Connections, cfg.TLS == nil)
	return &Server{
		cfg:        cfg,
		listener:   listener,
		conns:      conns,
		middleware: mw,
		cancel:     cancel,
		http: &http.Server{
			Handler:           mw,
			TLSConfig:         tlsConfig,
			ReadHeaderTimeout: cfg.Limits.HeaderTime,
			WriteTimeout:      cfg.Limits.WriteTime,
			IdleTimeout:       cfg.Limits.IdleTime,
			MaxHeaderBytes:    cfg.Limits.Header,
			Protocols:         enabledProtocols(cfg.TLS != nil),
			HTTP2:             &http.HTTP2Config{MaxConcurrentStreams: maxHTTP2Streams},
			BaseContext:       func(net.Listener) context.Context { return base },
			ConnState:         conns.onStateChange,
			ErrorLog:          slog.NewLogLogger(cfg.Log.Handler(), slog.LevelDebug),
		},
	}, nil
}

// maxHTTP2Streams limits the concurrent requests on one HTTP/2 connection. The middleware limits
// the total across all connections.
const maxHTTP2Streams = 32

// enabledProtocols returns HTTP/1.1, plus HTTP/2 for browsers if the server terminates TLS itself.
// HTTP/1.1 has one request per connection, so the connection limit also bounds its requests.
func enabledProtocols(useTLS bool) *http.Protocols {
	var p http.Protocols
	p.SetHTTP1(true)
	p.SetHTTP2(useTLS)
	return &p
}

// Addr returns the address that the server listens on.
func (s *Server) Addr() net.Addr { return s.listener.Addr() }

// Close releases the listener of a server on which Run was never called.
func (s *Server) Close() error {
	s.middleware.stop()
	s.cancel(ErrServerClosed)
	return s.listener.Close()
}

// Run serves requests until ctx is done, and then shuts down gracefully. It returns an error if the
// listener fails or if requests had to be aborted after Limits.DrainTime. Call it only once.
func (s *Server) Run(ctx context.Context) error {
	serveErr := make(chan error, 1)
	go func() { serveErr <- s.serve() }()
	select {
	case err := <-serveErr:
		s.middleware.stop()
		s.cancel(ErrServerClosed)
		_ = s.http.Close()
		return fmt.Errorf("serve on %s: %w", s.Addr(), err)
	case <-ctx.Done():
	}
	err := s.drain(ctx)
	if runErr := <-serveErr; err == nil && !errors.Is(runErr, http.ErrServerClosed) {
		return fmt.Errorf("serve on %s: %w", s.Addr(), runErr)
	}
	return err
}

// DisableKeepAlives makes every later response close its connection. Call it before shutdown, so
// that clients are not about to reuse an idle connection when it is closed. New connections are
// still accepted.
func (s *Server) DisableKeepAlives() { s.middleware.keepAlivesDisabled.Store(true) }

// serve accepts connections, up to the connection limit, and serves HTTP or HTTPS on them until the
// server stops or the listener fails.
func (s *Server) serve() error {
	l := &limitedListener{Listener: s.listener, conns: s.conns, log: s.cfg.Log}
	if s.cfg.TLS != nil {
		return s.http.ServeTLS(l, "", "")
	}
	return s.http.Serve(l)
}

// freshConnGracePeriod is how long a newly accepted connection has to send its first request during
// shutdown.
const freshConnGracePeriod = 100 * time.Millisecond

// drain shuts the server down gracefully. It waits up to Limits.DrainTime for in-flight requests,
// then aborts any that remain and returns an error.
func (s *Server) drain(ctx context.Context) error {
	// The shutdown was triggered by canceling ctx, so the wait for running requests needs a new
	// context with its own timeout.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), s.cfg.Limits.DrainTime)
	defer cancel()
	s.middleware.stop()
	stopped := make(chan error, 1)
	go func() { stopped <- s.http.Shutdown(ctx) }()
	// http.Server.Shutdown waits several seconds for connections that have sent nothing, so close
	// them sooner.
	freshTimer := time.AfterFunc(freshConnGracePeriod, s.conns.closeFresh)
	defer freshTimer.Stop()
	err := <-stopped
	s.cancel(ErrServerClosed)
	if err == nil {
		return nil
	}
	_ = s.http.Close()
	return fmt.Errorf("stop serving: requests still running after %s were aborted", s.cfg.Limits.DrainTime.Round(time.Millisecond))
}
