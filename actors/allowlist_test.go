package actors

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/internal/shutdown"
	"sojourn/actors/journey"
	"sojourn/cluster/placement"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

// configureAllowlist makes new logins use this store, with AM's allowlisting turned on or off.
func (in storeCase) configureAllowlist(m *testMember, on bool) {
	m.docs.Put(realm.KindSettings, realm.DocumentAuthentication, fmt.Sprintf(
		`{"trees":{"authenticationSessionsStateManagement":%q,"authenticationSessionsWhitelist":%t}}`, in.setting, on))
	m.catalog.Invalidate(realm.KindSettings, realm.Root)
}

// TestAllowlists: each step has a unique allowlist value, which is the same on all members. An identical retry
// gets the original reply. A request with another value or with different answers is rejected.
func TestAllowlists(t *testing.T) {
	forEachStoreInBubble(t, func(t *testing.T, in storeCase) {
		c := newCluster(t, 3)
		defer c.close()
		in.configureAllowlist(c.members[0], true)
		seen := map[[16]byte]bool{}
		fresh := func(ref journey.Ref) {
			t.Helper()
			if v := ref.Allowlist; seen[v] || v == [16]byte{} || v[6]>>4 != 4 || v[8]>>6 != 2 {
				t.Errorf("step %d has the allowlist value %x, want an unused version 4 UUID", ref.Step, v)
			}
			seen[ref.Allowlist] = true
		}
		first := c.members[0].start(t, "Steps")
		fresh(first.Ref)
		stranger := c.members[1].start(t, "Steps")
		fresh(stranger.Ref)
		second, err := c.members[1].answer(t, first.Ref, "demo")
		if err != nil {
			t.Fatal(err)
		}
		fresh(second.Ref)
		again, err := c.members[2].answer(t, first.Ref, "demo")
		if err != nil || again.Ref.Allowlist != second.Ref.Allowlist {
			t.Errorf("an identical retry got the allowlist value %x, %v; want the original value", again.Ref.Allowlist, err)
		}
		_, err = c.members[0].answer(t, first.Ref, "other")
		wantGone(t, err)
		for name, value := range map[string][16]byte{"the step before": first.Ref.Allowlist, "another journey": stranger.Ref.Allowlist, "nobody": {1}} {
			ref := second.Ref
			ref.Allowlist = value
			if _, err := c.members[1].answer(t, ref, "secret"); err == nil {
				t.Errorf("the allowlist value of %s was accepted", name)
			}
		}
		in.configureAllowlist(c.members[0], false)
		third, err := c.members[0].answer(t, second.Ref, "secret")
		if err != nil {
			t.Fatal(err)
		}
		fresh(third.Ref)
		if done, err := c.members[2].answer(t, third.Ref, "yes"); err != nil || !done.Done.Success {
			t.Errorf("end: %+v, %v", done, err)
		}
		if _, err := c.members[0].answer(t, third.Ref, "yes"); err != nil {
			t.Errorf("retrying the last request: %v", err)
		}
		if plain := c.members[0].start(t, "Steps"); plain.Ref.Allowlist != [16]byte{} {
			t.Error("a new login has an allowlist value after allowlisting was turned off")
		}
	})
}

// TestAllowlistingSurvivesSuspension: a suspended login keeps its allowlisting setting when it is resumed.
func TestAllowlistingSurvivesSuspension(t *testing.T) {
	forEachStoreInBubble(t, func(t *testing.T, in storeCase) {
		for _, on := range []bool{true, false} {
			c, sent := newSuspendCluster(t, in, 3)
			defer c.close()
			in.configureAllowlist(c.members[0], on)
			first := c.members[0].start(t, "Mail")
			waiting, err := c.members[1].answer(t, first.Ref, "demo")
			if err != nil || (waiting.Ref.Allowlist != [16]byte{}) != on {
				t.Fatalf("%+v, %v", waiting.Ref, err)
			}
			back, err := c.members[2].resumeSuspended(t, sent.last(t))
			if err != nil || (back.Ref.Allowlist != [16]byte{}) != on || on && back.Ref.Allowlist == waiting.Ref.Allowlist {
				t.Fatalf("%+v, %v", back.Ref, err)
			}
			if done, err := c.members[0].answer(t, back.Ref, "secret"); err != nil || !done.Done.Success {
				t.Errorf("end: %+v, %v", done, err)
			}
		}
	})
}

// TestAllowlistLost: a login is gone if the store has lost its allowlist entry, as after restoring a backup.
func TestAllowlistLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := clientLoginStore().newMember(t, time.Now)
		defer m.Close()
		clientLoginStore().configureAllowlist(m, true)
		second, err := m.answer(t, m.start(t, "Steps").Ref, "demo")
		if err != nil {
			t.Fatal(err)
		}
		clear(m.tokens.history)
		_, err = m.answer(t, second.Ref, "secret")
		wantGone(t, err)
	})
}

// TestAllowlistedLoginSurvivesReplacingAllMembers: after every member is replaced, only the newest authId of an allowlisted login
// is valid, and a retry of the last request gets the original reply.
func TestAllowlistedLoginSurvivesReplacingAllMembers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, runs := newClusterWithRegistry(t, 3)
		defer c.close()
		clientLoginStore().configureAllowlist(c.members[0], true)
		page := c.members[0].start(t, "Steps")
		second, err := c.members[1].answer(t, page.Ref, "demo")
		if err != nil {
			t.Fatal(err)
		}
		third, err := c.members[2].answer(t, second.Ref, "secret")
		if err != nil {
			t.Fatal(err)
		}
		c.replace(runs, c.ids()...)
		for name, old := range map[string]journey.ResumeRequest{
			"the first step": resumeWith(page.Ref, "other"), "the first step, as before": resumeWith(page.Ref, "demo"),
			"the second step": resumeWith(second.Ref, "wrong"),
		} {
			if reply, err := c.members[3].Resume(t.Context(), old); err == nil {
				t.Errorf("replaying %s returned %+v, want an error", name, reply.Ref)
			}
		}
		again, err := c.members[4].answer(t, second.Ref, "secret")
		if err != nil || again.Ref.Allowlist != third.Ref.Allowlist {
			t.Errorf("retrying the last request: got %+v, %v; want the original reply", again.Ref, err)
		}
		if done, err := c.members[5].answer(t, third.Ref, "yes"); err != nil || !done.Done.Success {
			t.Errorf("with the newest authId: got %+v, %v; want success", done, err)
		}
		_, err = c.members[5].answer(t, third.Ref, "secret")
		if err == nil {
			t.Error("different answers to the last step were accepted")
		}
	})
}

// TestAllowlistedLoginFailureIsFinal: a failed login accepts no new answers, even after all its replicas are lost.
func TestAllowlistedLoginFailureIsFinal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, runs := newClusterWithRegistry(t, 3)
		defer c.close()
		clientLoginStore().configureAllowlist(c.members[0], true)
		second := c.startPendingLogins(t, 1)[0]
		third, err := c.members[0].answer(t, second, "wrong")
		if err != nil {
			t.Fatal(err)
		}
		if reply, err := c.members[0].answer(t, third.Ref, "yes"); err != nil || reply.Done.Success {
			t.Fatalf("%+v, %v", reply, err)
		}
		c.replace(runs, c.ids()...)
		_, err = c.members[3].Resume(t.Context(), journey.ResumeRequest{Ref: third.Ref, Answers: []callback.Answer{
			{Type: callback.TextOutput}, {Type: callback.Confirmation, Values: []any{1}},
		}})
		wantGone(t, err)
	})
}

// TestAllowlistedWaitsForTheStore: a step cannot run while the store is unavailable, and a later retry with the
// same answers succeeds.
func TestAllowlistedWaitsForTheStore(t *testing.T) {
	m := clientLoginStore().newMember(t, time.Now)
	clientLoginStore().configureAllowlist(m, true)
	first := m.start(t, "Steps")
	m.tokens.inject(func() storeFault { return storeFault{before: true} })
	_, err := m.answer(t, first.Ref, "demo")
	wantUnavailable(t, err)
	m.tokens.inject(func() storeFault { return storeFault{after: true} })
	_, err = m.answer(t, first.Ref, "demo")
	wantUnavailable(t, err)
	m.tokens.inject(nil)
	_, err = m.answer(t, first.Ref, "other") // the store has recorded the first answers
	wantGone(t, err)
	if second, err := m.answer(t, first.Ref, "demo"); err != nil || second.Ref.Step != 2 {
		t.Errorf("%+v, %v", second.Ref, err)
	}
	if got := m.Metrics(); got.Stored != 2 { // the write with an unknown outcome counts too
		t.Errorf("%+v", got)
	}
}

// TestChainsThroughLosses: with allowlisting, no step of a client-side login is lost or has two outcomes, even if
// all members are repeatedly replaced at once.
func TestChainsThroughLosses(t *testing.T) {
	testenv.SkipUnlessSlow(t, "runs many logins or clusters")
	seeds := uint64(40)
	if !testenv.Long() {
		seeds = 10
	}
	for seed := range seeds {
		if t.Failed() {
			break
		}
		chainsThroughLosses(t, seed)
	}
}

func chainsThroughLosses(t *testing.T, seed uint64) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c, runs := newClusterWithRegistry(t, 3)
		defer c.close()
		c.members[0].publishTree(testTree{"Chain", []testNode{{"chX", "ChainNode", "", "outcome>ok"}}})
		clientLoginStore().configureAllowlist(c.members[0], true)
		c.tokens.injectRandomFaults(seed, 0.1, 5*time.Millisecond)
		c.net.injectRandomFaults(seed, 0.1, 8*time.Millisecond, faultRefuse, faultLoseRequest, faultLoseResponse, faultDuplicate)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		random := rand.New(rand.NewPCG(seed, 4)) //nolint:gosec // seeded for reproducibility
		var weather sync.WaitGroup
		weather.Go(func() {
			for range 12 {
				shutdown.Sleep(ctx, time.Duration(5+random.IntN(60))*time.Millisecond)
				if ctx.Err() != nil {
					return
				}
				var ended []placement.MemberID
				for _, m := range c.alive() {
					ended = append(ended, m.config.Self)
				}
				c.replace(runs, ended...)
			}
		})
		const journeys = 4
		results := make(chan error, journeys)
		for i := range journeys {
			x := &chainClient{c: c, random: rand.New(rand.NewPCG(seed, uint64(100+i))), name: fmt.Sprintf("journey %d", i)} //nolint:gosec // seeded for reproducibility
			go func() { results <- x.run(ctx) }()
		}
		for range journeys {
			if err := <-results; err != nil {
				t.Errorf("seed %d: %v", seed, err)
			}
		}
		cancel()
		weather.Wait()
		if n := len(c.sessions.byJourney); n > journeys {
			t.Errorf("seed %d: %d sessions for %d logins", seed, n, journeys)
		}
	})
}
