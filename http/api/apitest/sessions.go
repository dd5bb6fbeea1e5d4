package apitest

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"sync"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/journey"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
)

// Realms is an in-memory api.Realms that maps realm names to their settings.
type Realms map[realm.Name]*realm.Settings

// SettingsIncludingInactive returns the named realm's settings from the map, or journey.ErrNoRealm.
func (m Realms) SettingsIncludingInactive(_ context.Context, name realm.Name) (*realm.Settings, error) {
	if s, ok := m[name]; ok {
		return s, nil
	}
	return nil, journey.ErrNoRealm
}

// Sessions is a simple in-memory session store. If Fail is set, calls return that error.
type Sessions struct {
	mu   sync.Mutex
	All  map[session.ID]session.Session
	Fail error
	// ClosedAccounts records each user who was disabled or deleted, and by whom.
	ClosedAccounts []string
	// RevokedCookies records the remember-me cookies that were revoked.
	RevokedCookies []string
	// FailingSession is the ID of a session that EndByHandle fails to end, to simulate a partial failure.
	FailingSession session.ID
}

var testKeys = session.NewTokenKeys([]byte("a secret for tests, 32 bytes long"), []byte("a mark for tests, 32 bytes long..")) //nolint:gochecknoglobals // never modified; shared so that parsing reuses the HMAC pools

func newSessions() *Sessions { return &Sessions{All: map[session.ID]session.Session{}} }

// Login creates a session for a user without running a journey, and returns the token and the
// session. The edit functions can change the session before it is stored.
func (f *Fixture) Login(realmName realm.Name, name string, edit ...func(*session.Session)) (session.TokenID, session.Session) {
	f.T.Helper()
	n := f.logins.Add(1)
	var journeyID [16]byte
	binary.BigEndian.PutUint64(journeyID[8:], n)
	s := session.New(
		session.Policy{MaxSession: 2 * time.Hour, MaxIdle: 30 * time.Minute, TouchInterval: time.Minute},
		session.Principal{Realm: realmName, Username: name, UniversalID: realmName.UniversalID(name, "dc=example")}, f.Now)
	s.Journey, s.ID = journeyID, testKeys.SessionID(journeyID)
	s.Properties = map[string]string{"AMCtxId": "ctx-" + name}
	for _, e := range edit {
		e(&s)
	}
	f.Store.put(s)
	return testKeys.NewToken(journeyID, n, "01"), s
}

// SessionUser looks up the account of a session. Login stores no account, so a name without one gets
// an empty account.
func (f *Fixture) SessionUser(ctx context.Context, realmName realm.Name, name string) (identity.Identity, error) {
	user, err := f.Users.Lookup(ctx, realmName, name)
	if errors.Is(err, identity.ErrNotFound) {
		return identity.Identity{Realm: realmName, Name: name}, nil
	}
	return user, err
}

// FailWith makes all later calls return err. It is safe to call while requests are running.
func (m *Sessions) FailWith(err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.Fail = err
}

// EndedToken returns a well-formed token whose session no longer exists.
func (f *Fixture) EndedToken() session.TokenID {
	token, s := f.Login("/alpha", "gone")
	delete(f.Store.All, s.ID)
	return token
}

// AsAdmin marks a session as an administrator's. Pass it to Fixture.Login.
func AsAdmin(s *session.Session) { s.Admin = true }

func (m *Sessions) put(s session.Session) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.All[s.ID] = s
}

func (m *Sessions) Session(_ context.Context, token session.TokenID) (session.Session, error) {
	id, _, err := testKeys.Parse(token)
	if err != nil {
		return session.Session{}, session.ErrNotFound
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.Fail != nil {
		return session.Session{}, m.Fail
	}
	s, ok := m.All[id]
	if !ok {
		return s, session.ErrNotFound
	}
	return s, nil
}

// Touch sets the last access time of a stored server-side session.
func (m *Sessions) Touch(sess session.Session, now time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if s, ok := m.All[sess.ID]; ok && !sess.ClientSide {
		m.All[sess.ID] = s.WithLastAccess(now)
	}
}

// End deletes the given sessions and reports for each whether it existed.
func (m *Sessions) End(_ context.Context, _ session.Cause, all ...session.Session) ([]bool, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.Fail != nil {
		return nil, m.Fail
	}
	existed := make([]bool, len(all))
	for i, s := range all {
		_, existed[i] = m.All[s.ID]
		delete(m.All, s.ID)
	}
	return existed, nil
}

// Logout deletes the sessions, and records the remember-me cookies in m.RevokedCookies.
func (m *Sessions) Logout(ctx context.Context, held session.Credentials) error {
	all := slices.Clone(held.Sessions)
	for _, token := range held.InvalidTokens {
		if id, _, err := testKeys.Parse(token); err == nil {
			all = append(all, session.Session{ID: id})
		}
	}
	_, err := m.End(ctx, session.Cause{Reason: session.Logout}, all...)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.RevokedCookies = append(m.RevokedCookies, held.PersistentCookies...)
	return err
}

// EndByHandle ends the sessions with the given handles, except the session in m.Stuck, for which it
// returns an outage error.
func (m *Sessions) EndByHandle(_ context.Context, _ session.Cause, handles ...session.Handle) ([]bool, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	ended := make([]bool, len(handles))
	for i, handle := range handles {
		id, err := handle.ID()
		ended[i] = m.Fail == nil && (err != nil || m.FailingSession != id)
		if ended[i] {
			delete(m.All, id)
		}
	}
	if m.Fail == nil && slices.Contains(ended, false) {
		return ended, &unavailable.Error{Reason: "stuck"}
	}
	return ended, m.Fail
}

// ReissueToken puts the session back in the store and returns a token for it.
func (m *Sessions) ReissueToken(_ context.Context, sess session.Session) (session.TokenID, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.All[sess.ID] = sess
	return testKeys.NewToken(sess.Journey, 1, "01"), m.Fail
}

// SetProperties applies changes to a stored session's properties and returns the updated session.
// It returns session.ErrClientSide for a client-side session.
func (m *Sessions) SetProperties(_ context.Context, sess session.Session, changes map[string]string, _ string) (session.Session, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	id := sess.ID
	s, ok := m.All[id]
	switch {
	case m.Fail != nil:
		return s, m.Fail
	case !ok:
		return s, session.ErrNotFound
	case s.ClientSide:
		return s, session.ErrClientSide
	}
	s = s.WithProperties(changes)
	m.All[id] = s
	return s, nil
}

func (m *Sessions) ListByUser(_ context.Context, realmName realm.Name, username string, after session.ID, limit int) ([]session.Session, error) {
	return m.list(after, limit, func(s session.Session) bool {
		return s.Principal.Realm == realmName && identity.SameName(s.Principal.Username, username)
	})
}

func (m *Sessions) ListByRealm(_ context.Context, realmName realm.Name, after session.ID, limit int) ([]session.Session, error) {
	return m.list(after, limit, func(s session.Session) bool { return s.Principal.Realm == realmName })
}

// list returns up to limit sessions that satisfy match, sorted by ID and starting after the given
// ID.
func (m *Sessions) list(after session.ID, limit int, match func(session.Session) bool) ([]session.Session, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.Fail != nil {
		return nil, m.Fail
	}
	var found []session.Session
	for _, s := range m.All {
		if match(s) && bytes.Compare(s.ID[:], after[:]) > 0 {
			found = append(found, s)
		}
	}
	slices.SortFunc(found, func(a, b session.Session) int { return bytes.Compare(a.ID[:], b.ID[:]) })
	return found[:min(limit, len(found))], nil
}

func (m *Sessions) ByHandle(_ context.Context, handle session.Handle) (session.Session, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	id, err := handle.ID()
	s, ok := m.All[id]
	switch {
	case m.Fail != nil:
		return s, m.Fail
	case err != nil || !ok:
		return s, session.ErrNotFound
	}
	return s, nil
}

// WithSecondFactor marks a session as authenticated with a password and a security key. Pass it to
// Fixture.Login.
func WithSecondFactor(s *session.Session) {
	s.Properties[session.PropertyMethods] = account.Methods{}.With(account.Password, s.Created).With(account.SecurityKey, s.Created).String()
}

// WithPassword marks a session as authenticated with only a password. Pass it to Fixture.Login.
func WithPassword(s *session.Session) {
	s.Properties[session.PropertyMethods] = account.Methods{}.With(account.Password, s.Created).String()
}
