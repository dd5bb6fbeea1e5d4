package bench

import (
	"bufio"
	"net"
	"net/http"
	"testing"
	"time"
)

// TestConnReadsHTTPResponses checks that conn reads the status and body of each form of HTTP response, and that the next request
// on the connection gets the next response.
func TestConnReadsHTTPResponses(t *testing.T) {
	const plain = "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: 7\r\n\r\n{\"a\":1}"
	for name, tt := range map[string]struct {
		pieces []string
		status int // 0: an error
		body   string
	}{
		"plain":              {[]string{plain}, 200, `{"a":1}`},
		"refused":            {[]string{"HTTP/1.1 401 Unauthorized\r\nContent-Length: 2\r\n\r\n{}"}, 401, "{}"},
		"header in pieces":   {[]string{plain[:40], plain[40:60], plain[60:]}, 200, `{"a":1}`},
		"body in pieces":     {[]string{plain[:len(plain)-4], plain[len(plain)-4:]}, 200, `{"a":1}`},
		"no body":            {[]string{"HTTP/1.1 204 No Content\r\n\r\n"}, 204, ""},
		"in chunks":          {[]string{"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n0\r\n\r\n"}, 200, "{}"},
		"small letters":      {[]string{"HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\n{}"}, 200, "{}"},
		"the last":           {[]string{"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 2\r\n\r\n{}"}, 200, "{}"},
		"no HTTP":            {[]string{"SSH-2.0-server\r\n\r\n"}, 0, ""},
		"an endless body":    {[]string{"HTTP/1.1 200 OK\r\nContent-Length: 99999999999\r\n\r\n{}"}, 0, ""},
		"no length":          {[]string{"HTTP/1.1 200 OK\r\nContent-Length: many\r\n\r\n{}"}, 0, ""},
		"length within text": {[]string{"HTTP/1.1 200 OK\r\nX: Content-Length: 1\r\nContent-Length: 2\r\n\r\n{}"}, 200, "{}"},
	} {
		t.Run(name, func(t *testing.T) {
			listener, err := net.Listen("tcp", "127.0.0.1:0") //nolint:noctx // Listen does not block
			if err != nil {
				t.Fatal(err)
			}
			defer listener.Close()
			go func() {
				for {
					nc, err := listener.Accept()
					if err != nil {
						return
					}
					for r := bufio.NewReader(nc); ; {
						if _, err := http.ReadRequest(r); err != nil {
							break
						}
						for _, piece := range tt.pieces {
							_, _ = nc.Write([]byte(piece))
						}
						if name == "the last" || tt.status == 0 {
							break
						}
					}
					_ = nc.Close()
				}
			}()
			c := newConn(listener.Addr().String())
			c.timeout = 10 * time.Second
			defer c.close()
			for range 3 {
				status, body, err := c.send(t.Context(), request{path: "/"})
				if status != tt.status || string(body) != tt.body || (err == nil) != (tt.status > 0) {
					t.Fatalf("%d %q, %v; want %d %q", status, body, err, tt.status, tt.body)
				}
			}
		})
	}
}
