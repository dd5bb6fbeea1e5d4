package cts

import (
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/cts/internal/state"
)

func TestJoiningMemberWaitsForDiskSpace(t *testing.T) {
	inCluster(t, 3, "", func(t *testing.T, c *cluster) {
		c.editConfig = func(config *Config) { config.segmentSize = 16 << 10 } // the log is truncated by segments
		for _, name := range []string{"a", "b", "c"} {
			c.start(name)
		}
		c.waitUntilFormed(3)
		name, leader := c.leader()
		for n := range uint64(150) {
			login(t, leader, n)
		}
		trim(t, leader)
		var free atomic.Uint64
		free.Store(state.MinFreeToOpen + 1024)
		c.editConfig = func(config *Config) { config.DiskFree = func(string) (uint64, error) { return free.Load(), nil } }
		joiner := c.start("d")
		time.Sleep(3 * time.Second)
		if reason := unavailableReason(joiner.Ready()); !strings.Contains(reason, "requires 49 MiB of free disk space, and this member has 48 MiB") || joiner.Applied() != 0 {
			t.Errorf("on a small disk, the member has applied %d entries and reports %q", joiner.Applied(), reason)
		}
		if files, err := filepath.Glob(filepath.Join(c.dir, name, "snapshot-*")); err != nil || len(files) > 0 {
			t.Errorf("the leader has written %v, %v", files, err)
		}
		free.Store(1 << 30)
		c.waitUntilFormed(3)
	})
}
