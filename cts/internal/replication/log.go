package replication

import (
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// observedLog wraps the raft log store to signal appends and to detect a stalled disk.
type observedLog struct {
	*raft.LogCache
	appended *Notifier

	beforeWrite func()
	createdAt   time.Time
	writeStart  atomic.Int64 // start of the running write in nanoseconds since createdAt, or 0 if no write is running
}

func newObservedLog(cache *raft.LogCache, beforeWrite func()) *observedLog {
	if beforeWrite == nil {
		beforeWrite = func() {}
	}
	return &observedLog{LogCache: cache, appended: NewNotifier(), beforeWrite: beforeWrite, createdAt: time.Now()}
}

// StoreLogs implements raft.LogStore.
func (l *observedLog) StoreLogs(logs []*raft.Log) error {
	defer l.appended.Notify()
	l.writeStart.Store(max(1, int64(time.Since(l.createdAt))))
	defer l.writeStart.Store(0)
	l.beforeWrite()
	return l.LogCache.StoreLogs(logs) //nolint:wrapcheck // the error is passed through to raft
}

// diskStallTimeout is how long a log write may take before the disk counts as stalled.
const diskStallTimeout = time.Second

// isStalled reports whether a log write has been running for longer than diskStallTimeout. A
// stalled leader stops sending heartbeats, so that the other members elect a new one. Otherwise
// raft would keep it as the leader, and all writes would block until its disk recovers.
func (l *observedLog) isStalled() bool {
	start := l.writeStart.Load()
	return start != 0 && time.Since(l.createdAt)-time.Duration(start) > diskStallTimeout
}
