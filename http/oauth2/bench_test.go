package oauth2_test

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
)

// quiet is a ResponseWriter that discards the response.
type quiet struct{ header http.Header }

func (q quiet) Header() http.Header       { return q.header }
func (quiet) Write(b []byte) (int, error) { return len(b), nil }
func (quiet) WriteHeader(int)             {}

func BenchmarkIntrospect(b *testing.B) {
	s := newFixture(b)
	session, _ := s.login("ann")
	got, _ := s.redeem(s.code(session))
	body := url.Values{"token": {got.Access}}.Encode()
	b.ReportAllocs()
	for b.Loop() {
		in := httptest.NewRequestWithContext(b.Context(), http.MethodPost, "/am/oauth2/alpha/introspect", strings.NewReader(body))
		in.Header["Content-Type"] = []string{"application/x-www-form-urlencoded"}
		in.SetBasicAuth("app", url.QueryEscape(secret))
		s.http.ServeHTTP(quiet{http.Header{}}, in)
	}
}
