package groups_test

import (
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"sojourn/actors/account"
	"sojourn/cts/record"
	"sojourn/cts/token"
	"sojourn/http/changelog"
	"sojourn/http/journeyhistory"
	"sojourn/http/service/config"
	"sojourn/http/service/groups"
	"sojourn/internal/docindex"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

var errOutage = errors.New("outage")

// memoryStore is a groups.Store for one realm. Its users have lowercase names.
type memoryStore struct {
	mu        sync.Mutex
	documents map[documentKey]realm.Document
	users     map[string]identity.Identity
	writes    int
	// failFrom, if positive, is the number of the first write that fails. If applyFailed is set,
	// that write is stored although it fails.
	failFrom    int
	applyFailed bool
	// beforeEdit, if set, is called once, before the next edit of a user.
	beforeEdit func()
	// beforeRules, if set, is called before each transaction that writes a group and relies on the configuration.
	beforeRules func()
	// afterWrite, if set, is called after each stored transaction.
	afterWrite           func()
	config               *config.Service
	journeyhistory.Store // a rename needs no index
}

type documentKey struct {
	kind realm.DocumentKind
	id   string
}

// ChangedDocuments makes an index read everything again.
func (*memoryStore) ChangedDocuments(context.Context, uint64) (docindex.Changes, error) {
	return docindex.Changes{Incomplete: true}, nil
}

func keyOf(d realm.Document) documentKey { return documentKey{kind: d.Kind, id: d.ID} }

func newService(memberships map[string][]string) (*groups.Service, *memoryStore) {
	m := &memoryStore{documents: map[documentKey]realm.Document{}, users: map[string]identity.Identity{}}
	for name, names := range memberships {
		m.users[name] = identity.Identity{Realm: realm.Root, Name: name, Attributes: map[string][]string{identity.AttributeMemberOf: names}}
	}
	m.config = &config.Service{
		Environment: config.NewEnvironment(realm.DefaultDeployment()),
		History:     config.NewHistory(m, time.Now, slog.New(slog.DiscardHandler)),
		Origin:      func(context.Context) changelog.Origin { return changelog.Origin{} },
		OnWrite:     func(context.Context, config.Write) {},
	}
	return &groups.Service{
		Index:  groups.NewIndex(),
		Config: func(account.Actor) *config.Service { return m.config },
		Store:  m, Rand: rand.Reader, Now: func() time.Time { return time.Time{} },
		CheckRealm: func(realm.Name) error { return nil },
		Describe:   func(context.Context, groups.Change) []realm.DocumentWrite { return nil },
		PrepareJob: func(realm.Name, string) (token.Put, error) { return token.Put{}, nil },
		OnChange:   func(groups.Change) {},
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

func (m *memoryStore) Commit(_ context.Context, tx record.Transaction) (record.OperationResult, error) {
	if m.beforeRules != nil && len(tx.Documents) > 1 && tx.Documents[0].Kind == realm.KindGroup {
		m.beforeRules()
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if hook := m.beforeEdit; hook != nil && len(tx.Users) > 0 {
		m.beforeEdit = nil
		m.mu.Unlock()
		hook()
		m.mu.Lock()
	}
	writes := slices.Clone(tx.Attached)
	for _, w := range tx.Documents {
		if m.documents[keyOf(w.Document)].Rev != w.Precondition.IfMatch {
			return record.OperationResult{}, realm.ErrConflict
		}
		if !w.CheckOnly {
			writes = append(writes, w.DocumentWrite)
		}
	}
	for _, w := range tx.Users {
		if change, _ := w.Change.(identity.CompareAndSet); !change.Matches(m.users[w.Name]) {
			return record.OperationResult{}, realm.ErrConflict
		}
	}
	rev := strconv.Itoa(m.writes + 1)
	return record.OperationResult{Document: &realm.Document{Rev: rev}}, m.write(func() {
		for _, w := range writes {
			w.Rev = rev
			m.documents[keyOf(w.Document)] = w.Document
			if w.Delete {
				delete(m.documents, keyOf(w.Document))
			}
		}
		for _, w := range tx.Users {
			m.users[w.Name] = identity.Apply(m.users[w.Name], w.Change)
		}
		if m.afterWrite != nil {
			m.afterWrite()
		}
	})
}

func (m *memoryStore) WriteDocuments(ctx context.Context, writes []realm.DocumentWrite) ([]bool, error) {
	_, err := m.Commit(ctx, record.Transaction{Attached: writes})
	return nil, err
}

func (m *memoryStore) Document(_ context.Context, kind realm.DocumentKind, _ realm.Name, id string) (realm.Document, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if d, ok := m.documents[documentKey{kind: kind, id: id}]; ok {
		return d, nil
	}
	return realm.Document{}, realm.ErrNoDocument
}

func (m *memoryStore) Documents(_ context.Context, kind realm.DocumentKind, _ realm.Name) ([]realm.Document, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	all := slices.SortedFunc(maps.Values(m.documents), func(a, b realm.Document) int { return strings.Compare(a.ID, b.ID) })
	return slices.DeleteFunc(all, func(d realm.Document) bool { return d.Kind != kind }), nil
}

func (m *memoryStore) ScanDocuments(ctx context.Context, kind realm.DocumentKind, r realm.Name, from string, visit func(realm.Document) bool) error {
	all, err := m.Documents(ctx, kind, r)
	for _, d := range all {
		if d.ID >= from && !visit(d) {
			break
		}
	}
	return err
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
