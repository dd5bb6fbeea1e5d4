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

	"sojourn/http/service/groups"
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
		Store: m, Commit: m.commit, Rand: rand.Reader, Now: func() time.Time { return time.Time{} },
		CheckRealm: func(realm.Name) error { return nil },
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

func (m *memoryStore) commit(ctx context.Context, c groups.Change) (string, error) {
	if c.Check != nil {
		if err := c.Check(ctx); err != nil {
			return "", err
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if hook := m.beforeEdit; hook != nil && len(c.Members) > 0 {
		m.beforeEdit = nil
		m.mu.Unlock()
		hook()
		m.mu.Lock()
	}
	for _, w := range c.Groups {
		if m.documents[w.ID].Rev != w.Precondition.IfMatch {
			return "", realm.ErrConflict
		}
	}
	for _, w := range c.Members {
		if change, _ := w.User.Change.(identity.CompareAndSet); !change.Matches(m.users[w.User.Name]) {
			return "", realm.ErrConflict
		}
	}
	rev := strconv.Itoa(m.writes + 1)
	return rev, m.write(func() {
		for _, w := range c.Groups {
			if w.Rev = rev; w.Delete {
				delete(m.documents, w.ID)
			} else if !w.CheckOnly {
				m.documents[w.ID] = w.Document
			}
		}
		for _, w := range c.Members {
			m.users[w.User.Name] = identity.Apply(m.users[w.User.Name], w.User.Change)
		}
	})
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
