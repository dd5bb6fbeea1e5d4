package cts

import (
	"bytes"
	"context"
	"net"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/cts/internal/replication"
	"sojourn/internal/testenv"
)

// However long a member was partitioned, it catches up and serves again within a second of its return, even if it
// needs a snapshot because the log was truncated.
func TestPartitionedMemberCatchesUpWithinASecond(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts or fills several stores")
	for name, written := range map[string]uint64{"entries": 10, "snapshot": 150} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, 3, "", func(t *testing.T, c *cluster) {
				c.editConfig = func(config *Config) { config.segmentSize = 16 << 10 }
				for _, name := range []string{"a", "b", "c"} {
					c.start(name)
				}
				c.waitUntilFormed(3)
				name, leader := c.leader()
				away := c.others(name)[0]
				var logins uint64
				for _, absence := range []time.Duration{3 * time.Second, 24 * time.Second, 31 * time.Second, 38 * time.Second, 45 * time.Second} {
					c.isolate(away)
					for range written {
						login(t, leader, logins)
						logins++
					}
					trim(t, leader)
					time.Sleep(absence)
					c.heal()
					healed := time.Now()
					c.waitFor("return of "+away, func() bool {
						m := c.member(away)
						return m.Applied() >= leader.Applied() && m.Ready() == nil
					})
					if took := time.Since(healed); took > time.Second {
						t.Errorf("after a partition of %v, catching up took %v, want at most 1s", absence, took)
					}
				}
				if installed := c.member(away).files.Checkpoints.Last().Installed; installed != (written > 10) {
					t.Errorf("a snapshot was sent: %t, want the opposite", installed)
				}
			})
		})
	}
}

// trim truncates a leader's log, except for its last entries.
func trim(t *testing.T, m *member) {
	t.Helper()
	config := m.raft.ReloadableConfig()
	config.TrailingLogs = 10
	if err := m.raft.ReloadConfig(config); err != nil {
		t.Fatal(err)
	}
	if err := m.takeCheckpoint(); err != nil {
		t.Fatal(err)
	}
}

// A raft request that the transport holds back for an unreachable member ends promptly when the leader loses
// leadership, the member is removed, or the store is closed.
func TestRequestsToUnreachableMemberAreCanceled(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates minutes of cluster time")
	for what, do := range map[string]func(c *cluster, leader, lost string){
		"closed": func(c *cluster, leader, _ string) {
			begun := time.Now()
			c.stop(leader)
			if took := time.Since(begun); took > 100*time.Millisecond {
				c.t.Errorf("Close took %v, want at most 100ms", took)
			}
		},
		"no office": func(c *cluster, leader, _ string) { c.isolate(leader) },
		"removed": func(c *cluster, leader, lost string) {
			id := c.member(lost).ID()
			c.kill(lost)
			if err := c.member(leader).Cluster.Remove(c.t.Context(), id); err != nil {
				c.t.Error(err)
			}
		},
	} {
		t.Run(what, func(t *testing.T) {
			inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
				c.waitUntilFormed(3)
				name, leader := c.leader()
				lost := c.others(name)[0]
				c.isolate(lost)
				login(t, leader, 1)
				c.waitFor("request held back", awaiting)
				time.Sleep(10 * time.Second)
				if !awaiting() {
					t.Error("the transport reported a failure to raft instead of holding the request back")
				}
				begun := time.Now()
				do(c, name, lost)
				c.waitFor("end of the wait", func() bool { return !awaiting() })
				if took := time.Since(begun); took > 3*time.Second {
					t.Errorf("the held-back request ended after %v, want at most 3s", took)
				}
			})
		})
	}
}

// awaiting reports whether any request is held back.
func awaiting() bool {
	stacks := make([]byte, 4<<20)
	return bytes.Contains(stacks[:runtime.Stack(stacks, true)], []byte("(*transport).awaitRetry("))
}

// In an idle cluster, raft sends little more than the leader's heartbeats. A write after an idle period still
// reaches all members without extra delay.
func TestIdleClusterSendsLittleTraffic(t *testing.T) {
	inCluster(t, 3, "", func(t *testing.T, c *cluster) {
		var sent atomic.Int64
		c.editConfig = func(config *Config) { config.Network = countingNetwork{config.Network, &sent} }
		for _, name := range []string{"a", "b", "c"} {
			c.start(name)
		}
		c.waitUntilFormed(3)
		name, leader := c.leader()
		everywhere := func() time.Duration {
			begun := time.Now()
			for _, other := range c.others(name) {
				for c.member(other).Applied() != leader.Applied() {
					time.Sleep(time.Millisecond)
				}
			}
			return time.Since(begun)
		}
		for n := range uint64(20) {
			time.Sleep(time.Duration(100+137*n) * time.Millisecond)
			login(t, leader, n)
			if took := everywhere(); took > 2*replication.CommitTimeout+10*time.Millisecond {
				t.Errorf("after an idle period, the followers took %v to apply a write", took)
			}
		}
		time.Sleep(time.Second)
		before := sent.Load()
		time.Sleep(10 * time.Second)
		// Each follower gets a heartbeat every 50 to 100 ms, and up to two more requests per second.
		if requests := sent.Load() - before; requests < 200 || requests > 2*10*(20+2) {
			t.Errorf("%d raft requests in ten idle seconds, want 200 to 440", requests)
		}
	})
}

// countingNetwork counts what raft sends.
type countingNetwork struct {
	Network
	sent *atomic.Int64
}

func (n countingNetwork) Dial(ctx context.Context, addr string) (net.Conn, error) {
	c, err := n.Network.Dial(ctx, addr)
	return countingConn{c, n.sent}, err
}

type countingConn struct {
	net.Conn
	sent *atomic.Int64
}

func (c countingConn) Write(b []byte) (int, error) {
	c.sent.Add(1)
	return c.Conn.Write(b)
}
