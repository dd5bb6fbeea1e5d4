package apitest

import (
	"cmp"
	"context"
	"crypto/rand"
	"maps"
	"time"

	"sojourn/actors/account"
	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/http/service/config"
	"sojourn/http/service/groups"
	"sojourn/http/service/users"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/userstore"
)

// newServices returns the real services for users and groups on the fixture's stores. Only passwords are faked.
func (f *Fixture) newServices() (*users.Service, *users.Writer, *groups.Service) {
	store := userStore{documents: f.Docs, Users: f.Users}
	now := func() time.Time { return f.Now }
	hashing, err := userstore.NewHashPool(userstore.HashPoolConfig{Rand: rand.Reader})
	if err != nil {
		f.T.Fatal(err)
	}
	embedded, err := userstore.NewEmbedded(userstore.EmbeddedConfig{Users: store, HashPool: hashing, Rand: rand.Reader, Now: now})
	if err != nil {
		f.T.Fatal(err)
	}
	groupService := &groups.Service{
		Index: groups.NewIndex(),
		Store: store, Rand: rand.Reader, Now: now,
		CheckRealm: func(realm.Name) error { return nil },
		Config:     func(account.Actor) *config.Service { return f.Service },
		Describe:   func(context.Context, groups.Change) []realm.DocumentWrite { return nil },
		PrepareJob: func(realm.Name, string) (token.Put, error) { return token.Put{}, nil },
		OnChange:   func(groups.Change) {},
	}
	writer := &users.Writer{
		Store: store, Sessions: sessionCommitter{store: store, sessions: f.Store}, Groups: groupService, Passwords: embedded,
		Describe:      func(context.Context, account.Event) []realm.DocumentWrite { return nil },
		Notify:        func(account.Event) ([]token.Put, error) { return nil, nil },
		OnRecordWrite: func(_, _ identity.Identity, _ account.Actor) {},
	}
	byRealm := userstore.ByRealm{Default: embedded}
	return &users.Service{
		Store: store, Writer: writer, Users: byRealm, Hash: f.Users.Hash, Hashing: hashing, KeepImported: true,
		FindDirectory: func(realm.Name) (users.Directory, bool) { return users.Directory{}, false },
		Editor:        &account.Editor{Users: fakePasswords{ByRealm: byRealm, users: f.Users}, Hash: f.Users.HashPassword, Store: writer, Now: now},
	}, writer, groupService
}

type fakePasswords struct {
	userstore.ByRealm

	users *Users
}

// Authenticate checks a password against the user's fake hash. It does not count failures or lock
// accounts.
func (m fakePasswords) Authenticate(ctx context.Context, r realm.Name, name string, password identity.Secret, _ identity.Guess) (identity.Verdict, identity.Identity, error) {
	i, err := m.Lookup(ctx, r, name)
	switch given, _ := m.users.Hash(ctx, password); {
	case err != nil:
		return identity.Unknown, i, err
	case i.Status == identity.Inactive:
		return identity.Locked, i, nil
	case i.Hash != given:
		return identity.Mismatch, i, nil
	}
	return identity.Match, i, nil
}

// write applies w and returns the stored user. The caller must hold m.mu.
func (m *Users) write(w identity.Write) (identity.Identity, error) {
	user, exists := m.All[w.Realm][identity.Key(w.Name)]
	condition, _ := w.Change.(identity.CompareAndSet)
	switch {
	case m.Fail != nil:
		return user, m.Fail
	case exists && w.IfAbsent:
		return user, record.ErrExists
	case !exists && (w.Record == nil || w.IfUnchanged != nil):
		return user, identity.ErrNotFound
	case !cmp.Or(w.IfUnchanged, &condition).Matches(user):
		return user, realm.ErrConflict
	}
	before := user
	switch {
	case w.IsDeletion():
		user = identity.Identity{}
	case w.Record != nil:
		user = *w.Record
	default:
		user = identity.Apply(user, w.Change)
	}
	for _, claim := range identity.NewClaims(before, user, w.Exempt) {
		if err := claim.Check(w.Name, func(attribute, value string) (identity.Identity, error) { return m.search(w.Realm, attribute, value) }); err != nil {
			return user, err
		}
	}
	if delete(m.All[w.Realm], identity.Key(w.Name)); w.IsDeletion() {
		return user, nil
	}
	if m.All[w.Realm] == nil {
		m.All[w.Realm] = map[string]identity.Identity{}
	}
	m.All[w.Realm][identity.Key(user.Name)] = user
	return user, nil
}

// sessionCommitter implements users.Sessions.
type sessionCommitter struct {
	store    userStore
	sessions *Sessions
}

// Commit changes nothing if the fake session store is set to fail.
func (s sessionCommitter) Commit(ctx context.Context, tx record.Transaction, cutoffs ...session.Cutoff) (result record.OperationResult, err error) {
	s.sessions.mu.Lock()
	defer s.sessions.mu.Unlock()
	if err = s.sessions.Fail; err == nil {
		result, err = s.store.Commit(ctx, tx)
	}
	for _, cutoff := range cutoffs {
		if err == nil {
			s.sessions.cutOff(cutoff)
		}
	}
	return result, err
}

// AllEndedSince always returns false, because only journeys need it to retry an account change.
func (sessionCommitter) AllEndedSince(context.Context, realm.Name, string, time.Time) (bool, error) {
	return false, nil
}

// cutOff deletes the sessions that c covers, and notes a closed account in m.ClosedAccounts. The
// caller must hold m.mu.
func (m *Sessions) cutOff(c session.Cutoff) {
	if c.Account != session.AccountStaysOpen {
		m.ClosedAccounts = append(m.ClosedAccounts, c.Username+" by "+c.Cause.By)
	}
	maps.DeleteFunc(m.All, func(id session.ID, s session.Session) bool {
		return s.Principal.Realm == c.Realm && identity.SameName(s.Principal.Username, c.Username) && (id != c.Keep || s.ClientSide)
	})
}

// realmDeleter implements admin.Realms on the fake stores.
type realmDeleter struct{ *Fixture }

func (f realmDeleter) Delete(ctx context.Context, d realm.Document) error {
	name := realm.Name(d.ID)
	if _, err := f.Docs.DeleteDocument(ctx, d.Kind, d.Realm, d.ID, realm.Precondition{IfMatch: d.Rev}); err != nil {
		return err
	}
	delete(f.Users.All, name)
	delete(f.Users.All, identity.DirectoryRecords(name))
	maps.DeleteFunc(f.Store.All, func(_ session.ID, s session.Session) bool { return s.Principal.Realm == name })
	maps.DeleteFunc(f.Docs.All, func(key DocumentKey, _ realm.Document) bool { return key.Realm == name })
	return nil
}
