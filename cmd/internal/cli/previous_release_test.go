package cli

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

// A command that needs more than release 0.4.0 offers must fail and name the cause.
func TestCommandsThatThePreviousReleaseLacks(t *testing.T) {
	testenv.SkipUnlessSlow(t, "runs many commands against a whole member")
	o, _ := openHelpDesk(t)
	o.mustRun("", "", "clients", "add", "reports", "--service")
	target, err := url.Parse(o.server)
	if err != nil {
		t.Fatal(err)
	}
	forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: target.Scheme, Host: target.Host})
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case strings.HasSuffix(r.URL.Path, "/serverinfo/version"):
			_, _ = io.WriteString(w, `{"fullVersion":"Sojourn 0.4.0 (PingAM 8.0.0 compatible)"}`)
		case strings.HasSuffix(r.URL.Path, "/sojourn/jobs"):
			http.Error(w, `{"code":404,"message":"Resource 'sojourn/jobs' not found"}`, http.StatusNotFound)
		case r.URL.Query().Get("_action") == "changeMemberships":
			http.Error(w, `{"code":501,"message":"Action not implemented"}`, http.StatusNotImplemented)
		case r.Method == http.MethodDelete && strings.Contains(r.URL.Path, "/sojourn/journeys/"):
			http.Error(w, `{"code":405,"message":"Method Not Allowed"}`, http.StatusMethodNotAllowed)
		default:
			r.URL.RawQuery = strings.ReplaceAll(r.URL.RawQuery, wire.ParamDefaultJourney+"=true", "")
			forward.ServeHTTP(w, r)
		}
	}))
	defer proxy.Close()
	o.server = proxy.URL + target.Path
	for line, want := range map[string]string{
		"journeys delete Login":                       "the server may run release 0.4.0",
		"users set anna --group one":                  "the server may run release 0.4.0",
		"jobs list":                                   "the server may run release 0.4.0",
		"jobs retry --failed":                         "the server may run release 0.4.0",
		"realms create /new":                          "sojourn journeys add login --realm /new",
		"clients add deploy --service --role support": "runs release 0.4.0, which would ignore --role",
		"clients set reports --role reader":           "runs release 0.4.0, which would ignore --role",
	} {
		if code, _, stderr := o.runAs("", "", strings.Fields(line)...); code != 1 || !strings.Contains(stderr, want) {
			t.Errorf("%s: exit code %d, want 1 and %q in: %s", line, code, want, stderr)
		}
	}
	o.mustRun("", "", "clients", "set", "reports", "--role", "none")
}
