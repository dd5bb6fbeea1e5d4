package daemon

import (
	"bytes"
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"sojourn/cmd/internal/config"
	"sojourn/internal/testenv"
)

// If the access log is enabled, it has a line for each request, without query parameters that may be secret.
func TestAccessLog(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	for _, on := range []bool{false, true} {
		var log bytes.Buffer
		c := testConfig(t, func(c *config.Config) { c.Log.Access = on })
		c.Log = slog.New(slog.NewTextHandler(&log, nil))
		m := start(t, c, nil)
		m.request(t, http.MethodGet, "/json/serverinfo/*?secret=x", nil)
		if err := m.stop(); err != nil {
			t.Fatal(err)
		}
		if got := strings.Contains(log.String(), "path=/am/json/serverinfo/*"); got != on || strings.Contains(log.String(), "secret=x") {
			t.Errorf("access log enabled: %v; the log:\n%s", on, log.String())
		}
	}
}
