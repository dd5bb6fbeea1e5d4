package server_test

import (
	"bufio"
	"net/http"
	"testing"

	"sojourn/http/server"
)

// Some request slots are reserved: requests that start new work cannot use them.
func TestReservedRequestSlots(t *testing.T) {
	entered, release := make(chan struct{}), make(chan struct{})
	r := start(t, func(c *server.Config) {
		c.Limits.InFlight, c.Limits.Reserved = 3, 1
		c.Mounts = []server.Mount{
			{Path: "/json/begin", Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if !server.AdmitNewWork(r.Context()) {
					w.WriteHeader(http.StatusServiceUnavailable)
					return
				}
				entered <- struct{}{}
				<-release
			})},
			{Path: "/json/go-on", Handler: http.HandlerFunc(echo)},
		}
	})
	ask := func(path string) *bufio.Reader {
		c := r.dial()
		send(t, c, "GET /am"+path+" HTTP/1.1\r\nHost: a\r\n\r\n")
		return bufio.NewReader(c)
	}
	var begun []*bufio.Reader
	for range 2 {
		begun = append(begun, ask("/json/begin"))
		<-entered
	}
	if resp, _ := readResponse(t, ask("/json/begin")); resp.StatusCode != 503 {
		t.Errorf("new work beyond the limit: got %d, want 503", resp.StatusCode)
	}
	if resp, _ := readResponse(t, ask("/json/go-on")); resp.StatusCode != 200 {
		t.Errorf("a request that continues earlier work: got %d, want 200", resp.StatusCode)
	}
	if m := r.server.Metrics(); m.InFlight != 2 || m.RefusedNewWork != 1 || m.Refused != 0 {
		t.Errorf("%+v", m)
	}
	close(release)
	for _, waiting := range begun {
		if resp, _ := readResponse(t, waiting); resp.StatusCode != 200 {
			t.Errorf("admitted new work: got %d, want 200", resp.StatusCode)
		}
	}
	if !server.AdmitNewWork(t.Context()) {
		t.Error("AdmitNewWork returned false outside of a request")
	}
}
