package sim

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cmd/internal/chaos/load"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

// withSites runs test in virtual time, on sites of the given sizes.
func withSites(t *testing.T, primaries, standbys int, test func(t *testing.T, s *sites)) {
	t.Helper()
	t.Parallel()
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		s := startSites(t, 1, dir, primaries, standbys)
		defer s.stop()
		test(t, s)
	})
}

func TestStandbyTakesOverFromLostSite(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster for a long time, or many clusters")
	withSites(t, 3, 3, func(t *testing.T, s *sites) {
		ctx, home := t.Context(), s.primary[0]
		s.wantRoles(s.standby[0], "standby standby standby voter voter voter")
		s.wantStatus(s.clients[s.standby[0]].Ready(ctx), http.StatusServiceUnavailable, "")
		_, err := s.tryLogin(s.standby[0])
		s.wantStatus(err, http.StatusServiceUnavailable, "")
		_, err = s.clients[s.standby[0]].PromoteStandby(ctx, false)
		s.wantStatus(err, http.StatusConflict, "the primary site is alive")
		_, err = s.clients[home].PromoteStandby(ctx, true)
		s.wantStatus(err, http.StatusConflict, "not a standby member")

		ended, revived := s.login(home), s.login(home)
		members, err := s.clients[home].Members(ctx)
		must(t, err)
		for _, m := range members {
			if m.Standby && (m.Lag == nil || m.Lease == nil || *m.Lease > 0) {
				t.Errorf("standby member %s holds a lease or reports no lag", m.Name)
			}
		}
		start := time.Now()
		if s.logout(home, ended); time.Since(start) >= siteDelay {
			t.Errorf("a logout took %v, so it waited for the standby site", time.Since(start))
		}
		pages := s.beginLogins(home)
		s.separate(s.standby[0], s.standby[1]) // only the last standby member receives the next login
		kept := s.login(home)
		time.Sleep(time.Second)
		s.separate(s.standby[2])
		s.logout(home, revived)
		var lost wire.TokenID
		for range 50 { // the last token's index is beyond the end of the promoted log
			lost = s.login(home)
		}
		for _, m := range s.primary {
			m.crash()
		}
		s.network.HealBetween(s.standby[0].name, s.standby[2].name)
		s.network.HealBetween(s.standby[1].name, s.standby[2].name)

		p := s.promote(false, s.standby...)
		if p.AlreadyPromoted || p.Source != s.standby[2].name || len(p.Members) != 3 || p.Behind == nil || *p.Behind > 6 {
			t.Errorf("unexpected result of the promotion: %+v", p)
		}
		s.wantSession("a replicated session", kept, true, s.standby...)
		s.wantSession("a replicated logout", ended, false, s.standby...)
		s.wantSession("a lost session", lost, false, s.standby...)
		s.wantSession("a lost logout", revived, true, s.standby...)
		for _, page := range pages {
			_, err := s.clients[s.standby[1]].Next(ctx, "/", page)
			s.wantStatus(err, http.StatusUnauthorized, "timed out")
		}
		if again := s.promote(true, s.standby[1]); !again.AlreadyPromoted || !again.PromotedAt.Equal(p.PromotedAt) {
			t.Errorf("repeated promotion: got %+v, want AlreadyPromoted and the original time", again)
		}
		s.wantRoles(s.standby[0], "voter voter voter")

		s.logout(s.standby[0], kept)
		for _, m := range s.primary {
			must(t, m.close())
		}
		s.connect()
		for _, a := range s.primary {
			for _, b := range s.standby { // slower than an election
				s.network.Delay(a.name, b.name, 8*siteDelay)
			}
		}
		old := &cluster{members: s.primary}
		must(t, old.forAllMembers((*member).start))
		for range 40 {
			if got, err := s.clients[home].Validate(ctx, kept); err == nil {
				t.Fatalf("the returning site served a request: %+v", got)
			}
			time.Sleep(pollInterval / 2)
		}
		s.wantFenced(s.primary...)
		must(t, s.standby[0].restart())
		s.wantLogins(10*time.Second, s.standby...)
		s.wantRoles(s.standby[0], "voter voter voter")
	})
}

// beginLogins starts multi-step logins at m whose state is in memory, and returns their next pages.
func (s *sites) beginLogins(m *member) (pages []wire.Step) {
	ctx := s.t.Context()
	journeys, err := load.New(load.Config{BaseURLs: s.baseURLs()[:len(s.primary)], Operator: s.operatorToken(), Dial: s.dial, Users: 1})
	must(s.t, err)
	must(s.t, journeys.Prepare(ctx))
	for range 5 {
		reply, err := s.clients[m].Start(ctx, client.Journey{Tree: "chaos-kept"})
		must(s.t, err)
		reply.Step.Callbacks[0].Input[0].Value = "first"
		reply, err = s.clients[m].Next(ctx, "/", *reply.Step)
		must(s.t, err)
		reply.Step.Callbacks[0].Input[0].Value = "second"
		pages = append(pages, *reply.Step)
	}
	return pages
}

// The standby is promoted by force while the single primary server still runs. That server then rejoins as a
// standby, and is promoted back.
func TestStandbyForcedPromotionAndFailback(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster of whole members")
	withSites(t, 1, 1, func(t *testing.T, s *sites) {
		home, away := s.primary[0], s.standby[0]
		first := s.login(home)
		time.Sleep(time.Second)
		s.promote(true, away)
		s.wantFenced(home)
		second := s.login(away)

		s.deleteData(home)
		s.connect()
		s.runsAsStandby[home.name] = true
		must(t, home.start())
		s.wantRoles(away, "standby voter")
		time.Sleep(2 * time.Second)
		must(t, away.close())
		if p := s.promote(false, home); p.MissingEntries != 0 {
			t.Errorf("failback: got %+v, want no missing entries", p)
		}
		s.wantSession("a session of the first site", first, true, home)
		s.wantSession("a session of the second site", second, true, home)
		must(t, away.start())
		s.wantFenced(away)
	})
}

// The source crashes after it has saved the promotion and before it has changed its raft log.
func TestStandbyFinishesPromotionAfterCrash(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster of whole members")
	withSites(t, 1, 1, func(t *testing.T, s *sites) {
		home, away := s.primary[0], s.standby[0]
		token := s.login(home)
		time.Sleep(time.Second)
		home.crash()
		must(t, away.close())
		store, before := filepath.Join(s.dir, away.name, "store"), filepath.Join(s.dir, "before")
		must(t, os.CopyFS(before, os.DirFS(store)))
		must(t, away.start())
		s.promote(false, away)
		must(t, away.close())
		must(t, errors.Join(os.Rename(filepath.Join(store, "SITE"), filepath.Join(before, "SITE")), os.RemoveAll(store), os.Rename(before, store)))
		must(t, away.start())
		s.wantLogins(5*time.Second, away)
		s.wantSession("a replicated session", token, true, away)
	})
}

// An idle session must expire without waiting for a standby member, even one that the primary site has not seen
// since its restart.
func TestStandbyDownDoesNotDelayIdleTimeout(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster of whole members")
	withSites(t, 1, 1, func(t *testing.T, s *sites) {
		home := s.primary[0]
		must(t, s.clients[home].PutSettings(t.Context(), "/", "session", []byte(`{"dynamic":{"maxIdleTime":1}}`)))
		token := s.login(home)
		time.Sleep(30 * time.Second)
		s.standby[0].crash()
		must(t, home.restart())
		time.Sleep(32 * time.Second)
		s.wantSession("an idle session", token, false, home)
	})
}

// TestSimulatedSiteLoss promotes a standby site after faults that the seed draws: standby members
// with different logs, one that is down, a source that crashes, and a primary site that keeps
// writing and electing leaders. Nothing that the promoted site acknowledged may then be undone.
func TestSimulatedSiteLoss(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster for a long time, or many clusters")
	eachSeed(t, 1, func(t *testing.T, seed uint64, dir string) {
		synctest.Test(t, func(t *testing.T) {
			draw := rand.New(rand.NewPCG(seed, 1)) //nolint:gosec // faults, not secrets
			s := startSites(t, seed, dir, 3, 2+draw.IntN(2))
			defer s.stop()
			s.simulateSiteLoss(draw)
		})
	})
}

func (s *sites) simulateSiteLoss(draw *rand.Rand) {
	t, home := s.t, s.primary[0]
	kept, ended := s.login(home), s.login(home)
	time.Sleep(time.Second)
	// The last standby member is down during the promotion. It is either behind the others, or
	// stays with the primary site and gets ahead.
	present, late, lateIsAhead := s.standby[:len(s.standby)-1], s.standby[len(s.standby)-1], draw.IntN(2) == 0
	if !lateIsAhead {
		late.crash()
		time.Sleep(time.Second)
	}
	for _, i := range draw.Perm(len(present)) {
		for _, m := range append(slices.Clone(s.primary), late) {
			s.network.Cut(present[i].name, m.name)
		}
		s.login(home)
		time.Sleep(time.Duration(draw.Int64N(int64(2 * siteDelay))))
	}
	for range draw.IntN(3) { // each restart of the leader raises the primary site's term
		for _, m := range s.primary {
			must(t, m.restart())
			s.wantLogins(15*time.Second, m)
		}
	}
	lost := s.login(home)
	if time.Sleep(time.Second); lateIsAhead {
		late.crash()
	}

	if draw.IntN(2) == 0 { // a member crashes at some point of the first attempt
		victim, done := present[draw.IntN(len(present))], make(chan wire.Promotion)
		go func() {
			p, _ := s.clients[present[0]].PromoteStandby(t.Context(), true) // the attempt may fail
			done <- p
		}()
		time.Sleep(time.Duration(draw.Int64N(int64(5 * time.Second))))
		victim.crash()
		p := <-done
		must(t, victim.restart())
		if len(p.Members) > 0 && !slices.Contains(p.Members, victim.name) { // it missed the promotion, and may be ahead
			s.wantFencedOrJoined(victim)
			present = slices.DeleteFunc(slices.Clone(present), func(m *member) bool { return m == victim })
		}
	}
	s.promote(false, present...)
	fresh := s.login(present[0])
	s.logout(present[0], ended)

	must(t, late.restart())
	for range 20 { // the primary site's log grows longer than the promoted one
		_, _ = s.tryLogin(home) // it may already have heard of the promotion
	}
	s.connect()
	if lateIsAhead {
		s.wantFenced(append(slices.Clone(s.primary), late)...)
	} else {
		s.wantFenced(s.primary...)
		s.wantFencedOrJoined(late)
	}
	s.wantLogins(10*time.Second, present...)
	for what, want := range map[string]struct {
		token wire.TokenID
		valid bool
	}{"an old session": {kept, true}, "a new session": {fresh, true}, "a new logout": {ended, false}, "a lost session": {lost, false}} {
		s.wantSession(what, want.token, want.valid, present...)
	}
}

// wantFencedOrJoined checks that a standby member that returned to both sites is either fenced or
// a full member of the promoted site.
func (s *sites) wantFencedOrJoined(m *member) {
	s.eventually(30*time.Second, "the late standby member", func() error {
		if len(m.ended) > 0 {
			s.wantFenced(m)
			return nil
		}
		if _, err := s.tryLogin(m); err != nil {
			return fmt.Errorf("%s: %w", m.name, err)
		}
		return nil
	})
}

func TestStandbyThatMissedPromotionJoins(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster of whole members")
	withSites(t, 1, 2, func(t *testing.T, s *sites) {
		s.standby[1].crash()
		token := s.login(s.primary[0])
		time.Sleep(time.Second)
		s.primary[0].crash()
		s.promote(false, s.standby[0])
		must(t, s.standby[1].restart())
		s.wantLogins(10*time.Second, s.standby...)
		s.wantSession("a session that the member had missed", token, true, s.standby[1])
	})
}
