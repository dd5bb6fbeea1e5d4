package server

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"time"
)

// Config configures a Server.
type Config struct {
	// Address is the "host:port" to listen on. Port 0 lets the kernel choose a port.
	Address string
	// Listener, if not nil, is used instead of Address. The server closes it, unless Listen fails.
	Listener net.Listener
	// TLS, if not nil, makes the server accept only HTTPS, with TLS 1.2 or newer.
	TLS *TLS
	// ContextPath is the URL prefix under which all handlers are served, such as "/am", or empty
	// for none. Handlers receive the full path, including this prefix.
	ContextPath string
	// Mounts lists the handlers and their paths. At least one is required.
	Mounts []Mount
	// Routes declares the values of the route label in request metrics. A handler picks one of them
	// for its request by calling SetRoute.
	Routes []string
	// Root handles requests for "/" when ContextPath is set, for users who enter only the host
	// name. It may be nil.
	Root http.Handler
	// HSTS is the max-age of the Strict-Transport-Security response header. Zero omits the header.
	HSTS time.Duration
	// UsesHTTPS reports whether clients connect over HTTPS, without which the header is omitted. HSTS requires it.
	UsesHTTPS func() bool
	// Limits holds the server's resource limits. Zero fields use the values of DefaultLimits.
	Limits Limits
	// TrustTransactionID reports whether to adopt a request's X-ForgeRock-TransactionId header as
	// its ID in logs, like PingAM's org.forgerock.http.TrustTransactionHeader setting. It must be
	// fast, because it runs for every request with a valid header, before overload protection. If
	// it is nil, the header is ignored, because any client can set it.
	TrustTransactionID func(context.Context) bool
	// Log receives handler panics and connection errors. It is required.
	Log *slog.Logger
	// AccessLog receives one record per request. Nil disables the access log.
	AccessLog *slog.Logger
}

// TLS names the PEM files of a certificate chain and its private key. Changed files are reloaded
// during a handshake, at most once per ReloadInterval. If the new files cannot be loaded, the error
// is logged and the old certificate stays in use.
type TLS struct {
	CertFile, KeyFile string
	// ReadFile reads the certificate and key files. If it is nil, os.ReadFile is used.
	ReadFile func(name string) ([]byte, error)
	// GetCertificate, if not nil, is used instead of the files.
	GetCertificate func(*tls.ClientHelloInfo) (*tls.Certificate, error)
	// ExtraProtocols lists ALPN protocols in addition to HTTP. Their connections end after the handshake.
	ExtraProtocols []string
}

// Mount attaches a handler to a URL path.
type Mount struct {
	// Path is a URL prefix relative to the context path, such as "/json/" or "/". A path without a
	// trailing slash must match exactly.
	Path    string
	Handler http.Handler
	// OutsideContext makes Path relative to the host, for well-known URIs (RFC 8615).
	OutsideContext bool
	// Route is the value of the route label in the metrics of this handler's requests. If it is
	// empty, the handler labels each request itself by calling SetRoute.
	Route string
	// Essential exempts this handler from the limit on concurrent requests, so that health checks
	// succeed under overload and an orchestrator does not kill the process.
	Essential bool
	// OmitHSTS suppresses the Strict-Transport-Security header. Set it if proxies relay the
	// responses to browsers under other host names, to which our HSTS policy must not apply.
	OmitHSTS bool
	// Streaming removes the limits on body size and total request time. Instead, each body read
	// must finish within Limits.BodyTime, and each 64 KiB of the response within Limits.WriteTime.
	// The handler must prevent abuse itself.
	Streaming bool
}

// Limits bounds the resources that clients can consume.
type Limits struct {
	// Header is the maximum size of the request line and headers, in bytes. net/http reads up to 4
	// KiB more before it responds with 431.
	Header int
	// Body is the maximum size of a request body, in bytes.
	Body int64
	// Connections is the maximum number of open connections.
	Connections int
	// InFlight is the maximum number of requests handled concurrently. Reserved is how many of
	// these slots new logins may not use, so that existing sessions and logins in progress keep
	// working under overload. Reserved must be less than InFlight.
	InFlight, Reserved int
	// Streams is the maximum number of open long-lived responses, such as event streams. A quarter
	// of them, rounded down, is reserved for callers that the handler marks as preferred, such as
	// administrators.
	Streams int

	// HeaderTime is the timeout for reading the request headers, and for a TLS handshake.
	HeaderTime time.Duration
	// BodyTime is the timeout for reading a request body, measured from the first read. The same
	// timeout applies again to draining any unread body before the response is sent.
	BodyTime time.Duration
	// RequestTime is the time after which a request's context expires.
	RequestTime time.Duration
	// WriteTime is the total time allowed for reading a request, handling it and writing the
	// response. After that, the connection is closed.
	WriteTime time.Duration
	// IdleTime is how long a keep-alive connection may wait for its next request.
	IdleTime time.Duration
	// DrainTime is how long a graceful shutdown waits for running requests to finish before it
	// aborts them.
	DrainTime time.Duration
}

// DefaultLimits returns the default resource limits. An idle connection uses about 20 KiB, so the
// default connection limit corresponds to 200 MiB.
func DefaultLimits() Limits {
	return Limits{
		Header:      16 << 10,
		Body:        2 << 20,
		Connections: 10_240,
		InFlight:    2048,
		Reserved:    512,
		Streams:     1000,
		HeaderTime:  10 * time.Second,
		BodyTime:    10 * time.Second,
		RequestTime: 20 * time.Second,
		WriteTime:   40 * time.Second,
		IdleTime:    2 * time.Minute,
		DrainTime:   15 * time.Second,
	}
}

// ReloadInterval is the minimum time between checks for changed certificate files.
const ReloadInterval = 5 * time.Second

// withDefaults returns l with each zero field set to its default. Reserved defaults to a quarter of
// InFlight.
func (l Limits) withDefaults() Limits {
	d := DefaultLimits()
	l.Header = cmp.Or(l.Header, d.Header)
	l.Body = cmp.Or(l.Body, d.Body)
	l.Connections = cmp.Or(l.Connections, d.Connections)
	l.InFlight = cmp.Or(l.InFlight, d.InFlight)
	l.Reserved = cmp.Or(l.Reserved, l.InFlight/4)
	l.Streams = cmp.Or(l.Streams, d.Streams)
	l.HeaderTime = cmp.Or(l.HeaderTime, d.HeaderTime)
	l.BodyTime = cmp.Or(l.BodyTime, d.BodyTime)
	l.RequestTime = cmp.Or(l.RequestTime, d.RequestTime)
	l.WriteTime = cmp.Or(l.WriteTime, d.WriteTime)
	l.IdleTime = cmp.Or(l.IdleTime, d.IdleTime)
	l.DrainTime = cmp.Or(l.DrainTime, d.DrainTime)
	return l
}

// validate returns an error if a limit is negative or if all request slots would be reserved.
func (l Limits) validate() error {
	if l.Header < 0 || l.Body < 0 || l.Connections < 0 || l.InFlight < 0 || l.Reserved < 0 || l.Streams < 0 ||
		l.HeaderTime < 0 || l.BodyTime < 0 || l.RequestTime < 0 ||
		l.WriteTime < 0 || l.IdleTime < 0 || l.DrainTime < 0 {
		return errors.New("a limit is negative")
	}
	if l := l.withDefaults(); l.Reserved >= l.InFlight {
		return fmt.Errorf("all %d requests in flight are reserved", l.InFlight)
	}
	return nil
}

func (c Config) validate() error {
	errs := []error{c.Limits.validate()}
	if c.Log == nil {
		errs = append(errs, errors.New("no logger"))
	}
	if c.ContextPath != "" && (!strings.HasPrefix(c.ContextPath, "/") || strings.HasSuffix(c.ContextPath, "/")) {
		errs = append(errs, fmt.Errorf("context path %q must start with a slash and not end with one", c.ContextPath))
	}
	if len(c.Mounts) == 0 {
		errs = append(errs, errors.New("nothing is mounted"))
	}
	for i, m := range c.Mounts {
		if !strings.HasPrefix(m.Path, "/") {
			errs = append(errs, fmt.Errorf("mount path %q must start with a slash", m.Path))
		}
		if m.Handler == nil {
			errs = append(errs, fmt.Errorf("mount %s has no handler", m.Path))
		}
		for _, other := range c.Mounts[:i] {
			if other.Path == m.Path {
				errs = append(errs, fmt.Errorf("mount %s is defined twice", m.Path))
			}
		}
	}
	if c.TLS != nil && c.TLS.GetCertificate == nil && (c.TLS.CertFile == "" || c.TLS.KeyFile == "") {
		errs = append(errs, errors.New("TLS needs a certificate file and a key file"))
	}
	return errors.Join(errs...)
}
