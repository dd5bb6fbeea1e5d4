package cluster_test

import (
	"context"
	"io"
	"log/slog"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"sojourn/cluster"
	"sojourn/cluster/placement"
)

func TestWrongKeyIsRefused(t *testing.T) {
	inBubble(t, func(w *testCluster) {
		runs := w.startMembers(3)
		stranger := w.start(4, func(c *cluster.Config) { c.Keys = [][]byte{key(2)} })
		time.Sleep(30 * time.Second)
		if !viewsAgree(runs...)() || !stranger.hasView(stranger) {
			t.Error("a member with another key is in a view")
		}
		for _, r := range []*testMember{runs[0], stranger} {
			n := r.log.count("o installed keys could decrypt")
			if n == 0 || n > 6 {
				t.Errorf("%s logged the decryption error %d times in 30 s, want 1 to 6", r.id, n)
			}
		}
	})
}

func ofCluster(id byte) func(*cluster.Config) {
	return func(c *cluster.Config) { c.Self.Cluster = [16]byte{id} }
}

// TestClustersNeverMerge checks that two clusters with the same secret stay separate, although one uses the other
// as a seed and a new member contacts both.
func TestClustersNeverMerge(t *testing.T) {
	inBubble(t, func(w *testCluster) {
		var one, two []*testMember
		for n := 1; n <= 3; n++ {
			one = append(one, w.start(n, ofCluster(1)))
			two = append(two, w.start(n+3, ofCluster(2), func(c *cluster.Config) { c.Seeds = seeds(1, 4) }))
		}
		newcomer := w.start(7, func(c *cluster.Config) { c.Seeds = seeds(1, 4) })
		for range 3000 {
			time.Sleep(10 * time.Millisecond)
			for _, r := range slices.Concat(one, two, []*testMember{newcomer}) {
				seen := map[[16]byte]bool{}
				for _, m := range r.View().Members() {
					seen[m.Cluster] = true
				}
				delete(seen, [16]byte{})
				if len(seen) > 1 {
					t.Fatalf("%s sees members of two clusters", r.id)
				}
			}
		}
		// The new member adopts the cluster ID of the members that it sees. From then on, the other cluster
		// rejects it.
		var learnt [16]byte
		for _, m := range newcomer.View().Members() {
			if m.Cluster != [16]byte{} {
				learnt = m.Cluster
			}
		}
		joined, others := append(one, newcomer), two
		if learnt == [16]byte{2} {
			joined, others = append(two, newcomer), one
		}
		if err := newcomer.Announce(func(m *placement.Member) { m.Cluster = learnt }); err != nil {
			t.Fatal(err)
		}
		w.waitFor(3*time.Second, "the newcomer in one cluster", func() bool { return viewsAgree(joined...)() && viewsAgree(others...)() })
		time.Sleep(20 * time.Second)
		if !viewsAgree(joined...)() || !viewsAgree(others...)() {
			t.Error("the clusters changed again")
		}
		for _, r := range []*testMember{one[0], two[0]} {
			if r.log.count("member refused", "belongs to a different cluster") == 0 {
				t.Errorf("%s does not log the refusal", r.id)
			}
		}
	})
}

func TestIncompatibleProtocolIsRefused(t *testing.T) {
	inBubble(t, func(w *testCluster) {
		runs := w.startMembers(2)
		newer := w.start(3, func(c *cluster.Config) { c.Self.Protocol, c.OldestProtocol = 3, 2 })
		older := w.start(4, func(c *cluster.Config) { c.Self.Protocol, c.OldestProtocol = 2, 1 })
		time.Sleep(5 * time.Second)
		// older supports both protocols. The other members have no protocol in common across the two sides.
		if !runs[0].hasView(runs[0], runs[1], older) || !runs[1].hasView(runs[0], runs[1], older) {
			t.Error("a protocol 1 member must see exactly the members that support protocol 1")
		}
		if !newer.hasView(older, newer) || !older.hasView(runs[0], runs[1], older, newer) {
			t.Error("a protocol 2 member must see exactly the members with which it has a protocol in common")
		}
		for _, r := range []*testMember{runs[0], newer} {
			if r.log.count("member refused", "supports protocol") == 0 {
				t.Errorf("%s does not log the refusal", r.id)
			}
		}
	})
}

// TestManyMembers checks that 20 members with very long metadata form a cluster. Gossip alone may miss a member,
// but the full state exchange every ten seconds does not.
func TestManyMembers(t *testing.T) {
	inBubble(t, func(w *testCluster) {
		var runs []*testMember
		for n := range 20 {
			runs = append(runs, w.start(n+1, func(c *cluster.Config) {
				c.Self.Name = strings.Repeat("n", 63)
				c.Self.HTTP = strings.Repeat("h", 155) + ":8080"
				c.Self.Store += strings.Repeat("s", 50)
				c.Seeds = seeds(1)
			}))
		}
		took := w.waitFor(time.Minute, "formed", viewsAgree(runs...))
		t.Logf("%d members after %v", len(runs), took)
	})
}

func TestJoinRefuses(t *testing.T) {
	stream, packets := &closer{}, &closedPackets{}
	good := func() cluster.Config {
		return cluster.Config{
			Self: placement.Member{ID: "a", Address: "10.0.0.1:1", Protocol: 1}, Keys: [][]byte{key(1)},
			Stream: stream, Packets: packets, Log: slog.New(slog.DiscardHandler),
			DialStream: func(context.Context, string) (net.Conn, error) { return nil, io.EOF },
			Lookup:     func(context.Context, string) ([]string, error) { return nil, io.ErrUnexpectedEOF },
		}
	}
	for _, c := range []struct {
		name  string
		spoil func(*cluster.Config)
		want  string
	}{
		{"no id", func(c *cluster.Config) { c.Self.ID = "" }, "no id"},
		{"no key", func(c *cluster.Config) { c.Keys = nil }, "0 keys"},
		{"short key", func(c *cluster.Config) { c.Keys = [][]byte{{1}} }, "key 0 has 1 bytes"},
		{"three keys", func(c *cluster.Config) { c.Keys = [][]byte{key(1), key(2), key(3)} }, "3 keys"},
		{"seed without port", func(c *cluster.Config) { c.Seeds = []string{"a"} }, "seed"},
		{"too many seeds", func(c *cluster.Config) { c.Seeds = slices.Repeat([]string{"a:1"}, 65) }, "65 seed addresses"},
		{"no stream", func(c *cluster.Config) { c.Stream = nil }, "required"},
		{"no dialer", func(c *cluster.Config) { c.DialStream = nil }, "required"},
		{"no packets", func(c *cluster.Config) { c.Packets = nil }, "required"},
		{"no log", func(c *cluster.Config) { c.Log = nil }, "required"},
		{"slow", func(c *cluster.Config) { c.Slow = 11 }, "slow is 11"},
		{"negative slow", func(c *cluster.Config) { c.Slow = -1 }, "slow is -1"},
		{"unspecified address", func(c *cluster.Config) { c.Self.Address = "0.0.0.0:1" }, "other members cannot reach"},
		{"unknown host", func(c *cluster.Config) { c.Self.Address = "a.test:1" }, "resolve this member's address"},
	} {
		t.Run(c.name, func(t *testing.T) {
			config := good()
			c.spoil(&config)
			if _, err := cluster.Join(t.Context(), config); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want an error with %q", err, c.want)
			}
		})
	}
}

type closer struct{ net.Listener }

type closedPackets struct{ net.PacketConn }
