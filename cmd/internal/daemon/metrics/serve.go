package metrics

import (
	"crypto/sha256"
	"crypto/subtle"
	"log/slog"
	"net/http"
	"strconv"

	"sojourn/http/server"
)

// Route is what requests for metrics are counted as.
const Route = "metrics"

// Guard says who may read metrics.
type Guard struct {
	// User and Password are what a request must bring, by HTTP's Basic authentication.
	User, Password string
	// Anybody may read them without, if there is no Password.
	Anybody bool
	Log     *slog.Logger
}

// Mounts are AM's three paths and /metrics, below a context path. There are none where
// nobody may read.
func (m *Metrics) Mounts(below string, g Guard) []server.Mount {
	if g.Password == "" && !g.Anybody {
		return nil
	}
	var all []server.Mount
	for _, at := range []struct {
		path string
		sums bool
	}{{"/json/metrics/prometheus", false}, {"/metrics/prometheus", false}, {"/metrics/prometheus/0.0.4", true}, {"/metrics", true}} {
		all = append(all, server.Mount{Path: below + at.path, Handler: m.handler(g, at.sums), Route: Route, Essential: true})
	}
	return all
}

func (m *Metrics) handler(g Guard, sums bool) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case !g.admits(r):
			w.Header().Set("WWW-Authenticate", `Basic realm="metrics"`)
			http.Error(w, "authentication required: send the metrics user and password with HTTP Basic authentication", http.StatusUnauthorized)
			return
		case r.Method != http.MethodGet && r.Method != http.MethodHead:
			w.Header().Set("Allow", "GET, HEAD")
			http.Error(w, "method not allowed: use GET or HEAD", http.StatusMethodNotAllowed)
			return
		}
		page, err := m.scrape(sums)
		defer m.pages.Put(page)
		if err != nil {
			g.Log.Error("cannot collect metrics", "err", err)
			http.Error(w, http.StatusText(http.StatusInternalServerError), http.StatusInternalServerError)
			return
		}
		w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
		w.Header().Set("Cache-Control", "no-store")
		w.Header().Set("Content-Length", strconv.Itoa(len(page.text)))
		_, _ = w.Write(page.text) // a client that has left is no fault of ours
	})
}

// admits compares in a time that says nothing of either text, their lengths included.
func (g Guard) admits(r *http.Request) bool {
	if g.Password == "" {
		return g.Anybody
	}
	user, password, _ := r.BasicAuth()
	return equal(user, g.User)&equal(password, g.Password) == 1
}

func equal(a, b string) int {
	x, y := sha256.Sum256([]byte(a)), sha256.Sum256([]byte(b))
	return subtle.ConstantTimeCompare(x[:], y[:])
}
