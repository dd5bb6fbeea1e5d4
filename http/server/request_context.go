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

// requestContext is a request's context: with its transaction id, and with a
// deadline whose timer is only started when somebody waits for it. Most
// requests are answered before anybody does.
type requestContext struct {
	context.Context // net/http's; it ends when the client leaves
	door            *frontDoor
	exchange        *exchange
	txid            string
	deadline        time.Time // zero is none

	once   sync.Once
	timed  context.Context // set by once
	cancel context.CancelFunc
}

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

func (c *requestContext) withTimer() context.Context {
	c.once.Do(func() {
		c.timed, c.cancel = c.Context, func() {}
		if !c.deadline.IsZero() {
			c.timed, c.cancel = context.WithDeadline(c.Context, c.deadline)
		}
	})
	return c.timed
}

// end releases the timer, if there is one. A context that never had one ends
// with net/http's, as soon as its handler has returned.
func (c *requestContext) end() {
	c.once.Do(func() { c.timed, c.cancel = c.Context, func() {} })
	c.cancel()
}

// transactionHeader carries a transaction id, as AM names it; transactionKey is the
// name under which net/http has it.
const (
	transactionHeader = "X-ForgeRock-TransactionId"
	transactionKey    = "X-Forgerock-Transactionid"
)

// maxTransactionID bounds an id that a client may give, in bytes.
const maxTransactionID = 128

// TransactionID is the id of the request that ctx belongs to, empty outside
// one. It ties log records of one request together and is no secret.
func TransactionID(ctx context.Context) string {
	c, ok := ctx.Value(requestKey{}).(*requestContext)
	if !ok {
		return ""
	}
	return c.txid
}

// transactionIDs makes ids: unique across processes by a random prefix, within
// one by a number.
type transactionIDs struct {
	prefix string
	last   atomic.Uint64
}

func newTransactionIDs() (*transactionIDs, error) {
	var random [8]byte
	if _, err := rand.Read(random[:]); err != nil {
		return nil, fmt.Errorf("transaction ids: %w", err)
	}
	return &transactionIDs{prefix: hex.EncodeToString(random[:]) + "-"}, nil
}

func (t *transactionIDs) of(r *http.Request, trust func(context.Context) bool) string {
	if given := r.Header[transactionKey]; trust != nil && len(given) > 0 && sound(given[0]) && trust(r.Context()) {
		return given[0]
	}
	return t.prefix + strconv.FormatUint(t.last.Add(1), 10)
}

// sound reports whether an id may stand in a log: printable ASCII without
// spaces, of bounded length.
func sound(id string) bool {
	if id == "" || len(id) > maxTransactionID {
		return false
	}
	for i := range len(id) {
		if id[i] <= ' ' || id[i] >= 0x7f {
			return false
		}
	}
	return true
}
