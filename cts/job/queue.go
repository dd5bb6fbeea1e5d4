package job

import (
	"context"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"sojourn/cts/token"
	"sojourn/internal/keyring"
	"sojourn/internal/ratelimit"
	"sojourn/internal/telemetry"
	"sojourn/internal/unavailable"
)

// Store is the part of the replicated store that holds the jobs.
type Store interface {
	// Token returns a stored token once this member has applied the raft log up to index.
	Token(ctx context.Context, kind token.Kind, id token.ID, index uint64) (token.Token, error)
	// PutToken creates or replaces a token by compare-and-set, and returns the one that is now stored.
	PutToken(ctx context.Context, put token.Put) (current token.Token, swapped bool, err error)
	// ListTokens returns up to limit tokens whose IDs start with prefix, from this member's copy.
	ListTokens(ctx context.Context, kind token.Kind, prefix []byte, limit int) ([]token.Token, error)
}

// Config holds the dependencies of a Queue. All fields are required.
type Config struct {
	Store    Store
	Handlers map[Kind]Handler
	// Keys are AES keys. The first encrypts new payloads, and all of them decrypt.
	Keys [][]byte
	// Self identifies this member, also after a restart. LiveMembers returns such IDs.
	Self        string
	LiveMembers func() []string
	// IsLeader reports whether this member is the raft leader. Call Queue.Reassign when that changes.
	IsLeader func() bool
	// AnyLeaderRunsJobs reports whether no member of release 0.4.0 can be the leader.
	AnyLeaderRunsJobs func() bool
	Now               func() time.Time
	Rand              io.Reader
	Log               *slog.Logger
}

// Queue stores jobs and runs them. It is safe for concurrent use.
type Queue struct {
	config   Config
	keys     keyring.Ring
	idKey    []byte
	formats  map[token.Kind]Format
	counters map[Kind]*counters
	failures *ratelimit.Limiter[laneKey] // the failed jobs that are kept

	reload     chan struct{}
	reassign   chan struct{}
	scheduler  atomic.Pointer[scheduler] // nil unless Run is running
	failureLog telemetry.LogMinutely

	mu      sync.Mutex
	changed chan struct{} // closed at the next change of a job; nil if nobody waits
}

// maxCountedLanes is the number of lanes whose failed jobs are counted separately.
const maxCountedLanes = 1024

// New returns a Queue. Call Run to start it, and pass every stored job token to Observe.
func New(c Config) (*Queue, error) {
	keys, err := keyring.New(c.Keys)
	if err != nil {
		return nil, fmt.Errorf("job: %w", err)
	}
	idKey, err := hkdf.Expand(sha256.New, c.Keys[0], "job ID", sha256.Size)
	if err != nil {
		return nil, err
	}
	q := &Queue{
		config:   c,
		keys:     keys,
		idKey:    idKey,
		formats:  map[token.Kind]Format{token.Job: standardFormat{}},
		counters: map[Kind]*counters{},
		failures: ratelimit.New[laneKey](maxCountedLanes, ratelimit.Refill{Attempts: math.MaxInt32, Interval: FailureRetention}),
		reload:   make(chan struct{}, 1),
		reassign: make(chan struct{}, 1),
	}
	for kind, h := range c.Handlers {
		q.counters[kind] = &counters{}
		if h.Format != nil {
			for _, tokenKind := range h.Format.Kinds() {
				q.formats[tokenKind] = h.Format
			}
		}
	}
	return q, nil
}

// ErrTooLarge means that a job's payload exceeds MaxPayloadBytes.
var ErrTooLarge = fmt.Errorf("the job is larger than %d KiB", MaxPayloadBytes>>10)

// Prepare returns the write that queues j, so that a transaction can commit it with the change that
// causes the job. It does no I/O. The write has the job's ID, and losing its compare-and-set means that
// the job is a duplicate.
func (q *Queue) Prepare(j Job) (token.Put, error) {
	h, isKnown := q.config.Handlers[j.Kind]
	if !isKnown {
		return token.Put{}, fmt.Errorf("queue a job: the kind %q has no handler", j.Kind)
	}
	if len(j.Payload) > MaxPayloadBytes {
		return token.Put{}, ErrTooLarge
	}
	if j.ID == (token.ID{}) {
		if _, err := io.ReadFull(q.config.Rand, j.ID[:]); err != nil {
			return token.Put{}, fmt.Errorf("generate the ID of a job: %w", err)
		}
	}
	j.State = Pending
	j.Created = q.config.Now().UTC()
	if h.Format != nil {
		return h.Format.Encode(j, j.Created), nil
	}
	j.Destination = shorten(j.Destination)
	j.Subject = shorten(j.Subject)
	j.Payload = q.keys.Encrypt(j.Payload, associatedData(j))
	j.origin = q.config.Self
	return standardFormat{}.Encode(j, j.Created), nil
}

// IDOf derives a job's ID from content that holds a secret. It is a keyed hash, because operators see IDs
// and could otherwise try out every value of a short code.
func (q *Queue) IDOf(content []byte) token.ID {
	mac := hmac.New(sha256.New, q.idKey)
	mac.Write(content)
	return token.ID(mac.Sum(nil))
}

// shorten limits a text that is stored with a job, and that may quote another server or a user.
func shorten(text string) string {
	const maxBytes = 400
	return strings.ToValidUTF8(text[:min(len(text), maxBytes)], "")
}

// Enqueue queues j, and returns once it is replicated.
func (q *Queue) Enqueue(ctx context.Context, j Job) error {
	put, err := q.Prepare(j)
	if err == nil {
		_, _, err = q.config.Store.PutToken(ctx, put)
	}
	return err
}

// EnqueueWithRetry is like Enqueue, but waits until ctx is done for a store that is unavailable.
func (q *Queue) EnqueueWithRetry(ctx context.Context, j Job) error {
	put, err := q.Prepare(j)
	if err != nil {
		return err
	}
	RetryUntilDone(ctx, func() error {
		_, _, err = q.config.Store.PutToken(ctx, put)
		return err
	})
	return err
}

// Await waits until the job with the given ID is no longer pending, and returns a *FailedError if it has
// failed. An unknown job counts as done. Afterward, this member has applied the job's writes. If ctx ends
// first, the error is an *unavailable.Error, and the job continues.
func (q *Queue) Await(ctx context.Context, id token.ID) error {
	for {
		changed := q.nextChange()
		var retry <-chan time.Time
		t, err := q.config.Store.Token(ctx, token.Job, id, 0)
		j, _ := standardFormat{}.Decode(t)
		switch {
		case isUnavailable(err):
			retry = time.After(storeRetryDelay)
		case errors.Is(err, token.ErrNotFound), err == nil && len(t.Body) == 0:
			return nil
		case err != nil:
			return unavailable.FromContextError(err)
		case j.State == Failed:
			return &FailedError{Reason: j.Error}
		}
		select {
		case <-changed:
		case <-retry:
		case <-ctx.Done():
			return unavailable.FromContextError(ctx.Err())
		}
	}
}

func (q *Queue) nextChange() <-chan struct{} {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.changed == nil {
		q.changed = make(chan struct{})
	}
	return q.changed
}

func (q *Queue) announceChange() {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.changed != nil {
		close(q.changed)
		q.changed = nil
	}
}

type counters struct{ done, retried, failed, overLimit atomic.Int64 }

// Metrics counts the outcomes of this member's attempts at one kind of job since it started.
type Metrics struct {
	Done, Retried, Failed int64
	// OverLimit counts those failed jobs that found their lane full.
	OverLimit int64
	// Pending is the number of jobs that this member has to run.
	Pending int
}

// Metrics returns the current counts of every kind of job.
func (q *Queue) Metrics() map[Kind]Metrics {
	var pending map[Kind]int
	if s := q.scheduler.Load(); s != nil {
		pending = s.countAssigned()
	}
	all := map[Kind]Metrics{}
	for kind, c := range q.counters {
		all[kind] = Metrics{Done: c.done.Load(), Retried: c.retried.Load(), Failed: c.failed.Load(), OverLimit: c.overLimit.Load(), Pending: pending[kind]}
	}
	return all
}
