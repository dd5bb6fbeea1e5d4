package e2e

import (
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/internal/testenv"
)

// TestSlowMember freezes one member briefly and repeatedly. The other members must not declare it dead. Logins
// through them must all succeed, and most must take well under a second.
func TestSlowMember(t *testing.T) {
	testenv.SkipUnlessLong(t, "starts three members")
	const (
		still   = 400 * time.Millisecond // how long the member is frozen, and then runs
		limit   = time.Second            // for the 99th percentile of three-step logins
		usual   = still / 4              // for the median; a login that waits for the frozen member takes longer
		workers = 4
	)
	hold := time.Duration(pick(30, 5, 0)) * time.Second
	members := startVoters(t, "", 3)
	importUsers(t, members[0].client(t), "user", 1)
	members[0].importJourneys(t, "steps.json")
	slow, others := members[2], members[:2]
	lb := newRoundRobin(t, others)

	ctx, stop := context.WithTimeout(t.Context(), hold)
	defer stop()
	var load sync.WaitGroup
	var phase atomic.Int32
	books, took := make([]*mixedVersionHistory, workers), make([][]time.Duration, workers)
	for i := range books {
		books[i] = &mixedVersionHistory{lb: lb, user: "user0", phase: &phase, random: rand.New(rand.NewPCG(uint64(i), 2))}
		load.Go(func() {
			for ctx.Err() == nil {
				begun := time.Now()
				if token, err := books[i].journey(t.Context(), cheapPassword); err != nil || token == "" {
					t.Errorf("login %d failed: %v", len(took[i]), err)
					return
				}
				took[i] = append(took[i], time.Since(begun))
			}
		})
	}
	moment := time.NewTicker(still)
	defer moment.Stop()
	for stopped := false; ctx.Err() == nil; stopped = !stopped {
		if stopped {
			slow.thaw(t)
		} else {
			slow.freeze(t)
		}
		<-moment.C
	}
	slow.thaw(t)
	load.Wait()

	all := slices.Sorted(slices.Values(slices.Concat(took...)))
	if len(all) == 0 {
		t.Fatal("no login completed")
	}
	p50, p99 := all[len(all)/2], all[len(all)*99/100]
	t.Logf("%d logins in %v with one member frozen half of the time: p50 %v, p99 %v, worst %v; %d requests retried",
		len(all), hold, p50.Round(time.Microsecond), p99.Round(time.Microsecond), all[len(all)-1].Round(time.Microsecond), lb.refused.Load())
	if p50 > usual || p99 > limit {
		t.Errorf("the median login takes %v and the 99th percentile %v, want at most %v and %v", p50, p99, usual, limit)
	}
	for _, m := range others {
		if strings.Contains(m.log.String(), "member dead") {
			t.Errorf("member %s declared the slow member dead", m.Name)
		}
	}
}
