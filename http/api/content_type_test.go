package api_test

import (
	"net/http"
	"testing"
)

// A body without a Content-Type is accepted, except from a cross-site page, because browsers send such a body
// without a CORS preflight.
func TestBodyWithoutContentType(t *testing.T) {
	s := newFixture(t)
	s.cfg.Origins = []string{"https://app.example.com"}
	for name, c := range map[string]struct {
		edits []func(*http.Request)
		want  int
	}{
		"a program":                 {nil, 200},
		"an empty type":             {[]func(*http.Request){header("Content-Type", "")}, 200},
		"a page of this site":       {[]func(*http.Request){header("Origin", "http://example.com"), header("Sec-Fetch-Site", "same-origin")}, 200},
		"a page of a listed origin": {[]func(*http.Request){header("Origin", "https://app.example.com"), header("Sec-Fetch-Site", "cross-site")}, 200},
		"a page of another site":    {[]func(*http.Request){header("Origin", "https://evil.example"), header("Sec-Fetch-Site", "cross-site")}, 415},
		"the same, an old browser":  {[]func(*http.Request){header("Origin", "https://evil.example")}, 415},
		"a page without an origin":  {[]func(*http.Request){header("Origin", "null")}, 415},
		"a form's type":             {[]func(*http.Request){header("Content-Type", "text/plain")}, 415},
		"two types":                 {[]func(*http.Request){header("Content-Type", "application/json", "text/plain")}, 415},
	} {
		edits := append([]func(*http.Request){func(r *http.Request) { r.Header.Del("Content-Type") }}, c.edits...)
		if w := s.do(s.request(start, "{}", edits...)); w.Code != c.want {
			t.Errorf("%s: %d %s", name, w.Code, w.Body)
		}
	}
}
