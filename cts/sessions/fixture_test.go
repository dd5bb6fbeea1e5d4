package sessions_test

import (
	"bytes"
	"context"
	"encoding/json"
	"log/slog"
	"math/rand"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"sojourn/cts/clientside"
	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/cts/sessions"
	"sojourn/cts/token"
	"sojourn/internal/realm"
)

var noon = time.Date(2026, 11, 22, 12, 0, 0, 0, time.UTC)

// fixture is a Service on a fake in-memory store.
type fixture struct {
	t            testing.TB
	s            *sessions.Service
	store        *fakeStore
	realms       realms
	clientKeys   *clientside.Keys
	staleKeysErr error // the error to return if this member's keys may be outdated
	now          time.Time
	log          *auditRecorder
}

func newFixture(t testing.TB, edit ...func(*sessions.Config)) *fixture {
	t.Helper()
	r := &fixture{t: t, store: &fakeStore{live: map[session.ID]session.Session{}, tokens: map[token.ID]token.Token{}}, realms: realms{}, clientKeys: clientSideKeys(t, 1, 1), now: noon, log: &auditRecorder{}}
	r.store.now = func() time.Time { return r.now }
	c := sessions.Config{
		Store: r.store, Realms: r.realms, Keys: sync.OnceValue(tokenKeys), ClientSideKeys: func() *clientside.Keys { return r.clientKeys },
		ServerID: "01", Audit: slog.New(slog.NewJSONHandler(r.log, nil)),
		CheckKeysCurrent: func(context.Context) error { return r.staleKeysErr },
		Now:              func() time.Time { return r.now },
		Rand:             rand.New(rand.NewSource(1)), //nolint:gosec // test randomness
	}
	for _, e := range edit {
		e(&c)
	}
	var err error
	if r.s, err = sessions.New(c); err != nil {
		t.Fatal(err)
	}
	return r
}

// fakeForeignReader reads one token of another system.
type fakeForeignReader struct {
	token string
	x     session.Session
}

func (f fakeForeignReader) Open(token string, _ time.Time) (session.Session, error) {
	if token != f.token {
		return session.Session{}, session.ErrInvalidToken
	}
	return f.x, nil
}

func tokenKeys() session.TokenKeys {
	return session.NewTokenKeys(bytes.Repeat([]byte{1}, 32), bytes.Repeat([]byte{2}, 32))
}

// clientSideKeys returns the client-side keys of generations first to last. The last one is active.
func clientSideKeys(t testing.TB, first, last uint32) *clientside.Keys {
	t.Helper()
	var all []clientside.Key
	for g := first; g <= last; g++ {
		for _, a := range []clientside.Algorithm{clientside.HS256, clientside.Direct} {
			for _, p := range []clientside.Purpose{clientside.Session, clientside.PersistentCookie} {
				all = append(all, clientside.Key{
					Purpose: p, Algorithm: a, Generation: g, Active: g == last,
					Secret: bytes.Repeat([]byte{byte(g), byte(len(a))}, 16),
				})
			}
		}
	}
	keys, err := clientside.NewKeys(all)
	if err != nil {
		t.Fatal(err)
	}
	return keys
}

// createRequest returns the request with which login n creates a session.
func createRequest(n byte, username string, edit ...func(*session.Session)) session.CreateRequest {
	s := session.New(
		session.Policy{MaxSession: 2 * time.Hour, MaxIdle: 30 * time.Minute, TouchInterval: time.Minute},
		session.Principal{Realm: "/alpha", Username: username, UniversalID: realm.Name("/alpha").UniversalID(username, "dc=example")}, noon)
	s.Journey = [16]byte{n}
	s.ID = tokenKeys().SessionID(s.Journey)
	s.Trees = []string{"Login"}
	s.Properties = map[string]string{"AMCtxId": "ctx-" + string('a'+rune(n))}
	for _, e := range edit {
		e(&s)
	}
	return session.CreateRequest{Session: s}
}

func (f *fixture) create(c session.CreateRequest) session.CreateResult {
	f.t.Helper()
	made, err := f.s.Create(f.t.Context(), c)
	if err != nil {
		f.t.Fatal(err)
	}
	return made
}

// createClientSide creates a client-side session.
func (f *fixture) createClientSide(n byte, username string, edit ...func(*session.Session)) session.CreateResult {
	f.t.Helper()
	c := createRequest(n, username, edit...)
	c.ClientSide = true
	return f.create(c)
}

func (f *fixture) valid(token session.TokenID) bool {
	f.t.Helper()
	_, err := f.s.Session(f.t.Context(), token)
	if err != nil && err != session.ErrNotFound { //nolint:errorlint // must be exactly this error
		f.t.Fatal(err)
	}
	return err == nil
}

// realms holds changes to each realm's default settings.
type realms map[realm.Name]func(*realm.Settings)

func (m realms) SettingsIncludingInactive(_ context.Context, name realm.Name) (*realm.Settings, error) {
	s := realm.DefaultSettings()
	if edit := m[name]; edit != nil {
		edit(&s)
	}
	return &s, nil
}

// endFunc is a function that ends all sessions of a user.
type endFunc func(context.Context, session.Cause, realm.Name, string) error

func endAllOf(s *sessions.Service) endFunc { return endWith(s, session.AccountStaysOpen) }

func endByDisabling(s *sessions.Service) endFunc { return endWith(s, session.AccountDisabled) }

func endByDeleting(s *sessions.Service) endFunc { return endWith(s, session.AccountDeleted) }

func endWith(s *sessions.Service, change session.AccountChange) endFunc {
	return func(ctx context.Context, why session.Cause, in realm.Name, username string) error {
		return s.Revoke(ctx, session.Cutoff{Realm: in, Username: username, Account: change, Cause: why})
	}
}

// fakeStore is a simple in-memory token store. It has no transactions, which are tested on a real store.
type fakeStore struct {
	sessions.Store

	mu      sync.Mutex
	now     func() time.Time
	live    map[session.ID]session.Session
	denied  []session.Revocation
	users   []denial
	logouts []record.Logout
	writes  int
	touched int
	fail    error
	replies session.StoreResult // what Create adds to its result
	tokens  map[token.ID]token.Token
	puts    int // the number of successful PutToken calls
}

func (s *fakeStore) Token(_ context.Context, _ token.Kind, id token.ID, _ uint64) (token.Token, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t, ok := s.tokens[id]
	switch {
	case s.fail != nil:
		return t, s.fail
	case !ok || !s.now().Before(t.Expires):
		return token.Token{}, token.ErrNotFound
	}
	return t, nil
}

func (s *fakeStore) PutToken(_ context.Context, p token.Put) (token.Token, bool, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.fail != nil {
		return token.Token{}, false, s.fail
	}
	if old := s.tokens[p.ID]; old.Seq != p.Seq {
		return old, false, nil
	}
	s.puts++
	s.tokens[p.ID] = token.Token{Kind: p.Kind, ID: p.ID, Seq: p.Seq + 1, Expires: p.Expires, Body: p.Body}
	return s.tokens[p.ID], true, nil
}

type denial struct {
	realm     realm.Name
	username  string
	at, until time.Time
}

func (s *fakeStore) Create(_ context.Context, c session.CreateRequest) (session.StoreResult, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.fail != nil {
		return session.StoreResult{}, s.fail
	}
	s.writes++
	if x, ok := s.live[c.Session.ID]; ok {
		return session.StoreResult{Session: x, Index: 1, Existed: true}, nil
	}
	s.live[c.Session.ID] = c.Session
	if c.Replaces != nil && !c.KeepReplaced {
		delete(s.live, c.Replaces.ID)
	}
	made := s.replies
	made.Session, made.Index = c.Session, 1
	return made, nil
}

func (s *fakeStore) Session(_ context.Context, id session.ID, _ uint64) (session.Session, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	x, ok := s.live[id]
	switch {
	case s.fail != nil:
		return x, s.fail
	case !ok || !x.Valid(s.now()):
		return session.Session{}, session.ErrNotFound
	}
	return x, nil
}

func (s *fakeStore) Touch(session.ID, time.Time) { s.touched++ }

func (s *fakeStore) Logout(ctx context.Context, op record.Logout) (were []bool, gave []session.Session, err error) {
	s.mu.Lock()
	s.logouts = append(s.logouts, op)
	s.mu.Unlock()
	if len(op.ServerSide) > 0 {
		were, gave, err = s.Delete(ctx, op.Reason, op.ServerSide...)
	}
	if len(op.ClientSide) > 0 {
		err = s.Revoke(ctx, op.Reason, op.ClientSide...)
	}
	return were, gave, err
}

func (s *fakeStore) Delete(_ context.Context, _ session.EndReason, ids ...session.ID) (were []bool, gave []session.Session, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.fail != nil {
		return nil, nil, s.fail
	}
	s.writes++
	for _, id := range ids {
		x, there := s.live[id]
		were = append(were, there)
		if _, gives := x.OIDCSessionID(); gives {
			gave = append(gave, x)
		}
		delete(s.live, id)
	}
	return were, gave, nil
}

func (s *fakeStore) SetProperties(_ context.Context, id session.ID, changes map[string]string) (session.Session, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	x, ok := s.live[id]
	if !ok {
		return x, session.ErrNotFound
	}
	s.writes++
	s.live[id] = x.WithProperties(changes)
	return s.live[id], s.fail
}

func (s *fakeStore) CatchUp(context.Context) error { return s.fail }

func (s *fakeStore) ListUserSessions(_ context.Context, r realm.Name, username string, after session.ID, limit int) ([]session.Session, error) {
	return s.list(after, limit, func(x session.Session) bool {
		return x.Principal.Realm == r && strings.EqualFold(x.Principal.Username, username) && x.Valid(s.now())
	})
}

func (s *fakeStore) ListAllUserSessions(_ context.Context, r realm.Name, username string, after session.ID, limit int) ([]session.Session, error) {
	return s.list(after, limit, func(x session.Session) bool {
		return x.Principal.Realm == r && strings.EqualFold(x.Principal.Username, username)
	})
}

func (s *fakeStore) ListRealmSessions(_ context.Context, r realm.Name, after session.ID, limit int) ([]session.Session, error) {
	return s.list(after, limit, func(x session.Session) bool { return x.Principal.Realm == r })
}

func (s *fakeStore) list(after session.ID, limit int, wanted func(session.Session) bool) ([]session.Session, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var all []session.Session
	for _, x := range s.live {
		if wanted(x) && bytes.Compare(x.ID[:], after[:]) > 0 {
			all = append(all, x)
		}
	}
	slices.SortFunc(all, func(a, b session.Session) int { return bytes.Compare(a.ID[:], b.ID[:]) })
	return all[:min(limit, len(all))], s.fail
}

func (s *fakeStore) Revoke(_ context.Context, _ session.EndReason, all ...session.Revocation) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.fail != nil {
		return s.fail
	}
	s.writes++
	s.denied = append(s.denied, all...)
	return nil
}

func (s *fakeStore) RevokeBefore(_ context.Context, key session.RevocationKey, at, until time.Time) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.fail != nil {
		return s.fail
	}
	s.writes++
	s.users = append(s.users, denial{key.Realm, key.Username, at, until})
	return nil
}

// IsRevoked ignores expired revocations, as the real store does.
func (s *fakeStore) IsRevoked(_ context.Context, x session.Session) (bool, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.fail != nil {
		return false, s.fail
	}
	for _, d := range s.denied {
		if d.ID == x.ID && s.now().Before(d.Until) {
			return true, nil
		}
	}
	for _, d := range s.users {
		if d.realm == x.Principal.Realm && strings.EqualFold(d.username, x.Principal.Username) &&
			x.Created.Before(d.at) && s.now().Before(d.until) {
			return true, nil
		}
	}
	return false, nil
}

func (s *fakeStore) RevokedBefore(_ context.Context, key session.RevocationKey) (before time.Time, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, d := range s.users {
		if d.realm == key.Realm && strings.EqualFold(d.username, key.Username) && d.at.After(before) && s.now().Before(d.until) {
			before = d.at
		}
	}
	return before, s.fail
}

// auditRecorder records the audit log.
type auditRecorder struct {
	mu  sync.Mutex
	all []map[string]any
}

func (r *auditRecorder) Write(p []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	var line map[string]any
	if err := json.Unmarshal(p, &line); err != nil {
		return 0, err
	}
	r.all = append(r.all, line)
	return len(p), nil
}

// events returns the names of the audit events since its last call.
func (r *auditRecorder) events() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	var names []string
	for _, line := range r.all {
		names = append(names, line["msg"].(string)) //nolint:forcetypeassert // slog always writes a string
	}
	r.all = nil
	return names
}
