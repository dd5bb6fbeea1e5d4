package link

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"syscall"
	"time"
)

const authFailureHint = "all members need the same cluster secret, or certificates from the same CA"

var errHandshakeTimeout = errors.New("handshake timed out")

// connect opens an authenticated stream of the given kind (gossip, raft or RPC) to addr. It dials,
// performs the TLS handshake and exchanges the preamble, the opening message that identifies each
// member. If it fails, the peer has received no request.
func (l *Link) connect(ctx context.Context, kind Kind, addr string) (*stream, error) {
	return l.connectAs(ctx, l.claims.own.Load(), kind, addr)
}

// connectAs is connect with the claim own. If own is nil, neither side checks the other's data
// directory.
func (l *Link) connectAs(ctx context.Context, own *ownClaim, kind Kind, addr string) (*stream, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(l.ctx, func() { cancel(ErrClosed) })() //nolint:contextcheck // closing the link must cancel the dial too
	dialCtx, cancelDial := context.WithTimeout(ctx, connectTimeout*l.slow)
	raw, err := l.config.Dial(dialCtx, addr)
	cancelDial()
	if err != nil {
		if ctx.Err() != nil {
			err = context.Cause(ctx)
		}
		return nil, err
	}
	if !l.track(raw) {
		_ = raw.Close()
		return nil, ErrClosed
	}
	s, err := l.clientHandshake(ctx, own, kind, addr, raw)
	if err != nil {
		l.untrack(raw)
		_ = raw.Close()
	}
	return s, err
}

// clientHandshake turns the dialed connection raw into an authenticated stream. It performs the TLS
// handshake and exchanges the preamble, the opening message that identifies each member. It gives
// up after setupTimeout, and logs failures.
func (l *Link) clientHandshake(ctx context.Context, own *ownClaim, kind Kind, addr string, raw net.Conn) (*stream, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, setupTimeout*l.slow, errHandshakeTimeout)
	defer cancel()
	stop := context.AfterFunc(ctx, func() { _ = raw.Close() })
	conn := tls.Client(raw, l.currentTLS().client)
	resp, err := l.exchangePreamble(ctx, own, conn, raw, kind)
	if !stop() {
		return nil, context.Cause(ctx)
	}
	var refused *RefusedError
	switch {
	case err == nil:
		return &stream{Conn: conn, raw: raw, link: l, member: resp.member, claim: resp.claim}, nil
	case errors.As(err, &refused):
		l.logRefusal(refused, addr, "connection refused by member",
			slog.String("addr", addr), slog.String("member", resp.member), slog.String("kind", kind.String()), slog.Any("err", err))
	case isDisconnect(err):
		l.log.LogAttrs(ctx, slog.LevelDebug, "connection closed during the handshake", slog.String("addr", addr), slog.Any("err", err))
	default:
		l.warnThrottled(addr, "cannot connect to member: mutual TLS authentication failed",
			slog.String("addr", addr), slog.String("kind", kind.String()), slog.Any("err", err), slog.String("hint", authFailureHint))
	}
	return nil, err
}

// exchangePreamble completes the TLS handshake and sends the preamble, the opening message that
// identifies this member and the kind of connection. It then checks the protocol version, member ID
// and cluster ID in the response.
func (l *Link) exchangePreamble(ctx context.Context, own *ownClaim, conn *tls.Conn, raw net.Conn, kind Kind) (preambleResponse, error) {
	if err := conn.HandshakeContext(ctx); err != nil {
		return preambleResponse{}, fmt.Errorf("handshake: %w", err)
	}
	l.mu.Lock()
	cluster := l.cluster
	l.mu.Unlock()
	p := preamble{min: protocolMin, max: protocolMax, kind: kind, cluster: cluster, member: l.config.Member, claim: own.current()}
	// In TLS 1.3, the client's handshake succeeds even if the peer rejects our certificate, and the
	// peer's alert arrives only with the next read. So read the response even if this write fails.
	_, writeErr := conn.Write(p.encode())
	b, err := readBlock(conn)
	if err != nil && writeErr != nil && isDisconnect(err) {
		err = writeErr
	}
	if err != nil {
		return preambleResponse{}, fmt.Errorf("read handshake response: %w", err)
	}
	resp, err := decodePreambleResponse(b)
	if err != nil {
		return preambleResponse{}, err
	}
	if resp.refusal != 0 {
		refusal := &RefusedError{resp.refusal, sanitizeASCII(resp.detail)}
		if own != nil && resp.refusal == RefusedCopy {
			own.OnRefused(refusal)
		}
		return resp, refusal
	}
	if resp.version < protocolMin || resp.version > protocolMax {
		return resp, &RefusedError{RefusedProtocol, fmt.Sprintf("peer chose version %d", resp.version)}
	}
	if certMember := memberFromCert(conn.ConnectionState().PeerCertificates[0]); certMember != "" && certMember != resp.member {
		return resp, &RefusedError{RefusedMember, fmt.Sprintf("the certificate is for %s", certMember)}
	}
	if ours, ok := l.recordPeer(raw, connPeer{member: resp.member, cluster: resp.cluster}); !ok {
		return resp, clusterMismatchError(ours, resp.cluster)
	}
	if refusal := l.admit(own, resp.member, resp.claim); refusal != nil { //nolint:contextcheck // the probe's result also serves later connections
		return resp, refusal
	}
	return resp, nil
}

func clusterMismatchError(ours, theirs [clusterIDLen]byte) *RefusedError {
	return &RefusedError{RefusedCluster, fmt.Sprintf("this cluster's ID is %x, the peer's is %x", ours, theirs)}
}

// acceptLoop accepts connections until the link closes, with exponential backoff after errors. It
// drops connections that exceed maxHandshakes.
func (l *Link) acceptLoop() {
	backoff := time.Duration(0)
	for {
		raw, err := l.config.Listener.Accept()
		if err != nil {
			l.mu.Lock()
			closed := l.closed
			l.mu.Unlock()
			if closed {
				return
			}
			if errors.Is(err, net.ErrClosed) {
				l.log.LogAttrs(l.ctx, slog.LevelError, "cluster port was closed", slog.Any("err", err))
				return
			}
			backoff = min(max(2*backoff, 5*time.Millisecond), time.Second)
			l.warnThrottled("accept", "cannot accept connections on the cluster port", slog.Any("err", err))
			select {
			case <-time.After(backoff):
			case <-l.ctx.Done():
				return
			}
			continue
		}
		backoff = 0
		select {
		case l.handshakeSlots <- struct{}{}:
			l.wg.Go(func() { l.handleConn(raw) })
		default:
			_ = raw.Close()
			l.warnThrottled("handshakes", "connection refused: too many concurrent handshakes", remoteAddrAttr(raw))
		}
	}
}

// handleConn authenticates an incoming connection, and then serves its RPC requests or passes it to
// the gossip or raft listener.
func (l *Link) handleConn(raw net.Conn) {
	s, p, ln := l.serverHandshake(raw)
	<-l.handshakeSlots
	switch {
	case s == nil:
	case p.kind == Call:
		l.serve(s, p.member)
	case !ln.enqueue(s):
		_ = s.Close()
		l.warnThrottled(remoteHost(raw)+p.kind.String(), "connection closed: this member is not accepting this kind of connection", remoteAddrAttr(raw), slog.String("kind", p.kind.String()))
	}
}

// serverHandshake turns the accepted connection raw into an authenticated stream. It also returns
// the peer's opening message (preamble), and the gossip or raft listener that the stream is for,
// which is nil for RPC. On failure it logs the reason, closes the connection and returns a nil
// stream.
func (l *Link) serverHandshake(raw net.Conn) (*stream, preamble, *listener) {
	if !l.track(raw) {
		_ = raw.Close()
		return nil, preamble{}, nil
	}
	_ = raw.SetDeadline(time.Now().Add(setupTimeout * l.slow))
	conn := tls.Server(raw, l.currentTLS().server)
	s := &stream{Conn: conn, raw: raw, link: l}
	p, ln, err := l.respondToPreamble(conn, raw)
	if err == nil && raw.SetDeadline(time.Time{}) == nil {
		return s, p, ln
	}
	var refused *RefusedError
	switch {
	case errors.As(err, &refused):
		l.logRefusal(refused, remoteHost(raw), "connection refused",
			remoteAddrAttr(raw), slog.String("member", p.member), slog.String("kind", p.kind.String()), slog.Any("err", err))
		_ = s.Close()
	case isDisconnect(err):
		l.log.LogAttrs(l.ctx, slog.LevelDebug, "connection closed during the handshake", remoteAddrAttr(raw), slog.Any("err", err))
	default:
		l.warnThrottled(remoteHost(raw), "connection refused: the peer failed to authenticate as a member of this cluster",
			remoteAddrAttr(raw), slog.Any("err", err), slog.String("hint", authFailureHint))
	}
	l.untrack(raw)
	_ = raw.Close()
	return nil, p, nil
}

// respondToPreamble completes the TLS handshake, reads the peer's opening message (preamble), and
// responds by accepting or refusing the connection. It returns the gossip or raft listener that the
// connection is for, or nil for RPC.
func (l *Link) respondToPreamble(conn *tls.Conn, raw net.Conn) (preamble, *listener, error) {
	if err := conn.HandshakeContext(l.ctx); err != nil {
		return preamble{}, nil, fmt.Errorf("handshake: %w", err)
	}
	b, err := readBlock(conn)
	if err != nil {
		return preamble{}, nil, fmt.Errorf("read preamble: %w", err)
	}
	p, err := decodePreamble(b)
	if err != nil {
		return preamble{}, nil, err
	}
	ln, refused := l.validatePreamble(p, memberFromCert(conn.ConnectionState().PeerCertificates[0]))
	ours, ok := l.recordPeer(raw, connPeer{member: p.member, cluster: p.cluster})
	if refused == nil && !ok {
		refused = clusterMismatchError(ours, p.cluster)
	}
	own := l.claims.own.Load()
	if refused == nil {
		refused = l.admit(own, p.member, p.claim)
	}
	resp := preambleResponse{version: min(p.max, protocolMax), cluster: ours, member: l.config.Member, claim: own.current()}
	if refused != nil {
		resp.refusal, resp.detail = refused.Reason, refused.Detail
	}
	if _, err := conn.Write(resp.encode()); err != nil {
		return p, nil, fmt.Errorf("write handshake response: %w", err)
	}
	if refused != nil {
		return p, nil, refused
	}
	return p, ln, nil
}

// validatePreamble checks the protocol versions, member ID and connection kind in a peer's opening
// message p. It returns the gossip or raft listener for that kind, or nil for RPC. certMember is
// the member ID in the peer's certificate, if any. The caller checks the cluster ID.
func (l *Link) validatePreamble(p preamble, certMember string) (*listener, *RefusedError) {
	l.mu.Lock()
	closed, ln := l.closed, l.listeners[p.kind]
	l.mu.Unlock()
	switch {
	case closed:
		return nil, &RefusedError{RefusedClosing, ""}
	case p.max < protocolMin || p.min > protocolMax:
		return nil, &RefusedError{RefusedProtocol, fmt.Sprintf("the accepting member supports protocol versions %d to %d, the connecting member %d to %d", protocolMin, protocolMax, p.min, p.max)}
	case certMember != "" && certMember != p.member:
		return nil, &RefusedError{RefusedMember, fmt.Sprintf("member %s presented the certificate of %s", p.member, certMember)}
	case p.kind != Call && (ln == nil || !ln.isOpen()):
		return nil, &RefusedError{RefusedKind, p.kind.String()}
	}
	return ln, nil
}

// currentTLS returns the TLS configurations for a new connection, and logs a warning if changed
// certificate files cannot be loaded.
func (l *Link) currentTLS() *tlsConfigs {
	configs, err := l.config.TLS.current()
	if err != nil {
		l.warnThrottled("files", "cannot load the changed cluster certificate files: the previous certificates stay in use", slog.Any("err", err))
	}
	return configs
}

// isDisconnect reports whether a handshake error means that the connection was closed, reset or
// timed out, as opposed to an authentication failure.
func isDisconnect(err error) bool {
	var timeout net.Error
	return errors.Is(err, context.Canceled) || errors.Is(err, ErrClosed) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, net.ErrClosed) ||
		errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE) || errors.Is(err, os.ErrDeadlineExceeded) ||
		errors.As(err, &timeout) && timeout.Timeout()
}

// logRefusal logs a connection that this member or the peer refused. Refusals are normal while a
// member starts or stops, so those are logged at debug level. Others are logged as throttled
// warnings.
func (l *Link) logRefusal(e *RefusedError, peer, msg string, attrs ...slog.Attr) {
	if e.Reason == RefusedKind || e.Reason == RefusedClosing {
		l.log.LogAttrs(l.ctx, slog.LevelDebug, msg, attrs...) //nolint:sloglint // callers pass constant messages
		return
	}
	l.warnThrottled(peer+e.Reason.String(), msg, attrs...)
}

// warnThrottled logs a warning at most once a minute for each key. It is used for events that any
// host on the network can trigger.
func (l *Link) warnThrottled(key, msg string, attrs ...slog.Attr) {
	if l.logThrottle.ShouldLog(key) {
		l.log.LogAttrs(l.ctx, slog.LevelWarn, msg, attrs...) //nolint:sloglint // callers pass constant messages
	}
}

func remoteAddrAttr(conn net.Conn) slog.Attr { return slog.String("addr", conn.RemoteAddr().String()) }

func remoteHost(conn net.Conn) string {
	addr := conn.RemoteAddr().String()
	if host, _, err := net.SplitHostPort(addr); err == nil {
		return host
	}
	return addr
}

// sanitizeASCII replaces all bytes other than printable ASCII with "?", so that a string from a
// peer is safe in errors and logs.
func sanitizeASCII(s string) string {
	b := []byte(s)
	for i, c := range b {
		if c < ' ' || c > '~' {
			b[i] = '?'
		}
	}
	return string(b)
}
