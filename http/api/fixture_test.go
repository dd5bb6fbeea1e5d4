package api_test

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"sojourn/http/api"
	"sojourn/http/api/apitest"
	"sojourn/internal/realm"
)

// fixture has two endpoints: one responds in the style of the login endpoint, the other in the
// style of the document endpoints.
type fixture struct {
	tb       testing.TB
	cfg      api.Config
	realms   apitest.Realms
	versions []string
	run      func(*api.Request) error
}

func newFixture(tb testing.TB) *fixture {
	tb.Helper()
	s := &fixture{tb: tb, realms: apitest.Realms{}, versions: []string{"1.2", "2.1"}, run: respondEmpty}
	for _, name := range []realm.Name{realm.Root, "/alpha", "/alpha/eu"} {
		settings := realm.DefaultSettings()
		s.realms[name] = &settings
	}
	s.cfg = api.Config{
		Path:            "/am",
		Sessions:        &apitest.Sessions{},
		Realms:          s.realms,
		ProcessSettings: realm.DefaultDeployment(),
		TransactionID:   func(context.Context) string { return "" },
		ClientIP:        func(r *http.Request) string { return r.RemoteAddr },
		Log:             slog.New(slog.NewTextHandler(tb.Output(), nil)),
	}
	return s
}

// respondEmpty accepts any readable body and responds with an empty JSON object.
func respondEmpty(r *api.Request) error {
	if _, err := r.Body(); err != nil {
		return err
	}
	return r.WriteOK(append(r.Buf[:0], "{}"...))
}

// Mount returns the two endpoints, which makes fixture an API module.
func (f *fixture) Mount() (api.RouteTable, error) {
	run := api.Operation{Method: http.MethodPost, Access: api.Anyone, Run: func(r *api.Request) error { return f.run(r) }}
	return api.RouteTable{Endpoints: []api.Endpoint{{
		Name: "authenticate", Versions: f.versions, Style: api.LoginStyle, Operations: []api.Operation{run},
	}, {
		Name: "things", Versions: f.versions, Operations: []api.Operation{run},
	}}}, nil
}

// request returns a POST request with the given JSON body, after applying the edits.
func (f *fixture) request(path, body string, edits ...func(*http.Request)) *http.Request {
	r := httptest.NewRequestWithContext(f.tb.Context(), http.MethodPost, path, strings.NewReader(body))
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Accept-API-Version", "resource=2.1, protocol=1.0")
	for _, edit := range edits {
		edit(r)
	}
	return r
}

func (f *fixture) do(r *http.Request) *httptest.ResponseRecorder {
	f.tb.Helper()
	for _, settings := range f.realms {
		settings.Deployment = f.cfg.ProcessSettings
	}
	h, err := api.New(f.cfg, f)
	if err != nil {
		f.tb.Fatal(err)
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w
}

func header(name string, values ...string) func(*http.Request) {
	return func(r *http.Request) { r.Header[http.CanonicalHeaderKey(name)] = values }
}

const start = "/am/json/realms/root/realms/alpha/authenticate"
