package metrics

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestMetricsBasicAuth(t *testing.T) {
	m, err := New(func() Sample { return fullSample() })
	if err != nil {
		t.Fatal(err)
	}
	guarded := Auth{User: "prometheus", Password: "secret", Log: slog.New(slog.DiscardHandler)}
	open := Auth{User: "prometheus", AllowAnonymous: true, Log: guarded.Log}
	both := guarded
	both.AllowAnonymous = true
	for name, tc := range map[string]struct {
		guard          Auth
		method         string
		user, password string
		want           int
	}{
		"the password":           {guarded, "GET", "prometheus", "secret", 200},
		"the head alone":         {guarded, "HEAD", "prometheus", "secret", 200},
		"no password":            {guarded, "GET", "", "", 401},
		"another":                {guarded, "GET", "prometheus", "secre", 401},
		"another user":           {guarded, "GET", "admin", "secret", 401},
		"a post":                 {guarded, "POST", "prometheus", "secret", 405},
		"a post of nobody":       {guarded, "POST", "", "", 401},
		"open to anybody":        {open, "GET", "", "", 200},
		"a password comes first": {both, "GET", "", "", 401},
	} {
		t.Run(name, func(t *testing.T) {
			for _, mount := range m.Mounts("/am", tc.guard) {
				r, w := httptest.NewRequestWithContext(t.Context(), tc.method, mount.Path, nil), httptest.NewRecorder()
				if tc.user != "" {
					r.SetBasicAuth(tc.user, tc.password)
				}
				mount.Handler.ServeHTTP(w, r)
				if w.Code != tc.want {
					t.Errorf("%s: %d, want %d", mount.Path, w.Code, tc.want)
				}
				if asks := w.Header().Get("WWW-Authenticate"); (asks == `Basic realm="metrics"`) != (tc.want == http.StatusUnauthorized) {
					t.Errorf("%s: unexpected WWW-Authenticate header %q", mount.Path, asks)
				}
				if hasMetrics := strings.Contains(w.Body.String(), "am_"); hasMetrics != (tc.want == http.StatusOK) {
					t.Errorf("%s: the response contains metrics: %v, want the opposite", mount.Path, hasMetrics)
				}
			}
		})
	}
	if n := len(m.Mounts("", Auth{User: "prometheus"})); n != 0 {
		t.Errorf("%d paths are served although no password is configured, want 0", n)
	}
}
