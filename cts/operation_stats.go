package cts

import (
	"context"
	"errors"
	"time"

	"sojourn/cts/token"
	"sojourn/internal/telemetry"
	"sojourn/internal/unavailable"
)

// recordKind is the kind of record that an operation accesses, as a metrics label.
type recordKind byte

// The record kinds. Those after kindRevocation are kinds of generic tokens.
const (
	kindSession recordKind = iota
	kindRevocation
	kindJourney
	kindSuspended
	kindTransaction
	kindAllowlist
	kindOther
	numRecordKinds
)

// kindOfToken returns the metrics label for a kind of stored token, such as the state of a journey
// or a transaction.
func kindOfToken(k token.Kind) recordKind {
	switch k {
	case token.Journey:
		return kindJourney
	case token.Suspended:
		return kindSuspended
	case token.Transaction:
		return kindTransaction
	case token.Allowlist:
		return kindAllowlist
	default:
		return kindOther
	}
}

// operationType is the type of a store operation, as a metrics label.
type operationType byte

// The operation types.
const (
	opCreate operationType = iota
	opRead
	opUpdate
	opDelete
	opQuery
	numOperationTypes
)

// operationRecorder records latency histograms of store operations by record kind and operation
// type, separately for operations that failed as unavailable. The zero value is ready to use.
type operationRecorder struct {
	counts [numRecordKinds][numOperationTypes]struct{ done, refused telemetry.Histogram }
}

// Observe records the latency of an operation that began at start. An unavailable error is counted
// separately, unless the caller canceled ctx. Any other result, including "not found", counts as
// completed. err is a pointer so that Observe can be deferred.
func (r *operationRecorder) Observe(ctx context.Context, kind recordKind, op operationType, start time.Time, err *error) {
	elapsed, counts := time.Since(start), &r.counts[kind][op]
	if *err != nil && isUnavailable(*err) && !errors.Is(ctx.Err(), context.Canceled) {
		counts.refused.Observe(elapsed)
		return
	}
	counts.done.Observe(elapsed)
}

func isUnavailable(err error) bool {
	_, ok := errors.AsType[*unavailable.Error](err)
	return ok
}

// OperationStats holds the latency histograms of one operation on one kind of token. Token and
// Operation use PingAM's metric labels where those exist.
type OperationStats struct {
	Token, Operation       string
	Completed, Unavailable telemetry.Snapshot
}

// Snapshot returns the current statistics of every reported operation, always in the same order.
func (r *operationRecorder) Snapshot() []OperationStats {
	var stats []OperationStats
	for k, kind := range [numRecordKinds]string{"session", "session-blacklist", "authentication-session", "suspended-auth-session", "transaction", "authentication-whitelist", "other"} {
		for op, operation := range [numOperationTypes]string{"create", "read", "update", "delete", "query"} {
			if isReported(recordKind(k), operationType(op)) { //nolint:gosec // both indexes are small
				counts := &r.counts[k][op]
				stats = append(stats, OperationStats{kind, operation, counts.done.Snapshot(), counts.refused.Snapshot()})
			}
		}
	}
	return stats
}

// isReported reports whether metrics are published for this combination of record kind and
// operation. Sessions report all operations. Revocations report only creates and reads. Other
// records also report updates, but no deletions, because an update ends them.
func isReported(kind recordKind, op operationType) bool {
	switch kind {
	case kindSession:
		return true
	case kindRevocation:
		return op == opCreate || op == opRead
	default:
		return op == opCreate || op == opRead || op == opUpdate
	}
}
