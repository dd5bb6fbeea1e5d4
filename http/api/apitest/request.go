package apitest

import (
	"cmp"
	"context"
	"fmt"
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

// Tree is the JSON of a minimal journey, whose only node is a DataStoreDecisionNode with the ID
// NodeID.
const (
	Tree = `{"entryNodeId":"` + NodeID + `","nodes":{"` + NodeID + `":{"nodeType":"DataStoreDecisionNode","displayName":"Check",` +
		`"connections":{"true":"70e691a5-1e33-4ac3-a356-e7b6d60d92e0","false":"e301438c-0bd0-429c-ab0c-66126501069a"},"x":440,"y":80}},"uiConfig":{"categories":"[]"}}`
	NodeID = "1f0c6a52-7c1b-4a58-9d0e-2b6f4a1c9e77"
)

// Request describes a test request to the API. Method defaults to POST, and Path is relative to
// /am/json.
type Request struct {
	Method, Path, Body string
	Version            string // resource version for Accept-API-Version; empty omits the header
	Header             map[string]string
	Cookie             session.TokenID
}

// Do sends a request to the fixture's handler and returns the recorded response.
func (f *Fixture) Do(req Request) *httptest.ResponseRecorder {
	f.T.Helper()
	req.Method = cmp.Or(req.Method, http.MethodPost)
	httpReq := httptest.NewRequestWithContext(f.T.Context(), req.Method, "/am/json"+req.Path, strings.NewReader(req.Body))
	if req.Body != "" {
		httpReq.Header.Set("Content-Type", "application/json")
	}
	if req.Version != "" {
		httpReq.Header.Set("Accept-API-Version", "resource="+req.Version+", protocol=1.0")
	}
	httpReq.Header.Set("X-Requested-With", "test")
	if req.Cookie != "" {
		httpReq.Header.Set("Cookie", "iPlanetDirectoryPro="+string(req.Cookie))
	}
	for name, value := range req.Header {
		httpReq.Header.Set(name, value)
	}
	w := httptest.NewRecorder()
	f.ServeHTTP(w, httpReq)
	return w
}

// MaskRevisions replaces content-derived _rev values in a response body with "#", so that tests can
// compare bodies exactly.
func MaskRevisions(body string) string {
	return regexp.MustCompile(`"_rev":"\d{8,}"`).ReplaceAllString(body, `"_rev":"#"`)
}

// Expect sends a request and fails the test unless the response has exactly the given status and
// body.
func (f *Fixture) Expect(name string, req Request, status int, body string) {
	f.T.Helper()
	w := f.Do(req)
	if w.Code != status || MaskRevisions(w.Body.String()) != body {
		f.T.Errorf("%s:\n got %d %s\nwant %d %s", name, w.Code, w.Body, status, body)
	}
}

// Step is one request with the operator token, and its expected response.
type Step struct {
	Name, Method, Path, Body string
	Header                   map[string]string
	Status                   int
	Want                     string
	ETag, Location           string
}

// RunSteps runs each step in order as a subtest and checks its response.
func (f *Fixture) RunSteps(t *testing.T, steps []Step) {
	t.Helper()
	for _, s := range steps {
		t.Run(s.Name, func(t *testing.T) {
			f.T = t
			header := Bearer(OperatorToken)
			maps.Copy(header, s.Header)
			w := f.Do(Request{Method: s.Method, Path: s.Path, Body: s.Body, Header: header})
			if w.Code != s.Status || (s.Want != "" && MaskRevisions(w.Body.String()) != s.Want) {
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

// InvalidAttributeBody returns the body of the 400 response for an invalid attribute. problem may be empty.
func InvalidAttributeBody(field, problem string) string {
	message := "Data validation failed for the attribute, " + strings.ToUpper(field[:1]) + field[1:]
	detail := fmt.Sprintf(`"code":"invalid","field":%q`, field)
	if problem != "" {
		message += ": " + problem
		detail += fmt.Sprintf(`,"problem":%q`, problem)
	}
	return fmt.Sprintf(`{"code":400,"reason":"Bad Request","message":%q,"detail":{%s}}`, message, detail)
}

// MissingRoleBody returns the expected body of the 403 response for a missing role. where is a
// phrase such as "in the top-level realm" or "in the realm /alpha".
func MissingRoleBody(role, where string) string {
	return `{"code":403,"reason":"Forbidden","message":"This operation requires the role ` + role + " " + where + `: ask an administrator","detail":{"role":"` + role + `"}}`
}

// Bearer returns an Authorization header with the given bearer token.
func Bearer(token string) map[string]string {
	return map[string]string{"Authorization": "Bearer " + token}
}

// Client starts a real HTTP server for the fixture's API and returns a client with the operator token.
// The server stops when the test ends.
func (f *Fixture) Client(t testing.TB) *client.Client {
	t.Helper()
	s, err := server.Listen(server.Config{
		Address: "127.0.0.1:0", ContextPath: "/am", Log: slog.New(slog.DiscardHandler),
		Mounts: []server.Mount{
			{Path: "/json/", Handler: f.Handler},
			{Path: "/json/health/", Handler: f.Handler, Essential: true},
			{Path: "/json/global-config/sojourn/backup", Handler: f.Handler, Streaming: true},
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background()) //nolint:usetesting // canceled by the cleanup function, which then waits for the server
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
