package groups

import (
	"context"
	"errors"
	"math"
	"strings"

	"golang.org/x/sync/errgroup"

	"sojourn/actors/account"
	"sojourn/http/service"
	"sojourn/http/service/config"
	"sojourn/internal/policy"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

const (
	// membersPerCall is how many of a group's users one call of Delete or Rename rewrites, so that the
	// call finishes within an HTTP request.
	membersPerCall = 2000
	// removalPageSize is how many users are read at a time when a group is deleted or renamed.
	removalPageSize = 500
	// maxConcurrentWrites is how many users are written at once, so that writes share raft log entries.
	maxConcurrentWrites = 64
)

// Delete removes all users from a group and then deletes the group. It returns the group, marked as
// being deleted. done is false if users remain in the group. A further call or FinishRemoval continues
// the work, even after an error.
func (s *Service) Delete(ctx context.Context, r realm.Name, name string, p realm.Precondition, actor account.Actor) (g Group, done bool, err error) {
	if g, err = s.mark(ctx, r, name, "", p, actor); err != nil {
		return g, false, err
	}
	done, err = s.continueRemoval(ctx, r, g, membersPerCall, actor)
	return g, done, err
}

// FinishRemoval completes the deletion or rename of a group, if one was started but not finished.
func (s *Service) FinishRemoval(ctx context.Context, r realm.Name, name string) error {
	g, err := s.load(ctx, r, name)
	if errors.Is(err, ErrNotFound) || err == nil && g.Removal == nil {
		return nil
	} else if err != nil {
		return err
	}
	var actor account.Actor
	actor.Cause.By = g.Removal.By
	_, err = s.continueRemoval(ctx, r, g, math.MaxInt, actor)
	return err
}

// FinishRemovals calls FinishRemoval for every group of a realm that needs it.
func (s *Service) FinishRemovals(ctx context.Context, r realm.Name) error {
	stored, err := s.loadAll(ctx, r)
	for _, g := range stored {
		if g.Removal != nil {
			err = errors.Join(err, s.FinishRemoval(ctx, r, g.Name))
		}
	}
	return err
}

// checkNotInRemoval returns a *service.ConflictError if g is being deleted or renamed.
func checkNotInRemoval(g Group) error {
	switch {
	case g.Removal == nil:
		return nil
	case g.Removal.NewName == "":
		return conflict("The group %q is being deleted: try again when that has finished", g.Name)
	}
	return conflict("The group %q is being renamed to %q: try again when that has finished", g.Name, g.Removal.NewName)
}

// mark records in a group's document that the group is being renamed to newName, or deleted if newName
// is empty. If the document already records the same, the group is returned unchanged.
func (s *Service) mark(ctx context.Context, r realm.Name, name, newName string, p realm.Precondition, actor account.Actor) (Group, error) {
	for range maxAttempts {
		g, err := s.Get(ctx, r, name)
		switch {
		case err != nil:
			return g, err
		case g.Removal != nil && g.Removal.NewName == newName:
			return g, nil
		case !matches(p, g):
			return g, realm.ErrConflict
		case g.Removal != nil:
			return g, checkNotInRemoval(g)
		}
		if err := s.checkRenameFinished(ctx, r, g); err != nil {
			return g, err
		}
		g.Removal = &Removal{NewName: newName, By: actor.Cause.By}
		c := Change{Realm: r, Actor: actor, removing: g.Name, startsDeletion: newName == ""}
		save := s.save
		if newName != "" {
			save = s.startRename
		}
		if g, err = save(ctx, c, g); !errors.Is(err, realm.ErrConflict) {
			return g, err
		}
	}
	return Group{}, realm.ErrConflict
}

// errFinishedElsewhere means that another caller has already finished the deletion or rename of a
// group.
var errFinishedElsewhere = errors.New("the removal has finished")

// continueRemoval continues the deletion or rename of the group g by rewriting about limit of its
// users. If no users remain, it finishes the operation. It reports whether the operation is complete.
// Several callers may run it at once.
func (s *Service) continueRemoval(ctx context.Context, r realm.Name, g Group, limit int, actor account.Actor) (bool, error) {
	ctx = service.WithAuthorization(ctx, nil) // the removal is decided, and may itself end its author's role
	newName := g.Removal.NewName
	if newName != "" && !strings.EqualFold(g.Name, newName) {
		if err := s.claimNewName(ctx, r, g); err != nil {
			return false, err
		}
	}
	for { // until a pass finds no member, because members may change or join during a pass
		found, err := s.rewriteMembers(ctx, r, g, limit, actor)
		if errors.Is(err, errFinishedElsewhere) {
			return true, nil
		}
		if limit -= found; err != nil || limit <= 0 {
			return false, err
		}
		if found == 0 {
			break
		}
	}
	for range maxAttempts {
		err := s.finish(ctx, r, g, actor)
		if !errors.Is(err, realm.ErrConflict) && !errors.Is(err, realm.ErrNoDocument) {
			return err == nil, err
		}
		if err := s.checkUnfinished(ctx, r, g); errors.Is(err, errFinishedElsewhere) {
			return true, nil
		} else if err != nil {
			return false, err
		}
	}
	return false, realm.ErrConflict
}

// checkUnfinished returns errFinishedElsewhere unless the deletion or rename of g is still in progress.
func (s *Service) checkUnfinished(ctx context.Context, r realm.Name, g Group) error {
	current, err := s.load(ctx, r, g.Name)
	if errors.Is(err, ErrNotFound) || err == nil && current.Rev != g.Rev {
		return errFinishedElsewhere
	}
	return err
}

// finish commits the last transaction of the deletion or rename of g, whose members have all left.
func (s *Service) finish(ctx context.Context, r realm.Name, g Group, actor account.Actor) error {
	newName := g.Removal.NewName
	deletion := ifUnchanged(r, g)
	deletion.Delete = true
	deletion.MustExist = true
	c := Change{Realm: r, Actor: actor, Groups: []realm.ConditionalWrite{deletion}, Events: []Event{{Group: g.Name, Operation: "DELETE"}}}
	if newName == "" { // other rules keep the name, because an empty list of allowed groups admits everyone
		plan, err := s.Config(actor).PlanNameRelease(ctx, policy.Member{Name: g.Name, IsGroup: true, Realm: r}, "")
		if err != nil {
			return err
		}
		c.with = plan.Transaction
		if _, err = s.commit(ctx, c); err == nil {
			plan.Committed()
		}
		return err
	}
	plan, err := s.Config(actor).PlanGroupRename(ctx, config.GroupRename{Realm: r, From: g.Name, To: newName, IsLast: true})
	if err != nil {
		return err
	}
	c.with = plan.Transaction
	c.Events = []Event{{Group: g.Name, Operation: "MODIFY", Field: "name", Before: g.Name, After: newName}}
	if strings.EqualFold(g.Name, newName) { // the group keeps its document
		c.Groups = nil
		g.Name = newName
		g.Removal = nil
		_, err = s.save(ctx, c, g)
	} else {
		_, err = s.commit(ctx, c)
	}
	if err == nil {
		plan.Committed()
	}
	return err
}

// rewriteMembers makes one pass over the users in the group g, which is being deleted or renamed, and
// returns how many users needed a change. It stops after the page that reaches limit. It skips users
// who changed concurrently.
func (s *Service) rewriteMembers(ctx context.Context, r realm.Name, g Group, limit int, actor account.Actor) (found int, err error) {
	for after := ""; found < limit; {
		page, err := s.Store.GroupMembers(ctx, r, g.Name, after, removalPageSize)
		if err != nil || len(page) == 0 {
			return found, err
		}
		after = page[len(page)-1].Name
		// After reading the page, check that the group is still being deleted or renamed, so that the
		// page holds no user of a later group with this name.
		if err := s.checkUnfinished(ctx, r, g); err != nil {
			return found, err
		}
		writes, writeCtx := errgroup.WithContext(ctx)
		writes.SetLimit(maxConcurrentWrites)
		for _, user := range page {
			next := user.LeaveGroup(g.Name)
			if g.Removal.NewName != "" {
				next = user.RenameGroup(g.Name, g.Removal.NewName)
			}
			c := Change{Realm: r, Actor: actor}
			if err := s.planUser(&c, user, next); err != nil {
				return found, errors.Join(err, writes.Wait())
			}
			if len(c.Members) == 0 {
				continue
			}
			found++
			writes.Go(func() error {
				if _, err := s.commit(writeCtx, c); !errors.Is(err, realm.ErrConflict) && !errors.Is(err, identity.ErrNotFound) {
					return err
				}
				return nil
			})
		}
		if err := writes.Wait(); err != nil {
			return found, err
		}
	}
	return found, nil
}
