package cts

import (
	"sync/atomic"
	"testing"
	"time"

	"sojourn/cts/record"
)

// An idle cluster sends few lease messages, and yet every member stays ready to serve reads.
func TestIdleClusterSendsFewLeaseMessages(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		time.Sleep(time.Second)
		var terms, renewals atomic.Int64
		for _, name := range c.names() {
			n := c.member(name).network
			n.mu.Lock()
			n.lose = func(_ string, body []byte) bool {
				switch r, _ := record.DecodeMessage(body); r.(type) {
				case record.TermRequest:
					terms.Add(1)
				case record.LeaseRequest:
					renewals.Add(1)
				}
				return false
			}
			n.mu.Unlock()
		}
		leader, _ := c.leader()
		for range 1000 {
			time.Sleep(10 * time.Millisecond)
			for _, name := range c.others(leader) {
				if c.member(name).leases.Remaining() == 0 {
					t.Fatalf("%s has no lease", name)
				}
			}
		}
		if n := terms.Load(); n < 100 || n > 200 {
			t.Errorf("the leader sent %d term requests in ten seconds, want 100 to 200", n)
		}
		if n := renewals.Load(); n < 40 || n > 60 {
			t.Errorf("leases were renewed %d times, want 40 to 60", n)
		}
		began := time.Now()
		for _, name := range c.names() {
			if !c.member(name).CanServeReads() {
				t.Errorf("%s cannot serve reads", name)
			}
			if err := c.member(name).AwaitReadLease(t.Context()); err != nil || time.Since(began) > 20*time.Millisecond {
				t.Errorf("%s waited %v for a read lease, want at most 20ms: %v", name, time.Since(began), err)
			}
		}
		for range 50 { // occasional health checks, as from a load balancer
			time.Sleep(330 * time.Millisecond)
			for _, name := range c.names() {
				if err := c.member(name).Ready(); err != nil {
					t.Errorf("%s is not ready: %v", name, err)
				}
			}
		}
	})
}
