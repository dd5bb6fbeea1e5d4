package server_test

import (
	"bufio"
	"net/http"
	"regexp"
	"testing"

	"sojourn/http/server"
)

// When the server is at its request limit, a browser that requests an event stream gets a 200 with a retry delay.
// EventSource would not reconnect after an error status.
func TestEventSourceGetsRetryAtRequestLimit(t *testing.T) {
	entered, release := make(chan struct{}), make(chan struct{})
	r := start(t, func(c *server.Config) {
		c.Limits.InFlight, c.Limits.Reserved = 2, 1
		c.Mounts = []server.Mount{{Path: "/json/", Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
			entered <- struct{}{}
			<-release
		})}}
	})
	ask := func(header string) *bufio.Reader {
		c := r.dial()
		send(t, c, "GET /am/json/sessions/notifications HTTP/1.1\r\nHost: a\r\n"+header+"\r\n")
		return bufio.NewReader(c)
	}
	busy := []*bufio.Reader{}
	for range 2 {
		busy = append(busy, ask(""))
		<-entered
	}
	resp, body := readResponse(t, ask("Accept: text/event-stream\r\n"))
	if resp.StatusCode != 200 || resp.Header.Get("Content-Type") != "text/event-stream" || !regexp.MustCompile(`^retry: [5-9]\d{3}\n\n$`).MatchString(body) {
		t.Errorf("a browser: %d %v %q", resp.StatusCode, resp.Header, body)
	}
	for _, header := range []string{"", "Accept: text/event-stream\r\nAuthorization: Bearer x\r\n"} {
		if resp, _ := readResponse(t, ask(header)); resp.StatusCode != 503 || resp.Header.Get("Retry-After") == "" {
			t.Errorf("with %q: %d", header, resp.StatusCode)
		}
	}
	close(release)
	for _, waiting := range busy {
		readResponse(t, waiting)
	}
}
