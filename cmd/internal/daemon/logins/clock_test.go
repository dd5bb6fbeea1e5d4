package logins

import (
	"errors"
	"testing"
	"time"

	"sojourn/actors/journey"
)

func TestWrongClockDeletesNoHistory(t *testing.T) {
	c, dir := newFakeClock(), t.TempDir()
	b := openTestHistory(t, "one", dir, c)
	b.RecordStep(report(1, c, &journey.Done{}))
	if err := b.Close(); err != nil {
		t.Fatal(err)
	}
	c.now = c.now.Add(3 * time.Hour)
	b = closeOnCleanup(t, openTestHistory(t, "one", dir, c, func(c *Config) { c.CheckClock = func() error { return errors.New("the clock is wrong") } }))
	b.flush()
	if len(historyFiles(t, dir, "failed")) == 0 {
		t.Error("the history was deleted")
	}
}
