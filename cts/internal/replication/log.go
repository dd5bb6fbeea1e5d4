package replication

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"sojourn/cts/internal/latency"
)

// observedLog wraps the raft log store to signal appends and to detect a slow or stalled disk.
type observedLog struct {
	*raft.LogCache
	appended *Notifier

	beforeWrite func()
	createdAt   time.Time
	writeStart  atomic.Int64 // start of the running write in nanoseconds since createdAt, or 0 if no write is running

	mu      sync.Mutex
	flushes latency.Window
}

// newObservedLog wraps the raft log so that other goroutines can wait for new entries and detect a
// stalled disk. beforeWrite, if not nil, is called before each write.
func newObservedLog(cache *raft.LogCache, beforeWrite func()) *observedLog {
	if beforeWrite == nil {
		beforeWrite = func() {}
	}
	return &observedLog{LogCache: cache, appended: NewNotifier(), beforeWrite: beforeWrite, createdAt: time.Now()}
}

// StoreLogs appends entries to the raft log and then wakes the goroutines that wait for new
// entries. It records when the write began, so that a stalled disk can be detected.
func (l *observedLog) StoreLogs(logs []*raft.Log) error {
	defer l.appended.Notify()
	l.writeStart.Store(max(1, int64(time.Since(l.createdAt))))
	defer l.finishWrite()
	l.beforeWrite()
	return l.LogCache.StoreLogs(logs) //nolint:wrapcheck // the error is passed through to raft
}

// finishWrite records the duration of the write that has just ended.
func (l *observedLog) finishWrite() {
	now := time.Since(l.createdAt)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.flushes.Add(now, now-time.Duration(l.writeStart.Swap(0)))
}

// flushMaxAge is how long after the last write its duration still describes the disk.
const flushMaxAge = time.Minute

// flushTime returns the median duration of the recent writes, or 0 if it is unknown. For a stalled
// disk, it returns diskStallTimeout.
func (l *observedLog) flushTime() time.Duration {
	if l.isStalled() {
		return diskStallTimeout
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	median, _ := l.flushes.Median(time.Since(l.createdAt) - flushMaxAge)
	return median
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
