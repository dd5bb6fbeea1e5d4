package sessions

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"

	"sojourn/cts/session"
)

// Position locates a session event in the feed: the raft index of its log entry, and its sequence
// number among the events of that entry.
type Position struct {
	Index uint64
	Seq   uint32
}

func (p Position) before(other Position) bool {
	return p.Index < other.Index || p.Index == other.Index && p.Seq < other.Seq
}

// String formats the position as "index.seq", such as "1042.0". ParsePosition reverses it.
func (p Position) String() string { return fmt.Sprintf("%d.%d", p.Index, p.Seq) }

// ParsePosition parses a position in the feed of session events. The form is "index.seq": a raft
// index and the event's number within that log entry. ok is false unless s is exactly in that form.
func ParsePosition(s string) (p Position, ok bool) {
	index, seq, found := strings.Cut(s, ".")
	a, err := strconv.ParseUint(index, 10, 64)
	b, err2 := strconv.ParseUint(seq, 10, 32)
	p = Position{a, uint32(b)}
	return p, found && err == nil && err2 == nil && p.String() == s
}

// FeedEvent is a session event together with its position in the feed.
type FeedEvent struct {
	session.Event
	Position Position
}

// Errors that interrupt or end a Listener.
var (
	// ErrMissed means that a listener has missed session events, because the feed no longer has
	// them. The listener can continue to read later events.
	ErrMissed = errors.New("session events were missed")
	// ErrClosed means that the feed has been closed because the member is shutting down.
	ErrClosed = errors.New("the session event feed is closed")
)

// Feed broadcasts session events to the listeners on this member. It is safe for concurrent use.
//
// All listeners share one bounded ring buffer, and each listener is a cursor into it. The cost of
// publishing therefore does not depend on the number of listeners, and a slow listener blocks no
// other. A listener whose unread events have been overwritten gets ErrMissed. All members receive
// the same events in the same order, so a Position from one member is valid on any other.
type Feed struct {
	capacity int // size of the ring buffer, which is allocated at the first event

	mu     sync.Mutex
	ring   []FeedEvent
	count  uint64 // total number of events; event n is in ring[n%capacity]
	floor  uint64 // events with lower numbers are unavailable, even if still in the ring
	closed bool
	wakeup chan struct{} // closed at the next event; nil while no listener is waiting
}

// NewFeed returns a feed that buffers the most recent capacity events. The minimum capacity is 1.
func NewFeed(capacity int) *Feed {
	return &Feed{capacity: max(capacity, 1)}
}

// Publish adds an event to the feed and wakes all listeners. It does not block. Events must be
// published in raft index order.
func (f *Feed) Publish(e session.Event) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return
	}
	if f.ring == nil {
		f.ring = make([]FeedEvent, f.capacity)
	}
	pos := Position{Index: e.Index}
	if f.count > f.floor {
		if last := f.slot(f.count - 1).Position; last.Index == e.Index {
			pos.Seq = last.Seq + 1
		}
	}
	*f.slot(f.count) = FeedEvent{e, pos}
	f.count++
	f.wakeListeners()
}

// wakeListeners wakes all listeners that are waiting for an event. The caller must hold f.mu.
func (f *Feed) wakeListeners() {
	if f.wakeup != nil {
		close(f.wakeup)
		f.wakeup = nil
	}
}

// MarkGap records that the feed has skipped events, because this member's state was replaced by a
// snapshot. Every current listener gets ErrMissed.
func (f *Feed) MarkGap() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return
	}
	f.count++ // skip one event number, so that even up-to-date listeners fall behind
	f.floor = f.count
	f.wakeListeners()
}

// slot returns the ring buffer slot for event number n.
func (f *Feed) slot(n uint64) *FeedEvent { return &f.ring[n%uint64(f.capacity)] } //nolint:gosec // capacity is at least 1

// oldest returns the number of the oldest event that is still available in the ring buffer.
func (f *Feed) oldest() uint64 { return max(f.count-min(f.count, uint64(f.capacity)), f.floor) } //nolint:gosec // capacity is at least 1

// Close stops the feed. Listeners get ErrClosed after they have read the remaining events.
func (f *Feed) Close() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.closed = true
	f.wakeListeners()
}

// Listener is a cursor that reads events from a Feed. It is not safe for concurrent use.
type Listener struct {
	feed *Feed
	next uint64 // number of the next event to read
	// resumed is true if the listener continues an earlier subscription (see Feed.Resume). It then
	// skips the events that the caller has already received. The next field holds the position of
	// the last such event.
	resumed bool
	after   Position
}

// Listen returns a listener that starts at the next event to be published.
func (f *Feed) Listen() *Listener {
	f.mu.Lock()
	defer f.mu.Unlock()
	return &Listener{feed: f, next: f.count}
}

// Resume returns a listener that continues the feed of session events from the position of the last
// event that the caller received. If events may have been lost since then, it returns ErrMissed and
// a listener that starts at the next new event. A position that is ahead of this member's events
// also gives ErrMissed, because it could come from a raft log that a restore has replaced.
func (f *Feed) Resume(after Position) (*Listener, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	l := &Listener{feed: f, next: f.oldest(), resumed: true, after: after}
	if l.next == f.count || after.before(f.slot(l.next).Position) || f.slot(f.count-1).Position.Index < after.Index {
		l.next, l.resumed = f.count, false
		return l, ErrMissed
	}
	for l.next < f.count && !after.before(f.slot(l.next).Position) {
		l.next++
	}
	return l, nil
}

// Next blocks until the next event is available and returns it. After ErrMissed, the listener
// continues with the oldest buffered event. ErrClosed and context errors are final.
func (l *Listener) Next(ctx context.Context) (FeedEvent, error) {
	for {
		event, wakeup, err := l.poll()
		switch {
		case err != nil:
			return FeedEvent{}, err
		case wakeup == nil && l.resumed && !l.after.before(event.Position):
			continue
		case wakeup == nil:
			return event, nil
		}
		select {
		case <-wakeup:
		case <-ctx.Done():
			return FeedEvent{}, context.Cause(ctx)
		}
	}
}

// poll returns the next event without blocking. If no event is available, it returns a channel that
// is closed when one arrives.
func (l *Listener) poll() (FeedEvent, <-chan struct{}, error) {
	f := l.feed
	f.mu.Lock()
	defer f.mu.Unlock()
	if oldest := f.oldest(); l.next < oldest {
		l.next = oldest
		return FeedEvent{}, nil, ErrMissed
	}
	switch {
	case l.next < f.count:
		event := *f.slot(l.next)
		l.next++
		return event, nil, nil
	case f.closed:
		return FeedEvent{}, nil, ErrClosed
	}
	if f.wakeup == nil {
		f.wakeup = make(chan struct{})
	}
	return FeedEvent{}, f.wakeup, nil
}
