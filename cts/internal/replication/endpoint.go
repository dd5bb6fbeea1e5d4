package replication

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"sojourn/cluster/placement"
	"sojourn/cts/internal/latency"
	"sojourn/cts/record"
)

// ErrBadResponse means that another member's response could not be decoded or has an unexpected
// type.
var ErrBadResponse = errors.New("cannot decode the response")

// Endpoint sends and serves RPC messages between the stores of a cluster. Callers may also use the
// embedded Network directly.
type Endpoint struct {
	Network
	// Self is this member's store ID.
	Self string
	// Ctx is canceled when the store shuts down and stops waiting for other members.
	Ctx context.Context //nolint:containedctx // the context has the lifetime of the store

	slow       time.Duration
	clock      func() time.Duration
	level      atomic.Int64 // the applied feature level
	peerInfo   peerTracker
	roundTrips roundTrips

	mu      sync.Mutex
	closed  bool
	running sync.WaitGroup
}

// NewEndpoint returns the Endpoint through which a store exchanges RPC requests with other members.
// self is this member's store ID. slow multiplies all timeouts, and clock must be the clock that
// measures read leases.
func NewEndpoint(ctx context.Context, network Network, self string, slow int, clock func() time.Duration) *Endpoint {
	e := &Endpoint{
		Network: network, Self: self, Ctx: ctx, slow: time.Duration(slow), clock: clock,
		peerInfo:   peerTracker{lastSeen: map[string]time.Duration{}, startedAt: clock()},
		roundTrips: roundTrips{windows: map[string]*latency.Window{}},
	}
	e.level.Store(placement.OldestProtocol)
	return e
}

// Scale multiplies d by the configured timing multiplier (cluster.slow).
func (e *Endpoint) Scale(d time.Duration) time.Duration { return d * e.slow }

// Request sends req to the member with the given store ID and waits for the response, for up to
// timeout plus the Allowance for that member. A record.Failure response is returned as an error.
func (e *Endpoint) Request(ctx context.Context, store string, req record.Message, timeout time.Duration) (record.Message, error) {
	body, err := record.AppendMessage(nil, req)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, timeout+e.Allowance(store))
	defer cancel()
	sentAt := e.clock()
	body, err = e.Call(ctx, store, body)
	if err != nil {
		return nil, err
	}
	if measuresRoundTrip(req) {
		e.recordRoundTrip(store, sentAt)
	}
	resp, err := record.DecodeMessage(body)
	if err != nil {
		return nil, ErrBadResponse
	}
	if f, ok := resp.(*record.Failure); ok {
		return nil, record.FailureToError(f)
	}
	return resp, nil
}

// Serve registers handler for RPC requests from other members. The handler's second argument is the
// member ID of the calling process.
func (e *Endpoint) Serve(handler func(ctx context.Context, from string, req record.Message) (record.Message, error)) {
	e.Handle(func(ctx context.Context, from string, body []byte) ([]byte, error) {
		if !e.beginTask() {
			return record.AppendMessage(nil, record.ErrorToFailure(record.NotLeader("closing")))
		}
		defer e.running.Done()
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		defer context.AfterFunc(e.Ctx, cancel)() //nolint:contextcheck // ctx comes from the caller, and closing the store must cancel it too
		request, err := record.DecodeMessage(body)
		if err != nil {
			return record.AppendMessage(nil, &record.Failure{Code: record.CodeProtocol, Text: err.Error()})
		}
		resp, err := handler(ctx, from, request)
		if err != nil {
			resp = record.ErrorToFailure(err)
		}
		return record.AppendMessage(nil, resp)
	})
}

// Go runs fn in a goroutine that Shutdown waits for. It does nothing after Shutdown.
func (e *Endpoint) Go(fn func()) {
	if e.beginTask() {
		go func() {
			defer e.running.Done()
			fn()
		}()
	}
}

// beginTask registers a request or goroutine that Shutdown must wait for. It returns false after
// Shutdown.
func (e *Endpoint) beginTask() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	if !e.closed {
		e.running.Add(1)
	}
	return !e.closed
}

// Shutdown rejects new requests, and waits for running requests and for goroutines started by Go.
func (e *Endpoint) Shutdown() {
	e.mu.Lock()
	e.closed = true
	e.mu.Unlock()
	e.running.Wait()
}
