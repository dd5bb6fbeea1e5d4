// Package outbox sends emails and SMS messages through the replicated job queue.
//
// outbox.go queues the messages of journeys, which anyone can trigger. deliver.go holds the policy of each
// kind of message, and makes the attempts.
package outbox

import (
	"context"
	"encoding/json"
	"log/slog"
	"sync"
	"time"

	"sojourn/cts/job"
	"sojourn/internal/mail"
	"sojourn/internal/ratelimit"
	"sojourn/internal/realm"
	"sojourn/internal/telemetry"
	"sojourn/internal/unavailable"
)

// Transport delivers messages.
type Transport interface {
	// Route names the server or webhook that delivers m, or returns a *mail.PermanentError if there is
	// none. The result does not depend on the recipient.
	Route(m mail.Message) (destination string, err error)
	// Deliver makes one attempt. Its errors include those of package mail.
	Deliver(ctx context.Context, m mail.Message) error
}

// Config holds the dependencies of an Outbox. All fields except Print are required.
type Config struct {
	Jobs      *job.Queue
	Transport Transport
	// Compose returns the email of a job of the kind Notification or Invitation.
	Compose func(context.Context, job.Job) (mail.Message, error)
	// Print, if set, receives the messages for which there is no server. It is meant for development.
	Print func(mail.Message) error
	// OnResult is called when a message has been sent or dropped. It must not block.
	OnResult func(Result)
	// MemberCount returns the number of cluster members, among which the hourly limit is divided.
	MemberCount func() int
	Now         func() time.Time
	Log         *slog.Logger
}

// Result is what has become of the message of a job, whose subject is the user.
type Result struct {
	Job job.Job
	// To is the recipient of a message that was sent. Otherwise Failure gives the reason.
	To        string
	Failure   string
	WillRetry bool
}

const (
	// maxPerRecipientHourly is how many messages of journeys one recipient gets in the hour that begins
	// with the first one. Further ones are dropped silently. Logins are spread randomly across members,
	// so each member enforces an equal share of the limit, but at least minPerMemberHourly. Notifications
	// and invitations have the same limit, but are counted separately. See also journeyBudget.
	maxPerRecipientHourly = 18
	minPerMemberHourly    = 5
	maxRecipients         = 1 << 16 // recipients that a rate limiter counts separately

	// maxLifetime limits the retries of a message from a journey.
	maxLifetime = time.Hour
	// storeTimeout limits how long a member tries to store a message, and shutdownGrace how long Close
	// waits for that.
	storeTimeout  = time.Minute
	shutdownGrace = 2 * time.Second

	// terminal is the destination of the messages that go to Config.Print.
	terminal = "terminal"
)

// Outbox queues and delivers messages. It is safe for concurrent use.
type Outbox struct {
	config         Config
	journeyBudget  journeyBudget
	accountLimiter *ratelimit.Limiter[string]
	minutely       telemetry.LogMinutely

	stopped context.Context // canceled shutdownGrace after Close was called
	stop    context.CancelFunc
	writers sync.WaitGroup

	mu       sync.Mutex
	closed   bool
	unstored int // messages that Send has accepted and that are not yet replicated
}

// New returns an Outbox. Call Close to stop it.
func New(c Config) *Outbox {
	refill := ratelimit.Refill{Attempts: maxPerRecipientHourly, Interval: time.Hour}
	o := &Outbox{config: c, journeyBudget: newJourneyBudget(refill), accountLimiter: ratelimit.New[string](maxRecipients, refill)}
	o.stopped, o.stop = context.WithCancel(context.Background())
	return o
}

// Route names the destination of m, or returns a *mail.PermanentError if there is none.
func (o *Outbox) Route(m mail.Message) (string, error) {
	destination, err := o.config.Transport.Route(m)
	if err != nil && o.config.Print != nil {
		return terminal, nil
	}
	return destination, err
}

// Send queues a journey's message. It returns an *unavailable.Error if the queue is full or closed, and a
// *mail.PermanentError if there is no server for it. It silently drops a message without a recipient, a
// duplicate, and one whose recipient has reached the hourly limit.
//
// Neither the result nor its timing may reveal whether an account has an address. Errors therefore do not
// depend on the recipient, and the message is replicated only after Send has returned.
func (o *Outbox) Send(m mail.Message) error {
	destination, err := o.Route(m)
	if err != nil {
		return err
	}
	if destination == terminal && m.To != "" {
		return o.config.Print(m)
	}
	j := job.Job{Kind: JourneyEmail, Realm: realm.Name(m.Realm), Destination: destination, Subject: m.User, Expires: o.config.Now().Add(maxLifetime).UTC()}
	if m.Lifetime > 0 {
		j.Kind = LoginMessage
		j.Expires = o.config.Now().Add(min(m.Lifetime, maxLifetime)).UTC()
		if m.Account != "" {
			j.Kind = UserMessage
		}
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	switch {
	case o.closed:
		return &unavailable.Error{Reason: "this member is shutting down", RetryAfter: time.Second}
	case o.unstored+o.config.Jobs.CountPending(j.Kind, destination) >= maxPendingOfJourneys:
		return &unavailable.Error{Reason: "the email queue is full", RetryAfter: 5 * time.Second}
	case m.To == "":
		return nil
	}
	limit := max(maxPerRecipientHourly/max(o.config.MemberCount(), 1), minPerMemberHourly)
	if !o.journeyBudget.spend(m, limit, time.Now()) {
		if o.minutely.ShouldLog("limit") {
			o.config.Log.Warn("email rate limit reached for a recipient: further emails are blocked for up to an hour", "mails", limit)
		}
		o.config.OnResult(Result{Job: j, Failure: "the recipient has reached the hourly limit"})
		return nil
	}
	o.unstored++
	o.writers.Go(func() {
		if err := o.store(j, m); err != nil && o.minutely.ShouldLog("store") {
			o.config.Log.Error("cannot send email: it could not be queued", "realm", m.Realm, "err", err)
		}
		o.mu.Lock()
		defer o.mu.Unlock()
		o.unstored--
	})
	return nil
}

// store queues j with the payload m, and waits for an election if necessary. The job's ID covers the
// content, so that a repeated step sends nothing, unless it has generated another code.
func (o *Outbox) store(j job.Job, m mail.Message) error {
	var err error
	if j.Payload, err = json.Marshal(m); err != nil {
		return err
	}
	j.ID = o.config.Jobs.IDOf(j.Payload)
	ctx, cancel := context.WithTimeout(o.stopped, storeTimeout)
	defer cancel()
	return o.config.Jobs.EnqueueWithRetry(ctx, j)
}

// Close stops accepting messages, and waits up to shutdownGrace until the accepted ones are replicated.
func (o *Outbox) Close() {
	o.mu.Lock()
	o.closed = true
	o.mu.Unlock()
	defer o.stop()
	defer time.AfterFunc(shutdownGrace, o.stop).Stop()
	o.writers.Wait()
}

// Metrics counts the messages that this member has to send, and those that it has sent or abandoned
// since it started.
type Metrics struct{ Waiting, Sent, Failed int64 }

// Metrics returns the current counts.
func (o *Outbox) Metrics() Metrics {
	o.mu.Lock()
	total := Metrics{Waiting: int64(o.unstored)}
	o.mu.Unlock()
	byKind := o.config.Jobs.Metrics()
	for _, kind := range []job.Kind{UserMessage, LoginMessage, JourneyEmail, Notification, Invitation} {
		total.Waiting += int64(byKind[kind].Pending)
		total.Sent += byKind[kind].Done
		total.Failed += byKind[kind].Failed
	}
	return total
}
