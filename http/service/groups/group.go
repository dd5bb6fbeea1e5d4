package groups

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"sojourn/actors/account"
	"sojourn/cts/record"
	"sojourn/cts/token"
	"sojourn/http/service"
	"sojourn/http/service/config"
	"sojourn/internal/docindex"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// ErrNotFound is wrapped with the name of the missing group. A Service also returns the errors of package service.
var ErrNotFound = errors.New("there is no such group")

func conflict(format string, args ...any) error {
	return &service.ConflictError{Reason: fmt.Sprintf(format, args...)}
}

// Group is a group of users. Its JSON encoding is the body of a realm.KindGroup document.
type Group struct {
	Name        string `json:"name"`
	Description string `json:"description,omitempty"`
	// ID is a UUID that survives a rename. It is empty until the group's document is stored.
	ID string `json:"id"`
	// Removal is set while the group is being deleted or renamed, until all of its users are updated.
	Removal *Removal `json:"removal,omitempty"`
	// RenamedFrom is the group's previous name, if any.
	RenamedFrom string `json:"renamedFrom,omitempty"`

	// Rev is the revision of the group's document, or unstoredRev. Adding or removing a single member does not
	// affect it.
	Rev     string `json:"-"`
	Members int    `json:"-"`
}

// unstoredRev is the revision of a group that has users but no stored document.
const unstoredRev = "0"

// Removal records that a group is being deleted or, if NewName is set, renamed. By is the caller who
// requested it, for the audit log.
type Removal struct {
	NewName string `json:"newName,omitempty"`
	By      string `json:"by,omitempty"`
}

// Store holds documents and users. Its methods are those of the replicated store.
type Store interface {
	docindex.Store
	Documents(ctx context.Context, kind realm.DocumentKind, r realm.Name) ([]realm.Document, error)
	Identity(ctx context.Context, r realm.Name, name string) (identity.Identity, error)
	GroupMembers(ctx context.Context, r realm.Name, group, after string, limit int) ([]identity.Identity, error)
	GroupSizes(ctx context.Context, r realm.Name) (map[string]int, error)
	GroupSize(ctx context.Context, r realm.Name, group string) (spelling string, members int, err error)
	Commit(ctx context.Context, tx record.Transaction) (record.OperationResult, error)
}

// Index holds the decoded groups, so that a search need not read them all.
type Index struct{ decoded *docindex.Index[*indexEntry] }

type indexEntry struct {
	key   string
	group Group
	err   error
}

// NewIndex returns the index for one store.
func NewIndex() Index {
	return Index{decoded: docindex.New(func(d realm.Document) []*indexEntry {
		g, err := decodeGroup(d)
		return []*indexEntry{{key: d.ID, group: g, err: err}}
	})}
}

// Service reads and changes groups. Every field is required. It is safe for concurrent use.
type Service struct {
	Store Store
	Index Index
	// Config returns the service through which a rename by an actor changes the rules that name the group.
	Config func(account.Actor) *config.Service
	// Describe returns the history entries of a change.
	Describe func(context.Context, Change) []realm.DocumentWrite
	// PrepareJob returns a job that calls FinishRemoval, in case the caller of Delete or Rename does not finish.
	PrepareJob func(r realm.Name, group string) (token.Put, error)
	// OnChange is called after each change that was stored.
	OnChange func(Change)
	// CheckRealm returns an error if the realm's groups are managed elsewhere, in an LDAP directory.
	CheckRealm func(realm.Name) error
	Rand       io.Reader
	Now        func() time.Time
}

// Get returns a group by its name, ignoring case, or an error that wraps ErrNotFound.
func (s *Service) Get(ctx context.Context, r realm.Name, name string) (Group, error) {
	if err := s.CheckRealm(r); err != nil {
		return Group{}, err
	}
	spelling, members, err := s.Store.GroupSize(ctx, r, name)
	if err != nil {
		return Group{}, err
	}
	g, err := s.load(ctx, r, name)
	if errors.Is(err, ErrNotFound) && members > 0 {
		g, err = Group{Name: spelling, Rev: unstoredRev}, nil
	}
	g.Members = members
	return g, err
}

// List returns up to limit groups of a realm for which the function matches returns true. They are
// sorted by realm.GroupKey, and start after afterKey. It reads no documents beyond the last returned
// group.
func (s *Service) List(ctx context.Context, r realm.Name, afterKey string, limit int, matches func(Group) bool) ([]Group, error) {
	if err := s.CheckRealm(r); err != nil {
		return nil, err
	}
	sizes, err := s.Store.GroupSizes(ctx, r)
	if err != nil {
		return nil, err
	}
	byKey := make(map[string]Group, len(sizes))
	for name, members := range sizes {
		byKey[realm.GroupKey(name)] = Group{Name: name, Rev: unstoredRev, Members: members}
	}
	stored, err := s.Index.decoded.Terms(ctx, s.Store, realm.KindGroup, r)
	if err != nil {
		return nil, err
	}
	for _, entry := range stored {
		if entry.err != nil {
			return nil, entry.err
		}
		g := entry.group
		g.Members = byKey[entry.key].Members
		byKey[entry.key] = g
	}
	maps.DeleteFunc(byKey, func(key string, g Group) bool { return key <= afterKey || !matches(g) })
	var page []Group
	for _, key := range slices.Sorted(maps.Keys(byKey))[:min(limit, len(byKey))] {
		page = append(page, byKey[key])
	}
	return page, nil
}

// Fields are the values that a caller can set in a group.
type Fields struct {
	// Description replaces the description, unless it is nil.
	Description *string
	// ID is the ID for a group that has none yet, as in an import. If it is empty, one is generated.
	ID string
	// Members replaces the users in the group, unless it is nil.
	Members []string
}

// check returns a *service.InvalidError if a value is not allowed.
func (f Fields) check() error {
	if f.Description != nil {
		if err := config.CheckGroupDescription(*f.Description); err != nil {
			return err
		}
	}
	if f.ID != "" && (len(f.ID) != len(uuid.Nil.String()) || uuid.Validate(f.ID) != nil) {
		return service.Invalid("_stableId", "invalid group: the ID must be a UUID")
	}
	return nil
}

// maxAttempts limits how often a write is retried after conflicts with concurrent writes.
const maxAttempts = 50

// Put creates or changes a group in one transaction, and reports whether it was created. It returns realm.ErrConflict
// if the group does not meet the precondition.
func (s *Service) Put(ctx context.Context, r realm.Name, name string, f Fields, p realm.Precondition, actor account.Actor) (Group, bool, error) {
	if err := f.check(); err != nil {
		return Group{}, false, err
	}
	for range maxAttempts {
		g, err := s.Get(ctx, r, name)
		isNew := errors.Is(err, ErrNotFound) && p.IfMatch == ""
		switch {
		case isNew:
			g, err = Group{Name: name, Rev: unstoredRev}, identity.CheckGroupName(name)
		case err == nil:
			if err = checkNotInRemoval(g); err == nil && !matches(p, g) {
				err = realm.ErrConflict
			}
		}
		if err != nil {
			return Group{}, false, err
		}
		if g, err = s.setFields(ctx, r, g, f, actor); !errors.Is(err, realm.ErrConflict) {
			return g, isNew, err
		}
	}
	return Group{}, false, realm.ErrConflict
}

// setFields stores the group g with the fields f. It writes nothing if the stored group already has
// those values.
func (s *Service) setFields(ctx context.Context, r realm.Name, g Group, f Fields, actor account.Actor) (Group, error) {
	c := Change{Realm: r, Actor: actor}
	event := Event{Group: g.Name, Operation: "MODIFY", Field: "description", Before: g.Description}
	if f.Description != nil {
		g.Description = *f.Description
	}
	event.After = g.Description
	if g.Rev == unstoredRev {
		event.Operation = "CREATE"
		if f.ID != "" {
			c.check = func(ctx context.Context) error { return s.checkIDUnused(ctx, r, f.ID) }
		}
		g.ID = strings.ToLower(f.ID)
	}
	if g.Rev == unstoredRev || event.Before != event.After {
		c.Events = append(c.Events, event)
	}
	if f.Members != nil {
		if err := s.planMembers(ctx, &c, g, f.Members); err != nil {
			return g, err
		}
	}
	if len(c.Events) == 0 {
		return g, nil
	}
	return s.save(ctx, c, g) // the new revision makes a concurrent list of members start again
}

// checkIDUnused returns a *service.ConflictError if a group of the realm has the ID.
func (s *Service) checkIDUnused(ctx context.Context, r realm.Name, id string) error {
	stored, err := s.loadAll(ctx, r)
	if n := slices.IndexFunc(stored, func(g Group) bool { return strings.EqualFold(g.ID, id) }); n >= 0 {
		return conflict("The group %q already has the ID %s: rename that group, or omit the ID", stored[n].Name, id)
	}
	return err
}

// matches reports whether an existing group meets a precondition.
func matches(p realm.Precondition, g Group) bool {
	return !p.IfNoneMatch && (p.IfMatch == "" || p.IfMatch == "*" || p.IfMatch == g.Rev)
}

// load reads a group from its stored document, without counting the users in the group.
func (s *Service) load(ctx context.Context, r realm.Name, name string) (Group, error) {
	d, err := s.Store.Document(ctx, realm.KindGroup, r, realm.GroupKey(name))
	if errors.Is(err, realm.ErrNoDocument) {
		return Group{}, fmt.Errorf("%w: %.100q", ErrNotFound, name)
	}
	if err != nil {
		return Group{}, err
	}
	return decodeGroup(d)
}

// loadAll is like load for all documents of a realm.
func (s *Service) loadAll(ctx context.Context, r realm.Name) ([]Group, error) {
	documents, err := s.Store.Documents(ctx, realm.KindGroup, r)
	if err != nil {
		return nil, err
	}
	stored := make([]Group, len(documents))
	for n, d := range documents {
		if stored[n], err = decodeGroup(d); err != nil {
			return nil, err
		}
	}
	return stored, nil
}

func decodeGroup(d realm.Document) (Group, error) {
	g := Group{Rev: d.Rev}
	if err := json.Unmarshal(d.Body, &g); err != nil {
		return Group{}, fmt.Errorf("decode the group %q of realm %s: %w", d.ID, d.Realm, err)
	}
	return g, nil
}
