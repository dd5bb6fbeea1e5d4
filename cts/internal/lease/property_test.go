package lease

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"sojourn/internal/testenv"
)

// TestLeaseHoldersKnowAllLogouts checks that every member that may serve reads knows all acknowledged logouts, and that
// all members can serve reads once the faults stop. The simulation has maximum clock drift, lost and delayed
// messages, elections at any time, pauses, restarts that lose memory, partitions, and members that are added,
// promoted, demoted and removed.
func TestLeaseHoldersKnowAllLogouts(t *testing.T) {
	testenv.SkipUnlessSlow(t, "tries many cases")
	var elections, acked, reads, passed, partings, extended int
	rapid.Check(t, func(rt *rapid.T) {
		of := func(name string, d ...time.Duration) time.Duration { return rapid.SampledFrom(d).Draw(rt, name) }
		p := profile{
			members:   rapid.IntRange(3, 6).Draw(rt, "members"),
			length:    of("length", 2*time.Second, 5*time.Second, 10*time.Second),
			delay:     of("delay", 100*time.Microsecond, 2*ms, 20*ms),
			slow:      rapid.SampledFrom([]float64{0, 0.02, 0.2}).Draw(rt, "slow"),
			loss:      rapid.SampledFrom([]float64{0, 0.02, 0.2}).Draw(rt, "loss"),
			campaign:  of("campaign", 50*ms, 300*ms, time.Second, 3*time.Second),
			fault:     of("fault", 0, 100*ms, 500*ms, 2*time.Second),
			change:    of("change", 0, 10*ms, 200*ms),
			logout:    of("logout", 5*ms, 30*ms),
			apply:     of("apply", 5*ms, 20*ms, 400*ms),
			notice:    of("notice", ms, 50*ms, time.Second),
			leave:     of("leave", 0, 200*ms, time.Second),
			own:       of("own", 20*ms, lease/8, lease/4, lease),
			distant:   of("distant", 0, 30*ms, 300*ms),
			indexOnly: rapid.SampledFrom([]float64{0, 0.5, 1}).Draw(rt, "indexOnly"),
		}
		s := simulate(p, mutation{}, rapid.Uint64().Draw(rt, "seed"))
		elections, acked, reads, passed, partings = elections+s.elections, acked+len(s.acked), reads+s.reads, passed+s.passed, partings+s.releases
		extended += s.extended
		if s.err != nil {
			rt.Fatal(s.err)
		}
	})
	t.Logf("%d elections, %d logouts acknowledged, %d waits shortened for a former leader, %d checks of members that could read", elections, acked, passed, reads)
	if elections == 0 || acked == 0 || reads == 0 || passed == 0 || partings == 0 || extended == 0 {
		t.Error("the simulation missed a case: no election, logout, read, shortened wait, lease release or extended lease occurred")
	}
}

// TestSimulationDetectsProtocolMutations removes one rule of the protocol at a time, and expects the simulation to find a violation.
func TestSimulationDetectsProtocolMutations(t *testing.T) {
	testenv.SkipUnlessSlow(t, "tries many cases")
	rough := profile{
		members: 4, length: 5 * time.Second, delay: 2 * ms, slow: 0.02, loss: 0.02,
		campaign: 300 * ms, fault: 300 * ms, change: 200 * ms, logout: 10 * ms,
		apply: 20 * ms, notice: 50 * ms, own: lease / 8,
	}
	lagging, unaware, changing := rough, rough, rough
	lagging.apply = 500 * ms
	unaware.notice = time.Second
	changing.members, changing.length, changing.delay = 6, 3*time.Second, 300*time.Microsecond
	changing.campaign, changing.fault, changing.change = 100*ms, 400*ms, 10*ms
	// Leaders fail often and members apply late, which exposes writes that stop waiting for a former leader too
	// early.
	deadly := rough
	deadly.delay, deadly.campaign, deadly.change, deadly.logout = 300*time.Microsecond, 150*ms, 0, 5*ms
	deadly.apply, deadly.notice = 400*ms, 5*ms
	stale := deadly
	stale.fault, stale.notice = 300*ms, 300*ms
	leaving := deadly
	leaving.campaign, leaving.fault, leaving.leave, leaving.slow = time.Second, time.Second, 100*ms, 0.1
	indexed, distant := lagging, deadly
	indexed.indexOnly, distant.distant = 1, 100*ms
	for name, c := range map[string]struct {
		mutation
		profile
		from uint64 // the first seed, shortly before one that finds the violation
	}{
		"reads without a lease":                    {mutation{readWithoutLease: true}, rough, 0},
		"logouts that wait for nobody":             {mutation{skipHolderWait: true}, rough, 0},
		"a new leader that does not wait":          {mutation{skipOldLeaseWait: true}, rough, 0},
		"grants before an entry of the own term":   {mutation{grantBeforeApply: true}, lagging, 0},
		"leadership that nobody confirms":          {mutation{skipTermCheck: true}, rough, 240},
		"a restarted voter that never answered":    {mutation{forgetRestart: true}, rough, 910},
		"a leader that forgets its own answer":     {mutation{skipOwnVote: true}, rough, 0},
		"voters that do not tell a configuration":  {mutation{anyConfig: true}, changing, 710},
		"an office that names holders of the past": {mutation{anyTerm: true}, unaware, 1920},
		"leases that need nothing":                 {mutation{skipAppliedIndex: true}, rough, 215},
		"leases that need the commit index":        {mutation{needsCommit: true}, rough, 55},
		"removal without waiting for the lease":    {mutation{removeBeforeExpiry: true}, rough, 45},
		"a new leader that keeps others' leases":   {mutation{keepOldLeases: true}, deadly, 0},
		"a leader's own lease as long as others'":  {mutation{longLeaderLease: true}, deadly, 0},
		"voters that name anybody as who led":      {mutation{anyLeader: true}, deadly, 230},
		"a member that leaves and reads on":        {mutation{readAfterRelease: true}, leaving, 0},
		"a word for the next process":              {mutation{releaseAnyProcess: true}, leaving, 160},
		"leases of terms that are over":            {mutation{anyGrant: true}, stale, 355},
		"a read index that lasts like a lease":     {mutation{readIndexAsLease: true}, indexed, 0},
		"an extended leader that names itself":     {mutation{namedExtension: true}, distant, 0},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := c.from; seed < c.from+2000; seed++ {
				if s := simulate(c.profile, c.mutation, seed); s.err != nil {
					t.Logf("seed %d: %v", seed, s.err)
					return
				}
			}
			t.Error("the simulation found no violation in this broken variant")
		})
	}
}
