package sim

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cluster/simnet"
	"sojourn/cmd/internal/chaos/load"
	"sojourn/cmd/internal/daemon"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

const (
	openPages = 16
	// partTime is long enough for two members to detect that they cannot reach each other, and for one of them to
	// complete a login step anyway.
	partTime = 2 * time.Second
	// pageTime is how long a user waits for the response to a page while a member crashes.
	pageTime = time.Second
)

// TestOpenFirstPagesSurviveMemberRestart restarts a member at the same address while users have first pages open. Half of the
// users submit their page while the other two members cannot reach each other. They then submit a different answer
// at the member that missed the first one, which must not accept it. The other users submit just after another
// member has crashed, and must get a response within pageTime.
func TestOpenFirstPagesSurviveMemberRestart(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster of whole members")
	eachSeed(t, 1, func(t *testing.T, seed uint64, dir string) {
		synctest.Test(t, func(t *testing.T) { answerPages(t, seed, dir) })
	})
}

// page is a login page that a user has open. It asks for a text, which the next page shows.
type page struct {
	wire.Step
	taken string // the text that was acknowledged
}

func answerPages(t *testing.T, seed uint64, dir string) {
	draw := rand.New(rand.NewPCG(seed, 1)) //nolint:gosec // faults, not secrets
	network := simnet.New(seed, simnet.Options{Latency: 200 * time.Microsecond, Jitter: 300 * time.Microsecond})
	c := newCluster(t, network, 3, dir)
	defer c.stopAll()
	c.startAll()
	load, err := load.New(load.Config{BaseURLs: c.baseURLs(), Operator: c.operatorToken(), Dial: c.dial, Seed: seed, Users: 1})
	must(t, err)
	must(t, load.Prepare(t.Context())) // stores the load's journeys
	g := newLoginDriver(t, c, daemon.Demo{})
	whole, cancel := context.WithTimeout(t.Context(), formTime)
	defer cancel()
	if !c.waitHealthy(whole) {
		t.Fatal("the cluster did not become healthy")
	}
	order := draw.Perm(3)
	knows, ignorant, restarted := order[0], order[1], order[2]
	pages := make([]*page, openPages)
	for i := range pages {
		reply, err := g.clients[knows].Start(t.Context(), client.Journey{Tree: "chaos-steps"})
		must(t, err)
		pages[i] = &page{Step: *reply.Step}
	}
	answered, open := pages[:openPages/2], pages[openPages/2:]

	network.Cut(c.members[knows].name, c.members[ignorant].name)
	for _, p := range answered {
		if shown, err := p.answer(t.Context(), g.clients[knows], "first", partTime); err == nil {
			p.taken = shown
		}
	}
	c.members[restarted].crash()
	ended := make(chan error, 1)
	go func() { ended <- c.members[restarted].restart() }()
	for until := time.Now().Add(2 * partTime); time.Now().Before(until); time.Sleep(50 * time.Millisecond) {
		each(answered, func(p *page) {
			shown, err := p.answer(t.Context(), g.clients[ignorant], "second", pageTime)
			if err == nil && p.taken != "" && shown != p.taken {
				t.Errorf("seed %d: a page was answered with %q, and then with %q", seed, p.taken, shown)
			}
		})
	}
	must(t, <-ended)
	network.Heal()
	healed, cancel := context.WithTimeout(t.Context(), healTime)
	defer cancel()
	if !c.waitHealthy(healed) {
		t.Fatalf("seed %d: the cluster did not recover", seed)
	}

	c.members[knows].crash()
	each(open, func(p *page) {
		begun := time.Now()
		for at := ignorant; ; at = ignorant + restarted - at {
			_, err := p.answer(t.Context(), g.clients[at], "late", pageTime)
			if took := time.Since(begun); err == nil && took <= pageTime {
				return
			} else if took > pageTime {
				t.Errorf("seed %d: submitting a page took %v after a member crashed, longer than pageTime: %v", seed, took, err)
				return
			}
			time.Sleep(10 * time.Millisecond)
		}
	})
}

// each calls do for all pages concurrently.
func each(pages []*page, do func(*page)) {
	var work sync.WaitGroup
	for _, p := range pages {
		work.Go(func() { do(p) })
	}
	work.Wait()
}

// answer submits a text, and returns the text that the next page shows.
func (p *page) answer(ctx context.Context, at *client.Client, text string, patience time.Duration) (shown string, err error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	step := p.Step
	step.Callbacks = slices.Clone(step.Callbacks)
	step.Callbacks[0].Input = slices.Clone(step.Callbacks[0].Input)
	step.Callbacks[0].Input[0].Value = text
	reply, err := at.Next(ctx, "/", step)
	switch {
	case err != nil:
		return "", err
	case reply.Step == nil:
		return "", errors.New("not another page")
	}
	return fmt.Sprint(reply.Step.Callbacks[0].Input[0].Value), nil
}
