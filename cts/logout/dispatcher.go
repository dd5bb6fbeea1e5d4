package logout

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"sync/atomic"
	"time"

	"sojourn/cts/token"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

const (
	// defaultQueueLimit is the number of notifications that may be pending for one client.
	defaultQueueLimit = 10_000
	// failureRetention is how long operators can list an abandoned notification.
	failureRetention = 7 * 24 * time.Hour
	// finishedRetention is how long the ID of a finished notification stays in use, so that another
	// cluster member that ends the same session a moment later cannot queue the notification again.
	finishedRetention = time.Minute
	// maxErrorBytes limits the stored description of a failure, which can quote the application.
	maxErrorBytes = 400
)

// Outcome is the result of an attempt to deliver a notification.
type Outcome string

// The outcomes of an attempt.
const (
	Delivered Outcome = "delivered"
	Retrying  Outcome = "retrying"
	Abandoned Outcome = "abandoned"
)

// Attempt is the result of one attempt to deliver a logout notification.
type Attempt struct {
	Notification
	Outcome Outcome
	// Status is the application's HTTP status, or 0 if there was no response.
	Status int
}

// DispatcherConfig holds the dependencies of a Dispatcher. All fields except QueueLimit are required.
type DispatcherConfig struct {
	// IsLeader reports whether this member is the raft leader. Call Dispatcher.Restart when that changes.
	IsLeader func() bool
	// Send makes one attempt to deliver a logout token, and returns the application's HTTP status. An
	// *unavailable.Error means that this member cannot create the logout token at the moment, and does
	// not count as an attempt.
	Send func(context.Context, *realm.Client, Notification) (status int, err error)
	// OnAttempt is called for each attempt, and for each notification that exceeds QueueLimit.
	OnAttempt func(Attempt)
	// QueueLimit is the number of notifications that may be pending for one client. Further ones are
	// abandoned. The default is 10,000.
	QueueLimit int
}

// Dispatcher delivers the stored notifications while this member is the leader.
type Dispatcher struct {
	service *Service
	config  DispatcherConfig
	restart chan struct{}
	queue   atomic.Pointer[queue] // nil unless this member is delivering

	delivered, retried, abandoned atomic.Int64
}

// NewDispatcher returns a Dispatcher for the notifications that s queues. Call Run to start it.
func (s *Service) NewDispatcher(config DispatcherConfig) *Dispatcher {
	config.QueueLimit = cmp.Or(config.QueueLimit, defaultQueueLimit)
	return &Dispatcher{service: s, config: config, restart: make(chan struct{}, 1)}
}

// Restart makes the Dispatcher check whether this member is the leader, and read the notifications from
// the store again. Call it when the leader changes or the store's data is replaced. It does not block.
func (d *Dispatcher) Restart() {
	select {
	case d.restart <- struct{}{}:
	default:
	}
}

// Add schedules a notification that has just been stored. It does not block.
func (d *Dispatcher) Add(t token.Token) {
	if q := d.queue.Load(); q != nil {
		d.schedule(q, t)
	}
}

// Run delivers notifications whenever this member is the leader, until ctx is done.
func (d *Dispatcher) Run(ctx context.Context) {
	for ctx.Err() == nil {
		termCtx, cancel := context.WithCancel(ctx)
		go func() {
			defer cancel()
			select {
			case <-d.restart:
			case <-termCtx.Done():
			}
		}()
		if d.config.IsLeader() {
			d.lead(termCtx)
		}
		<-termCtx.Done()
	}
}

// lead delivers the stored notifications and those that Add receives, until ctx is done.
func (d *Dispatcher) lead(ctx context.Context) {
	q := newQueue(d.config.QueueLimit, func(j *job) (time.Duration, bool) { return d.process(ctx, j) })
	d.queue.Store(q) // before the scan, so that no notification is missed in between
	retryUntilDone(ctx, func() error {
		stored, err := d.service.config.Store.ListTokens(ctx, token.PendingLogout, nil, math.MaxInt)
		for _, t := range stored {
			d.schedule(q, t)
		}
		return err
	})
	<-ctx.Done()
	d.queue.Store(nil)
	q.close()
}

func (d *Dispatcher) schedule(q *queue, t token.Token) {
	if j := (&job{id: t.ID, seq: t.Seq}); decode(t.Body, &j.Notification) {
		q.add(j, min(j.NextAttempt.Sub(d.service.config.Now()), maxRetryDelay))
	}
}

// process makes one attempt to deliver a logout notification, and stores its outcome. If retry is true,
// the next attempt is due after delay.
func (d *Dispatcher) process(ctx context.Context, j *job) (delay time.Duration, retry bool) {
	if ctx.Err() != nil { // this member is no longer the leader, and its queue is about to close
		return storeRetryDelay, true
	}
	if j.overLimit {
		j.Error = fmt.Sprintf("the client already has %d pending notifications", d.config.QueueLimit)
		d.abandon(ctx, j, 0)
		return 0, false
	}
	clients, err := d.service.config.Clients(ctx, j.Realm)
	if err != nil {
		return storeRetryDelay, true
	}
	client := j.findClient(clients)
	if client == nil { // an administrator has removed or disabled the client or its URI
		d.finish(ctx, j)
		return 0, false
	}
	status, err := d.config.Send(ctx, client, j.Notification)
	if _, isOutage := errors.AsType[*unavailable.Error](err); isOutage || err != nil && ctx.Err() != nil {
		return storeRetryDelay, true
	}
	if err == nil && isAccepted(status) {
		d.report(&d.delivered, Attempt{j.Notification, Delivered, status})
		d.finish(ctx, j)
		return 0, false
	}
	j.Attempts, j.Error = j.Attempts+1, describeFailure(status, err)
	if delay, retry = retryDelay(j.Attempts, status); !retry {
		d.abandon(ctx, j, status)
		return 0, false
	}
	j.NextAttempt = d.service.config.Now().Add(delay).UTC()
	d.report(&d.retried, Attempt{j.Notification, Retrying, status})
	return delay, d.update(ctx, j, encode(&j.Notification), pendingLifetime)
}

func describeFailure(status int, err error) string {
	switch {
	case err != nil:
		text := err.Error()
		return strings.ToValidUTF8(text[:min(len(text), maxErrorBytes)], "")
	case status >= 300 && status < 400:
		return fmt.Sprintf("the application responded with status %d, and redirects are not followed", status)
	}
	return fmt.Sprintf("the application responded with status %d", status)
}

func (d *Dispatcher) report(counter *atomic.Int64, a Attempt) {
	counter.Add(1)
	d.config.OnAttempt(a)
}

// abandon replaces a pending notification with a record of its failure.
func (d *Dispatcher) abandon(ctx context.Context, j *job, status int) {
	j.NextAttempt = time.Time{}
	d.report(&d.abandoned, Attempt{j.Notification, Abandoned, status})
	put := token.Put{Kind: token.FailedLogout, ID: failedID(&j.Notification, j.id), Expires: d.service.config.Now().Add(failureRetention).UTC(), Body: encode(&j.Notification)}
	if retryUntilDone(ctx, func() error { return d.service.putAll(ctx, []token.Put{put}) }) {
		d.finish(ctx, j)
	}
}

func (d *Dispatcher) finish(ctx context.Context, j *job) { d.update(ctx, j, nil, finishedRetention) }

// update replaces the stored body of a notification, and reports whether the notification is still
// pending. An earlier leader may have finished it.
func (d *Dispatcher) update(ctx context.Context, j *job, body token.Body, lifetime time.Duration) (isPending bool) {
	put := token.Put{Kind: token.PendingLogout, ID: j.id, Expires: d.service.config.Now().Add(lifetime).UTC(), Body: body}
	retryUntilDone(ctx, func() error {
		for {
			put.Seq = j.seq
			stored, swapped, err := d.service.config.Store.PutToken(ctx, put)
			if errors.Is(err, token.ErrNotFound) {
				return nil
			} else if err != nil {
				return err
			}
			if j.seq = stored.Seq; swapped || len(stored.Body) == 0 {
				isPending = len(stored.Body) > 0
				return nil
			}
		}
	})
	return isPending
}

// Metrics counts the outcomes of this member's attempts to deliver logout notifications since it
// started.
type Metrics struct {
	Delivered, Retried, Abandoned int64
	// Pending is the number of queued notifications. It is 0 unless this member is the leader.
	Pending int
}

// Metrics returns the current counts.
func (d *Dispatcher) Metrics() Metrics {
	m := Metrics{Delivered: d.delivered.Load(), Retried: d.retried.Load(), Abandoned: d.abandoned.Load()}
	if q := d.queue.Load(); q != nil {
		m.Pending = q.len()
	}
	return m
}
