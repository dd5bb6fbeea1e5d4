package quorum

import (
	"strings"
	"testing"
)

func TestToleranceAndCriticalZones(t *testing.T) {
	// Each letter is a voter in that zone, in upper case if it is down. A dot has no zone.
	for _, c := range []struct {
		voters    string
		tolerance int
		critical  string
	}{
		{".", 0, ""},
		{"..", 0, ""},
		{"abc", 1, ""},
		{"abC", 0, "ab"},
		{"aBC", -1, "a"},
		{"aab", 1, "a"},
		{"aabc", 1, "a"},
		{"aabbc", 2, ""},
		{"Aabbc", 1, "b"},
		{"aaa..", 2, "a"},
	} {
		var voters []Voter
		for _, r := range c.voters {
			zone := strings.ToLower(string(r))
			voters = append(voters, Voter{Zone: strings.Trim(zone, "."), Up: zone == string(r)})
		}
		if tolerance, critical := Tolerance(voters), strings.Join(CriticalZones(voters), ""); tolerance != c.tolerance || critical != c.critical {
			t.Errorf("%s: tolerance %d and critical zones %q, want %d and %q", c.voters, tolerance, critical, c.tolerance, c.critical)
		}
	}
}
