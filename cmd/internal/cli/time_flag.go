package cli

import (
	"errors"
	"time"

	"sojourn/cmd/internal/textfile"
)

// moment is a flag for a time: how long ago, or when.
type moment struct {
	time.Time

	text string
	now  func() time.Time
}

// Set is part of a flag.
func (m *moment) Set(text string) error {
	at, err := moments(text, m.now())
	m.Time, m.text = at, text
	return err
}

// String is part of a flag.
func (m *moment) String() string { return m.text }

// Type is part of a flag.
func (m *moment) Type() string { return "time" }

// moments reads "18h", "3d" or "2w" as so long before now, "22:00" as when it was that late, and a
// date with or without a time of day. Nothing is no time.
func moments(text string, now time.Time) (time.Time, error) {
	for _, layout := range []string{time.RFC3339, time.DateTime, "2006-01-02 15:04", "2006-01-02T15:04:05", "2006-01-02T15:04", time.DateOnly} {
		if at, err := time.ParseInLocation(layout, text, now.Location()); err == nil {
			return at, nil
		}
	}
	if at, err := time.ParseInLocation("15:04", text, now.Location()); err == nil {
		at = time.Date(now.Year(), now.Month(), now.Day(), at.Hour(), at.Minute(), 0, 0, now.Location())
		if at.After(now) {
			at = at.AddDate(0, 0, -1)
		}
		return at, nil
	}
	ago, err := textfile.ParseDuration(text)
	if err != nil || ago < 0 {
		return time.Time{}, errors.New(`use a duration such as 18h, 3d or 2w, or a time such as 22:00, 2026-12-21 or "2026-12-21 22:00"`)
	}
	if ago == 0 {
		return time.Time{}, nil
	}
	return now.Add(-ago), nil
}
