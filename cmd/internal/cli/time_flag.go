package cli

import (
	"errors"
	"time"

	"sojourn/internal/textfile"
)

// timeFlag is a pflag.Value for a point in time, given either as an absolute time or as a duration
// before now.
type timeFlag struct {
	time.Time

	raw string
	now func() time.Time
}

// Set parses s as an absolute time or as a duration before now. It implements pflag.Value.
func (f *timeFlag) Set(s string) error {
	at, err := parseTimeArg(s, f.now())
	f.Time, f.raw = at, s
	return err
}

// String returns the flag's value as the user typed it.
func (f *timeFlag) String() string { return f.raw }

// Type returns the placeholder that --help shows for the flag's value.
func (f *timeFlag) Type() string { return "time" }

// parseTimeArg converts a command-line argument to a point in time. It accepts a date with an
// optional time of day, a time of day such as "22:00" (its most recent occurrence), or a duration
// such as "18h", "3d" or "2w", meaning that long ago. A zero duration returns the zero time.
func parseTimeArg(s string, now time.Time) (time.Time, error) {
	for _, layout := range []string{time.RFC3339, time.DateTime, "2006-01-02 15:04", "2006-01-02T15:04:05", "2006-01-02T15:04", time.DateOnly} {
		if at, err := time.ParseInLocation(layout, s, now.Location()); err == nil {
			return at, nil
		}
	}
	if at, err := time.ParseInLocation("15:04", s, now.Location()); err == nil {
		at = time.Date(now.Year(), now.Month(), now.Day(), at.Hour(), at.Minute(), 0, 0, now.Location())
		if at.After(now) {
			at = at.AddDate(0, 0, -1)
		}
		return at, nil
	}
	ago, err := textfile.ParseDuration(s)
	if err != nil || ago < 0 {
		return time.Time{}, errors.New(`use a duration such as 18h, 3d or 2w, or a time such as 22:00, 2026-12-21 or "2026-12-21 22:00"`)
	}
	if ago == 0 {
		return time.Time{}, nil
	}
	return now.Add(-ago), nil
}
