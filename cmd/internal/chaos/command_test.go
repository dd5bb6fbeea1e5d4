package chaos

import (
	"bytes"
	"strings"
	"testing"

	"sojourn/cmd/internal/cli/command"
)

// TestChaosExitCode checks that the exit code identifies the lowest-numbered guarantee that any run violated. A
// violated guarantee takes precedence over a missed limit.
func TestChaosExitCode(t *testing.T) {
	report := func(seed uint64, broken ...string) *Report {
		r := &Report{Seed: seed}
		for _, name := range []string{"P1", "P2", "P3", "P4", "P5", "P6", "P13", "P14"} {
			p := Guarantee{Name: name}
			for _, b := range broken {
				if b == name {
					p.Violations = []string{"a journey"}
				}
			}
			r.Guarantees = append(r.Guarantees, p)
		}
		if len(broken) > 0 {
			r.Missed = []string{"something"}
		}
		return r
	}
	old := report(2, "P4")
	old.Binary = "old"
	for name, tc := range map[string]struct {
		reports []*Report
		want    int
		text    string
	}{
		"all kept":               {[]*Report{report(1), report(2)}, 0, ""},
		"a promise":              {[]*Report{report(1), report(2, "P4")}, 14, "1 of 2 runs failed; P4 was broken with --seed 2"},
		"the first of two":       {[]*Report{report(1, "P6", "P2")}, 12, "P2"},
		"the first of all runs":  {[]*Report{report(1, "P6"), report(2, "P3"), report(3, "P5")}, 13, "3 of 3 runs failed; P3 was broken with --seed 2"},
		"a number above nine":    {[]*Report{report(1, "P14"), report(2, "P13")}, 23, "P13 was broken with --seed 2"},
		"a limit":                {[]*Report{report(1), report(2, "time")}, 3, "a limit was missed with --seed 2"},
		"another release":        {[]*Report{report(1), old}, 0, ""},
		"a promise, not a limit": {[]*Report{report(1, "time"), report(2, "P6")}, 16, "P6 was broken with --seed 2"},
	} {
		t.Run(name, func(t *testing.T) {
			var out bytes.Buffer
			err := (&chaosFlags{}).reportAndExitError(command.Env{Stdout: &out}, tc.reports)
			if tc.want == 0 {
				if err != nil {
					t.Error(err)
				}
				return
			}
			if command.ExitCode(err) != tc.want || !strings.Contains(err.Error(), tc.text) {
				t.Errorf("got %+v, want exit code %d and %q", err, tc.want, tc.text)
			}
		})
	}
}
