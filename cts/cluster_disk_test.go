package cts

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/cts/session"
	"sojourn/internal/testenv"
)

// A leader that is low on disk space transfers leadership to a member with free space, and does not lead while it
// is low. No login fails meanwhile. If all reachable members are low, the error names the leader.
func TestLeaderLowOnDisk(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts or fills several stores")
	inCluster(t, 3, "", func(t *testing.T, c *cluster) {
		free := map[string]*atomic.Uint64{}
		for _, name := range []string{"a", "b", "c"} {
			room := new(atomic.Uint64)
			room.Store(1 << 40)
			free[name] = room
			c.editConfig = func(config *Config) {
				config.DiskFree = func(string) (uint64, error) { return room.Load(), nil }
			}
			c.start(name)
		}
		c.waitUntilFormed(3)
		const low = 40 << 20
		logins := uint64(0)
		var lean []string
		for range 2 {
			name, _ := c.leader()
			lean = append(lean, name)
			free[name].Store(low)
			for range 300 {
				for _, at := range []string{"a", "b", "c"} {
					logins++
					login(t, c.member(at), logins)
				}
				time.Sleep(10 * time.Millisecond)
			}
			if now, _ := c.leader(); now == name {
				t.Fatalf("%s is still the leader although it is low on disk space", name)
			}
			for _, at := range []string{"a", "b", "c"} {
				if err := c.member(at).CheckDiskSpace(); err != nil {
					t.Errorf("CheckDiskSpace on %s = %v, want nil while other members have free space", at, err)
				}
			}
		}

		last, _ := c.leader()
		c.isolate(last) // cut off the only member with free space
		c.waitFor("one of the others leads", func() bool {
			return c.member(lean[0]).Metrics().Leader || c.member(lean[1]).Metrics().Leader
		})
		time.Sleep(time.Second)
		logins++
		for _, at := range lean {
			_, err := c.member(at).Create(t.Context(), session.CreateRequest{Session: sampleSession(logins, time.Now())})
			for _, err := range []error{err, c.member(at).CheckDiskSpace()} {
				if reason := unavailableReason(err); !strings.HasPrefix(reason, "the disk of ") || !strings.HasSuffix(reason, " is nearly full: new data is rejected") {
					t.Errorf("on %s, with all members low on disk space: got %v, want a nearly-full error", at, err)
				}
			}
		}
		c.heal()
		c.waitFor("who has room leads", func() bool { return c.member(last).Metrics().Leader })
	})
}
