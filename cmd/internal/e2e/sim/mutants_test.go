package sim

import (
	"encoding/json"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

var mutants = flag.Int("mutants", 0, "check that broken builds are caught, within so many seeds each")

// What the simulation says of a broken build: of sessions that members call
// valid after their logout, of journeys of which the members do not agree, of pages
// that began two journeys.
const (
	undead = "were valid after their acknowledged logout"
	torn   = "journeys (were (lost|doubled|rolled back|refused)|have a history that is not linearizable)"
	fenced = "was not fenced|want it fenced"
	begun  = "a page was answered with .*, and then with"
)

// TestMutantsAreCaught builds the cluster without one of its mechanisms and
// wants the simulation to fail for what that mechanism is there for. Without
// -mutants it only sees that each mechanism is where it is looked for.
func TestMutantsAreCaught(t *testing.T) {
	for name, m := range map[string]struct{ file, text, instead, says string }{
		"reads without a lease": {
			"cts/internal/coherence/leases.go",
			"return until == forever || int64(l.o.Clock()) < until",
			"return until != math.MinInt64", // one that has begun does not end
			undead,
		},
		"no wait for members": {
			"cts/internal/coherence/invalidate.go",
			"if len(holders) == 0 {",
			"if len(holders) >= 0 {",
			undead,
		},
		"a new leader that does not wait": {
			"cts/internal/lease/granter.go",
			"g.leading, g.term, g.notBefore = true, term, now+g.timing.Wait()",
			"g.leading, g.term, g.notBefore = true, term, Never",
			undead,
		},
		"no epoch is checked": {
			"actors/internal/register/acceptor.go",
			"if r.Epoch.Compare(a.Promised) < 0 {",
			"if false {",
			torn,
		},
		"an answer in a dead one's name": {
			"cluster/link/peer.go",
			"case p.caller.conn.member != to.ID:",
			"case false:",
			begun,
		},
		"a successor that ignores the Bloom filters": {
			"actors/replica/successor.go",
			"return !slices.ContainsFunc(*filters, func(f bloomFilter) bool { return f.mayContain(id) })",
			"return true",
			begun,
		},
		"a refusal without a quorum": {
			"actors/route.go",
			"return &unavailable.Error{Reason: record.ErrNoQuorum.Error(), RetryAfter: time.Second, Unknown: true}",
			"return journey.ErrGone",
			torn,
		},
		"a standby member that is ahead follows": {
			"cts/internal/standby/epoch.go",
			"i < 0 || !site.CanFollow(states[i].Promotion, applied)",
			"i < 0",
			fenced,
		},
		"a set is changed in one step": {
			"actors/internal/register/record.go",
			"next.PrevReplicas = r.Replicas",
			"next.PrevReplicas = nil",
			torn,
		},
	} {
		t.Run(name, func(t *testing.T) {
			overlay := mutate(t, m.file, m.text, m.instead)
			if *mutants == 0 {
				t.Skip("builds and runs everything anew; -mutants 200 does it")
			}
			out, err := runMutant(t, overlay, m.says)
			t.Logf("%s", tail(out))
			if err == nil {
				t.Fatalf("not caught in %d seeds", *mutants)
			}
			if !regexp.MustCompile(m.says).Match(out) {
				t.Errorf("it failed, but says nothing like %q", m.says)
			}
		})
	}
}

// mutate writes an overlay for the build in which one text of one file is replaced.
func mutate(t *testing.T, file, text, instead string) (overlay string) {
	t.Helper()
	root, err := filepath.Abs("../../../..")
	must(t, err)
	path := filepath.Join(root, file)
	source, err := os.ReadFile(path)
	must(t, err)
	if n := strings.Count(string(source), text); n != 1 {
		t.Fatalf("%s has %d times what is to be replaced: %s", file, n, text)
	}
	dir := t.TempDir()
	mutant := filepath.Join(dir, "mutant.go")
	overlay = filepath.Join(dir, "overlay.json")
	must(t, os.WriteFile(mutant, []byte(strings.Replace(string(source), text, instead, 1)), 0o600))
	replaced, err := json.Marshal(map[string]map[string]string{"Replace": {path: mutant}})
	must(t, err)
	must(t, os.WriteFile(overlay, replaced, 0o600))
	return overlay
}

// runMutant runs the simulation that can report a symptom, with the overlay applied.
func runMutant(t *testing.T, overlay, symptom string) ([]byte, error) {
	t.Helper()
	test, passes := "TestSimulatedFaults", "1"
	if symptom == fenced {
		test = "TestSimulatedSiteLoss"
	}
	if symptom == begun {
		// This race also depends on goroutine scheduling, which the seed does not control.
		test, passes = "TestPagesOfTheRestarted", "10"
	}
	cmd := exec.CommandContext(t.Context(), "go", "test", "-overlay", overlay, "-failfast", "-count", passes, "-timeout", "30m", //nolint:gosec // this module's own test
		"-run", test, ".", "-seeds", strconv.Itoa(*mutants), "-store", "In-Memory")
	return cmd.CombinedOutput()
}

// tail is the end of an output.
func tail(out []byte) []byte { return out[max(0, len(out)-2000):] }
