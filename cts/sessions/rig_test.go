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
	"sojourn/cts/session"
	"sojourn/cts/sessions"
	"sojourn/cts/token"
	"sojourn/internal/realm"
)

var noon = time.Date(2026, 11, 22, 12, 0, 0, 0, time.UTC)

// rig is a Service on a fake in-memory store.
type rig struct {
	t       testing.TB
	s       *sessions.Service
	store   *store
	realms  realms
	holders *clientside.Keys
	cutOff  error // the error to return if this member's keys may be outdated
	now     time.Time
	log     *lines
}

func newRig(t testing.TB, edit ...func(*sessions.Config)) *rig {
	t.Helper()
	r := &rig{t: t, store: &store{live: map[session.ID]session.Session{}, tokens: map[token.ID]token.Token{}}, realms: realms{}, holders: holderKeys(t, 1, 1), now: noon, log: &lines{}}
	r.store.now = func() time.Time { return r.now }
	c := sessions.Config{
		Store: r.store, Realms: r.realms, Keys: sync.OnceValue(tokenKeys), ClientSideKeys: func() *clientside.Keys { return r.holders },
		ServerID: "01", Audit: slog.New(slog.NewJSONHandler(r.log, nil)),
		CheckKeysCurrent: func(context.Context) error { return r.cutOff },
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

// foreign reads one token of another system.
type foreign struct {
	token string
	x     session.Session
}

func (f foreign) Open(token string, _ time.Time) (session.Session, error) {
	if token != f.token {
		return session.Session{}, session.ErrInvalidToken
	}
	return f.x, nil
}

func tokenKeys() session.TokenKeys {
	return session.NewTokenKeys(bytes.Repeat([]byte{1}, 32), bytes.Repeat([]byte{2}, 32))
}

// holderKeys returns the client-side keys of generations first to last. The last one is active.
func holderKeys(t testing.TB, first, last uint32) *clientside.Keys {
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

// wanted returns the request with which login n creates a session.
func wanted(n byte, username string, edit ...func(*session.Session)) session.CreateRequest {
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

func (r *rig) create(c session.CreateRequest) session.CreateResult {
	r.t.Helper()
	made, err := r.s.Create(r.t.Context(), c)
	if err != nil {
		r.t.Fatal(err)
	}
	return made
}

// hold creates a client-side session.
func (r *rig) hold(n byte, username string, edit ...func(*session.Session)) session.CreateResult {
	r.t.Helper()
	c := wanted(n, username, edit...)
	c.ClientSide = true
	return r.create(c)
}

func (r *rig) valid(token session.TokenID) bool {
	r.t.Helper()
	_, err := r.s.Session(r.t.Context(), token)
	if err != nil && err != session.ErrNotFound { //nolint:errorlint // must be exactly this error
		r.t.Fatal(err)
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

// ending is a function that ends all sessions of a user.
type ending func(context.Context, session.Cause, realm.Name, string) error

func endAllOf(s *sessions.Service) ending {
	return func(ctx context.Context, why session.Cause, in realm.Name, username string) error {
		return s.EndAllForUser(ctx, why, in, username, session.ID{})
	}
}

func closed(s *sessions.Service) ending { return s.EndForDisabledAccount }

// expel returns an ending that deletes the user's account together with two others.
func expel(s *sessions.Service) ending {
	return func(ctx context.Context, why session.Cause, in realm.Name, username string) error {
		return s.EndForDeletedAccounts(ctx, why, in, "nobody", username, "nobody else")
	}
}

// store is a simple in-memory token store.
type store struct {
	mu      sync.Mutex
	now     func() time.Time
	live    map[session.ID]session.Session
	denied  []session.Revocation
	users   []denial
	writes  int
	touched int
	fail    error
	replies session.StoreResult // what Create adds to its result
	tokens  map[token.ID]token.Token
	puts    int // the number of successful PutToken calls
}

func (m *store) Token(_ context.Context, _ token.Kind, id token.ID, _ uint64) (token.Token, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	t, ok := m.tokens[id]
	switch {
	case m.fail != nil:
		return t, m.fail
	case !ok || !m.now().Before(t.Expires):
		return token.Token{}, token.ErrNotFound
	}
	return t, nil
}

func (m *store) PutToken(_ context.Context, p token.Put) (token.Token, bool, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.fail != nil {
		return token.Token{}, false, m.fail
	}
	if old := m.tokens[p.ID]; old.Seq != p.Seq {
		return old, false, nil
	}
	m.puts++
	m.tokens[p.ID] = token.Token{Kind: p.Kind, ID: p.ID, Seq: p.Seq + 1, Expires: p.Expires, Body: p.Body}
	return m.tokens[p.ID], true, nil
}

type denial struct {
	realm     realm.Name
	username  string
	at, until time.Time
}

func (m *store) Create(_ context.Context, c session.CreateRequest) (session.StoreResult, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.fail != nil {
		return session.StoreResult{}, m.fail
	}
	m.writes++
	if x, ok := m.live[c.Session.ID]; ok {
		return session.StoreResult{Session: x, Index: 1, Existed: true}, nil
	}
	m.live[c.Session.ID] = c.Session
	if c.Replaces != nil && !c.KeepReplaced {
		delete(m.live, c.Replaces.ID)
	}
	made := m.replies
	made.Session, made.Index = c.Session, 1
	return made, nil
}

func (m *store) Session(_ context.Context, id session.ID, _ uint64) (session.Session, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	x, ok := m.live[id]
	switch {
	case m.fail != nil:
		return x, m.fail
	case !ok || !x.Valid(m.now()):
		return session.Session{}, session.ErrNotFound
	}
	return x, nil
}

func (m *store) Touch(session.ID, time.Time) { m.touched++ }

func (m *store) Delete(_ context.Context, _ session.EndReason, ids ...session.ID) (were []bool, gave []session.Session, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.fail != nil {
		return nil, nil, m.fail
	}
	m.writes++
	for _, id := range ids {
		x, there := m.live[id]
		were = append(were, there)
		if _, gives := x.OIDCSessionID(); gives {
			gave = append(gave, x)
		}
		delete(m.live, id)
	}
	return were, gave, nil
}

func (m *store) SetProperties(_ context.Context, id session.ID, changes map[string]string) (session.Session, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	x, ok := m.live[id]
	if !ok {
		return x, session.ErrNotFound
	}
	m.writes++
	m.live[id] = x.WithProperties(changes)
	return m.live[id], m.fail
}

func (m *store) CatchUp(context.Context) error { return m.fail }

func (m *store) ListUserSessions(_ context.Context, r realm.Name, username string, after session.ID, limit int) ([]session.Session, error) {
	return m.list(after, limit, func(x session.Session) bool {
		return x.Principal.Realm == r && strings.EqualFold(x.Principal.Username, username) && x.Valid(m.now())
	})
}

func (m *store) ListAllUserSessions(_ context.Context, r realm.Name, username string, after session.ID, limit int) ([]session.Session, error) {
	return m.list(after, limit, func(x session.Session) bool {
		return x.Principal.Realm == r && strings.EqualFold(x.Principal.Username, username)
	})
}

func (m *store) ListRealmSessions(_ context.Context, r realm.Name, after session.ID, limit int) ([]session.Session, error) {
	return m.list(after, limit, func(x session.Session) bool { return x.Principal.Realm == r })
}

func (m *store) list(after session.ID, limit int, wanted func(session.Session) bool) ([]session.Session, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	var all []session.Session
	for _, x := range m.live {
		if wanted(x) && bytes.Compare(x.ID[:], after[:]) > 0 {
			all = append(all, x)
		}
	}
	slices.SortFunc(all, func(a, b session.Session) int { return bytes.Compare(a.ID[:], b.ID[:]) })
	return all[:min(limit, len(all))], m.fail
}

func (m *store) Revoke(_ context.Context, _ session.EndReason, all ...session.Revocation) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.fail != nil {
		return m.fail
	}
	m.writes++
	m.denied = append(m.denied, all...)
	return nil
}

func (m *store) RevokeBefore(_ context.Context, key session.RevocationKey, at, until time.Time) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.fail != nil {
		return m.fail
	}
	m.writes++
	m.users = append(m.users, denial{key.Realm, key.Username, at, until})
	return nil
}

// IsRevoked ignores expired revocations, as the real store does.
func (m *store) IsRevoked(_ context.Context, x session.Session) (bool, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.fail != nil {
		return false, m.fail
	}
	for _, d := range m.denied {
		if d.ID == x.ID && m.now().Before(d.Until) {
			return true, nil
		}
	}
	for _, d := range m.users {
		if d.realm == x.Principal.Realm && strings.EqualFold(d.username, x.Principal.Username) &&
			x.Created.Before(d.at) && m.now().Before(d.until) {
			return true, nil
		}
	}
	return false, nil
}

func (m *store) RevokedBefore(_ context.Context, key session.RevocationKey) (before time.Time, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, d := range m.users {
		if d.realm == key.Realm && strings.EqualFold(d.username, key.Username) && d.at.After(before) && m.now().Before(d.until) {
			before = d.at
		}
	}
	return before, m.fail
}

// lines records the audit log.
type lines struct {
	mu  sync.Mutex
	all []map[string]any
}

func (l *lines) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	var line map[string]any
	if err := json.Unmarshal(p, &line); err != nil {
		return 0, err
	}
	l.all = append(l.all, line)
	return len(p), nil
}

// events returns the names of the audit events since its last call.
func (l *lines) events() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	var names []string
	for _, line := range l.all {
		names = append(names, line["msg"].(string)) //nolint:forcetypeassert // slog always writes a string
	}
	l.all = nil
	return names
}
