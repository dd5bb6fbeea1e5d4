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
)

// A member that was cut off, for however long, has all that was written meanwhile
// and answers again within a second of its return; also when the log no longer
// reaches it and it is sent a snapshot.
func TestBackWithinASecond(t *testing.T) {
	for name, written := range map[string]uint64{"entries": 10, "snapshot": 150} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, 3, "", func(t *testing.T, c *cluster) {
				c.change = func(config *Config) { config.segmentSize = 16 << 10 }
				for _, name := range []string{"a", "b", "c"} {
					c.start(name)
				}
				c.formed(3)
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
					c.until("return of "+away, func() bool {
						m := c.member(away)
						return m.Applied() >= leader.Applied() && m.Ready() == nil
					})
					if took := time.Since(healed); took > time.Second {
						t.Errorf("after %v away it took %v", absence, took)
					}
				}
				if installed := c.member(away).files.Checkpoints.Last().Installed; installed != (written > 10) {
					t.Errorf("a snapshot was sent: %t", installed)
				}
			})
		})
	}
}

// trim cuts a leader's log behind its last entries.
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

// While a request for an absent member is held back its leader can lose its office,
// the member can be removed and the store can be closed, and nothing of it is left.
func TestNothingWaitsForTheAbsentForEver(t *testing.T) {
	for what, do := range map[string]func(c *cluster, leader, lost string){
		"closed": func(c *cluster, leader, _ string) {
			begun := time.Now()
			c.stop(leader)
			if took := time.Since(begun); took > 100*time.Millisecond {
				c.t.Errorf("it took %v", took)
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
				c.formed(3)
				name, leader := c.leader()
				lost := c.others(name)[0]
				c.isolate(lost)
				login(t, leader, 1)
				c.until("request held back", awaiting)
				time.Sleep(10 * time.Second)
				if !awaiting() {
					t.Error("raft was told of a failure")
				}
				begun := time.Now()
				do(c, name, lost)
				c.until("end of the wait", func() bool { return !awaiting() })
				if took := time.Since(begun); took > 3*time.Second {
					t.Errorf("it took %v", took)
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

// Members that nobody asks say little to each other: their leader's heartbeats alone.
// What is written after a rest is applied everywhere as soon as ever.
func TestQuietWhileIdle(t *testing.T) {
	inCluster(t, 3, "", func(t *testing.T, c *cluster) {
		var sent atomic.Int64
		c.change = func(config *Config) { config.Network = countingNetwork{config.Network, &sent} }
		for _, name := range []string{"a", "b", "c"} {
			c.start(name)
		}
		c.formed(3)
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
				t.Errorf("after a rest the others had it after %v", took)
			}
		}
		time.Sleep(time.Second)
		before := sent.Load()
		time.Sleep(10 * time.Second)
		// A heartbeat to each every 50 to 100 ms, and something more each second.
		if requests := sent.Load() - before; requests < 200 || requests > 2*10*(20+2) {
			t.Errorf("%d requests in ten seconds", requests)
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
