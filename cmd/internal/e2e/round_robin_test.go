package e2e

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/http/client"
	"sojourn/http/wire"
)

// roundRobin sends each request to the next member of a cluster, like a load balancer without sticky sessions. It
// retries at the next member after a network error or a 503. Members may restart in the meantime, at the same
// addresses.
type roundRobin struct {
	clients []*client.Client
	turn    atomic.Uint32
	// answered counts final responses. refused counts attempts that ended in a network error or a 503.
	answered, refused atomic.Int64
}

func newRoundRobin(t *testing.T, members []*member) *roundRobin {
	t.Helper()
	a := &roundRobin{}
	for _, m := range members {
		a.clients = append(a.clients, m.client(t))
	}
	return a
}

// retryTimeout is how long a request is retried.
const retryTimeout = 20 * time.Second

// tryMembers calls f with each member's client in turn, until a member returns a response other than 503.
func (r *roundRobin) tryMembers(ctx context.Context, f func(ctx context.Context, c *client.Client) error) error {
	ctx, cancel := context.WithTimeout(ctx, retryTimeout)
	defer cancel()
	for {
		err := f(ctx, r.clients[int(r.turn.Add(1))%len(r.clients)])
		var said *client.Error
		if err == nil || errors.As(err, &said) && said.Status != http.StatusServiceUnavailable {
			r.answered.Add(1)
			return err
		}
		r.refused.Add(1)
		pause := time.NewTimer(20 * time.Millisecond)
		select {
		case <-pause.C:
		case <-ctx.Done():
			pause.Stop()
			return fmt.Errorf("no answer for %v: %w", retryTimeout, err)
		}
	}
}

func (r *roundRobin) start(ctx context.Context, tree string) (reply wire.Reply, err error) {
	err = r.tryMembers(ctx, func(ctx context.Context, c *client.Client) error {
		reply, err = c.Start(ctx, client.Journey{Tree: tree})
		return err
	})
	return reply, err
}

// next submits a step, with value as the first input of the first callback that has inputs.
func (r *roundRobin) next(ctx context.Context, step wire.Step, value string) (reply wire.Reply, err error) {
	for i := range step.Callbacks {
		if len(step.Callbacks[i].Input) > 0 {
			step.Callbacks[i].Input[0].Value = value
			break
		}
	}
	err = r.tryMembers(ctx, func(ctx context.Context, c *client.Client) error {
		reply, err = c.Next(ctx, "/", step)
		return err
	})
	return reply, err
}

// waitHealthy waits until m sees n live members, none of which has logins left to re-replicate. After that, it is safe
// to restart the next member. Members with a protocol version below 2 do not report pending repairs.
func (m *member) waitHealthy(t *testing.T, n int) {
	t.Helper()
	c := m.client(t)
	eventually(t, readyLimit, "all members are alive and all journeys have their replicas", func() bool {
		all, err := c.Members(t.Context())
		alive := 0
		for _, o := range all {
			if o.State == "alive" && o.Outstanding != nil && *o.Outstanding == 0 {
				alive++
			}
		}
		return err == nil && alive == n
	})
}

// restartWith restarts a stopped member with the given binary, on the same addresses and data directory.
func (m *member) restartWith(t *testing.T, binary string, cluster []*member, flags ...string) *member {
	t.Helper()
	args := []string{"--name", m.Name, "--http", m.HTTP, "--cluster", m.Cluster}
	for _, other := range cluster {
		if other.Cluster != m.Cluster {
			args = append(args, "--join", other.Cluster)
		}
	}
	p := *m.env
	p.binary = binary
	return p.start(t, append(args, flags...)...)
}
