package server_test

import (
	"context"
	"crypto/tls"
	"io"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"sojourn/http/server"
)

// secure starts a server with a self-signed certificate, and returns it with an HTTP/2 client.
func secure(t *testing.T, edit func(*server.Config)) (*testServer, *http.Client) {
	t.Helper()
	dir := t.TempDir()
	files := server.TLS{CertFile: dir + "/cert.pem", KeyFile: dir + "/key.pem"}
	pair := server.SelfSigned(t, "localhost")
	for i, name := range []string{files.CertFile, files.KeyFile} {
		if err := os.WriteFile(name, pair[i], 0o600); err != nil {
			t.Fatal(err)
		}
	}
	r := start(t, func(c *server.Config) {
		c.TLS = &files
		if edit != nil {
			edit(c)
		}
	})
	transport := &http.Transport{ForceAttemptHTTP2: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}} //nolint:gosec // the test's self-signed certificate
	t.Cleanup(transport.CloseIdleConnections)
	return r, &http.Client{Transport: transport}
}

func ask(t *testing.T, c *http.Client, addr string, body io.Reader) (proto string, status int, text string) {
	t.Helper()
	in, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "https://"+addr+"/am/json/x", body)
	if err != nil {
		t.Fatal(err)
	}
	out, err := c.Do(in)
	if err != nil {
		t.Error(err)
		return "", 0, ""
	}
	defer out.Body.Close()
	raw, err := io.ReadAll(out.Body)
	if err != nil {
		t.Error(err)
	}
	return out.Proto, out.StatusCode, string(raw)
}

// The server supports HTTP/2, with the same limits on the size and duration of request bodies.
func TestHTTP2(t *testing.T) {
	r, c := secure(t, func(c *server.Config) { c.Limits.Body, c.Limits.BodyTime = 10, 200*time.Millisecond })
	if proto, status, text := ask(t, c, r.addr, strings.NewReader("hello")); proto != "HTTP/2.0" || status != http.StatusOK || text != "hello" {
		t.Errorf("%s %d %q", proto, status, text)
	}
	if _, status, _ := ask(t, c, r.addr, io.MultiReader(strings.NewReader(strings.Repeat("x", 20)))); status != http.StatusRequestEntityTooLarge {
		t.Errorf("a large body: %d", status)
	}
	slow, end := io.Pipe()
	defer end.Close()
	if _, status, _ := ask(t, c, r.addr, slow); status != http.StatusRequestTimeout {
		t.Errorf("a slow body: %d", status)
	}
}

// The connection limit also bounds concurrent HTTP/2 requests, even if they share one connection.
func TestHTTP2Requests(t *testing.T) {
	const most = 3
	hold, arrived := make(chan struct{}), make(chan struct{}, 10)
	r, c := secure(t, func(c *server.Config) {
		c.Limits.Connections = most
		c.Mounts[0].Handler = http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
			arrived <- struct{}{}
			<-hold
		})
	})
	var waiting sync.WaitGroup
	for range most {
		waiting.Go(func() {
			if _, status, _ := ask(t, c, r.addr, http.NoBody); status != http.StatusOK {
				t.Errorf("a request within the limit: got %d, want 200", status)
			}
		})
	}
	for range most {
		<-arrived
	}
	if _, status, _ := ask(t, c, r.addr, http.NoBody); status != http.StatusServiceUnavailable {
		t.Errorf("a request over the limit: got %d, want 503", status)
	}
	close(hold)
	waiting.Wait()
}

// A graceful shutdown lets HTTP/2 requests finish.
func TestHTTP2Stop(t *testing.T) {
	arrived := make(chan struct{})
	r, c := secure(t, func(c *server.Config) {
		c.Mounts[0].Handler = http.HandlerFunc(func(w http.ResponseWriter, in *http.Request) {
			close(arrived)
			time.Sleep(100 * time.Millisecond)
			if in.Context().Err() != nil && context.Cause(in.Context()) != nil {
				w.WriteHeader(http.StatusTeapot)
			}
		})
	})
	var waiting sync.WaitGroup
	waiting.Go(func() {
		if _, status, _ := ask(t, c, r.addr, http.NoBody); status != http.StatusOK {
			t.Errorf("a request during shutdown: got %d, want 200", status)
		}
	})
	<-arrived
	r.stop()
	waiting.Wait()
	if err := <-r.done; err != nil {
		t.Error(err)
	}
}
