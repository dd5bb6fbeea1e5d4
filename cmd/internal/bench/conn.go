package bench

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"time"
)

const maxBodyBytes = 1 << 20

// connRing holds one worker's connections, one per member, and sends the worker's requests over
// them in round-robin order.
type connRing struct {
	conns []*conn
	next  int
}

// newConnRing returns one connection per member, to be used in round-robin order. The first request
// goes to the member with index firstMember, modulo the number of members.
func newConnRing(members []Member, firstMember int) *connRing {
	r := &connRing{next: firstMember % len(members)}
	for _, m := range members {
		r.conns = append(r.conns, newConn(m.Addr))
	}
	return r
}

func (r *connRing) send(ctx context.Context, req request) (int, []byte, error) {
	c := r.conns[r.next]
	r.next = (r.next + 1) % len(r.conns)
	return c.send(ctx, req)
}

func (r *connRing) close() {
	for _, c := range r.conns {
		c.close()
	}
}

// requestTimeout is the deadline for one request. It is far longer than any request should take.
const requestTimeout = 30 * time.Second

func newConn(addr string) *conn { return &conn{addr: addr, timeout: requestTimeout} }

// conn is a minimal HTTP/1.1 client on one TCP connection. It dials on the first request and again
// after a failure. It is not safe for concurrent use.
type conn struct {
	addr    string
	timeout time.Duration // limit for one request and its response
	nc      net.Conn
	r       *bufio.Reader
	out, in bytes.Buffer
}

// request holds the parts of an HTTP request that differ between operations. The common headers are
// added when it is sent.
type request struct {
	method      string // HTTP method; POST if empty
	path        string
	headers     string // extra header lines, each ending in CRLF
	contentType string // application/json if empty
	body        []byte
}

// send sends req and returns the response's status code and body. The body is valid until the next
// call. An error closes the connection.
func (c *conn) send(ctx context.Context, req request) (int, []byte, error) {
	status, body, err := c.roundTrip(ctx, req)
	if err != nil {
		c.close()
	}
	return status, body, err
}

// roundTrip dials if necessary, writes req and reads the response. Unlike send, it leaves the
// connection open after an error.
func (c *conn) roundTrip(ctx context.Context, req request) (int, []byte, error) {
	if c.nc == nil {
		nc, err := (&net.Dialer{Timeout: c.timeout}).DialContext(ctx, "tcp", c.addr)
		if err != nil {
			return 0, nil, fmt.Errorf("connect: %w", err)
		}
		c.nc, c.r = nc, bufio.NewReader(nc)
	}
	if err := c.nc.SetDeadline(time.Now().Add(c.timeout)); err != nil {
		return 0, nil, fmt.Errorf("set deadline: %w", err)
	}
	c.encodeRequest(req)
	if _, err := c.nc.Write(c.out.Bytes()); err != nil {
		return 0, nil, fmt.Errorf("send: %w", err)
	}
	if status, length, ok := c.readSimpleHeader(); ok {
		c.in.Reset()
		if _, err := io.CopyN(&c.in, c.r, length); err != nil {
			return 0, nil, fmt.Errorf("read response: %w", err)
		}
		return status, c.in.Bytes(), nil
	}
	resp, err := http.ReadResponse(c.r, nil)
	if err != nil {
		return 0, nil, fmt.Errorf("read response: %w", err)
	}
	c.in.Reset()
	n, err := c.in.ReadFrom(io.LimitReader(resp.Body, maxBodyBytes+1))
	err = errors.Join(err, resp.Body.Close())
	switch {
	case err != nil:
		return 0, nil, fmt.Errorf("read response: %w", err)
	case n > maxBodyBytes:
		return 0, nil, fmt.Errorf("response is larger than %d bytes", maxBodyBytes)
	case resp.Close:
		c.close()
	}
	return resp.StatusCode, c.in.Bytes(), nil
}

// readSimpleHeader is the fast path for reading a response header. It applies if the whole header
// is buffered, has a Content-Length and keeps the connection open; otherwise it consumes nothing
// and ok is false. It avoids http.ReadResponse, whose header map would cost CPU on the cores that
// the client shares with the server.
func (c *conn) readSimpleHeader() (status int, length int64, ok bool) {
	if _, err := c.r.Peek(1); err != nil {
		return 0, 0, false
	}
	header, _ := c.r.Peek(c.r.Buffered()) // cannot fail: peeks only buffered bytes
	end := bytes.Index(header, []byte("\r\n\r\n"))
	line, isHTTP := bytes.CutPrefix(header, []byte("HTTP/1.1 "))
	if end < 0 || !isHTTP || len(line) < 3 {
		return 0, 0, false
	}
	header = header[:end+2]
	_, rest, found := bytes.Cut(header, []byte("\r\nContent-Length: "))
	digits, _, _ := bytes.Cut(rest, []byte("\r\n"))
	length, err := strconv.ParseInt(string(digits), 10, 64)
	status, statusErr := strconv.Atoi(string(line[:3]))
	if !found || err != nil || statusErr != nil || length < 0 || length > maxBodyBytes || status < http.StatusOK ||
		bytes.Contains(header, []byte("\r\nConnection: ")) || bytes.Contains(header, []byte("\r\nTransfer-Encoding: ")) {
		return 0, 0, false
	}
	_, _ = c.r.Discard(end + 4) // cannot fail: the header is buffered
	return status, length, true
}

// encodeRequest serializes req as an HTTP/1.1 request into the buffer c.out. It always adds the
// headers that PingAM's SDKs send, even for the baseline echo server, so that header parsing costs
// the same in every benchmark case.
func (c *conn) encodeRequest(req request) {
	c.out.Reset()
	c.out.WriteString(cmp.Or(req.method, http.MethodPost))
	c.out.WriteByte(' ')
	c.out.WriteString(req.path)
	c.out.WriteString(" HTTP/1.1\r\nHost: ")
	c.out.WriteString(c.addr)
	c.out.WriteString("\r\nAccept: application/json\r\nAccept-API-Version: ")
	c.out.WriteString("protocol=1.0,resource=2.1\r\nContent-Type: ")
	c.out.WriteString(cmp.Or(req.contentType, "application/json"))
	c.out.WriteString("\r\nX-Requested-With: forgerock-sdk\r\n")
	c.out.WriteString(req.headers)
	c.out.WriteString("Content-Length: ")
	c.out.Write(strconv.AppendInt(c.out.AvailableBuffer(), int64(len(req.body)), 10))
	c.out.WriteString("\r\n\r\n")
	c.out.Write(req.body)
}

func (c *conn) close() {
	if c.nc != nil {
		_ = c.nc.Close() // a close error is irrelevant: failed requests are reported separately
		c.nc, c.r = nil, nil
	}
}

// CheckLoopback returns an error unless hostPort is a loopback address. The benchmark's load would
// be a denial-of-service attack on any other host.
func CheckLoopback(hostPort string) error {
	host, _, err := net.SplitHostPort(hostPort)
	if err != nil {
		return fmt.Errorf("%q is not HOST:PORT", hostPort)
	}
	if ip := net.ParseIP(host); host == "localhost" || ip != nil && ip.IsLoopback() {
		return nil
	}
	return fmt.Errorf("%s is not a loopback address; bench sends load only to this machine", host)
}
