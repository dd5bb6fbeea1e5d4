package server_test

import (
	"bufio"
	"net/http"
	"strings"
	"testing"

	"sojourn/http/server"
)

// Request metrics use the route name of the mount, or else the name that the handler sets. A name that a client
// made up is counted as "other".
func TestRouteNamesInMetrics(t *testing.T) {
	r := start(t, func(c *server.Config) {
		c.Routes = []string{"sessions", "users"}
		handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			_, name, _ := strings.Cut(r.URL.Path[1:], "/x/")
			server.SetRoute(r.Context(), name)
			switch name {
			case "sessions":
				w.WriteHeader(http.StatusUnauthorized)
			case "stream":
				_, _ = server.Stream(r.Context(), false)
			case "panic":
				panic("x")
			}
		})
		c.Mounts = []server.Mount{{Path: "/x/", Handler: handler}, {Path: "/", Handler: handler, Route: "pages"}, {Path: "/long", Handler: handler, Streaming: true}}
	})
	c := r.dial()
	in := bufio.NewReader(c)
	for _, path := range []string{"x/sessions", "x/sessions", "x/users", "x/made-up", "x/stream", "x/panic", "login/x/users", "long"} {
		send(t, c, "GET /am/"+path+" HTTP/1.1\r\nHost: a\r\n\r\n")
		readResponse(t, in)
	}
	send(t, c, "GET /elsewhere HTTP/1.1\r\nHost: a\r\n\r\n")
	readResponse(t, in)
	got := map[string][4]uint64{}
	for _, one := range r.server.RouteStats() {
		var counts [4]uint64
		for i := range one.ByClass {
			counts[i] = one.ByClass[i].Count()
		}
		got[one.Route] = counts
	}
	want := map[string][4]uint64{"sessions": {2: 2}, "users": {1}, "pages": {1}, "other": {1, 0, 1, 1}}
	for name, counts := range want { // by status: 2xx, 3xx, 4xx, 5xx
		if got[name] != counts {
			t.Errorf("%s: %v, want %v", name, got[name], counts)
		}
	}
	if len(got) != len(want) {
		t.Errorf("routes: %v", got)
	}
}
