package sim

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cluster/simnet"
	"sojourn/cmd/internal/config"
	"sojourn/internal/testenv"
)

// copyDisks stops the cluster, copies the data directories of its first n members, and starts it again. It returns the
// copies as a cluster of their own, which has not been started.
func (c *cluster) copyDisks(n int) *cluster {
	c.t.Helper()
	c.stopAll()
	copies := &cluster{t: c.t, network: c.network, secret: c.secret, dir: c.dir, startedAt: c.startedAt}
	for _, m := range c.members[:n] {
		clone := &member{cluster: copies, name: "copy-" + m.name, expect: m.expect}
		must(c.t, os.CopyFS(filepath.Join(c.dir, clone.name), os.DirFS(filepath.Join(c.dir, m.name))))
		copies.members = append(copies.members, clone)
	}
	c.startAll()
	return copies
}

// Processes that run on copies of a cluster's disks exit, and the cluster does not notice them.
func TestCopiesOfRunningMembersAreRefused(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts three clusters")
	for name, tc := range map[string]struct{ members, copies int }{
		"one of three":    {members: 3, copies: 1},
		"all three":       {members: 3, copies: 3},
		"a single member": {members: 1, copies: 1},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t, simnet.New(1, simnet.Options{Latency: time.Millisecond}), tc.members, dir)
				if tc.members == 1 {
					c.edit = func(s *config.Config) { s.Cluster.Join = nil }
				}
				c.startAll()
				copies := c.copyDisks(tc.copies)
				defer c.stopAll()
				if tc.members == 1 { // its data names no other member
					copies.edit = func(s *config.Config) { s.Cluster.Join = c.joinAddresses() }
				}
				term := c.members[0].running.RaftTerm()
				must(t, copies.forAllMembers((*member).start))
				for _, m := range copies.members {
					select {
					case err := <-m.ended:
						if err == nil || !strings.Contains(err.Error(), "is a copy") || !strings.Contains(err.Error(), "sojourn new-cluster") {
							t.Errorf("%s exited with %v", m.name, err)
						}
					case <-time.After(10 * time.Second):
						t.Errorf("%s is still running", m.name)
						must(t, m.close())
					}
				}
				ctx, cancel := context.WithTimeout(t.Context(), time.Second)
				defer cancel()
				if !c.waitHealthy(ctx) || c.members[0].running.RaftTerm() != term {
					t.Error("the copies disturbed the cluster")
				}
			})
		})
	}
}

// A data directory that was moved to another machine is not a copy, because its previous process does not respond.
func TestMovedDiskRejoins(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts a cluster")
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, simnet.New(1, simnet.Options{Latency: time.Millisecond}), minMembers, dir)
		c.startAll()
		moved := c.copyDisks(1).members[0]
		defer c.stopAll()
		original := c.members[0]
		original.crash()
		moved.cluster = c
		c.members[0] = moved
		must(t, moved.start())
		must(t, original.close())
		ctx, cancel := context.WithTimeout(t.Context(), formTime)
		defer cancel()
		must(t, moved.ready(ctx))
	})
}
