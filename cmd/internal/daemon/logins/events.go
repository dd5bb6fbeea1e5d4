package logins

import (
	"context"
	"errors"
	"hash/maphash"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"sojourn/cluster/placement"
	"sojourn/http/logbook"
	"sojourn/internal/cache"
	"sojourn/internal/ratelimit"
)

// Events stores the entries of users' timelines that are not logins. It has a History of its own, in which each
// event is a record without steps, so both have the same files, limits and search.
type Events struct {
	history *History
	repeats *ratelimit.Limiter[logbook.Event]

	// accesses holds the events of the kind logbook.AccessEvent, which outnumber all others.
	accesses *History
	mu       sync.Mutex
	// lastAccess holds when such an event was last stored, in Unix seconds, by its hash.
	lastAccess cache.Map[uint64, int64]
	seed       maphash.Seed
}

// An application may renew its tokens every few minutes. Only one access of each sort is stored in accessInterval,
// unless more than maxRecentAccesses others push it out.
const (
	accessInterval    = 15 * time.Minute
	maxRecentAccesses = 100_000
)

// A browser that a proxy refuses sends dozens of requests. Only one failure of each sort is stored in repeatInterval.
const (
	repeatInterval = time.Minute
	maxRepeats     = 10_000
)

// OpenEvents is like Open. c.Dir must not be that of the login history.
func OpenEvents(c Config) (*Events, error) {
	history, err := Open(c)
	if err != nil {
		return nil, err
	}
	c.Dir = filepath.Join(c.Dir, "access")
	accesses, err := Open(c)
	if err != nil {
		return nil, errors.Join(err, history.Close())
	}
	repeats := ratelimit.New[logbook.Event](maxRepeats, ratelimit.Refill{Attempts: 1, Interval: repeatInterval})
	return &Events{history: history, repeats: repeats, accesses: accesses, seed: maphash.MakeSeed()}, nil
}

// Close writes the remaining events to disk.
func (s *Events) Close() error { return errors.Join(s.history.Close(), s.accesses.Close()) }

// Add records that e has just happened. It does not block.
func (s *Events) Add(e logbook.Event) {
	now := s.history.config.Now()
	if e.Kind == logbook.AccessEvent && s.isRecentAccess(e, now) {
		return
	}
	e.User = cloneTruncated(e.User, maxNameBytes)
	e.Text = cloneTruncated(e.Text, maxReasonBytes)
	e.Application = cloneTruncated(e.Application, maxApplicationBytes)
	if e.User == "" || e.Failed && !s.repeats.Try(e, 1, now).Allowed {
		return
	}
	l := &logbook.Login{
		Realm: e.Realm, User: e.User, Tree: string(e.Kind), Reason: e.Text, Application: e.Application, Device: e.Author,
		Began: now, Latest: now, Outcome: logbook.Succeeded,
	}
	if e.Failed {
		l.Outcome = logbook.Failed
	}
	if e.Kind == logbook.AccessEvent {
		s.accesses.enqueue(&s.accesses.succeeded, l)
		return
	}
	s.history.enqueue(s.archiveOf(e), l)
}

// isRecentAccess reports whether e was stored within accessInterval. If not, it notes that e is stored now.
func (s *Events) isRecentAccess(e logbook.Event, now time.Time) bool {
	key := maphash.Comparable(s.seed, [...]string{e.Realm, e.User, e.Application, e.Text})
	s.mu.Lock()
	defer s.mu.Unlock()
	if now.Sub(time.Unix(s.lastAccess[key], 0)) < accessInterval {
		return true
	}
	s.lastAccess.Put(key, now.Unix(), maxRecentAccesses)
	return false
}

// archiveOf keeps the kinds apart, so that refusals and emails, which anyone can cause, displace no change.
func (s *Events) archiveOf(e logbook.Event) *archive {
	switch {
	case e.Kind == logbook.ChangeEvent:
		return &s.history.succeeded
	case e.Failed:
		return &s.history.failed
	}
	return &s.history.incomplete
}

func (s *Events) find(ctx context.Context, q logbook.Query) ([]logbook.Event, error) {
	records, err := s.history.Find(ctx, q)
	accesses, accessErr := s.accesses.Find(ctx, q)
	records = append(records, accesses...)
	events := make([]logbook.Event, len(records))
	for i, l := range records {
		events[i] = logbook.Event{
			Time: l.Latest, Kind: logbook.EventKind(l.Tree), Realm: l.Realm, User: l.User, Text: l.Reason,
			Failed: l.Outcome == logbook.Failed, Application: l.Application, Author: l.Device,
		}
	}
	return events, errors.Join(err, accessErr)
}

// Timeline returns the most recent logins and other events that match q, and the names of the members that have
// reported theirs.
func (c Cluster) Timeline(ctx context.Context, q logbook.Query) (events []logbook.Event, responded []string, err error) {
	peers := &watchedPeers{Peers: c.Peers, members: c.Peers.Members()}
	c.Peers = peers
	logins, err := c.Logins(ctx, q)
	if err != nil {
		return nil, nil, err
	}
	responses, err := c.broadcast(ctx, peerRequest{Events: &q})
	for _, resp := range responses {
		events = slices.Concat(events, resp.Events)
	}
	for _, m := range peers.members {
		if _, failed := peers.failed.Load(m.ID); !failed {
			responded = append(responded, m.Name)
		}
	}
	return logbook.Timeline(logins, events, q.Limit), responded, err
}

// watchedPeers sends a series of requests to the same members, and notes which of them fail to respond to any.
type watchedPeers struct {
	Peers

	members []placement.Member
	failed  sync.Map // its keys are of the type placement.MemberID
}

func (p *watchedPeers) Members() []placement.Member { return p.members }

func (p *watchedPeers) Call(ctx context.Context, m placement.Member, request []byte) ([]byte, error) {
	response, err := p.Peers.Call(ctx, m, request)
	if err != nil {
		p.failed.Store(m.ID, true)
	}
	return response, err
}
