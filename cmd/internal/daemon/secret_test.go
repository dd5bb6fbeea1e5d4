package daemon

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
)

// A member that starts with a different cluster secret than its data directory was last used with logs one
// warning.
func TestDataDirectoryWithDifferentSecretWarns(t *testing.T) {
	t.Parallel()
	c, other := testConfig(t, nil), testConfig(t, nil)
	other.Data = c.Data
	for i, step := range []struct {
		with  Config
		warns bool
	}{{c, false}, {c, false}, {other, true}, {other, false}} {
		var log bytes.Buffer
		step.with.Log = slog.New(slog.NewTextHandler(&log, nil))
		if err := recordSecretID(step.with); err != nil {
			t.Fatal(err)
		}
		if strings.Contains(log.String(), "the cluster secret differs from the one") != step.warns {
			t.Errorf("start %d logged %q", i+1, log.String())
		}
	}
}
