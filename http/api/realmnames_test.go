package api_test

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"sojourn/http/api/apitest"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// A realm can be selected by its path, its name, an alias, or the host of the request.
func TestRealmByAlias(t *testing.T) {
	var down error
	r := apitest.New(t, func(c *apitest.Config) {
		c.API.Alias = func(_ context.Context, text string) (realm.Name, bool, error) {
			return "/alpha", text == "customers" || text == "alpha.example.com:8080", down
		}
	})
	ask := func(path, host string) string {
		q := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/am/json"+path, nil)
		q.Host = host
		w := httptest.NewRecorder()
		r.ServeHTTP(w, q)
		_, in, _ := strings.Cut(w.Body.String(), `"realm":"`)
		in, _, _ = strings.Cut(in, `"`)
		if w.Code != 200 {
			return http.StatusText(w.Code)
		}
		return in
	}
	const alias, other = "alpha.example.com:8080", "login.example.com"
	for _, c := range []struct{ path, host, want string }{
		{"/serverinfo/*", other, "/"},
		{"/serverinfo/*", alias, "/alpha"},
		{"/realms/root/serverinfo/*", alias, "/"},
		{"/root/serverinfo/*", alias, "/"},
		{"/serverinfo/*?realm=/", alias, "/"},
		{"/serverinfo/*?realm=customers", other, "/alpha"},
		{"/serverinfo/*?realm=alpha", other, "/alpha"},
		{"/serverinfo/*?realm=/customers", other, "/alpha"},
		{"/serverinfo/*?realm=customers/", other, "/alpha"},
		{"/customers/serverinfo/*", other, "/alpha"},
		{"/realms/root/realms/customers/serverinfo/*", other, "/alpha"},
		{"/serverinfo/*?realm=/alpha/customers", other, "Bad Request"},
		{"/nobody/serverinfo/*", alias, "Not Found"},
		{"/serverinfo/*?realm=nobody", alias, "Bad Request"},
	} {
		if got := ask(c.path, c.host); got != c.want {
			t.Errorf("%s at %s: %s, want %s", c.path, c.host, got, c.want)
		}
	}
	down = &unavailable.Error{Reason: "no leader"}
	if got := ask("/serverinfo/*", alias); got != "Service Unavailable" {
		t.Errorf("while aliases are unavailable: got %s, want Service Unavailable", got)
	}
	down = errors.New("broken")
	if got := ask("/realms/root/serverinfo/*", alias); got != "/" {
		t.Errorf("a path that needs no alias lookup: got %s, want /", got)
	}
}
