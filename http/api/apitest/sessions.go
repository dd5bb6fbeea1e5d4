package apitest

import (
	"bytes"
	"context"
	"encoding/binary"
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

// Realms are the settings of those that there are.
type Realms map[realm.Name]*realm.Settings

func (m Realms) SettingsIncludingInactive(_ context.Context, name realm.Name) (*realm.Settings, error) {
	if s, ok := m[name]; ok {
		return s, nil
	}
	return nil, journey.ErrNoRealm
}

// Sessions is the slow, obvious keeper of sessions. Fail, when set, is
// what every call answers.
type Sessions struct {
	mu       sync.Mutex
	All      map[session.ID]session.Session
	Fail     error
	Expelled []string
	// Forgotten are the persistent cookies that were ended.
	Forgotten []string
	// Stuck is a session that cannot be ended.
	Stuck session.ID
}

func testKeys() session.TokenKeys {
	return session.TokenKeys{Secret: []byte("a secret for tests, 32 bytes long"), MACKey: []byte("a mark for tests, 32 bytes long..")}
}

func newSessions() *Sessions { return &Sessions{All: map[session.ID]session.Session{}} }

// Login stores a session and returns its token.
func (r *Rig) Login(where realm.Name, name string, edit ...func(*session.Session)) (session.TokenID, session.Session) {
	r.T.Helper()
	n := len(r.Store.All) + 1
	var journeyID [16]byte
	binary.BigEndian.PutUint64(journeyID[8:], uint64(n)) //nolint:gosec // a small count
	s := session.New(
		session.Policy{MaxSession: 2 * time.Hour, MaxIdle: 30 * time.Minute, TouchInterval: time.Minute},
		session.Principal{Realm: where, Username: name, UniversalID: where.UniversalID(name, "dc=example")}, r.Now)
	s.Journey, s.ID = journeyID, testKeys().SessionID(journeyID)
	s.Properties = map[string]string{"AMCtxId": "ctx-" + name}
	for _, e := range edit {
		e(&s)
	}
	r.Store.put(s)
	return testKeys().NewToken(journeyID, uint64(n), "01"), s //nolint:gosec // a small count
}

// FailWith makes every call fail, also while there are some.
func (m *Sessions) FailWith(err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.Fail = err
}

// Gone returns the token of a session that has ended.
func (r *Rig) Gone() session.TokenID {
	token, s := r.Login("/alpha", "gone")
	delete(r.Store.All, s.ID)
	return token
}

// AsAdmin makes a session an administrator's.
func AsAdmin(s *session.Session) { s.Admin = true }

func (m *Sessions) put(s session.Session) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.All[s.ID] = s
}

func (m *Sessions) Session(_ context.Context, token session.TokenID) (session.Session, error) {
	id, _, err := testKeys().Parse(token)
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

func (m *Sessions) Touch(x session.Session, now time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if s, ok := m.All[x.ID]; ok && !x.ClientSide {
		m.All[x.ID] = s.WithLastAccess(now)
	}
}

func (m *Sessions) End(_ context.Context, _ session.Cause, all ...session.Session) ([]bool, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.Fail != nil {
		return nil, m.Fail
	}
	were := make([]bool, len(all))
	for i, s := range all {
		_, were[i] = m.All[s.ID]
		delete(m.All, s.ID)
	}
	return were, nil
}

func (m *Sessions) EndByToken(ctx context.Context, why session.Cause, token session.TokenID) error {
	id, _, err := testKeys().Parse(token)
	if err == nil {
		_, err = m.End(ctx, why, session.Session{ID: id})
		return err
	}
	return nil
}

// EndByHandle can end all but those that are stuck.
func (m *Sessions) EndByHandle(_ context.Context, _ session.Cause, handles ...session.Handle) ([]bool, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	gone := make([]bool, len(handles))
	for i, handle := range handles {
		id, err := handle.ID()
		gone[i] = m.Fail == nil && (err != nil || m.Stuck != id)
		if gone[i] {
			delete(m.All, id)
		}
	}
	if m.Fail == nil && slices.Contains(gone, false) {
		return gone, &unavailable.Error{Reason: "stuck"}
	}
	return gone, m.Fail
}

func (m *Sessions) EndAllForUser(ctx context.Context, why session.Cause, where realm.Name, username string, but session.ID) error {
	all, err := m.ListByUser(ctx, where, username, session.ID{}, len(m.All))
	if err == nil {
		all = slices.DeleteFunc(all, func(x session.Session) bool { return x.ID == but && !x.ClientSide })
		_, err = m.End(ctx, why, all...)
	}
	return err
}

func (m *Sessions) EndServerSide(ctx context.Context, why session.Cause, where realm.Name, username string, but session.ID) error {
	all, err := m.ListByUser(ctx, where, username, session.ID{}, len(m.All))
	if err == nil {
		_, err = m.End(ctx, why, slices.DeleteFunc(all, func(x session.Session) bool { return x.ID == but || x.ClientSide })...)
	}
	return err
}

// EndedSince returns false: only journeys repeat an edit.
func (m *Sessions) AllEndedSince(context.Context, realm.Name, string, time.Time) (bool, error) {
	return false, m.Fail
}

func (m *Sessions) EndForDeletedAccounts(ctx context.Context, why session.Cause, where realm.Name, usernames ...string) error {
	for _, username := range usernames {
		m.mu.Lock()
		m.Expelled = append(m.Expelled, username+" by "+why.By)
		m.mu.Unlock()
		if err := m.EndAllForUser(ctx, why, where, username, session.ID{}); err != nil {
			return err
		}
	}
	return nil
}

func (m *Sessions) EndForDisabledAccount(ctx context.Context, why session.Cause, where realm.Name, username string) error {
	return m.EndForDeletedAccounts(ctx, why, where, username)
}

func (m *Sessions) RevokePersistentCookie(_ context.Context, text string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.Forgotten = append(m.Forgotten, text)
	return m.Fail
}

func (m *Sessions) ReissueToken(_ context.Context, x session.Session) (session.TokenID, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.All[x.ID] = x
	return testKeys().NewToken(x.Journey, 1, "01"), m.Fail
}

func (m *Sessions) SetProperties(_ context.Context, x session.Session, changes map[string]string, _ string) (session.Session, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	id := x.ID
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

func (m *Sessions) ListByUser(_ context.Context, where realm.Name, username string, after session.ID, limit int) ([]session.Session, error) {
	return m.list(after, limit, func(s session.Session) bool {
		return s.Principal.Realm == where && identity.SameName(s.Principal.Username, username)
	})
}

func (m *Sessions) ListByRealm(_ context.Context, where realm.Name, after session.ID, limit int) ([]session.Session, error) {
	return m.list(after, limit, func(s session.Session) bool { return s.Principal.Realm == where })
}

func (m *Sessions) list(after session.ID, limit int, wanted func(session.Session) bool) ([]session.Session, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.Fail != nil {
		return nil, m.Fail
	}
	var found []session.Session
	for _, s := range m.All {
		if wanted(s) && bytes.Compare(s.ID[:], after[:]) > 0 {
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

// WithSecondFactor makes a session that of a login with a password and a security key.
func WithSecondFactor(s *session.Session) {
	s.Properties[session.PropertyMethods] = account.Methods{}.With(account.Password, s.Created).With(account.SecurityKey, s.Created).String()
}

// WithPassword makes a session that of a login with only a password.
func WithPassword(s *session.Session) {
	s.Properties[session.PropertyMethods] = account.Methods{}.With(account.Password, s.Created).String()
}
