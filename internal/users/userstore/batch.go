package userstore

import "time"

const (
	// maxBatchWait limits how long a login whose password hash is done waits for other logins'
	// hashes. They then continue together, so that their session writes share a disk flush.
	maxBatchWait = 10 * time.Millisecond
	// minBatchGap is the shortest average time between completed password hashes at which logins
	// wait for each other to share a disk flush. If hashes complete faster, the logins continue
	// close together anyway.
	minBatchGap = time.Millisecond
)

// batch is a group of callers whose hashes are complete and who resume together. The work after a
// hash is short: write a session, send the response and read the next request. If callers did this
// one at a time between hashes, each would find cold CPU caches, need a separate disk flush, and
// keep a core from hashing.
type batch struct {
	released chan struct{} // closed when the callers in the batch may resume
	timer    *time.Timer
}

// waitForBatch delays a caller that has finished hashing for up to maxBatchWait, so that several
// callers resume together and their session writes share a disk flush. It waits only while more
// callers are queued than there are workers, so no core goes idle and the queued callers finish
// sooner.
func (p *HashPool) waitForBatch() {
	p.mu.Lock()
	if !p.shouldBatch() {
		p.releaseBatch(p.batch)
		p.mu.Unlock()
		return
	}
	b := p.batch
	if b == nil {
		b = &batch{released: make(chan struct{})}
		b.timer = time.AfterFunc(maxBatchWait, func() {
			p.mu.Lock()
			defer p.mu.Unlock()
			p.releaseBatch(b)
		})
		p.batch = b
	}
	p.mu.Unlock()
	<-b.released
}

// shouldBatch reports whether callers should wait for each other after hashing. That is worthwhile
// if the queue keeps all workers busy and another hash is expected to complete within maxBatchWait.
// p.mu must be held.
func (p *HashPool) shouldBatch() bool {
	gap := p.metrics.AverageHashTime / time.Duration(p.workers)
	return p.waiting[highPriority].Len()+p.waiting[lowPriority].Len() > p.workers && minBatchGap <= gap && gap < maxBatchWait
}

// releaseBatch wakes a group of callers that have finished hashing and are waiting to resume
// together. It does nothing if b is nil or already released. p.mu must be held.
func (p *HashPool) releaseBatch(b *batch) {
	if b == nil || p.batch != b {
		return
	}
	p.batch = nil
	b.timer.Stop()
	close(b.released)
}
