package nodes

import (
	"testing"
	"time"
)

func TestParseElapsedTime(t *testing.T) {
	const invalid = -1
	for text, want := range map[string]time.Duration{
		"90": 90 * time.Minute, "1 Week": 168 * time.Hour, "1 day, 2 hours and 3 s": 26*time.Hour + 3*time.Second, "0 minutes": 0,
		"": invalid, "days": invalid, "5 ms": invalid, "-1 day": invalid, "1 day 2": invalid, "1.5 days": invalid, "99999999 weeks": invalid,
	} {
		if got, ok := parseElapsedTime(text); ok != (want != invalid) || ok && got != want {
			t.Errorf("%q: %v, %t, want %v", text, got, ok, want)
		}
	}
}

func FuzzParseElapsedTime(f *testing.F) {
	f.Add("1 day, 2 hours and 3 s")
	f.Add("15000 weeks 15000 weeks")
	f.Fuzz(func(t *testing.T, text string) {
		if got, _ := parseElapsedTime(text); got < 0 {
			t.Errorf("%q is negative: %v", text, got)
		}
	})
}
