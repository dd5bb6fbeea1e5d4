package daemon

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"sojourn/cluster/placement"
	"sojourn/cts/job"
	"sojourn/cts/session"
	"sojourn/cts/sessions"
	"sojourn/cts/token"
	"sojourn/http/outbound"
)

const (
	// maxWebhookEventAge is the age above which a member ignores an ended session. Such an event reaches
	// a member that is catching up, and the other members have queued its calls.
	maxWebhookEventAge = time.Minute
	// maxWebhookWrites limits the webhook calls that a member is storing at once.
	maxWebhookWrites = 64
)

// webhookCall is the payload of a job that calls a logout webhook.
type webhookCall struct {
	Webhook string            `json:"webhook"`
	Values  map[string]string `json:"values"`
}

func (d *Daemon) webhookHandler() job.Handler {
	return job.Handler{Run: d.callWebhook, MaxAttempts: 3, Limit: 4096, Workers: 4}
}

func (d *Daemon) callWebhook(ctx context.Context, j job.Job) error {
	var call webhookCall
	if json.Unmarshal(j.Payload, &call) != nil {
		return job.Permanent(errors.New("the stored webhook call is malformed"))
	}
	err := d.webhooks.Call(ctx, j.Realm, call.Webhook, call.Values)
	if outbound.IsPermanent(err) {
		return job.Permanent(err)
	}
	return err
}

// followWebhookEvents queues the webhook calls for the server-side sessions that end, until ctx is
// canceled. Every member does so, so that a call survives the failure of any of them. A leader of release
// 0.4.0 makes the calls itself, so only the leader queues them while there can be such a leader.
func (d *Daemon) followWebhookEvents(ctx context.Context, listener *sessions.Listener) {
	var group errgroup.Group
	group.SetLimit(maxWebhookWrites)
	defer group.Wait() //nolint:errcheck // the goroutines return no errors
	for {
		change, err := listener.Next(ctx)
		if err != nil && !errors.Is(err, sessions.ErrMissed) { // auditSessionEvents logs missed events
			return
		}
		e := change.Event
		if e.Kind != session.EventEnded || len(e.Session.Webhooks()) == 0 || d.clock.Now().Sub(e.At) > maxWebhookEventAge {
			continue
		}
		if e.Local || d.store.Supports(placement.FeatureJobs) {
			group.Go(func() error {
				d.forEachWebhookJob(e.Session, e.Reason, func(j job.Job) error { return d.jobs.EnqueueWithRetry(ctx, j) })
				return nil
			})
		}
	}
}

// prepareWebhooks implements sessions.Config.PrepareWebhooks.
func (d *Daemon) prepareWebhooks(sess session.Session, reason session.EndReason) (puts []token.Put) {
	d.forEachWebhookJob(sess, reason, func(j job.Job) error {
		put, err := d.jobs.Prepare(j)
		if err == nil {
			puts = append(puts, put)
		}
		return err
	})
	return puts
}

// forEachWebhookJob calls queue with the job for each logout webhook of a session, and logs its errors.
// The job's ID is the same on every member and for every reason, so that a session causes one call.
func (d *Daemon) forEachWebhookJob(sess session.Session, reason session.EndReason, queue func(job.Job) error) {
	for _, name := range sess.Webhooks() {
		id := sha256.Sum256(fmt.Appendf(nil, "logout webhook %x %s", sess.ID[:], name))
		j := job.Job{
			ID:          token.ID(id[:len(token.ID{})]),
			Kind:        outbound.LogoutJobKind,
			Realm:       sess.Principal.Realm,
			Destination: "logout webhook " + name + " in " + string(sess.Principal.Realm),
			Subject:     sess.Principal.Username,
		}
		var err error
		if j.Payload, err = json.Marshal(webhookCall{Webhook: name, Values: outbound.LogoutValues(sess, reason)}); err == nil {
			err = queue(j)
		}
		if err != nil {
			d.config.componentLog("webhooks").Warn("cannot queue the call of a logout webhook", "realm", j.Realm, "webhook", name, "err", err)
		}
	}
}
