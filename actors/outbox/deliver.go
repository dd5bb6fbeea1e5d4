package outbox

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"sojourn/cts/job"
	"sojourn/internal/mail"
	"sojourn/internal/telemetry"
)

// The kinds of job that send a message. Each has its own bound, so that the messages of visitors can
// crowd out neither a notification nor the code of a second step.
const (
	UserMessage  job.Kind = "user-message"  // a code or link that an authenticated user is waiting for
	LoginMessage job.Kind = "login-message" // one that any visitor can request
	JourneyEmail job.Kind = "journey-email" // any other email from a journey or script
	Notification job.Kind = "security-notification"
	Invitation   job.Kind = "invitation"
)

const (
	// The limits on the pending messages of one kind for one server.
	maxPendingOfJourneys = 1024
	maxPendingOfAccounts = 10_000
	// maxUrgentOfVisitors is the number of pending messages of visitors that suggests a flood.
	maxUrgentOfVisitors = 32
	// maxAccountAttempts makes the attempts at a notification or invitation span about eight hours.
	maxAccountAttempts = 58
)

// Handlers returns the handlers for the kinds of this package. run must call Outbox.Run. onResult gets the first
// and the final failure of a message. maxPerMinute limits the messages to one server, except for codes and links.
// Zero means no limit.
func Handlers(run func(context.Context, job.Job) error, onResult func(Result), maxPerMinute int, log *slog.Logger) map[job.Kind]job.Handler {
	logFailure := newFailureLogger(log)
	onFailure := func(j job.Job, err error) {
		logFailure(j, err)
		if j.State == job.Failed || j.Attempts == 1 {
			onResult(Result{Job: j, Failure: j.Error, WillRetry: j.State == job.Pending})
		}
	}
	var interval time.Duration
	if maxPerMinute > 0 {
		interval = time.Minute / time.Duration(maxPerMinute)
	}
	ofAccounts := job.Handler{
		Run: run, OnFailure: onFailure, MaxAttempts: maxAccountAttempts, MaxDelay: 10 * time.Minute, Limit: maxPendingOfAccounts, Workers: 2, Interval: interval,
	}
	ofUsers := job.Handler{Run: run, OnFailure: onFailure, MaxDelay: 15 * time.Second, Limit: maxPendingOfJourneys, Workers: 8, Urgent: true}
	ofVisitors := ofUsers
	ofVisitors.MaxUrgent = maxUrgentOfVisitors
	return map[job.Kind]job.Handler{
		UserMessage:  ofUsers,
		LoginMessage: ofVisitors,
		JourneyEmail: {Run: run, OnFailure: onFailure, MaxDelay: 5 * time.Minute, Limit: maxPendingOfJourneys, Workers: 2, Interval: interval},
		Notification: ofAccounts,
		Invitation:   ofAccounts,
	}
}

// newFailureLogger returns a function that logs failures, at most one per minute of each sort.
func newFailureLogger(log *slog.Logger) func(job.Job, error) {
	var minutely telemetry.LogMinutely
	return func(j job.Job, err error) {
		level := slog.LevelError
		message := "cannot send email: giving up"
		if j.State == job.Pending {
			message = "cannot send email: will retry"
			if _, needsOperator := errors.AsType[*mail.SetupError](err); !needsOperator {
				level = slog.LevelWarn
			}
		}
		if minutely.ShouldLog(fmt.Sprint(j.Kind, j.State, j.Destination, level)) {
			log.Log(context.Background(), level, message, "server", j.Destination, "kind", string(j.Kind), "realm", string(j.Realm), "user", j.Subject, "err", j.Error) //nolint:sloglint // both messages are constant
		}
	}
}

// Run makes one attempt to send the message of j, with this member's settings.
func (o *Outbox) Run(ctx context.Context, j job.Job) error {
	m, err := o.messageOf(ctx, j)
	if err != nil {
		return err
	}
	switch destination, err := o.Route(m); {
	case err != nil: // not permanent, because the member that queued the message had a server
		return err
	case destination == terminal:
		return o.config.Print(m)
	}
	if err = o.config.Transport.Deliver(ctx, m); err == nil {
		o.config.OnResult(Result{Job: j, To: m.To})
	}
	if _, isPermanent := errors.AsType[*mail.PermanentError](err); isPermanent {
		return job.Permanent(err)
	}
	if _, isThrottled := errors.AsType[*mail.ThrottledError](err); isThrottled {
		return job.Throttled(err)
	}
	return err
}

// messageOf returns the message that j sends. It counts a first attempt at a notification or invitation
// against the hourly limit.
func (o *Outbox) messageOf(ctx context.Context, j job.Job) (m mail.Message, err error) {
	if j.Kind != Notification && j.Kind != Invitation {
		if json.Unmarshal(j.Payload, &m) != nil {
			return m, job.Permanent(errors.New("the stored message is malformed"))
		}
		return m, nil
	}
	if m, err = o.config.Compose(ctx, j); err != nil {
		return m, err
	}
	if j.Attempts == 0 && !o.accountLimiter.Try(cmp.Or(m.Account, recipientKey(m.To)), maxPerRecipientHourly, time.Now()).Allowed {
		return m, job.Permanent(fmt.Errorf("the recipient has reached the rate limit of %d emails per hour", maxPerRecipientHourly))
	}
	return m, nil
}
