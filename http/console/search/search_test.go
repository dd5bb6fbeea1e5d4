package search

import (
	"testing"
	"time"
)

func TestLastNight(t *testing.T) {
	at := func(day, hour int) time.Time { return time.Date(2026, 3, day, hour, 0, 0, 0, time.UTC) }
	for now, want := range map[time.Time]time.Time{at(2, 9): at(1, 18), at(2, 17): at(1, 18), at(2, 18): at(2, 18), at(1, 3): at(0, 18)} {
		if since, until := lastNight(now); !since.Equal(want) || until.Sub(since) != 14*time.Hour {
			t.Errorf("lastNight(%s) is %s to %s, want 14 hours from the most recent 18:00", now, since, until)
		}
	}
}
