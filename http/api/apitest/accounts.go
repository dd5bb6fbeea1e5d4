package apitest

import (
	"cmp"
	"context"
	"maps"
	"time"

	"sojourn/actors/account"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Commit implements account.Store. It changes nothing if either fake store is set to fail.
func (m *Users) Commit(_ context.Context, w account.Write) (identity.Identity, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.sessions.mu.Lock()
	defer m.sessions.mu.Unlock()
	for _, other := range w.With {
		if _, err := m.commit(other); err != nil {
			return identity.Identity{}, err
		}
	}
	return m.commit(w)
}

// commit applies w alone. The caller must hold the locks of both stores.
func (m *Users) commit(w account.Write) (identity.Identity, error) {
	if w.Cutoff != nil && m.sessions.Fail != nil {
		return identity.Identity{}, m.sessions.Fail
	}
	stored := w.After
	if w.User != nil {
		var err error
		if stored, err = m.write(*w.User); err != nil {
			return identity.Identity{}, err
		}
	}
	if w.OldName != nil {
		if _, err := m.write(*w.OldName); err != nil {
			return identity.Identity{}, err
		}
	}
	if w.Cutoff != nil {
		m.sessions.cutOff(*w.Cutoff)
	}
	return stored, nil
}

// write applies w and returns the stored user. The caller must hold m.mu.
func (m *Users) write(w identity.Write) (identity.Identity, error) {
	user, exists := m.All[w.Realm][identity.Key(w.Name)]
	condition, _ := w.Change.(identity.CompareAndSet)
	switch {
	case m.Fail != nil:
		return user, m.Fail
	case exists && w.IfAbsent:
		return user, identity.ErrNameTaken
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

// AllEndedSince always returns false, because only journeys need it to retry an account change.
func (*Users) AllEndedSince(context.Context, realm.Name, string, time.Time) (bool, error) {
	return false, nil
}

// SearchIdentity implements admin.Users.
func (m *Users) SearchIdentity(ctx context.Context, r realm.Name, attribute, value string) (identity.Identity, error) {
	return m.Search(ctx, r, attribute, value)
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
