package logout

import (
	"context"
	"errors"
	"fmt"
	"time"

	"sojourn/cts/job"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// JobKind is the kind of the jobs that deliver notifications.
const JobKind job.Kind = "backchannel-logout"

const (
	// maxAttempts limits the delivery attempts for one logout notification. Together they span about
	// four hours.
	maxAttempts = 16
	// maxRejectedAttempts limits the delivery attempts if the application rejects the logout token. A
	// rejection is retried at all because libraries also respond with 400 when they cannot fetch the
	// signing keys.
	maxRejectedAttempts = 5
	maxRetryDelay       = time.Hour
	maxPendingPerClient = 10_000
	maxWorkersPerClient = 16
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

// SendFunc makes one attempt to deliver a logout token, and returns the application's HTTP status. An
// *unavailable.Error means that this member cannot create the logout token at the moment.
type SendFunc func(context.Context, *realm.Client, Notification) (status int, err error)

// NewHandler returns the handler for JobKind. It calls onAttempt for each attempt, and for each
// notification that finds its client's queue full.
func (s *Service) NewHandler(send SendFunc, onAttempt func(Attempt)) job.Handler {
	return job.Handler{
		Run: func(ctx context.Context, j job.Job) error {
			n := notificationOf(j)
			status, err := s.deliver(ctx, send, n)
			if err == nil {
				onAttempt(Attempt{Notification: n, Outcome: Delivered, Status: status})
			}
			return err
		},
		OnFailure: func(j job.Job, err error) {
			status, _ := errors.AsType[statusError](err)
			a := Attempt{Notification: notificationOf(j), Outcome: Retrying, Status: int(status)}
			if j.State == job.Failed {
				a.Outcome = Abandoned
			}
			onAttempt(a)
		},
		MaxAttempts: maxAttempts,
		MaxDelay:    maxRetryDelay,
		Limit:       maxPendingPerClient,
		Workers:     maxWorkersPerClient,
		Format:      jobFormat{},
	}
}

func (s *Service) deliver(ctx context.Context, send SendFunc, n Notification) (status int, err error) {
	clients, err := s.config.Clients(ctx, n.Realm)
	if err != nil {
		return 0, &unavailable.Error{Reason: "cannot read the realm's OAuth clients"}
	}
	client := n.findClient(clients)
	if client == nil { // an administrator has removed or disabled the client or its URI
		return 0, job.ErrObsolete
	}
	status, err = send(ctx, client, n)
	switch {
	case err != nil || status >= 200 && status < 300:
		return status, err
	case isRejection(status) && n.Attempts+1 >= maxRejectedAttempts:
		return status, job.Permanent(statusError(status))
	}
	return status, statusError(status)
}

// isRejection reports whether status means that the application is running and refuses the request.
// A 404 does not count, because reverse proxies return it while an application restarts.
func isRejection(status int) bool {
	switch status {
	case 404, 408, 429: // not found, request timeout, too many requests
		return false
	}
	return status >= 300 && status < 500
}

// statusError is an HTTP status that does not confirm a logout.
type statusError int

func (status statusError) Error() string {
	if status >= 300 && status < 400 {
		return fmt.Sprintf("the application responded with status %d, and redirects are not followed", int(status))
	}
	return fmt.Sprintf("the application responded with status %d", int(status))
}
