package groups_test

import (
	"context"
	"crypto/rand"
	"errors"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/groups"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

var errOutage = errors.New("outage")

// memoryStore is a groups.Store for one realm. Its users have lowercase names.
type memoryStore struct {
	mu        sync.Mutex
	documents map[string]realm.Document
	users     map[string]identity.Identity
	writes    int
	// failFrom, if positive, is the number of the first write that fails. If applyFailed is set,
	// that write is stored although it fails.
	failFrom    int
	applyFailed bool
	// beforeEdit, if set, is called once, before the next edit of a user.
	beforeEdit func()
}

func newService(memberships map[string][]string) (*groups.Service, *memoryStore) {
	m := &memoryStore{documents: map[string]realm.Document{}, users: map[string]identity.Identity{}}
	for name, names := range memberships {
		m.users[name] = identity.Identity{Realm: realm.Root, Name: name, Attributes: map[string][]string{identity.AttributeMemberOf: names}}
	}
	return &groups.Service{
		Store: m, EditUser: m.editUser, Rand: rand.Reader, Now: func() time.Time { return time.Time{} },
		CheckRealm: func(realm.Name) error { return nil }, OnChange: func(context.Context, groups.Event) {},
	}, m
}

// write calls apply, unless the write must fail. m.mu must be held.
func (m *memoryStore) write(apply func()) error {
	m.writes++
	failed := m.failFrom > 0 && m.writes >= m.failFrom
	if !failed || m.applyFailed && m.writes == m.failFrom {
		apply()
	}
	if failed {
		return errOutage
	}
	return nil
}

func (m *memoryStore) editUser(_ context.Context, _ realm.Name, name string, edit account.Edit, _ account.Actor) (identity.Identity, error) {
	m.mu.Lock()
	hook := m.beforeEdit
	m.beforeEdit = nil
	m.mu.Unlock()
	if hook != nil {
		hook()
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if !edit.Change.Matches(m.users[name]) {
		return identity.Identity{}, realm.ErrConflict
	}
	err := m.write(func() { m.users[name] = identity.Apply(m.users[name], edit.Change) })
	return m.users[name], err
}

func (m *memoryStore) Document(_ context.Context, _ realm.DocumentKind, _ realm.Name, id string) (realm.Document, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if d, ok := m.documents[id]; ok {
		return d, nil
	}
	return realm.Document{}, realm.ErrNoDocument
}

func (m *memoryStore) Documents(context.Context, realm.DocumentKind, realm.Name) ([]realm.Document, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Collect(maps.Values(m.documents)), nil
}

func (m *memoryStore) ScanDocuments(_ context.Context, _ realm.DocumentKind, _ realm.Name, from string, visit func(realm.Document) bool) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(m.documents)) {
		if id >= from && !visit(m.documents[id]) {
			break
		}
	}
	return nil
}

func (m *memoryStore) PutDocument(_ context.Context, d realm.Document, p realm.Precondition) (realm.Document, bool, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	current, exists := m.documents[d.ID]
	if current.Rev != p.IfMatch {
		return realm.Document{}, false, realm.ErrConflict
	}
	d.Rev = strconv.Itoa(m.writes + 1)
	return d, !exists, m.write(func() { m.documents[d.ID] = d })
}

func (m *memoryStore) DeleteDocument(_ context.Context, _ realm.DocumentKind, _ realm.Name, id string, p realm.Precondition) (realm.Document, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	d := m.documents[id]
	if d.Rev != p.IfMatch {
		return realm.Document{}, realm.ErrConflict
	}
	return d, m.write(func() { delete(m.documents, id) })
}

func (m *memoryStore) Identity(_ context.Context, _ realm.Name, name string) (identity.Identity, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if user, ok := m.users[name]; ok {
		return user, nil
	}
	return identity.Identity{}, identity.ErrNotFound
}

func (m *memoryStore) GroupMembers(_ context.Context, _ realm.Name, group, after string, limit int) (page []identity.Identity, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(m.users)) {
		if name > after && len(page) < limit && m.users[name].InGroup(group) {
			page = append(page, m.users[name])
		}
	}
	return page, nil
}

func (m *memoryStore) GroupSizes(context.Context, realm.Name) (map[string]int, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	sizes := map[string]int{}
	for _, user := range m.users {
		for _, group := range user.Groups() {
			sizes[realm.GroupKey(group)]++
		}
	}
	return sizes, nil
}

func (m *memoryStore) GroupSize(ctx context.Context, r realm.Name, group string) (string, int, error) {
	sizes, err := m.GroupSizes(ctx, r)
	return realm.GroupKey(group), sizes[realm.GroupKey(group)], err
}
