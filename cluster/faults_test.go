package cluster_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"sojourn/cluster"
	"sojourn/cluster/placement"
	"sojourn/internal/testenv"
)

// deaths is the number of crashes that are timed for each case.
const deaths = 6

// TestCrashIsDetected checks that a crash is detected in bounded time, and is logged as a death.
// docs/performance.md has the measured times.
func TestCrashIsDetected(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates gossip for a long time")
	for _, c := range []struct {
		name    string
		members int
		calm    time.Duration // wait before the crash; memberlist counts dead members for 30 s
		within  time.Duration
	}{
		{"2 members", 2, 40 * time.Second, 5 * time.Second},
		{"3 members", 3, 40 * time.Second, 5 * time.Second},
		{"3 members, the names of earlier processes linger", 3, 0, 7 * time.Second},
		{"5 members", 5, 40 * time.Second, 5 * time.Second},
	} {
		t.Run(c.name, func(t *testing.T) {
			var took []time.Duration
			for range deaths {
				inBubble(t, func(w *testCluster) {
					runs := w.startMembers(c.members)
					dead, rest := runs[c.members-1], runs[:c.members-1]
					if c.calm == 0 {
						w.kill(dead)
						time.Sleep(5 * time.Second)
						dead = w.start(c.members)
						runs = append(slices.Clone(rest), dead)
						w.waitFor(3*time.Second, "formed again", viewsAgree(runs...))
					}
					time.Sleep(c.calm + time.Duration(len(took))*50*time.Millisecond)
					w.kill(dead)
					took = append(took, w.waitFor(c.within, "dead", viewsAgree(rest...)))
					time.Sleep(time.Second)
					for _, r := range rest {
						if r.log.count("member dead", string(dead.id)) != 1 || r.log.count("member left") != 0 {
							t.Errorf("%s must log \"member dead\" once, and never \"member left\"", r.id)
						}
					}
				})
			}
			slices.Sort(took)
			t.Logf("all members detected the crash after %v to %v, median %v", took[0], took[len(took)-1], took[len(took)/2])
			if took[0] < time.Second {
				t.Errorf("declared dead after %v, too soon for the suspicion timeout to have passed", took[0])
			}
		})
	}
}

func TestGracefulLeaveIsDistinguishedFromCrash(t *testing.T) {
	inBubble(t, func(w *testCluster) {
		runs := w.startMembers(3)
		leaver, rest := runs[2], runs[:2]
		var draining [2]bool
		began := time.Now()
		done := make(chan error, 1)
		go func() { done <- leaver.Leave(w.t.Context()) }()
		w.waitFor(time.Second, "gone", func() bool {
			for i, r := range rest {
				for _, m := range r.View().Members() {
					draining[i] = draining[i] || m.ID == leaver.id && m.Draining
				}
			}
			return viewsAgree(rest...)()
		})
		if draining != [2]bool{true, true} {
			t.Errorf("the other members saw the member as draining before it left: %v, want both true", draining)
		}
		if err := <-done; err != nil {
			t.Error(err)
		}
		t.Logf("left after %v", time.Since(began))
		closeMember(t, leaver)
		time.Sleep(10 * time.Second)
		for _, r := range rest {
			if r.log.count("member left", string(leaver.id)) != 1 || r.log.count("member dead") != 0 {
				t.Errorf("%s must log \"member left\" once, and never \"member dead\"", r.id)
			}
		}
		if err := leaver.Leave(w.t.Context()); err == nil {
			t.Error("a second Leave succeeded, want an error")
		}
	})
}

// TestPartitionHeals checks that a partition heals, even if it lasts longer than memberlist remembers dead members.
func TestPartitionHeals(t *testing.T) {
	for _, lasts := range []time.Duration{10 * time.Second, 2 * time.Minute} {
		t.Run(lasts.String(), func(t *testing.T) {
			inBubble(t, func(w *testCluster) {
				// The seed's name no longer resolves when the partition heals, so the members must reconnect with
				// the addresses that they remember.
				var mu sync.Mutex
				found := []string{"10.0.0.1"}
				var runs []*testMember
				for n := 1; n <= 4; n++ {
					runs = append(runs, w.start(n, func(c *cluster.Config) {
						c.Seeds = []string{fmt.Sprintf("first.test:%d", port)}
						c.Lookup = func(context.Context, string) ([]string, error) {
							mu.Lock()
							defer mu.Unlock()
							return found, nil
						}
					}))
				}
				w.waitFor(3*time.Second, "formed", viewsAgree(runs...))
				mu.Lock()
				found = nil
				mu.Unlock()
				cut := func(f func(a, b string)) {
					for _, a := range []string{host(1), host(2)} {
						for _, b := range []string{host(3), host(4)} {
							f(a, b)
						}
					}
				}
				cut(w.net.Cut)
				w.waitFor(15*time.Second, "split", func() bool { return viewsAgree(runs[:2]...)() && viewsAgree(runs[2:]...)() })
				time.Sleep(lasts)
				w.net.Heal()
				took := w.waitFor(8*time.Second, "healed", viewsAgree(runs...))
				t.Logf("healed after %v", took)
			})
		})
	}
}

// TestAddressChange checks that a member that restarts at a new address with the same data directory replaces its
// old process in the view.
func TestAddressChange(t *testing.T) {
	inBubble(t, func(w *testCluster) {
		runs := w.startMembers(3)
		w.kill(runs[2])
		again := w.start(9, func(c *cluster.Config) { c.Self.Store = "store-3" })
		// The view must change immediately, before gossip declares the old process dead.
		w.waitFor(time.Second, "the new one in place of the old", viewsAgree(runs[0], runs[1], again))
		time.Sleep(20 * time.Second)
		if !viewsAgree(runs[0], runs[1], again)() {
			t.Error("the view changed again")
		}
		if n := runs[0].log.count("member superseded", string(runs[2].id)); n != 1 {
			t.Errorf("\"member superseded\" was logged %d times, want once", n)
		}
	})
}

// TestReturnAtSameAddress checks that a new process replaces the old one at the same address, before gossip has
// declared the old one dead.
func TestReturnAtSameAddress(t *testing.T) {
	inBubble(t, func(w *testCluster) {
		runs := w.startMembers(3)
		for range 3 {
			w.kill(runs[2])
			runs[2] = w.start(3, func(c *cluster.Config) { c.Self.Store = "" })
			w.waitFor(time.Second, "the new one in place of the old", viewsAgree(runs...))
			time.Sleep(2 * time.Second)
			if !viewsAgree(runs...)() {
				t.Error("the view changed again")
			}
		}
	})
}

// With its clock set back, the new process looks older than the one that it replaces, until a peer hears from it.
func TestRestartWithClockSetBack(t *testing.T) {
	for name, limit := range map[string]time.Duration{"probe": 1500 * time.Millisecond, "request": 0} {
		inBubble(t, func(w *testCluster) {
			runs := w.startMembers(3)
			w.kill(runs[2])
			var id placement.MemberID
			runs[2] = w.start(3, func(c *cluster.Config) {
				id, c.Now = c.Self.ID, func() time.Time { return time.Now().Add(-3 * time.Hour) }
			})
			time.Sleep(50 * time.Millisecond)
			if name == "request" {
				runs[0].NotifyHeard(id)
				runs[1].NotifyHeard(id)
			}
			w.waitFor(limit, "the new process after a "+name, viewsAgree(runs...))
		})
	}
}

// TestFind checks that Find immediately discovers a new process at a member's address, even if no other member
// knows it.
func TestFind(t *testing.T) {
	inBubble(t, func(w *testCluster) {
		runs := w.startMembers(2)
		w.kill(runs[1])
		runs[1] = w.start(2, func(c *cluster.Config) { c.Seeds = nil })
		runs[0].Find(runs[1].host.Addr(port))
		if took := w.waitFor(time.Second, "the new one in place of the old", viewsAgree(runs...)); took > 50*time.Millisecond {
			t.Errorf("the new process was found after %v, want at most 50ms", took)
		}
	})
}

// TestDiscoveryThroughFormerPeers checks that two processes without a reachable seed find each other through the former
// peers that one of them remembers.
func TestDiscoveryThroughFormerPeers(t *testing.T) {
	inBubble(t, func(w *testCluster) {
		alone := func(c *cluster.Config) { c.Seeds = nil }
		first := w.start(1, alone)
		second := w.start(2, alone, func(c *cluster.Config) { c.FormerPeers = map[string]string{"store-1": first.host.Addr(port)} })
		w.waitFor(3*time.Second, "together", viewsAgree(first, second))
	})
}

// TestCloseDoesNotWaitForAPeer checks that Close returns promptly while a peer is silent during a state exchange.
func TestCloseDoesNotWaitForAPeer(t *testing.T) {
	inBubble(t, func(w *testCluster) {
		silent, err := w.net.Host(host(2)).Listen(port)
		if err != nil {
			t.Fatal(err)
		}
		defer silent.Close() //nolint:errcheck // the listener is in memory
		r := w.start(1)
		conn, err := silent.Accept()
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close() //nolint:errcheck // the stream is in memory
		began := time.Now()
		closeMember(t, r)
		if took := time.Since(began); took > 100*time.Millisecond {
			t.Errorf("Close took %v, want at most 100ms", took)
		}
	})
}

// A copy that gossip has learned of through another member does not displace the original.
func TestDuplicateStaysOutOfTheView(t *testing.T) {
	inBubble(t, func(w *testCluster) {
		runs := w.startMembers(2)
		duplicate := w.start(3, func(c *cluster.Config) { c.Self.Store = "store-2" })
		w.waitFor(3*time.Second, "the duplicate", func() bool {
			id, _, _ := runs[0].FindHolder("store-2", duplicate.id)
			return id == duplicate.id
		})
		runs[0].NotifyDuplicate(duplicate.id, runs[1].id)
		for range 100 {
			if !runs[0].hasView(runs...) {
				t.Fatalf("the view is %v", runs[0].View().Members())
			}
			time.Sleep(50 * time.Millisecond)
		}
	})
}
