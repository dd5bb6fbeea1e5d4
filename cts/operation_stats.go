package cts

import (
	"context"
	"errors"
	"time"

	"sojourn/cts/token"
	"sojourn/internal/telemetry"
	"sojourn/internal/unavailable"
)

// taskKind is what an operation was about.
type taskKind byte

// The kinds: tokens have those that follow Denials.
const (
	aboutSessions taskKind = iota
	aboutDenials
	aboutJourneys
	aboutSuspended
	aboutTransactions
	aboutAllowlists
	aboutOthers
	taskKinds
)

// Of is the kind of a token.
func aboutToken(k token.Kind) taskKind {
	switch k {
	case token.Journey:
		return aboutJourneys
	case token.Suspended:
		return aboutSuspended
	case token.Transaction:
		return aboutTransactions
	case token.Allowlist:
		return aboutAllowlists
	default:
		return aboutOthers
	}
}

// taskOperation is what was to be done.
type taskOperation byte

// The operations.
const (
	taskCreate taskOperation = iota
	taskRead
	taskUpdate
	taskDelete
	taskQuery
	taskOperations
)

// taskLog counts what a member's store was asked for: how often, how long it took, and how
// often there was no answer. Its zero value is ready.
type taskLog struct {
	counts [taskKinds][taskOperations]struct{ done, refused telemetry.Histogram }
}

// Done notes the end of an operation that began at an instant. An answer of any kind is
// one, such as that there is no such session. What counts as refused is that the store had
// none, unless the caller has not waited for it. err is looked at when Done is called, so
// that it can be deferred.
func (l *taskLog) Done(ctx context.Context, k taskKind, o taskOperation, begun time.Time, err *error) {
	took, counts := time.Since(begun), &l.counts[k][o]
	if *err != nil && unanswered(*err) && !errors.Is(ctx.Err(), context.Canceled) {
		counts.refused.Observe(took)
		return
	}
	counts.done.Observe(took)
}

func unanswered(err error) bool {
	_, ok := errors.AsType[*unavailable.Error](err)
	return ok
}

// Task is one operation on one kind of token, by AM's names where it has them.
type Task struct {
	Token, Operation string
	Done, Refused    telemetry.Snapshot
}

// Tasks are all that can occur, always in the same order.
func (l *taskLog) Tasks() []Task {
	var all []Task
	for k, kind := range [taskKinds]string{"session", "session-blacklist", "authentication-session", "suspended-auth-session", "transaction", "authentication-whitelist", "other"} {
		for o, operation := range [taskOperations]string{"create", "read", "update", "delete", "query"} {
			if occurs(taskKind(k), taskOperation(o)) { //nolint:gosec // small numbers
				counts := &l.counts[k][o]
				all = append(all, Task{kind, operation, counts.done.Snapshot(), counts.refused.Snapshot()})
			}
		}
	}
	return all
}

// occurs reports whether the store has an operation: a denial stands until its end, and other
// tokens end by an update.
func occurs(k taskKind, o taskOperation) bool {
	switch k {
	case aboutSessions:
		return true
	case aboutDenials:
		return o == taskCreate || o == taskRead
	default:
		return o == taskCreate || o == taskRead || o == taskUpdate
	}
}
