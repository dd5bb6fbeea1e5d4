package page_test

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

// BenchmarkLogin measures the login page, with a fake journey of negligible cost.
func BenchmarkLogin(b *testing.B) {
	g := newGallery(b)
	in := httptest.NewRequestWithContext(b.Context(), http.MethodGet, "http://login.example.com"+login, http.NoBody)
	in.Header.Set("Accept-Language", "en")
	b.ReportAllocs()
	for b.Loop() {
		out := httptest.NewRecorder()
		g.http.ServeHTTP(out, in)
		if out.Code != http.StatusOK {
			b.Fatal(out.Code)
		}
	}
}
