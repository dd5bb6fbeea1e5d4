package actors

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/actors/journey"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
	"sojourn/internal/unavailable"
)

// TestFaults: despite network and store faults, no login is lost or creates two sessions.
func TestFaults(t *testing.T) { forEachStore(t, testFaults) }

func testFaults(t *testing.T, in storeCase) {
	t.Helper()
	seeds := uint64(60)
	if !testenv.Long() {
		seeds = 20
	}
	for name, kinds := range map[string][]faultKind{
		"answers are lost":     {faultLoseRequest, faultLoseResponse, faultDuplicate},
		"connections are lost": {faultRefuse, faultLoseRequest, faultLoseResponse, faultDuplicate, faultHang},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range seeds {
				if in != memoryLoginStore() && seed > seeds/3 {
					break
				}
				synctest.Test(t, func(t *testing.T) {
					c := in.newCluster(t, 3)
					defer c.close()
					c.net.injectRandomFaults(seed, 0.4, 50*time.Millisecond, kinds...)
					c.tokens.injectRandomFaults(seed, 0.4, 50*time.Millisecond)
					const journeys = 6
					runAll(t, c, journeys)
					synctest.Wait()
					if n := len(c.sessions.byJourney); n != journeys {
						t.Errorf("seed %d: %d sessions for %d logins", seed, n, journeys)
					}
				})
			}
		})
	}
}

// TestComingAndLeaving: no login is lost or reported as gone while one member joins and another starts to drain,
// even if each member learns of the changes at a different time.
func TestComingAndLeaving(t *testing.T) {
	testenv.SkipUnlessSlow(t, "runs many logins or clusters")
	seeds := uint64(60)
	if !testenv.Long() {
		seeds = 20
	}
	for seed := range seeds {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t, 3)
			defer c.close()
			c.add()
			c.setView(3, c.ids()...) // the new member sees the others before they see it
			c.net.injectRandomFaults(seed, 0.2, 50*time.Millisecond, faultLoseRequest, faultLoseResponse)
			random := rand.New(rand.NewPCG(seed, 2))
			var lags [8]time.Duration // two for each member
			for i := range lags {
				lags[i] = time.Duration(random.Int64N(int64(400 * time.Millisecond)))
			}
			var churn sync.WaitGroup
			for i := range c.members {
				churn.Go(func() {
					time.Sleep(lags[2*i])
					c.setView(i, c.ids()...)
					time.Sleep(lags[2*i+1])
					c.setView(i, "member-0", "member-1-", "member-2", "member-3")
				})
			}
			const journeys = 8
			runAll(t, c, journeys)
			churn.Wait()
			if n := len(c.sessions.byJourney); n != journeys {
				t.Errorf("seed %d: %d sessions for %d logins", seed, n, journeys)
			}
		})
	}
}

// runAll runs logins concurrently, and sends each request to the next member in turn. A request that returns
// unavailable is retried on another member.
func runAll(t *testing.T, c *testCluster, journeys int) {
	t.Helper()
	done := make(chan error, journeys)
	for i := range journeys {
		go func() { done <- runOne(t.Context(), c, i) }()
	}
	for range journeys {
		if err := <-done; err != nil {
			t.Error(err)
		}
	}
}

func runOne(ctx context.Context, c *testCluster, i int) error {
	at := i
	reply, err := c.members[at%len(c.members)].Start(ctx, journey.StartRequest{Realm: realm.Root, Tree: "Steps"})
	for _, value := range []string{"demo", "secret", "yes"} {
		if err != nil {
			return err
		}
		request := resumeWith(reply.Ref, value)
		for try := 0; ; try++ {
			at++
			limited, cancel := context.WithTimeout(ctx, 5*time.Second)
			reply, err = c.members[at%len(c.members)].Resume(limited, request)
			cancel()
			if _, away := errors.AsType[*unavailable.Error](err); !away {
				break
			}
			if try == 50 {
				return fmt.Errorf("journey %d: still %w", i, err)
			}
			time.Sleep(10 * time.Millisecond)
		}
		if err != nil {
			return fmt.Errorf("journey %d, answer %q: %w", i, value, err)
		}
	}
	if !reply.Done.Success {
		return fmt.Errorf("journey %d failed", i)
	}
	return nil
}
