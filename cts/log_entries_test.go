package cts

import (
	"runtime"
	"sync"
	"testing"
	"time"
)

// Group commit makes concurrent writers share log entries. Without its delay, sixteen writers would put only eight
// commands in each entry. A single writer is never delayed.
func TestWritersShareEntries(t *testing.T) {
	tests := []struct {
		name    string
		writers int
		least   float64 // commands per entry
		most    time.Duration
	}{
		{"one", 1, 1, 2 * time.Millisecond},
		{"four", 4, 2, 4 * time.Millisecond},
		{"sixteen", 16, 9, 4 * time.Millisecond},
	}
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		_, leader := c.leader("a", "b", "c")
		n := uint64(0)
		for _, tt := range tests {
			const rounds = 40
			before, began := leader.Metrics(), time.Now()
			var writers sync.WaitGroup
			for range tt.writers {
				first := n
				n += rounds
				writers.Go(func() {
					for i := range uint64(rounds) {
						login(t, leader, first+i)
						time.Sleep(time.Millisecond) // the client's think time
					}
				})
			}
			writers.Wait()
			after := leader.Metrics()
			share := float64(after.Commands-before.Commands) / float64(after.Entries-before.Entries)
			each := time.Since(began)/rounds - time.Millisecond
			t.Logf("%s: %.1f commands per entry, %v per write", tt.name, share, each)
			if share < tt.least || each > tt.most {
				t.Errorf("%s: %.1f commands per entry, %v per write; want at least %v and at most %v", tt.name, share, each, tt.least, tt.most)
			}
		}
	})
}

// Writes that arrive at the same moment share a log entry, even if the bursts are far apart.
func TestSimultaneousWritesShareLogEntry(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // otherwise the scheduler decides which writes coincide
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		_, leader := c.leader("a", "b", "c")
		const writers, rounds = 4, 40
		before := leader.Metrics()
		for round := range uint64(rounds) {
			var together sync.WaitGroup
			for i := range uint64(writers) {
				together.Go(func() { login(t, leader, writers*round+i) })
			}
			together.Wait()
			time.Sleep(10 * time.Millisecond)
		}
		after := leader.Metrics()
		if share := float64(after.Commands-before.Commands) / float64(after.Entries-before.Entries); share < 2.5 {
			t.Errorf("%.1f commands per entry, want nearly 4", share)
		}
	})
}
