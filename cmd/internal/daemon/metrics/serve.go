package metrics

import (
	"crypto/sha256"
	"crypto/subtle"
	"log/slog"
	"net/http"
	"strconv"

	"sojourn/http/server"
)

// Route is the route label under which requests for metrics are counted.
const Route = "metrics"

// Auth specifies the credentials that are required to read the metrics.
type Auth struct {
	// User and Password are the required HTTP Basic credentials.
	User, Password string
	// AllowAnonymous permits requests without credentials. It applies only if Password is empty.
	AllowAnonymous bool
	Log            *slog.Logger
}

// Mounts returns the HTTP handlers for /metrics and PingAM's three metrics paths, under
// contextPath. It returns nil if auth has no password and does not allow anonymous access.
func (m *Metrics) Mounts(contextPath string, auth Auth) []server.Mount {
	if auth.Password == "" && !auth.AllowAnonymous {
		return nil
	}
	var mounts []server.Mount
	for _, endpoint := range []struct {
		path     string
		withSums bool
	}{{"/json/metrics/prometheus", false}, {"/metrics/prometheus", false}, {"/metrics/prometheus/0.0.4", true}, {"/metrics", true}} {
		mounts = append(mounts, server.Mount{Path: contextPath + endpoint.path, Handler: m.handler(auth, endpoint.withSums), Route: Route, Essential: true})
	}
	return mounts
}

// handler returns an HTTP handler that serves the metrics in the Prometheus text format to the
// requests that auth allows. withSums adds _sum series to the PingAM-style metrics.
func (m *Metrics) handler(auth Auth, withSums bool) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case !auth.allows(r):
			w.Header().Set("WWW-Authenticate", `Basic realm="metrics"`)
			http.Error(w, "authentication required: send the metrics user and password with HTTP Basic authentication", http.StatusUnauthorized)
			return
		case r.Method != http.MethodGet && r.Method != http.MethodHead:
			w.Header().Set("Allow", "GET, HEAD")
			http.Error(w, "method not allowed: use GET or HEAD", http.StatusMethodNotAllowed)
			return
		}
		enc, err := m.scrape(withSums)
		defer m.encoders.Put(enc)
		if err != nil {
			auth.Log.Error("cannot collect metrics", "err", err)
			http.Error(w, http.StatusText(http.StatusInternalServerError), http.StatusInternalServerError)
			return
		}
		w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
		w.Header().Set("Cache-Control", "no-store")
		w.Header().Set("Content-Length", strconv.Itoa(len(enc.buf)))
		_, _ = w.Write(enc.buf) // a write error only means that the client has disconnected
	})
}

// allows reports whether a request may read the metrics. It compares the Basic credentials in
// constant time.
func (a Auth) allows(r *http.Request) bool {
	if a.Password == "" {
		return a.AllowAnonymous
	}
	user, password, _ := r.BasicAuth()
	return constantTimeEqual(user, a.User)&constantTimeEqual(password, a.Password) == 1
}

// constantTimeEqual returns 1 if a equals b, and 0 otherwise. It compares hashes, so that the
// timing of the comparison reveals neither contents nor lengths.
func constantTimeEqual(a, b string) int {
	x, y := sha256.Sum256([]byte(a)), sha256.Sum256([]byte(b))
	return subtle.ConstantTimeCompare(x[:], y[:])
}
