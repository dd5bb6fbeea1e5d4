package sim

import (
	"context"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cluster/simnet"
	"sojourn/internal/testenv"
)

// TestSimulatedEvenSplit partitions four members into halves until each half has declared the other
// dead. Both halves then try to move logins to replica sets of their own, and joint consensus must
// let at most one succeed. TestSimulatedFaults draws this fault too rarely to show that.
func TestSimulatedEvenSplit(t *testing.T) {
	testenv.SkipUnlessLong(t, "takes seconds for each seed")
	eachSeed(t, 1, func(t *testing.T, seed uint64, dir string) {
		var seen runResult
		synctest.Test(t, func(t *testing.T) {
			network := simnet.New(seed, simnet.Options{Latency: 200 * time.Microsecond, Jitter: 300 * time.Microsecond})
			c := newCluster(t, network, maxMembers, dir)
			seen = c.runUnderLoad(seed, func(context.Context) []string {
				time.Sleep(thinkTime)
				split := c.fault(rand.New(rand.NewPCG(seed, 0)), evenSplit)
				time.Sleep(split.minDuration + 2*thinkTime)
				return []string{split.description}
			})
		})
		seen.check(t, seed)
	})
}
