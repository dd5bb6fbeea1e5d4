package apitest

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"sojourn/http/api"
	"sojourn/http/api/admin"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Users is a simple in-memory user store. If Fail is set, calls return that error.
type Users struct {
	mu   sync.Mutex
	All  map[realm.Name]map[string]identity.Identity
	Fail error
	// Exports lists the realm of each user export that was reported to this fake store, for tests
	// to check.
	Exports []realm.Name
}

func (m *Users) Identity(_ context.Context, r realm.Name, name string) (identity.Identity, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	i, ok := m.All[r][identity.Key(name)]
	switch {
	case m.Fail != nil:
		return i, m.Fail
	case !ok:
		return i, identity.ErrNotFound
	}
	return i, nil
}

// Lookup returns the same user as Identity, because this store has no LDAP directory.
func (m *Users) Lookup(ctx context.Context, r realm.Name, name string) (identity.Identity, error) {
	return m.Identity(ctx, r, name)
}

// SearchIdentity returns the realm's only user whose attribute has the given value, ignoring case. It
// returns identity.ErrNotFound if there is none, and identity.ErrAmbiguous if there are several.
func (m *Users) SearchIdentity(_ context.Context, r realm.Name, attribute, value string) (identity.Identity, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.search(r, attribute, value)
}

func (m *Users) search(r realm.Name, attribute, value string) (identity.Identity, error) {
	found, err := identity.Identity{}, identity.ErrNotFound
	for _, i := range m.All[r] {
		if slices.ContainsFunc(i.Attributes[attribute], func(v string) bool { return strings.EqualFold(v, value) }) {
			if err == nil {
				return identity.Identity{}, identity.ErrAmbiguous
			}
			found, err = i, nil
		}
	}
	return found, cmp.Or(m.Fail, err)
}

// HashPassword adapts Hash to the signature that account.Editor needs.
func (m *Users) HashPassword(ctx context.Context, _ identity.Identity, password identity.Secret) (identity.SetPassword, error) {
	hash, err := m.Hash(ctx, password)
	return identity.SetPassword{Hash: hash}, err
}

// Identities returns one page of a realm's users in name order: up to limit users whose names
// follow the given name.
func (m *Users) Identities(_ context.Context, r realm.Name, after string, limit int) ([]identity.Identity, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.Fail != nil {
		return nil, m.Fail
	}
	var found []identity.Identity
	for _, key := range slices.Sorted(maps.Keys(m.All[r])) {
		if key > identity.Key(after) && len(found) < limit {
			found = append(found, m.All[r][key])
		}
	}
	return found, nil
}

// FindIdentities implements users.Store. It reads all users, and sorts them by username.
func (m *Users) FindIdentities(ctx context.Context, r realm.Name, text, after string, limit int) (page identity.SearchPage, err error) {
	page.Users, err = m.Identities(ctx, r, after, math.MaxInt)
	page.Users = slices.DeleteFunc(page.Users, func(user identity.Identity) bool {
		_, found := user.FirstSearchTerm(identity.SearchKey(text))
		return !found
	})
	if len(page.Users) > limit {
		page.Users, page.Next = page.Users[:limit], page.Users[limit-1].Name
	}
	return page, err
}

// DuplicateEmails implements users.Store. This store has no index, and reports no duplicates.
func (*Users) DuplicateEmails(context.Context, realm.Name, int) ([]string, error) { return nil, nil }

// PutIdentity stores a user and reports whether the user is new. If createOnly is set, an existing
// user is left unchanged.
func (m *Users) PutIdentity(_ context.Context, i identity.Identity, createOnly bool) (bool, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.Fail != nil {
		return false, m.Fail
	}
	if m.All[i.Realm] == nil {
		m.All[i.Realm] = map[string]identity.Identity{}
	}
	key := identity.Key(i.Name)
	_, exists := m.All[i.Realm][key]
	if !exists || !createOnly {
		m.All[i.Realm][key] = i
	}
	return !exists, nil
}

// UpdateIdentity applies a change to a stored user and returns the result. It returns
// realm.ErrConflict if a compare-and-set change does not match.
func (m *Users) UpdateIdentity(_ context.Context, r realm.Name, name string, c identity.Change) (identity.Identity, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.write(identity.Write{Realm: r, Name: name, Change: c})
}

// Hash validates a password and returns a fake hash: "hash of " followed by the password.
func (m *Users) Hash(_ context.Context, password identity.Secret) (identity.Hash, error) {
	if err := identity.CheckPassword(password); err != nil {
		return "", err
	}
	return identity.Hash("hash of " + password), m.Fail
}

// Members is an in-memory admin.Members. It applies every membership change except removing the
// leader.
type Members struct {
	mu   sync.Mutex
	All  []wire.ClusterMember
	Fail error
}

// threeMembers returns a test cluster with a leader (the local member), a follower and a dead
// member.
func threeMembers() []wire.ClusterMember {
	lease, expired, lag := 612345*time.Microsecond, -time.Second, uint64(3)
	waiting, outstanding := int64(70), int64(4)
	return []wire.ClusterMember{
		{
			ID: "b2", Process: "22", Name: "two", Address: "10.0.0.2:7946", HTTP: "10.0.0.2:8080", Voter: true, State: wire.MemberAlive,
			Lease: wire.Seconds(expired), Lag: &lag, Waiting: &waiting, Outstanding: &outstanding, LastSeen: wire.Moment(Noon.Add(1234567 * time.Nanosecond)), Sees: []string{"one", "two"}, Protocol: 1, Version: "0.1.0",
		},
		{ID: "c3", Name: "three", State: wire.MemberDead, Sees: []string{}},
		{
			ID: "a1", Process: "11", Name: "one", Address: "10.0.0.1:7946", HTTP: "10.0.0.1:8080", Voter: true, Leader: true, Self: true, State: wire.MemberAlive,
			Lease: wire.Seconds(lease), Lag: new(uint64), LastSeen: wire.Moment(Noon), Sees: []string{"one", "two"}, Protocol: 1, Version: "0.1.0",
		},
	}
}

func (m *Members) Members(context.Context) ([]wire.ClusterMember, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.All), m.Fail
}

// Remove deletes a member from the fake cluster. Removing the leader fails with a conflict that
// simulates a loss of quorum.
func (m *Members) Remove(_ context.Context, id string) error {
	return m.change(id, func(i int) error {
		if m.All[i].Leader {
			return &api.ConflictError{Reason: "1 of 2 voters would be alive: no quorum"}
		}
		m.All = slices.Delete(m.All, i, i+1)
		return nil
	})
}

// Promote makes a member of the fake cluster a voter.
func (m *Members) Promote(_ context.Context, id string) error {
	return m.change(id, func(i int) error {
		m.All[i].Voter = true
		return nil
	})
}

// change calls apply with the index of the member that has the given ID, or returns
// admin.ErrNoMember.
func (m *Members) change(id string, apply func(i int) error) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.Fail != nil {
		return m.Fail
	}
	i := slices.IndexFunc(m.All, func(x wire.ClusterMember) bool { return x.ID == id })
	if i < 0 {
		return fmt.Errorf("member %s: %w", id, admin.ErrNoMember)
	}
	return apply(i)
}

// Keys is a fake admin.Keys with two fixed key rings. It records the arguments of Rotate and
// rejects the purpose "full".
type Keys struct {
	Fail     error
	Purposes []string
	Keep     *time.Duration
}

// Keys returns two fixed key rings, for the purposes "authid" and "session-signing", and m.Fail.
func (m *Keys) Keys(context.Context) ([]wire.KeyRing, error) {
	return []wire.KeyRing{
		{Purpose: "authid", Private: []string{}, Generations: []wire.KeyGeneration{
			{Number: 1, State: wire.KeyAccepted, Until: wire.Moment(Noon.Add(time.Hour))},
			{Number: 2, State: wire.KeyActive, Since: wire.Moment(Noon.Add(1234567 * time.Nanosecond))},
		}},
		{Purpose: "session-signing", Private: []string{"RS256"}, Generations: []wire.KeyGeneration{{Number: 1, State: wire.KeyActive}}},
	}, m.Fail
}

// Rotate fakes a key rotation: it records its arguments and returns the first fixed key ring. The
// purpose "full" simulates a rotation that is refused because of too many key generations.
func (m *Keys) Rotate(ctx context.Context, purposes []string, keep *time.Duration) ([]wire.KeyRing, error) {
	m.Purposes, m.Keep = purposes, keep
	if slices.Contains(purposes, "full") {
		return nil, &api.ConflictError{Reason: "8 generations are accepted already"}
	}
	all, err := m.Keys(ctx)
	return all[:1], err
}

// Stream returns ctx unchanged, for use as users.Config.Stream.
func (*Users) Stream(ctx context.Context, _ bool) (context.Context, error) { return ctx, nil }

// Exported records the realm of a user export in m.Exports, for use as users.Config.Exported.
func (m *Users) Exported(_, _ string, realmName realm.Name, _ bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.Exports = append(m.Exports, realmName)
}

// Backup is an in-memory backup that implements both admin.Archive and admin.BackupReader.
type Backup struct {
	Documents []realm.Document
	Users     []identity.Identity
}

// OpenBackup implements admin.Archive.
func (b *Backup) OpenBackup(context.Context, io.Reader) (admin.BackupReader, error) { return b, nil }

// CreatedAt implements admin.BackupReader.
func (*Backup) CreatedAt() time.Time { return time.Time{} }

// Close implements admin.BackupReader.
func (*Backup) Close() {}

// Each calls the first function for each document in the fake backup, and then the second for each
// user. It stops at the first error.
func (b *Backup) Each(document func(realm.Document) error, user func(identity.Identity) error) error {
	for _, d := range b.Documents {
		if err := document(d); err != nil {
			return err
		}
	}
	for _, u := range b.Users {
		if err := user(u); err != nil {
			return err
		}
	}
	return nil
}
