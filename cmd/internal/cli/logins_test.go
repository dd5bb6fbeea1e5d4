package cli

import (
	"testing"
	"time"
)

func TestParseTimeArg(t *testing.T) {
	zone := time.FixedZone("", 3600)
	now := time.Date(2026, 12, 22, 9, 30, 0, 0, zone)
	for text, want := range map[string]string{
		"18h":                        "2026-12-21T15:30:00+01:00",
		"1h30m":                      "2026-12-22T08:00:00+01:00",
		"3d":                         "2026-12-19T09:30:00+01:00",
		"2w":                         "2026-12-08T09:30:00+01:00",
		"1w1d12h":                    "2026-12-13T21:30:00+01:00",
		"22:00":                      "2026-12-21T22:00:00+01:00",
		"09:30":                      "2026-12-22T09:30:00+01:00",
		"2026-12-21":                 "2026-12-21T00:00:00+01:00",
		"2026-12-21 22:00":           "2026-12-21T22:00:00+01:00",
		"2026-12-21T22:00:05Z":       "2026-12-21T22:00:05Z",
		"0":                          "0001-01-01T00:00:00Z",
		"":                           "",
		"yesterday":                  "",
		"-1h":                        "",
		"3d-1h":                      "",
		"25:00":                      "",
		"2026-13-01":                 "",
		"99999999999999999999999999": "",
	} {
		at, err := parseTimeArg(text, now)
		if got := at.Format(time.RFC3339); err == nil && got != want || (err != nil) != (want == "") {
			t.Errorf("%q is %s, %v; want %s", text, got, err, want)
		}
	}
}
