package sim

import (
	"flag"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"testing"

	"sojourn/cmd/internal/e2e/mutation"
)

var mutantSeeds = flag.Int("mutants", 0, "check that each mutant is caught within this many seeds")

// symptom is a failure that a simulation reports.
type symptom struct {
	test string
	// message is a regular expression for the test's output.
	message string
	// passes is how often each seed runs at most.
	passes int
}

const loginAnomaly = "journeys (were (lost|doubled|rolled back|refused)|have a history that is not linearizable)"

var (
	validAfterLogout  = symptom{"TestSimulatedFaults", "were valid after their acknowledged logout", 1}
	inconsistentLogin = symptom{"TestSimulatedFaults", loginAnomaly, 1}
	splitLogin        = symptom{"TestSimulatedEvenSplit", loginAnomaly, 1}
	notFenced         = symptom{"TestSimulatedSiteLoss", "was not fenced|want it fenced", 1}
	// This race also depends on goroutine scheduling, which the seed does not control.
	startedTwice = symptom{"TestOpenFirstPagesSurviveMemberRestart", "a page was answered with .*, and then with", 10}
)

// mutants lists clusters that each lack one mechanism, with the symptom that the mechanism prevents.
var mutants = map[string]struct {
	file, text, replacement string
	symptom                 symptom
}{
	"reads without a lease": {
		"cts/internal/coherence/leases.go",
		"return until == forever || int64(l.o.Clock()) < until",
		"return until != math.MinInt64", // a lease never expires
		validAfterLogout,
	},
	"no wait for members": {
		"cts/internal/coherence/invalidate.go",
		"if len(holders) == 0 {",
		"if len(holders) >= 0 {",
		validAfterLogout,
	},
	"a new leader that does not wait": {
		"cts/internal/lease/granter.go",
		"g.leading, g.term, g.notBefore = true, term, now+g.timing.Wait()",
		"g.leading, g.term, g.notBefore = true, term, Never",
		validAfterLogout,
	},
	"no epoch is checked": {
		"actors/internal/register/acceptor.go",
		"if r.Epoch.Compare(a.Promised) < 0 {",
		"if false {",
		inconsistentLogin,
	},
	"an answer in a dead one's name": {
		"cluster/link/peer.go",
		"case p.caller.conn.member != to.ID:",
		"case false:",
		startedTwice,
	},
	"a successor that ignores the Bloom filters": {
		"actors/replica/successor.go",
		"return !slices.ContainsFunc(*filters, func(f bloomFilter) bool { return f.mayContain(id) })",
		"return true",
		startedTwice,
	},
	"a refusal without a quorum": {
		"actors/route.go",
		"return &unavailable.Error{Reason: record.ErrNoQuorum.Error(), RetryAfter: time.Second, Unknown: true}",
		"return journey.ErrGone",
		inconsistentLogin,
	},
	"a standby member that is ahead follows": {
		"cts/internal/standby/epoch.go",
		"i < 0 || !site.CanFollow(states[i].Promotion, applied)",
		"i < 0",
		notFenced,
	},
	"a set is changed in one step": {
		"actors/internal/register/record.go",
		"next.PrevReplicas = r.Replicas",
		"next.PrevReplicas = nil",
		splitLogin,
	},
}

// TestMutantsAreCaught runs the cluster without one mechanism at a time, and expects a simulation to
// report the symptom. Without -mutants it only checks that each edit still applies.
func TestMutantsAreCaught(t *testing.T) {
	all := mutation.Mutants{}
	for name, m := range mutants {
		all[name] = []mutation.Edit{{File: m.file, Text: m.text, Replacement: m.replacement}}
	}
	overlay := mutation.WriteOverlay(t, "../../../..", all)
	if *mutantSeeds == 0 {
		t.Skip("builds and runs a cluster of its own: use -mutants 200")
	}
	binary := overlay.Build(t)
	t.Setenv("LONG", "1")
	for _, name := range slices.Sorted(maps.Keys(mutants)) {
		t.Run(name, func(t *testing.T) { findSymptom(t, binary, name) })
	}
}

// seedsPerRun is how many seeds run in one process before their output is checked.
const seedsPerRun = 4

// findSymptom simulates a mutant until it shows its symptom. A mutant may also fail in other ways,
// which do not count.
func findSymptom(t *testing.T, binary mutation.Binary, name string) {
	want := mutants[name].symptom
	message := regexp.MustCompile(".*(" + want.message + ").*")
	for range want.passes {
		for seed := 1; seed <= *mutantSeeds; seed += seedsPerRun {
			output, err := binary.Run(t, name, "-test.timeout", "10m", "-test.run", "^"+want.test+"$", "-store", "In-Memory",
				"-seed", strconv.Itoa(seed), "-seeds", strconv.Itoa(min(seedsPerRun, *mutantSeeds-seed+1)))
			if err == nil {
				continue
			}
			if found := message.Find(output); found != nil {
				t.Logf("%s", found)
				return
			}
			t.Logf("another failure, with -seed %d:\n%s", seed, output[max(0, len(output)-2000):])
		}
	}
	t.Errorf("%s reported nothing like %q in %d seeds", want.test, want.message, *mutantSeeds)
}
