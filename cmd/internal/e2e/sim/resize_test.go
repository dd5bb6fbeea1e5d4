package sim

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cluster/simnet"
	"sojourn/cmd/internal/chaos/history"
	"sojourn/internal/testenv"
)

// addMembers creates n members with the given --expect, and starts them at once. Each has all old
// and new members as its seeds.
func (c *cluster) addMembers(n, expect int, beforeStart func(*member)) []*member {
	var added []*member
	for range n {
		added = append(added, &member{cluster: c, name: fmt.Sprint("m", len(c.members)+len(added)+c.retired+1), expect: expect})
		beforeStart(added[len(added)-1])
	}
	c.members = append(c.members, added...)
	c.forEach(added, (*member).start)
	return added
}

// forEach calls do for the members concurrently.
func (c *cluster) forEach(members []*member, do func(*member) error) {
	var wg sync.WaitGroup
	for _, m := range members {
		wg.Go(func() {
			if err := do(m); err != nil {
				c.t.Error(err)
			}
		})
	}
	wg.Wait()
}

// scaleOut starts n members at once, and adds them to the load when they are ready.
func (c *cluster) scaleOut(n int) {
	ctx, cancel := context.WithTimeout(c.t.Context(), formTime)
	defer cancel()
	c.forEach(c.addMembers(n, minMembers, func(*member) {}), func(m *member) error { return m.ready(ctx) })
	for _, base := range c.baseURLs()[len(c.members)-n:] {
		must(c.t, c.load.AddMember(base))
	}
}

// retire shuts members down gracefully, concurrently and permanently.
func (c *cluster) retire(members ...*member) {
	c.forEach(members, func(m *member) error {
		var number int
		_, err := fmt.Sscanf(m.name, "m%d", &number)
		defer c.load.RemoveMember(number - 1)
		return errors.Join(err, m.close())
	})
	c.members = slices.DeleteFunc(slices.Clone(c.members), func(m *member) bool { return slices.Contains(members, m) })
	c.retired += len(members)
}

// TestSimulatedAutoscaling grows three members to up to nine, shuts random members down at once
// until three remain, and then replaces each of those. No request may fail.
func TestSimulatedAutoscaling(t *testing.T) {
	testenv.SkipUnlessLong(t, "runs up to twelve members")
	eachSeed(t, 1, func(t *testing.T, seed uint64, dir string) {
		var seen runResult
		synctest.Test(t, func(t *testing.T) {
			draw := rand.New(rand.NewPCG(seed, 0)) //nolint:gosec // faults, not secrets
			c := newCluster(t, simnet.New(seed, simnet.Options{Latency: 200 * time.Microsecond, Jitter: 300 * time.Microsecond}), minMembers, dir)
			pause := func() { time.Sleep(time.Duration(draw.Int64N(int64(time.Second)))) }
			seen = c.runUnderLoad(seed, func(context.Context) []string {
				extra := 6 - draw.IntN(3)*draw.IntN(3)
				c.scaleOut(extra)
				pause()
				var leaving []*member
				for _, i := range draw.Perm(len(c.members))[:extra] {
					leaving = append(leaving, c.members[i])
				}
				c.retire(leaving...)
				for _, old := range c.members {
					pause()
					c.scaleOut(1)
					c.retire(old)
				}
				return []string{fmt.Sprint(extra, " members join and leave"), "all are replaced"}
			})
		})
		seen.check(t, seed)
		failed := func(o history.Outcome) bool { return o == history.Unavailable || o == history.Timeout }
		if slices.ContainsFunc(seen.sessions, func(op history.Op) bool { return failed(op.Outcome) }) ||
			slices.ContainsFunc(seen.journeys, func(s history.Step) bool { return failed(s.Outcome) }) {
			t.Errorf("requests failed: %q", seen.samples)
		}
	})
}

// TestNewMembersJoinExistingCluster starts six members with --expect 3 that reach each other long
// before they reach the existing cluster. They must not bootstrap a second one.
func TestNewMembersJoinExistingCluster(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster of whole members")
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, simnet.New(1, simnet.Options{Latency: time.Millisecond}), minMembers, dir)
		defer c.stopAll()
		c.startAll()
		old := slices.Clone(c.members)
		c.addMembers(6, minMembers, func(m *member) {
			for _, o := range old {
				c.network.Cut(m.name, o.name)
			}
		})
		time.Sleep(6 * time.Second)
		c.network.Heal()
		ctx, cancel := context.WithTimeout(t.Context(), formTime)
		defer cancel()
		if !c.waitHealthy(ctx) {
			t.Error("the nine members are not one cluster")
		}
	})
}
