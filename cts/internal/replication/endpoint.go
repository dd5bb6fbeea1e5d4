package replication

import (
	"context"
	"errors"
	"sync"
	"time"

	"sojourn/cluster/placement"
	"sojourn/cts/record"
)

// ErrAnswer says that another member's answer was not understood.
var ErrAnswer = errors.New("cannot decode the response")

// Endpoint is one store's end of all calls. Its Network may be used directly.
type Endpoint struct {
	Network
	// Self is this store.
	Self string
	// Life ends when the store waits for no other any more.
	Life context.Context //nolint:containedctx // lives as long as the store

	slow  time.Duration
	clock func() time.Duration
	known acquaintances

	mu      sync.Mutex
	over    bool
	running sync.WaitGroup
}

// NewEndpoint returns the endpoint of a store. slow multiplies its timings, and clock is the one
// that leases are measured by.
func NewEndpoint(life context.Context, n Network, self string, slow int, clock func() time.Duration) *Endpoint {
	e := &Endpoint{
		Network: n, Self: self, Life: life, slow: time.Duration(slow), clock: clock,
		known: acquaintances{protocols: map[string]int{}, seen: map[string]time.Duration{}, began: clock()},
	}
	e.known.oldest.Store(placement.Protocol)
	return e
}

// Slow is how long d is on this machine.
func (e *Endpoint) Slow(d time.Duration) time.Duration { return d * e.slow }

// Ask sends a request to a member and returns its answer. A Failure is an error.
func (e *Endpoint) Ask(ctx context.Context, store string, r record.Message, timeout time.Duration) (record.Message, error) {
	body, err := record.AppendMessage(nil, r)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	body, err = e.Call(ctx, store, body)
	if err != nil {
		return nil, err
	}
	answer, err := record.DecodeMessage(body)
	if err != nil {
		return nil, ErrAnswer
	}
	if f, ok := answer.(*record.Failure); ok {
		return nil, record.ErrorOf(f)
	}
	return answer, nil
}

// Serve has other members' requests answered; from is the process that asks.
func (e *Endpoint) Serve(respond func(ctx context.Context, from string, r record.Message) (record.Message, error)) {
	e.Handle(func(ctx context.Context, from string, body []byte) ([]byte, error) {
		if !e.enter() {
			return record.AppendMessage(nil, record.FailureOf(record.Elsewhere("closing")))
		}
		defer e.running.Done()
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		defer context.AfterFunc(e.Life, cancel)() //nolint:contextcheck // ctx is the caller's; Close ends it as well
		request, err := record.DecodeMessage(body)
		if err != nil {
			return record.AppendMessage(nil, &record.Failure{Code: record.CodeProtocol, Text: err.Error()})
		}
		answer, err := respond(ctx, from, request)
		if err != nil {
			answer = record.FailureOf(err)
		}
		return record.AppendMessage(nil, answer)
	})
}

// Go runs call beside its caller, until which End waits. After End it does nothing.
func (e *Endpoint) Go(call func()) {
	if e.enter() {
		go func() {
			defer e.running.Done()
			call()
		}()
	}
}

// enter is false when nothing begins any more.
func (e *Endpoint) enter() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	if !e.over {
		e.running.Add(1)
	}
	return !e.over
}

// End takes no more requests and waits for those under way.
func (e *Endpoint) End() {
	e.mu.Lock()
	e.over = true
	e.mu.Unlock()
	e.running.Wait()
}
