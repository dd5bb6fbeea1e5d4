package userstore

import "time"

const (
	// companyTime is how long a caller of Hashing waits at most, after its hash, for
	// others to go on with.
	companyTime = 10 * time.Millisecond
	// Callers whose hashes are done less than near apart meet without waiting.
	near = time.Millisecond
)

// company is callers whose hashes are done and who go on together. What follows a hash
// is short: a session is written, an answer sent, the client's next request read. Done
// for one after the other, between hashes, each finds cold caches, flushes the disk for
// itself, and keeps a core from hashing meanwhile.
type company struct {
	leaves chan struct{} // closed when it goes on
	timer  *time.Timer
}

// part lets a caller go on whose hash is done. It holds it up only while more others
// wait for their hash than are served at a time: so no core is idle for it, and those
// behind it in the queue have their answers sooner, too.
func (h *Hashing) part() {
	h.mu.Lock()
	if !h.crowded() {
		h.leave(h.done)
		h.mu.Unlock()
		return
	}
	c := h.done
	if c == nil {
		c = &company{leaves: make(chan struct{})}
		c.timer = time.AfterFunc(companyTime, func() {
			h.mu.Lock()
			defer h.mu.Unlock()
			h.leave(c)
		})
		h.done = c
	}
	h.mu.Unlock()
	<-c.leaves
}

// crowded reports whether callers wait for others after their hash: those who are still
// to be served keep all workers busy meanwhile, and some of them come in time. It is
// called with the lock held, as is leave.
func (h *Hashing) crowded() bool {
	apart := h.counts.Each / time.Duration(h.workers)
	return h.waiting[begun].Len()+h.waiting[newcomer].Len() > h.workers && near <= apart && apart < companyTime
}

// leave lets a company go on, unless it has or is nil.
func (h *Hashing) leave(c *company) {
	if c == nil || h.done != c {
		return
	}
	h.done = nil
	c.timer.Stop()
	close(c.leaves)
}
