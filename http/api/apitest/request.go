package apitest

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"sojourn/cts/session"
	"sojourn/http/client"
	"sojourn/http/server"
)

// Tree is one with one node, of type DataStoreDecisionNode and with the id NodeID.
const (
	Tree = `{"entryNodeId":"` + NodeID + `","nodes":{"` + NodeID + `":{"nodeType":"DataStoreDecisionNode","displayName":"Check",` +
		`"connections":{"true":"70e691a5-1e33-4ac3-a356-e7b6d60d92e0","false":"e301438c-0bd0-429c-ab0c-66126501069a"},"x":440,"y":80}},"uiConfig":{"categories":"[]"}}`
	NodeID = "1f0c6a52-7c1b-4a58-9d0e-2b6f4a1c9e77"
)

// Asked is a request to be made.
type Asked struct {
	Method, Path, Body string
	Version            string // resource version; empty sends none
	Header             map[string]string
	Cookie             session.TokenID
}

// Ask makes a request.
func (r *Rig) Ask(a Asked) *httptest.ResponseRecorder {
	r.T.Helper()
	a.Method = cmp.Or(a.Method, http.MethodPost)
	q := httptest.NewRequestWithContext(r.T.Context(), a.Method, "/am/json"+a.Path, strings.NewReader(a.Body))
	if a.Body != "" {
		q.Header.Set("Content-Type", "application/json")
	}
	if a.Version != "" {
		q.Header.Set("Accept-API-Version", "resource="+a.Version+", protocol=1.0")
	}
	q.Header.Set("X-Requested-With", "test")
	if a.Cookie != "" {
		q.Header.Set("Cookie", "iPlanetDirectoryPro="+string(a.Cookie))
	}
	for name, value := range a.Header {
		q.Header.Set(name, value)
	}
	w := httptest.NewRecorder()
	r.ServeHTTP(w, q)
	return w
}

// HideRevs replaces the revisions that are made of a thing's own text by "#".
func HideRevs(body string) string {
	return regexp.MustCompile(`"_rev":"\d{8,}"`).ReplaceAllString(body, `"_rev":"#"`)
}

// Want asks and compares status and whole body.
func (r *Rig) Want(name string, a Asked, status int, body string) {
	r.T.Helper()
	w := r.Ask(a)
	if w.Code != status || HideRevs(w.Body.String()) != body {
		r.T.Errorf("%s:\n got %d %s\nwant %d %s", name, w.Code, w.Body, status, body)
	}
}

// Step is one request by the operator and its exact answer.
type Step struct {
	Name, Method, Path, Body string
	Header                   map[string]string
	Status                   int
	Want                     string
	ETag, Location           string
}

// Steps makes requests one after the other.
func (r *Rig) Steps(t *testing.T, steps []Step) {
	t.Helper()
	for _, s := range steps {
		t.Run(s.Name, func(t *testing.T) {
			r.T = t
			header := Bearer(OperatorToken)
			maps.Copy(header, s.Header)
			w := r.Ask(Asked{Method: s.Method, Path: s.Path, Body: s.Body, Header: header})
			if w.Code != s.Status || (s.Want != "" && HideRevs(w.Body.String()) != s.Want) {
				t.Errorf("\n got %d %s\nwant %d %s", w.Code, w.Body, s.Status, s.Want)
			}
			if got := w.Header().Get("ETag"); s.ETag != "" && got != s.ETag {
				t.Errorf("ETag %s, want %s", got, s.ETag)
			}
			if got := w.Header().Get("Location"); got != s.Location {
				t.Errorf("Location %q, want %q", got, s.Location)
			}
		})
	}
}

// Lacks is what somebody is told without the role that something takes; where is "in the top-level realm"
// or "in the realm /alpha".
func Lacks(role, where string) string {
	return `{"code":403,"reason":"Forbidden","message":"This operation requires the role ` + role + " " + where + `: ask an administrator","detail":{"role":"` + role + `"}}`
}

// Bearer is the header of who presents a token.
func Bearer(token string) map[string]string {
	return map[string]string{"Authorization": "Bearer " + token}
}

// Client serves the rig's API as the daemon does and returns a client of it.
func (r *Rig) Client(t testing.TB) *client.Client {
	t.Helper()
	s, err := server.Listen(server.Config{
		Address: "127.0.0.1:0", ContextPath: "/am", Log: slog.New(slog.DiscardHandler),
		Mounts: []server.Mount{
			{Path: "/json/", Handler: r.Handler},
			{Path: "/json/health/", Handler: r.Handler, Essential: true},
			{Path: "/json/global-config/sojourn/backup", Handler: r.Handler, Streaming: true},
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background()) //nolint:usetesting // ended by the cleanup, which waits for the server
	done := make(chan error, 1)
	go func() { done <- s.Run(ctx) }()
	c, err := client.New(client.Config{Base: "http://" + s.Addr().String() + "/am", Operator: OperatorToken})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		c.Close()
		stop()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
	return c
}
