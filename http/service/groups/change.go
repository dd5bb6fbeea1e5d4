package groups

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/google/uuid"

	"sojourn/actors/account"
	"sojourn/cts/record"
	"sojourn/http/journeyhistory"
	"sojourn/http/service"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Change holds the writes of one transaction.
type Change struct {
	Realm realm.Name
	Actor account.Actor
	// Groups holds the documents of the groups that the change writes or relies on.
	Groups  []realm.ConditionalWrite
	Members []account.Write
	// Events describes the change for the change history and the audit log.
	Events []Event

	// with holds other writes and conditions of the same transaction.
	with record.Transaction
	// removing names the group whose deletion or rename the change starts.
	removing string
	// startsDeletion is true if that removal is not a rename.
	startsDeletion bool
	// check, if not nil, reads other groups. The change fails with realm.ErrConflict if another change with a
	// check commits in between.
	check func(context.Context) error
}

// Event reports a change of a group. Operation is CREATE, MODIFY or DELETE. For MODIFY, Field names
// what changed from Before to After: "description", "name" or "member".
type Event struct {
	Group, Operation     string
	Field, Before, After string
}

// ifUnchanged returns a write of g's document, without a body, that fails if the stored revision is not g.Rev.
func ifUnchanged(r realm.Name, g Group) realm.ConditionalWrite {
	w := realm.ConditionalWrite{Precondition: realm.Precondition{IfMatch: g.Rev}}
	w.Document = realm.Document{Kind: realm.KindGroup, Realm: r, ID: realm.GroupKey(g.Name)}
	if g.Rev == unstoredRev {
		w.Precondition = realm.Precondition{IfNoneMatch: true}
	}
	return w
}

// planDocument adds the write of g's document to c, and returns g with a new ID if it had none.
func (s *Service) planDocument(c *Change, g Group) (_ Group, err error) {
	if g.ID == "" {
		id, err := uuid.NewRandomFromReader(s.Rand)
		if err != nil {
			return g, fmt.Errorf("generate a group ID: %w", err)
		}
		g.ID = id.String()
	}
	w := ifUnchanged(c.Realm, g)
	w.Body, err = json.Marshal(g)
	c.Groups = append(c.Groups, w)
	return g, err
}

// planReliance makes c fail if the group g has changed since it was read. A group without a document gets
// one, so that it outlives its last member.
func (s *Service) planReliance(c *Change, g Group) error {
	if g.Rev == unstoredRev {
		c.Events = append(c.Events, Event{Group: g.Name, Operation: "CREATE", Field: "description"})
		_, err := s.planDocument(c, g)
		return err
	}
	w := ifUnchanged(c.Realm, g)
	w.CheckOnly = true
	c.Groups = append(c.Groups, w)
	return nil
}

// planMemberships adds the write that takes a user out of some groups and into others to c, unless nothing
// changes.
func (s *Service) planMemberships(c *Change, user identity.Identity, leave, join []string) error {
	after := user
	step := func(next identity.Identity, group, oldMember, newMember string) {
		if after.ChangedAttributes(next) != nil {
			c.Events = append(c.Events, Event{Group: group, Operation: "MODIFY", Field: "member", Before: oldMember, After: newMember})
		}
		after = next
	}
	for _, name := range leave {
		step(after.LeaveGroup(name), name, user.Name, "")
	}
	for _, name := range join {
		step(after.JoinGroup(name), name, "", user.Name)
	}
	return s.planUser(c, user, after)
}

func (s *Service) planUser(c *Change, before, after identity.Identity) error {
	if before.ChangedAttributes(after) == nil {
		return nil
	}
	w, err := account.Regrouping(before, after, c.Actor, s.Now())
	c.Members = append(c.Members, w)
	return err
}

// save commits c together with g's document, and returns g with its new revision and, if it had none, a new
// ID. It returns realm.ErrConflict if the stored revision is not g.Rev.
func (s *Service) save(ctx context.Context, c Change, g Group) (Group, error) {
	g, err := s.planDocument(&c, g)
	if err != nil {
		return g, err
	}
	g.Rev, err = s.commit(ctx, c)
	return g, err
}

// commit stores c in one transaction, and returns the new revision of its first group. It
// returns realm.ErrConflict if a group or user has changed since it was read.
func (s *Service) commit(ctx context.Context, c Change) (rev string, err error) {
	tx := c.with
	tx.Documents = slices.Concat(c.Groups, tx.Documents)
	tx.Attached = slices.Concat(tx.Attached, s.Describe(ctx, c))
	tx.StartsDeletion = c.startsDeletion
	for _, w := range c.Members {
		tx.Users = append(tx.Users, *w.User)
	}
	if c.check != nil {
		guard := journeyhistory.Guard(c.Realm)
		stored, err := s.Store.Document(ctx, guard.Kind, guard.Realm, guard.ID)
		if err == nil || errors.Is(err, realm.ErrNoDocument) {
			err = c.check(ctx)
		}
		if err != nil {
			return "", err
		}
		tx.Documents = append(tx.Documents, realm.ConditionalWrite{
			DocumentWrite: realm.DocumentWrite{Document: guard},
			Precondition:  realm.Precondition{IfMatch: stored.Rev, IfNoneMatch: stored.Rev == ""},
		})
	}
	if c.removing != "" {
		job, err := s.PrepareJob(c.Realm, c.removing)
		if err != nil {
			return "", err
		}
		tx.Jobs = append(tx.Jobs, job)
	}
	if err := service.Reauthorize(ctx); err != nil {
		return "", err
	}
	result, err := s.Store.Commit(ctx, tx)
	if err != nil {
		return "", err
	}
	s.OnChange(c)
	if result.Document != nil {
		rev = result.Document.Rev
	}
	return rev, nil
}
