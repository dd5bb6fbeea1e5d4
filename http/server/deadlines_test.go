package server_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/http/server"
)

// pipeListener is an in-memory listener whose connections work in virtual time. A write blocks until the other side
// reads.
type pipeListener struct {
	conns  chan net.Conn
	once   sync.Once
	closed chan struct{}
}

func (p *pipeListener) Accept() (net.Conn, error) {
	select {
	case c := <-p.conns:
		return c, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

func (p *pipeListener) Close() error {
	p.once.Do(func() { close(p.closed) })
	return nil
}

func (*pipeListener) Addr() net.Addr { return &net.TCPAddr{} }

// watched is a connection that signals when the server closes it.
type watched struct {
	net.Conn
	once   sync.Once
	closed chan struct{}
}

func (w *watched) Close() error {
	w.once.Do(func() { close(w.closed) })
	return w.Conn.Close()
}

// dial returns the client's side of a new connection, and a channel that is closed when the server closes its
// side.
func (p *pipeListener) dial() (net.Conn, <-chan struct{}) {
	client, theirs := net.Pipe()
	w := &watched{Conn: theirs, closed: make(chan struct{})}
	p.conns <- w
	return client, w.closed
}

// Whatever state a client stalls in, a deadline closes its connection.
func TestEveryStateHasADeadline(t *testing.T) {
	const header, body, write, idle = 3 * time.Second, 7 * time.Second, 20 * time.Second, 90 * time.Second
	request := func(line, fields string) string { return line + " HTTP/1.1\r\nHost: a\r\n" + fields + "\r\n" }
	const missing = "Content-Length: 100\r\n"
	for _, tt := range []struct {
		name, send string
		deaf       bool // the client does not read
		want       time.Duration
	}{
		{"nothing sent", "", false, header},
		{"a header without end", "GET /am/json/x HTTP/1.1\r\nHost: a\r\nX-Slow: ", false, header},
		{"a body that is read", request("POST /am/json/echo", missing), false, body},
		{"part of a body that is read", request("POST /am/json/echo", missing) + "{", false, body},
		{"a body that nobody reads", request("GET /am/json/short", missing), false, body},
		{"a chunked one", request("POST /am/json/short", "Transfer-Encoding: chunked\r\n") + "5\r\nab", false, body},
		{"one behind a long answer", request("GET /am/json/long", missing), false, body},
		{"one behind no answer", request("GET /am/json/silent", missing), false, body},
		{"one of which a part is read", request("POST /am/json/part", missing) + "ab", false, body},
		{"one for nobody", request("POST /am/nothing", missing), false, body},
		{"one outside of the context", request("POST /nothing", missing), false, body},
		{"one to health", request("GET /am/health", missing), false, body},
		{"one that a stream does not read", request("POST /am/stream/short", missing), false, body},
		{"a stream's that is read", request("POST /am/stream/echo", missing) + "ab", false, body},
		{"one that is announced", request("POST /am/json/short", missing+"Expect: 100-continue\r\n"), false, body},
		{"an answer that is not taken", request("GET /am/json/long", ""), true, write},
		{"a short one", request("GET /am/json/short", ""), true, write},
		{"a stream that is not taken", request("GET /am/stream/long", ""), true, write},
		{"no next request", request("GET /am/json/short", ""), false, idle},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
					switch r.URL.Path[strings.LastIndex(r.URL.Path, "/"):] {
					case "/echo":
						echo(w, r)
					case "/part":
						_, _ = io.ReadFull(r.Body, make([]byte, 1))
						_, _ = io.WriteString(w, "ok")
					case "/long":
						_, _ = io.WriteString(w, strings.Repeat("x", 100_000))
					case "/silent":
					default:
						_, _ = io.WriteString(w, "ok")
					}
				})
				l := &pipeListener{conns: make(chan net.Conn), closed: make(chan struct{})}
				s, err := server.Listen(server.Config{
					Listener: l, ContextPath: "/am", Log: slog.New(slog.DiscardHandler),
					Mounts: []server.Mount{
						{Path: "/json/", Handler: handler},
						{Path: "/health", Handler: handler, Essential: true},
						{Path: "/stream/", Handler: handler, Streaming: true},
					},
					Limits: server.Limits{HeaderTime: header, BodyTime: body, WriteTime: write, IdleTime: idle},
				})
				if err != nil {
					t.Fatal(err)
				}
				ctx, stop := context.WithCancel(t.Context())
				var running sync.WaitGroup
				running.Go(func() { _ = s.Run(ctx) })
				c, closed := l.dial()
				began := time.Now()
				running.Go(func() { _, _ = io.WriteString(c, tt.send) })
				if !tt.deaf {
					running.Go(func() { _, _ = io.Copy(io.Discard, c) })
				}
				select {
				case <-closed:
				case <-time.After(time.Hour):
					t.Error("still open after an hour")
				}
				if took := time.Since(began); took > tt.want+time.Second {
					t.Errorf("closed after %v, want %v", took, tt.want)
				}
				_ = c.Close()
				stop()
				running.Wait()
			})
		})
	}
}

// A streaming request may take any total time, because each read and write has its own deadline.
func TestStreamingRequestHasNoTotalDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := &pipeListener{conns: make(chan net.Conn), closed: make(chan struct{})}
		s, err := server.Listen(server.Config{
			Listener: l, Log: slog.New(slog.DiscardHandler),
			Mounts: []server.Mount{{Path: "/", Handler: http.HandlerFunc(echo), Streaming: true}},
			Limits: server.Limits{Body: 10, BodyTime: 2 * time.Second, RequestTime: time.Second, WriteTime: 4 * time.Second},
		})
		if err != nil {
			t.Fatal(err)
		}
		ctx, stop := context.WithCancel(t.Context())
		var running sync.WaitGroup
		running.Go(func() { _ = s.Run(ctx) })
		c, _ := l.dial()
		const pieces, size = 30, 32 << 10
		running.Go(func() {
			_, _ = fmt.Fprintf(c, "POST /x HTTP/1.1\r\nHost: a\r\nContent-Length: %d\r\n\r\n", pieces*size)
			for range pieces {
				time.Sleep(time.Second)
				_, _ = c.Write(make([]byte, size))
			}
		})
		resp, err := http.ReadResponse(bufio.NewReader(c), nil)
		if err != nil {
			t.Fatal(err)
		}
		got := 0
		for part := make([]byte, size); err == nil; time.Sleep(time.Second) {
			var n int
			n, err = io.ReadFull(resp.Body, part)
			got += n
		}
		if resp.StatusCode != 200 || got != pieces*size {
			t.Errorf("%d with %d bytes, %v", resp.StatusCode, got, err)
		}
		_ = c.Close()
		stop()
		running.Wait()
	})
}
