package job

import (
	"cmp"
	"context"
	"errors"
	"time"

	"sojourn/cts/token"
	"sojourn/internal/realm"
)

// Kind selects the Handler of a job. Kinds are stored and shown to operators, so never rename one.
type Kind string

// State is the progress of a job.
type State string

// The states of a job.
const (
	Pending State = "pending" // waiting, running, or due for a retry
	Done    State = "done"
	Failed  State = "failed" // abandoned, until an operator retries it
)

// Job is one piece of follow-up work.
type Job struct {
	// ID is random if it is left zero. A job is not queued if its ID is that of a pending or failed
	// job, or of one that has recently finished. Derive an ID from the occasion, such as one deletion of
	// a realm, and not only from the object.
	ID    token.ID
	Kind  Kind
	Realm realm.Name
	// Destination names what the job loads, such as a mail server. The jobs with one Kind and
	// Destination form a lane, which has its own workers and bound. Lanes with the same Destination share
	// its pace. Operators see it.
	Destination string
	// Subject tells operators whom or what the job is about. It must not contain secrets.
	Subject string
	// Payload is the Handler's input. It is stored encrypted, and may have MaxPayloadBytes.
	Payload []byte
	// Expires, if not zero, is when the job fails if it has not succeeded. Until then, the store also
	// remembers that the job is done.
	Expires time.Time
	// NextAttempt, if not zero, is when the job is due. It is zero after the job has failed.
	NextAttempt time.Time

	// The Queue sets the remaining fields.

	State   State
	Created time.Time
	// Index is the raft index of the job's last write, which before the first attempt is the entry that
	// queued it. It is set only for a Handler.
	Index uint64
	// Attempts is the number of failed attempts, and Error describes the last failure.
	Attempts int
	Error    string

	origin   string // the member that queued the job; empty in a Handler's own Format
	wasKept  bool   // an operator has retried the job after it failed
	isExcess bool   // the job has just failed, and is not kept because too many others have
}

// MaxPayloadBytes is the maximum size of a job's payload.
const MaxPayloadBytes = token.MaxBodyBytes - 4<<10

// IsExpired reports whether it is too late to run the job.
func (j *Job) IsExpired(now time.Time) bool { return !j.Expires.IsZero() && !now.Before(j.Expires) }

// Handler runs the jobs of one Kind. With only Run set, a job is retried until it succeeds, and is
// never over a limit.
type Handler struct {
	// Run makes one attempt, and must be idempotent. It has no time limit, but ctx is canceled when
	// this member stops running the job. An *unavailable.Error does not count as an attempt. See also
	// Permanent, Throttled and ErrObsolete. Operators see the error's text.
	Run func(ctx context.Context, j Job) error
	// MaxAttempts is the number of failed attempts after which a job fails. Zero means no limit.
	MaxAttempts int
	// MaxDelay limits the pause between attempts, which doubles from one second. The default is a minute.
	MaxDelay time.Duration
	// Limit is the number of pending jobs in a lane. Further ones are recorded as failed. It is also
	// the number of a lane's failed jobs that a member keeps for FailureRetention; the rest stay for a minute. Zero
	// means no limit.
	Limit int
	// Workers is the number of a lane's jobs that run at once. The default is 1.
	Workers int
	// Interval is the minimum time between the starts of two attempts at a destination.
	Interval time.Duration
	// Urgent means that a user is waiting for the job. It ignores the pace of its destination. Once it
	// has failed it is useless, so its payload is discarded and operators cannot retry it.
	Urgent bool
	// MaxUrgent, if not zero, is the number of pending jobs above which an urgent lane pauses after a refusal.
	// It is for jobs that strangers can cause.
	MaxUrgent int
	// OnFailure, if set, reports a failed attempt or an abandoned job instead of the Queue's log line.
	// j.State is Pending if there will be a retry.
	OnFailure func(j Job, err error)
	// Format, if set, stores the jobs as an earlier release does, whose leader runs them too.
	Format Format
}

const firstRetryDelay = time.Second

func (h *Handler) maxDelay() time.Duration { return cmp.Or(h.MaxDelay, time.Minute) }

// retryDelay returns the pause that follows the given number of failed attempts.
func (h *Handler) retryDelay(attempts int) time.Duration {
	const maxDoublings = 20 // prevents an overflow
	return min(firstRetryDelay<<min(attempts-1, maxDoublings), h.maxDelay())
}

// ErrObsolete is returned by a Handler that has found nothing to do. The job is done, but the metrics
// do not count it.
var ErrObsolete = errors.New("the job is obsolete")

// Permanent marks a Handler's error as one that no retry can fix, so that the job fails at once.
func Permanent(err error) error { return permanentError{err} }

// Throttled marks a Handler's error as the destination's request to slow down. It counts as an attempt,
// and also delays the destination's other jobs.
func Throttled(err error) error { return throttledError{err} }

type permanentError struct{ error }

func (e permanentError) Unwrap() error { return e.error }

type throttledError struct{ error }

func (e throttledError) Unwrap() error { return e.error }

// FailedError reports that a job was abandoned.
type FailedError struct{ Reason string }

func (e *FailedError) Error() string { return "the job has failed: " + e.Reason }
