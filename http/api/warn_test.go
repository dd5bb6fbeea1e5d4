package api_test

import (
	"log/slog"
	"testing"
	"time"

	"sojourn/http/api"
)

// Requests that have waited for the store fail together, although they began in different seconds.
func TestOneWarningPerSecond(t *testing.T) {
	f := newFixture(t)
	now := time.Now()
	f.cfg.Now = func() time.Time { return now }
	warnings := 0
	f.run = func(r *api.Request) error {
		for waited := range 5 {
			if r.Now = now.Add(-time.Duration(waited) * time.Second); r.WarnLevel() == slog.LevelWarn {
				warnings++
			}
		}
		return respondEmpty(r)
	}
	if f.do(f.request(start, "{}")); warnings != 1 {
		t.Errorf("%d warnings in one second, want 1", warnings)
	}
}
