package cts_test

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"sojourn/cts/session"
	"sojourn/internal/realm"
)

// quotaRequest returns a request to create the n-th session of one user under the given quota.
func (s *suite) quotaRequest(n uint64, limit int, action realm.QuotaAction) session.CreateRequest {
	x := suiteSession(n, s.clock.Now())
	x.Principal.Username = "One"
	return session.CreateRequest{Session: x, Quota: realm.Quota{Limit: limit, Action: action}}
}

// live returns the numbers of the user's live sessions.
func (s *suite) live(t *testing.T) string {
	t.Helper()
	found, err := s.ListUserSessions(t.Context(), "/alpha", "one", session.ID{}, 100)
	if err != nil {
		t.Fatal(err)
	}
	var numbers []int
	for _, x := range found {
		numbers = append(numbers, int(x.ID[15]))
	}
	return fmt.Sprint(numbers)
}

func (s *suite) testQuotas(t *testing.T) {
	for n := range uint64(3) { // sessions 1, 2 and 3; the third expires first
		c := s.quotaRequest(n, 3, realm.DenyAccess)
		c.Session.Policy.MaxIdle -= time.Duration(n) * 3 * time.Minute
		if _, err := s.Create(t.Context(), c); err != nil {
			t.Fatal(err)
		}
		s.clock.Advance(time.Minute)
	}
	if _, err := s.Create(t.Context(), s.quotaRequest(9, 3, realm.DenyAccess)); !errors.Is(err, session.ErrQuotaExceeded) || err.Error() != session.ErrQuotaExceeded.Error() {
		t.Errorf("Create beyond the quota = %v, want ErrQuotaExceeded", err)
	}
	if got := s.live(t); got != "[1 2 3]" {
		t.Errorf("after a denied login, the live sessions are %s, want [1 2 3]", got)
	}
	create := func(c session.CreateRequest, want string, ended ...int) {
		t.Helper()
		s.clock.Advance(time.Minute)
		made, err := s.Create(t.Context(), c)
		var got []int
		for _, x := range made.Evicted {
			got = append(got, int(x.ID[15]))
		}
		if err != nil || made.Existed || fmt.Sprint(got) != fmt.Sprint(ended) {
			t.Fatalf("Create evicted %v, %v; want %v", got, err, ended)
		}
		if live := s.live(t); live != want {
			t.Errorf("the live sessions are %s, want %s", live, want)
		}
	}
	create(s.quotaRequest(3, 3, realm.DestroyNextExpiring), "[1 2 4]", 3)
	create(s.quotaRequest(4, 3, realm.DestroyOldest), "[2 4 5]", 1)
	create(s.quotaRequest(5, 4, realm.DestroyAllOld), "[2 4 5 6]")
	replacing := s.quotaRequest(6, 4, realm.DenyAccess)
	replacing.Replaces = &session.Session{ID: session.ID{15: 4}}
	create(replacing, "[2 5 6 7]")
	kept := s.quotaRequest(7, 5, realm.DenyAccess)
	kept.Replaces, kept.KeepReplaced = replacing.Replaces, true
	create(kept, "[2 5 6 7 8]")
	other := s.quotaRequest(8, 1, realm.DenyAccess)
	other.Session.Principal.Username = "Other"
	create(other, "[2 5 6 7 8]")
	create(s.quotaRequest(10, 3, realm.DestroyOldest), "[7 8 11]", 2, 5, 6) // the limit was lowered
	create(s.quotaRequest(11, 2, realm.DestroyAllOld), "[12]", 7, 8, 11)
	s.clock.Advance(30 * time.Minute)
	create(s.quotaRequest(12, 1, realm.DenyAccess), "[13]", 12) // session 12 has already expired
}

// testQuotaRetry checks that a retried Create evicts nothing, and does not recreate a session that has ended.
func (s *suite) testQuotaRetry(t *testing.T) {
	first := s.quotaRequest(1, 2, realm.DestroyOldest)
	for _, c := range []session.CreateRequest{first, s.quotaRequest(2, 2, realm.DestroyOldest), s.quotaRequest(3, 2, realm.DestroyOldest)} {
		if _, err := s.Create(t.Context(), c); err != nil {
			t.Fatal(err)
		}
		s.clock.Advance(time.Second)
	}
	for _, n := range []uint64{2, 3} {
		made, err := s.Create(t.Context(), s.quotaRequest(n, 2, realm.DestroyOldest))
		if err != nil || !made.Existed || len(made.Evicted) > 0 {
			t.Errorf("retried Create = %+v, %v; want the existing session and no eviction", made, err)
		}
	}
	if made, err := s.Create(t.Context(), first); !made.Existed || !errors.Is(err, session.ErrNotFound) {
		t.Errorf("retried Create of an evicted session = %+v, %v; want ErrNotFound", made, err)
	}
	if got := s.live(t); got != "[3 4]" {
		t.Errorf("the live sessions are %s, want [3 4]", got)
	}
}

// testQuotaRace checks that concurrent logins do not exceed the quota.
func (s *suite) testQuotaRace(t *testing.T) {
	const limit = 5
	for _, action := range []realm.QuotaAction{realm.DenyAccess, realm.DestroyOldest} {
		var made, denied int
		var mu sync.Mutex
		var clients sync.WaitGroup
		for n := range uint64(40) {
			clients.Go(func() {
				_, err := s.Create(t.Context(), s.quotaRequest(uint64(action)*100+n, limit, action))
				mu.Lock()
				defer mu.Unlock()
				switch {
				case err == nil:
					made++
				case errors.Is(err, session.ErrQuotaExceeded):
					denied++
				default:
					t.Error(err)
				}
			})
		}
		clients.Wait()
		found, err := s.ListUserSessions(t.Context(), "/alpha", "one", session.ID{}, 100)
		if err != nil || len(found) != limit {
			t.Errorf("action %d: %d sessions live, %v; want %d", action, len(found), err, limit)
		}
		if action == realm.DenyAccess && made != limit || action == realm.DestroyOldest && made != 40 {
			t.Errorf("action %d: wrong totals: %d sessions created, %d denied", action, made, denied)
		}
	}
}
