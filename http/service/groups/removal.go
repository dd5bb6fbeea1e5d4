package groups

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"

	"golang.org/x/sync/errgroup"

	"sojourn/actors/account"
	"sojourn/cts/record"
	"sojourn/http/service"
	"sojourn/http/wire"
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

// Rename moves a group's ID, description and users to an unused name. Its results are like those of
// Delete. It refuses a name that would change what the realm's settings or clients grant or require.
func (s *Service) Rename(ctx context.Context, r realm.Name, settings *realm.Settings, name, newName string, p realm.Precondition, actor account.Actor) (g Group, done bool, err error) {
	if err := identity.CheckGroupName(newName); err != nil {
		return g, false, err
	}
	if g, err = s.Get(ctx, r, name); err != nil {
		return g, false, err
	}
	if g.Removal == nil {
		if err := s.checkNewName(ctx, r, settings, g.Name, newName); err != nil {
			return g, false, err
		}
	}
	if g, err = s.mark(ctx, r, name, newName, p, actor); err != nil {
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

// checkNewName returns a *service.ConflictError if newName is taken, or if the realm's settings treat newName
// differently from the group's current name. Settings refer to groups by name, so a rename would
// silently change roles or lift MFA.
func (s *Service) checkNewName(ctx context.Context, r realm.Name, settings *realm.Settings, name, newName string) error {
	if strings.EqualFold(name, newName) {
		return nil
	}
	if _, err := s.Get(ctx, r, newName); err == nil {
		return nameTaken(newName)
	} else if !errors.Is(err, ErrNotFound) {
		return err
	}
	from, to := []string{name}, []string{newName}
	if before, after := settings.Roles.HighestRole(from), settings.Roles.HighestRole(to); before != after {
		return conflict("Renaming %q to %q would change its members' role from %s to %s: first give both names the same role in the realm settings roles.*", name, newName, before, after)
	}
	if policy := (realm.MFA{Groups: settings.MFA.Groups}); policy.IsRequired(realm.User, from) && !policy.IsRequired(realm.User, to) {
		return conflict("Renaming %q to %q would exempt its members from the MFA policy: first require MFA for the new name", name, newName)
	}
	if p := settings.Provider; p != nil && p.DynamicClients.AllowedGroups.Allows(from) != p.DynamicClients.AllowedGroups.Allows(to) {
		return conflict("Renaming %q to %q would change who may use dynamic clients: first list both names or neither in the setting dynamicClientGroups", name, newName)
	}
	return s.checkClientAccess(ctx, r, name, newName)
}

func nameTaken(name string) error {
	return service.Taken(wire.FieldGroupName, fmt.Sprintf("The group %q already exists: choose another name", name))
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
		if g, err = s.save(ctx, Change{Realm: r, Actor: actor, removing: g.Name, startsDeletion: newName == ""}, g); !errors.Is(err, realm.ErrConflict) {
			return g, err
		}
	}
	return Group{}, realm.ErrConflict
}

// checkRenameFinished returns a *service.ConflictError if a rename is still moving users into the group g. Those
// users would otherwise be added after g is gone.
func (s *Service) checkRenameFinished(ctx context.Context, r realm.Name, g Group) error {
	if g.RenamedFrom == "" {
		return nil
	}
	source, err := s.load(ctx, r, g.RenamedFrom)
	if err == nil && source.ID == g.ID {
		return checkNotInRemoval(source)
	}
	if errors.Is(err, ErrNotFound) {
		return nil
	}
	return err
}

// errFinishedElsewhere means that another caller has already finished the deletion or rename of a
// group.
var errFinishedElsewhere = errors.New("the removal has finished")

// continueRemoval continues the deletion or rename of the group g by rewriting about limit of its
// users. If no users remain, it finishes the operation. It reports whether the operation is complete.
// Several callers may run it at once.
func (s *Service) continueRemoval(ctx context.Context, r realm.Name, g Group, limit int, actor account.Actor) (bool, error) {
	newName := g.Removal.NewName
	respells := strings.EqualFold(g.Name, newName) // the group keeps its document
	if newName != "" && !respells {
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
	event := Event{Group: g.Name, Operation: "DELETE"}
	if newName != "" {
		event.Operation, event.Field, event.Before, event.After = "MODIFY", "name", g.Name, newName
	}
	c := Change{Realm: r, Actor: actor, Events: []Event{event}}
	var err error
	if respells {
		g.Name, g.Removal = newName, nil
		_, err = s.save(ctx, c, g)
	} else {
		c.Groups = []realm.ConditionalWrite{ifUnchanged(r, g)}
		c.Groups[0].Delete = true
		c.Groups[0].MustExist = true
		_, err = s.commit(ctx, c, record.Transaction{})
	}
	if errors.Is(err, realm.ErrConflict) || errors.Is(err, realm.ErrNoDocument) { // another caller was faster
		return true, nil
	}
	return err == nil, err
}

// claimNewName stores the document of the group that g is being renamed to, unless it exists. If
// another group has taken the name, no user has been moved yet, and the rename is canceled.
func (s *Service) claimNewName(ctx context.Context, r realm.Name, g Group) error {
	newName := g.Removal.NewName
	target, err := s.load(ctx, r, newName)
	if errors.Is(err, ErrNotFound) {
		target, err = s.save(ctx, Change{Realm: r}, Group{Name: newName, Description: g.Description, ID: g.ID, RenamedFrom: g.Name, Rev: unstoredRev})
		if errors.Is(err, realm.ErrConflict) {
			target, err = s.load(ctx, r, newName)
		}
	}
	if err != nil || target.ID == g.ID {
		return err
	}
	g.Removal = nil
	if _, err := s.save(ctx, Change{Realm: r}, g); err != nil && !errors.Is(err, realm.ErrConflict) {
		return err
	}
	return nameTaken(newName)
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
		if current, err := s.load(ctx, r, g.Name); err != nil && !errors.Is(err, ErrNotFound) {
			return found, err
		} else if current.Rev != g.Rev {
			return found, errFinishedElsewhere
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
				if _, err := s.commit(writeCtx, c, record.Transaction{}); !errors.Is(err, realm.ErrConflict) && !errors.Is(err, identity.ErrNotFound) {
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
