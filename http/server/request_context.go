package server

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"net/http"
	"strconv"
	"sync"
	"sync/atomic"
	"time"
)

type requestKey struct{}

// requestContext is a request's context, with its transaction ID and deadline. The deadline's timer
// is started lazily, because most requests finish without ever using it.
type requestContext struct {
	context.Context // the context from net/http, canceled when the client disconnects
	middleware      *middleware
	exchange        *exchange
	txid            string
	deadline        time.Time // zero means no deadline

	once   sync.Once
	timed  context.Context // the context with the deadline, created lazily under once
	cancel context.CancelFunc
}

// Value returns c itself for the package's requestKey, without starting the deadline timer. Other
// keys are looked up in the underlying context.
func (c *requestContext) Value(key any) any {
	if key == (requestKey{}) {
		return c
	}
	return c.withTimer().Value(key)
}

func (c *requestContext) Deadline() (time.Time, bool) {
	return c.deadline, !c.deadline.IsZero()
}

func (c *requestContext) Done() <-chan struct{} { return c.withTimer().Done() }

func (c *requestContext) Err() error { return c.withTimer().Err() }

// withTimer returns the context that enforces the deadline, and starts its timer on first use.
func (c *requestContext) withTimer() context.Context {
	c.once.Do(func() {
		c.timed, c.cancel = c.Context, func() {}
		if !c.deadline.IsZero() {
			c.timed, c.cancel = context.WithDeadline(c.Context, c.deadline)
		}
	})
	return c.timed
}

// release stops the deadline timer, if it was started. Otherwise, the context is canceled by
// net/http when the handler returns.
func (c *requestContext) release() {
	c.once.Do(func() { c.timed, c.cancel = c.Context, func() {} })
	c.cancel()
}

// transactionHeader is PingAM's header for transaction IDs. transactionHeaderKey is its canonical
// form, for direct lookups in an http.Header.
const (
	transactionHeader    = "X-ForgeRock-TransactionId"
	transactionHeaderKey = "X-Forgerock-Transactionid"
)

// maxTransactionIDBytes limits the length of a transaction ID that a client supplies.
const maxTransactionIDBytes = 128

// TransactionID returns the ID of the request that ctx belongs to, or "" outside a request. The ID
// correlates log records and is not secret.
func TransactionID(ctx context.Context) string {
	c, ok := ctx.Value(requestKey{}).(*requestContext)
	if !ok {
		return ""
	}
	return c.txid
}

// transactionIDGenerator creates unique transaction IDs from a random per-process prefix and a
// counter.
type transactionIDGenerator struct {
	prefix string
	last   atomic.Uint64
}

// newTransactionIDGenerator returns a generator of request IDs for logs. Its IDs share a random
// prefix, so that they differ from those of other processes.
func newTransactionIDGenerator() (*transactionIDGenerator, error) {
	var random [8]byte
	if _, err := rand.Read(random[:]); err != nil {
		return nil, fmt.Errorf("transaction ids: %w", err)
	}
	return &transactionIDGenerator{prefix: hex.EncodeToString(random[:]) + "-"}, nil
}

// forRequest returns the transaction ID from the request's header if it is valid and trust allows
// it, and otherwise a new ID.
func (g *transactionIDGenerator) forRequest(r *http.Request, trust func(context.Context) bool) string {
	if values := r.Header[transactionHeaderKey]; trust != nil && len(values) > 0 && isValidTransactionID(values[0]) && trust(r.Context()) {
		return values[0]
	}
	return g.prefix + strconv.FormatUint(g.last.Add(1), 10)
}

// isValidTransactionID reports whether id is safe to log: non-empty printable ASCII without spaces,
// and at most maxTransactionIDBytes long.
func isValidTransactionID(id string) bool {
	if id == "" || len(id) > maxTransactionIDBytes {
		return false
	}
	for i := range len(id) {
		if id[i] <= ' ' || id[i] >= 0x7f {
			return false
		}
	}
	return true
}
