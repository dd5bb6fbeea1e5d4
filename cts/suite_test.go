package cts_test

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"sojourn/cts"
	"sojourn/cts/ctstest"
	"sojourn/cts/session"
	"sojourn/internal/realm"
)

// suiteSession returns the n-th test session, created at now for one of three users in realm /alpha. Each one comes from a
// different login.
func suiteSession(n uint64, now time.Time) session.Session {
	s := session.New(
		session.Policy{MaxSession: 2 * time.Hour, MaxIdle: 30 * time.Minute, TouchInterval: time.Minute},
		session.Principal{Realm: "/alpha", Username: fmt.Sprintf("User%d", n%3), UniversalID: "id=user"}, now)
	binary.BigEndian.PutUint64(s.ID[8:], n+1)
	binary.BigEndian.PutUint64(s.Journey[8:], n+1)
	s.AuthLevel = 5
	s.Trees = []string{"Login"}
	s.Properties = map[string]string{"AMCtxId": strconv.FormatUint(n, 10)}
	return s
}

// options are the store settings that the suite needs.
type options struct {
	now        func() time.Time
	onDocument func(realm.DocumentKind, realm.Name)
}

// conformance runs the conformance suite on a store. run must create an empty store and call test with it.
func conformance(t *testing.T, run func(t *testing.T, o options, test func(*testing.T, *cts.Store))) {
	for name, test := range map[string]func(*suite, *testing.T){
		"a session lives until its limits": (*suite).testLifetime,
		"one session from one journey":     (*suite).testOneSessionPerLogin,
		"delete":                           (*suite).testDelete,
		"replace":                          (*suite).testReplace,
		"quota":                            (*suite).testQuotas,
		"quota, asked for again":           (*suite).testQuotaRetry,
		"quota, many at once":              (*suite).testQuotaRace,
		"touch":                            (*suite).testTouch,
		"properties":                       (*suite).testProperties,
		"listing sessions":                 (*suite).testList,
		"identities":                       (*suite).testIdentities,
		"searching identities":             (*suite).testSearch,
		"updates are not lost":             (*suite).testUpdates,
		"changes under a key":              (*suite).testIdempotentChanges,
		"denials":                          (*suite).testRevocations,
		"denials of a user's":              (*suite).testUserRevocations,
		"tokens":                           (*suite).testTokens,
		"one winner per token":             (*suite).testConcurrentPuts,
		"documents":                        (*suite).testDocuments,
		"documents written together":       (*suite).testBatchWrites,
		"preconditions":                    (*suite).testPreconditions,
	} {
		t.Run(name, func(t *testing.T) {
			s := &suite{clock: ctstest.NewClock(time.Date(2026, 11, 21, 12, 0, 0, 0, time.UTC))}
			run(t, options{s.clock.Now, s.onDocument}, func(t *testing.T, store *cts.Store) {
				s.Store = store
				test(s, t)
			})
		})
	}
}

type suite struct {
	*cts.Store
	clock *ctstest.Clock

	mu      sync.Mutex
	changed []string
}

// Create waits until this member has applied the session, because the tests read it without a raft index.
func (s *suite) Create(ctx context.Context, c session.CreateRequest) (session.StoreResult, error) {
	made, err := s.Store.Create(ctx, c)
	if err == nil {
		_, _ = s.Session(ctx, made.Session.ID, made.Index)
	}
	return made, err
}

func (s *suite) onDocument(kind realm.DocumentKind, r realm.Name) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.changed = append(s.changed, string(kind)+string(r))
}

func (s *suite) create(t *testing.T, n uint64) session.Session {
	t.Helper()
	want := suiteSession(n, s.clock.Now())
	made, err := s.Create(t.Context(), session.CreateRequest{Session: want})
	if err != nil || made.Existed || made.Index == 0 || made.Index > s.Applied() || made.Session.ID != want.ID {
		t.Fatalf("Create = %+v, %v", made, err)
	}
	return made.Session
}

func (s *suite) checkNotFound(t *testing.T, id session.ID) {
	t.Helper()
	if got, err := s.Session(t.Context(), id, 0); !errors.Is(err, session.ErrNotFound) {
		t.Errorf("session = %+v, %v; want ErrNotFound", got, err)
	}
}

func (s *suite) testLifetime(t *testing.T) {
	want := s.create(t, 1)
	s.clock.Advance(30*time.Minute - 1)
	got, err := s.Session(t.Context(), want.ID, s.Applied())
	if err != nil || fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("session = %+v, %v; want %+v", got, err, want)
	}
	s.clock.Advance(1)
	s.checkNotFound(t, want.ID)
	s.checkNotFound(t, session.ID{0xff})
}

func (s *suite) testOneSessionPerLogin(t *testing.T) {
	first := s.create(t, 1)
	again := suiteSession(1, s.clock.Now())
	again.AuthLevel = 99
	made, err := s.Create(t.Context(), session.CreateRequest{Session: again})
	if err != nil || !made.Existed || made.Index == 0 || made.Session.AuthLevel != first.AuthLevel {
		t.Errorf("retried Create = %+v, %v; want the existing session", made, err)
	}
	if _, _, err := s.Delete(t.Context(), session.Logout, first.ID); err != nil {
		t.Fatal(err)
	}
	if made, err := s.Create(t.Context(), session.CreateRequest{Session: again}); !made.Existed || !errors.Is(err, session.ErrNotFound) {
		t.Errorf("retried Create after logout: existed = %v, %v; want true and ErrNotFound", made.Existed, err)
	}
	s.checkNotFound(t, first.ID)
}

func (s *suite) testDelete(t *testing.T) {
	a, b := s.create(t, 1), s.create(t, 2)
	existed, _, err := s.Delete(t.Context(), session.Logout, a.ID, session.ID{0xff}, b.ID)
	if err != nil || !slices.Equal(existed, []bool{true, false, true}) {
		t.Errorf("Delete = %v, %v", existed, err)
	}
	s.checkNotFound(t, a.ID)
	s.checkNotFound(t, b.ID)
	if existed, _, err = s.Delete(t.Context(), session.Logout, a.ID); err != nil || !slices.Equal(existed, []bool{false}) {
		t.Errorf("second Delete = %v, %v", existed, err)
	}
}

func (s *suite) testReplace(t *testing.T) {
	old := s.create(t, 1)
	if _, err := s.Create(t.Context(), session.CreateRequest{Session: suiteSession(2, s.clock.Now()), Replaces: &old}); err != nil {
		t.Fatal(err)
	}
	s.checkNotFound(t, old.ID)
	if _, err := s.Session(t.Context(), suiteSession(2, s.clock.Now()).ID, 0); err != nil {
		t.Error(err)
	}
}

func (s *suite) testTouch(t *testing.T) {
	x := s.create(t, 1)
	for range 4 { // 100 minutes in total, each step within the idle timeout
		s.clock.Advance(25 * time.Minute)
		s.Touch(x.ID, s.clock.Now())
		got, err := s.Session(t.Context(), x.ID, 0)
		if err != nil || !got.LastAccess.Equal(s.clock.Now()) {
			t.Fatalf("after Touch, the last access is %v, %v; want now", got.LastAccess, err)
		}
	}
	s.Touch(x.ID, s.clock.Now().Add(-time.Hour))
	if got, err := s.Session(t.Context(), x.ID, 0); err != nil || !got.LastAccess.Equal(s.clock.Now()) {
		t.Errorf("a Touch with an earlier time moved the last access to %v, %v", got.LastAccess, err)
	}
	s.Touch(session.ID{0xff}, s.clock.Now()) // touching an unknown session has no effect
	s.checkNotFound(t, session.ID{0xff})
	s.clock.Advance(20 * time.Minute) // the maximum lifetime ends despite the touches
	s.checkNotFound(t, x.ID)
}

func (s *suite) testProperties(t *testing.T) {
	x := s.create(t, 1)
	s.clock.Advance(5 * time.Minute)
	s.Touch(x.ID, s.clock.Now())
	got, err := s.SetProperties(t.Context(), x.ID, map[string]string{"a": "1", "AMCtxId": ""})
	if err != nil || len(got.Properties) != 1 || got.Properties["a"] != "1" {
		t.Errorf("SetProperties = %+v, %v", got.Properties, err)
	}
	got, err = s.Session(t.Context(), x.ID, 0)
	if err != nil || len(got.Properties) != 1 || got.Properties["a"] != "1" || !got.LastAccess.Equal(s.clock.Now()) {
		t.Errorf("session = %+v, %v", got, err)
	}
	if _, err := s.SetProperties(t.Context(), session.ID{0xff}, nil); !errors.Is(err, session.ErrNotFound) {
		t.Errorf("SetProperties of an unknown session = %v, want ErrNotFound", err)
	}
	var writers sync.WaitGroup
	for i := range 20 {
		writers.Go(func() {
			if _, err := s.SetProperties(t.Context(), x.ID, map[string]string{strconv.Itoa(i): "x"}); err != nil {
				t.Error(err)
			}
		})
	}
	writers.Wait()
	if got, err = s.Session(t.Context(), x.ID, 0); err != nil || len(got.Properties) != 21 {
		t.Errorf("after 20 writers: %d properties, %v; want 21", len(got.Properties), err)
	}
}

func (s *suite) testList(t *testing.T) {
	for n := range uint64(9) {
		s.create(t, n)
	}
	other := suiteSession(100, s.clock.Now())
	other.Principal.Realm = "/beta"
	if _, err := s.Create(t.Context(), session.CreateRequest{Session: other}); err != nil {
		t.Fatal(err)
	}
	ids := func(found []session.Session, err error) string {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		var text strings.Builder
		for _, x := range found {
			fmt.Fprintf(&text, "%d ", x.ID[15])
		}
		return text.String()
	}
	for _, test := range []struct{ name, got, want string }{
		{"of a user", ids(s.ListUserSessions(t.Context(), "/alpha", "USER1", session.ID{}, 10)), "2 5 8 "},
		{"limited", ids(s.ListUserSessions(t.Context(), "/alpha", "user1", session.ID{}, 2)), "2 5 "},
		{"a page of a user", ids(s.ListUserSessions(t.Context(), "/alpha", "user1", suiteSession(1, s.clock.Now()).ID, 2)), "5 8 "},
		{"other realm", ids(s.ListUserSessions(t.Context(), "/beta", "user1", session.ID{}, 10)), "101 "},
		{"nobody", ids(s.ListUserSessions(t.Context(), "/alpha", "user", session.ID{}, 10)), ""},
		{"of a realm", ids(s.ListRealmSessions(t.Context(), "/alpha", session.ID{}, 100)), "1 2 3 4 5 6 7 8 9 "},
		{"a page", ids(s.ListRealmSessions(t.Context(), "/alpha", suiteSession(3, s.clock.Now()).ID, 3)), "5 6 7 "},
	} {
		if test.got != test.want {
			t.Errorf("%s = %q, want %q", test.name, test.got, test.want)
		}
	}
	s.clock.Advance(time.Hour)
	if got := ids(s.ListRealmSessions(t.Context(), "/alpha", session.ID{}, 100)); got != "" {
		t.Errorf("expired sessions are listed: %s", got)
	}
	all := ids(s.ListAllUserSessions(t.Context(), "/alpha", "USER1", session.ID{}, 2)) + "; " +
		ids(s.ListAllUserSessions(t.Context(), "/alpha", "user1", suiteSession(4, s.clock.Now()).ID, 10))
	if of := ids(s.ListUserSessions(t.Context(), "/alpha", "user1", session.ID{}, 10)); of != "" || all != "2 5 ; 8 " {
		t.Errorf("ListUserSessions = %q and ListAllUserSessions = %q, want expired sessions only in the latter", of, all)
	}
}
