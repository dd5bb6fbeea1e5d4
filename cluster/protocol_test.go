package cluster_test

import (
	"testing"
	"time"

	"sojourn/cluster"
	"sojourn/cluster/placement"
)

func supporting(oldest, newest int) func(*cluster.Config) {
	return func(c *cluster.Config) {
		c.OldestProtocol = oldest
		c.Self.Protocol = newest
	}
}

func TestRequireProtocolRefusesOlderMembers(t *testing.T) {
	const previous, current = placement.OldestProtocol, placement.Protocol
	inBubble(t, func(w *testCluster) {
		upgraded := w.start(1, supporting(previous, current))
		known := w.start(2, supporting(previous-1, previous))
		w.waitFor(5*time.Second, "both releases share a cluster", viewsAgree(upgraded, known))
		for _, level := range []int{current, previous} { // the second call must not lower it
			if err := upgraded.RequireProtocol(level); err != nil || !upgraded.hasView(upgraded) {
				t.Errorf("after requiring protocol %d: %v, %v", level, upgraded.View().Members(), err)
			}
		}
		late := w.start(3, supporting(previous-1, previous))
		w.start(4, supporting(previous-2, previous-1))
		time.Sleep(15 * time.Second)
		if !upgraded.hasView(upgraded) {
			t.Errorf("the upgraded member sees %v", upgraded.View().Members())
		}
		for _, advice := range []string{"feature level has risen, so upgrade it to 0.5.0", "upgrade its cluster to 0.4.0 first"} {
			if upgraded.log.count("member refused", advice) == 0 {
				t.Errorf("the upgraded member does not log %q", advice)
			}
		}
		for _, older := range []*testMember{known, late} {
			if older.log.count("member refused", "so upgrade this member") == 0 {
				t.Errorf("%s does not log the refusal", older.id)
			}
		}
	})
}

func TestHeldLevelIsGossiped(t *testing.T) {
	inBubble(t, func(w *testCluster) {
		holder := w.start(1, func(c *cluster.Config) { c.Self.HeldLevel = placement.OldestProtocol })
		other := w.start(2)
		w.waitFor(5*time.Second, "the members see each other", viewsAgree(holder, other))
		for _, m := range other.View().Members() {
			if (m.HeldLevel == placement.OldestProtocol) != (m.ID == holder.id) || m.Epoch != 0 {
				t.Errorf("the other member sees %+v", m)
			}
		}
	})
}
