// Package jobtest runs a job queue on a store without timers, so that tests in a synctest bubble can
// let days pass.
package jobtest

import (
	"context"
	"crypto/rand"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cts/job"
	"sojourn/cts/token"
	"sojourn/internal/unavailable"
)

// Store holds generic tokens in memory. The zero value is empty.
type Store struct {
	// FailPut, if set, selects writes that fail as unavailable.
	FailPut func(token.Put) bool

	mu     sync.Mutex
	tokens map[string]token.Token // by kind and ID
	writes uint64
	queues []*job.Queue
}

func storeKey(kind token.Kind, id []byte) string { return string(rune(kind)) + string(id) }

// Writes returns the number of writes so far.
func (s *Store) Writes() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.writes
}

// CatchUp does nothing, because every read is current.
func (*Store) CatchUp(context.Context) error { return nil }

// Token implements job.Store.
func (s *Store) Token(_ context.Context, kind token.Kind, id token.ID, _ uint64) (token.Token, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if t := s.tokens[storeKey(kind, id[:])]; t.Expires.After(time.Now()) {
		return t, nil
	}
	return token.Token{}, token.ErrNotFound
}

// PutToken implements job.Store.
func (s *Store) PutToken(_ context.Context, put token.Put) (token.Token, bool, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.FailPut != nil && s.FailPut(put) {
		return token.Token{}, false, &unavailable.Error{Reason: "no leader"}
	}
	s.writes++
	key := storeKey(put.Kind, put.ID[:])
	switch old := s.tokens[key]; {
	case old.Expires.After(time.Now()) && old.Seq != put.Seq:
		return old, false, nil
	case !old.Expires.After(time.Now()) && put.Seq > 0:
		return token.Token{}, false, token.ErrNotFound
	}
	if s.tokens == nil {
		s.tokens = map[string]token.Token{}
	}
	t := token.Token{Kind: put.Kind, ID: put.ID, Seq: put.Seq + 1, Index: s.writes, Expires: put.Expires, Body: put.Body}
	s.tokens[key] = t
	for _, q := range s.queues {
		if put.Kind.IsJob() {
			q.Observe(t) //nolint:contextcheck // attempts run under the context of Run
		}
	}
	return t, true, nil
}

// ListTokens implements job.Store.
func (s *Store) ListTokens(_ context.Context, kind token.Kind, prefix []byte, limit int) ([]token.Token, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var list []token.Token
	for key, t := range s.tokens {
		if strings.HasPrefix(key, storeKey(kind, prefix)) && t.Expires.After(time.Now()) {
			list = append(list, t)
		}
	}
	slices.SortFunc(list, func(a, b token.Token) int { return slices.Compare(a.ID[:], b.ID[:]) })
	return list[:min(len(list), limit)], nil
}

// Member is a running queue.
type Member struct {
	*job.Queue
	// Stop ends the queue, and waits for it.
	Stop func()

	isLeader atomic.Bool
}

// Start runs a queue on the store until the test ends. The member is not the leader. The functions in
// edits can change its configuration.
func (s *Store) Start(t *testing.T, handlers map[job.Kind]job.Handler, edits ...func(*job.Config)) *Member {
	t.Helper()
	m := &Member{}
	config := job.Config{
		Store:             s,
		Handlers:          handlers,
		Keys:              [][]byte{make([]byte, 32)},
		Self:              rand.Text(),
		IsLeader:          m.isLeader.Load,
		AnyLeaderRunsJobs: func() bool { return true },
		Now:               time.Now,
		Rand:              rand.Reader,
		Log:               slog.New(slog.NewTextHandler(t.Output(), nil)),
	}
	for _, edit := range edits {
		edit(&config)
	}
	var err error
	if m.Queue, err = job.New(config); err != nil {
		t.Fatal(err)
	}
	s.mu.Lock()
	s.queues = append(s.queues, m.Queue)
	s.mu.Unlock()
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { m.Run(ctx) })
	m.Stop = func() {
		cancel()
		running.Wait()
	}
	t.Cleanup(m.Stop)
	synctest.Wait()
	return m
}

// SetLeader starts or ends the member's leadership, and waits for the jobs that can run at once.
func (m *Member) SetLeader(isLeader bool) {
	m.isLeader.Store(isLeader)
	m.Reassign()
	synctest.Wait()
}
