package cluster_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cluster"
	"sojourn/cluster/placement"
)

func TestMembersFormCluster(t *testing.T) {
	for _, n := range []int{1, 3, 5} {
		t.Run(fmt.Sprintf("%d members", n), func(t *testing.T) {
			inBubble(t, func(w *testCluster) {
				runs := w.startMembers(n)
				for _, m := range runs[0].View().Members() {
					if m.Name == "" || m.Address == "" || m.Store == "" || m.Protocol != 1 {
						t.Errorf("a member arrived without its fields: %+v", m)
					}
				}
			})
		})
	}
}

func TestAnnounce(t *testing.T) {
	inBubble(t, func(w *testCluster) {
		runs := w.startMembers(3)
		err := runs[0].Announce(func(m *placement.Member) {
			m.ID, m.Address = "x", "y:1"
			m.Cluster, m.Draining = [16]byte{7}, true
		})
		if err != nil {
			t.Fatal(err)
		}
		w.waitFor(time.Second, "told", func() bool {
			return !slices.ContainsFunc(runs, func(r *testMember) bool {
				return !slices.ContainsFunc(r.View().Members(), func(m placement.Member) bool {
					return m.ID == runs[0].id && m.Address == seeds(1)[0] && m.Cluster == [16]byte{7} && m.Draining
				})
			})
		})
		before := runs[0].View()
		if err := runs[0].Announce(func(m *placement.Member) { m.Name = strings.Repeat("n", 64) }); err == nil {
			t.Error("Announce accepted a name of 64 bytes")
		}
		if runs[0].View().Version != before.Version {
			t.Error("a rejected announcement created a new view")
		}
	})
}

// TestSyncReachesEveryMember checks that all members have an announcement long before gossip could
// deliver it.
func TestSyncReachesEveryMember(t *testing.T) {
	inBubble(t, func(w *testCluster) {
		runs := w.startMembers(9)
		if err := runs[0].Announce(func(m *placement.Member) { m.Draining = true }); err != nil {
			t.Fatal(err)
		}
		runs[0].Sync(w.t.Context())
		synctest.Wait()
		for i, r := range runs {
			if m, _ := r.View().Member(runs[0].id); !m.Draining {
				t.Errorf("member %d does not know of the shutdown", i)
			}
		}
	})
}

// Gossip alone would take an interval of 100 ms, and sometimes miss a member.
func TestNewMemberIntroducesItself(t *testing.T) {
	inBubble(t, func(w *testCluster) {
		runs := append(w.startMembers(8), w.start(9))
		w.waitFor(30*time.Millisecond, "all know the new member", viewsAgree(runs...))
	})
}

// TestAnnounceDuringLeave checks that Announce and a concurrent Leave both succeed.
func TestAnnounceDuringLeave(t *testing.T) {
	inBubble(t, func(w *testCluster) {
		runs := w.startMembers(3)
		left := make(chan error, 1)
		go func() { left <- runs[0].Leave(w.t.Context()) }()
		time.Sleep(50 * time.Millisecond)
		if err := runs[0].Announce(func(m *placement.Member) { m.Cluster = [16]byte{7} }); err != nil {
			t.Error(err)
		}
		if err := <-left; err != nil {
			t.Error(err)
		}
	})
}

func TestWatchDeliversLatestView(t *testing.T) {
	inBubble(t, func(w *testCluster) {
		first := w.start(1)
		ctx, cancel := context.WithCancel(w.t.Context())
		defer cancel()
		var versions []uint64
		var last int
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			for v := range first.Watch(ctx) {
				versions = append(versions, v.Version)
				last = v.Len()
				time.Sleep(3 * time.Second) // slow: changes pile up
			}
		}()
		time.Sleep(time.Second)
		for n := 2; n <= 5; n++ {
			w.start(n)
		}
		time.Sleep(10 * time.Second)
		cancel()
		<-ended
		if last != 5 || len(versions) < 2 || versions[0] != 1 || !slices.IsSorted(versions) || len(slices.Compact(versions)) != len(versions) {
			t.Errorf("watched versions %v, the last with %d members; want increasing versions from 1, and 5 members at the end", versions, last)
		}
		if len(versions) >= 5 {
			t.Errorf("a slow watcher received %d views, want it to skip some", len(versions))
		}
	})
}

func TestWatchEndsWithClose(t *testing.T) {
	inBubble(t, func(w *testCluster) {
		r := w.start(1)
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			for range r.Watch(w.t.Context()) { //nolint:revive // the views do not matter
			}
		}()
		synctest.Wait()
		closeMember(t, r)
		<-ended
		if err := r.Announce(func(*placement.Member) {}); err == nil {
			t.Error("Announce succeeded after Close")
		}
	})
}

// TestSeedNamesAreResolvedAgain checks that a seed's name is resolved again after it first resolved to an unused
// address.
func TestSeedNamesAreResolvedAgain(t *testing.T) {
	inBubble(t, func(w *testCluster) {
		var mu sync.Mutex
		found := []string{"10.0.0.77"}
		var lookups int
		a := w.start(1, func(c *cluster.Config) { c.Seeds = nil })
		b := w.start(2, func(c *cluster.Config) {
			c.Seeds = []string{fmt.Sprintf("members.test:%d", port)}
			c.Lookup = func(_ context.Context, host string) ([]string, error) {
				mu.Lock()
				defer mu.Unlock()
				lookups++
				return found, nil
			}
		})
		time.Sleep(5 * time.Second)
		if !b.hasView(b) {
			t.Fatal("b sees another member, although its seed resolves to an unused address")
		}
		mu.Lock()
		found = []string{"10.0.0.2", "10.0.0.1"}
		if lookups < 4 {
			t.Errorf("%d lookups in 5 s, want at least 4", lookups)
		}
		mu.Unlock()
		w.waitFor(5*time.Second, "met", viewsAgree(a, b))
	})
}
