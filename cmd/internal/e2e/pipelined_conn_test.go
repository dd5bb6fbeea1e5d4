package e2e

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"testing"
	"time"
)

// pipelinedConn is a raw connection that pipelines HTTP requests. It is cheap enough for a million requests, and can send
// input that no HTTP library would.
type pipelinedConn struct {
	net.Conn
	in *bufio.Reader
}

func (m *member) dialPipelined(t *testing.T) *pipelinedConn {
	t.Helper()
	conn, err := net.DialTimeout("tcp", m.HTTP, 5*time.Second)
	must(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	return &pipelinedConn{conn, bufio.NewReaderSize(conn, 64<<10)}
}

// httpResponse is an HTTP response whose body has been read.
type httpResponse struct {
	*http.Response
	body []byte
}

// send writes bytes, which may be several requests.
func (p *pipelinedConn) send(requests []byte) error {
	if err := p.SetDeadline(time.Now().Add(time.Minute)); err != nil {
		return err
	}
	if _, err := p.Write(requests); err != nil {
		return fmt.Errorf("send: %w", err)
	}
	return nil
}

// receive reads the next response.
func (p *pipelinedConn) receive() (httpResponse, error) {
	resp, err := http.ReadResponse(p.in, nil)
	if err != nil {
		return httpResponse{}, fmt.Errorf("receive: %w", err)
	}
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		return httpResponse{}, fmt.Errorf("receive: %w", err)
	}
	return httpResponse{resp, body}, resp.Body.Close()
}

// authenticate appends an authenticate request to b. With a nil body, the request starts the journey tree.
func authenticate(b []byte, tree string, body []byte) []byte {
	query := ""
	if body == nil {
		query = "?authIndexType=service&authIndexValue=" + tree
	}
	b = fmt.Appendf(b, "POST /am/json/realms/root/authenticate%s HTTP/1.1\r\nHost: localhost\r\n"+
		"Accept-API-Version: protocol=1.0,resource=2.1\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n", query, len(body))
	return append(b, body...)
}
