package groups

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"sojourn/actors/account"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// MaxListed limits the length of a list that replaces all users in a group, or all groups of a user.
const MaxListed = 1000

// maxConcurrentWrites is how many users are written at once, so that writes share raft log entries.
const maxConcurrentWrites = 64

// Members returns up to limit users who are in a group, sorted by name. To get the next page, pass the
// last username of the previous page in the argument after. The cost does not depend on the size of the
// group.
func (s *Service) Members(ctx context.Context, r realm.Name, name, after string, limit int) ([]identity.Identity, error) {
	if _, err := s.Get(ctx, r, name); err != nil {
		return nil, err
	}
	return s.Store.GroupMembers(ctx, r, name, after, limit)
}

// AddMember makes a user a member of an existing group. If an identity provider granted the
// membership, it becomes one that the provider cannot withdraw.
func (s *Service) AddMember(ctx context.Context, r realm.Name, name, username string, actor account.Actor) error {
	g, err := s.open(ctx, r, name, actor)
	if err != nil {
		return err
	}
	if err := s.editMember(ctx, r, g.Name, username, identity.Identity.JoinGroup, actor); err != nil {
		return err
	}
	// A deletion or rename of the group that starts after this check sees the newly added user. One
	// that started earlier may have finished without seeing that user.
	current, err := s.load(ctx, r, name)
	if err != nil && !errors.Is(err, ErrNotFound) || current.ID == g.ID && current.Removal == nil {
		return err
	}
	if err := s.editMember(ctx, r, g.Name, username, identity.Identity.LeaveGroup, actor); err != nil {
		return err
	}
	return &StateError{fmt.Sprintf("The user was not added, because the group %q was deleted or renamed at the same time", g.Name)}
}

// RemoveMember removes a user from an existing group. It does nothing if the user is not a member.
func (s *Service) RemoveMember(ctx context.Context, r realm.Name, name, username string, actor account.Actor) error {
	g, err := s.Get(ctx, r, name)
	if err == nil && g.Removal == nil { // the group must outlive its last member
		g, err = s.open(ctx, r, name, actor)
	}
	if err != nil {
		return err
	}
	err = s.editMember(ctx, r, g.Name, username, identity.Identity.LeaveGroup, actor)
	if err == nil && g.Removal != nil && g.Removal.NewName != "" { // the user may have been moved already
		err = s.editMember(ctx, r, g.Removal.NewName, username, identity.Identity.LeaveGroup, actor)
	}
	return err
}

// CheckMembers returns an error if SetMembers would refuse the list of usernames, or the group's
// current size. The group need not exist yet.
func (s *Service) CheckMembers(ctx context.Context, r realm.Name, name string, usernames []string) error {
	g, err := s.Get(ctx, r, name)
	switch {
	case err != nil && !errors.Is(err, ErrNotFound):
		return err
	case max(len(usernames), g.Members) > MaxListed:
		return fmt.Errorf("%w: a list of members can replace at most %d members: add and remove members one by one", ErrInvalid, MaxListed)
	}
	for _, username := range usernames {
		if _, err := s.Store.Identity(ctx, r, username); errors.Is(err, identity.ErrNotFound) {
			return fmt.Errorf("%w: the member %.100q is not a user of realm %s", ErrInvalid, username, r)
		} else if err != nil {
			return err
		}
	}
	return nil
}

// SetMembers replaces the users in an existing group with a list that CheckMembers has accepted. It is
// not atomic, but can be repeated after an error.
func (s *Service) SetMembers(ctx context.Context, r realm.Name, name string, usernames []string, actor account.Actor) error {
	current, err := s.Members(ctx, r, name, "", MaxListed)
	if err != nil {
		return err
	}
	missing := map[string]string{}
	for _, username := range usernames {
		missing[identity.Key(identity.StripInvisible(username))] = username
	}
	var writes errgroup.Group
	writes.SetLimit(maxConcurrentWrites)
	for _, user := range current {
		key := identity.Key(identity.StripInvisible(user.Name))
		if _, stays := missing[key]; !stays {
			writes.Go(func() error { return s.RemoveMember(ctx, r, name, user.Name, actor) })
		}
		delete(missing, key)
	}
	for _, username := range missing {
		writes.Go(func() error { return s.AddMember(ctx, r, name, username, actor) })
	}
	return writes.Wait()
}

// SetUserGroups replaces a user's groups with existing groups. It is not atomic, but can be repeated
// after an error. It removes memberships first, so the user never has both the old and new groups.
func (s *Service) SetUserGroups(ctx context.Context, r realm.Name, username string, names []string, actor account.Actor) error {
	if err := s.CheckRealm(r); err != nil {
		return err
	}
	if len(names) > MaxListed {
		return fmt.Errorf("%w: the list has more than %d groups", ErrInvalid, MaxListed)
	}
	user, err := s.Store.Identity(ctx, r, username)
	if err != nil {
		return err
	}
	added := slices.DeleteFunc(slices.Clone(names), user.InGroup)
	for _, name := range added {
		if _, err := s.open(ctx, r, name, actor); err != nil {
			return err
		}
	}
	for _, group := range user.Groups() {
		if group != "" && !slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, group) }) {
			if err := s.RemoveMember(ctx, r, group, user.Name, actor); err != nil && !errors.Is(err, ErrNotFound) {
				return err
			}
		}
	}
	for _, name := range added {
		if err := s.AddMember(ctx, r, name, user.Name, actor); err != nil {
			return err
		}
	}
	return nil
}

// open returns an existing group that accepts changes, and stores its document if it has none.
func (s *Service) open(ctx context.Context, r realm.Name, name string, actor account.Actor) (Group, error) {
	g, _, err := s.Put(ctx, r, name, Fields{}, realm.Precondition{IfMatch: "*"}, actor)
	return g, err
}

// editMember changes one user's membership in a group by applying the function edit. It stores the
// result, and reports a change to OnChange.
func (s *Service) editMember(ctx context.Context, r realm.Name, group, username string, edit func(identity.Identity, string) identity.Identity, actor account.Actor) error {
	for range maxAttempts {
		before, err := s.Store.Identity(ctx, r, username)
		if err != nil {
			return err
		}
		after := edit(before, group)
		if before.ChangedAttributes(after) == nil {
			return nil
		}
		if err := s.writeUser(ctx, r, before, after, actor); errors.Is(err, realm.ErrConflict) {
			continue
		} else if err != nil {
			return err
		}
		event := Event{Realm: r, Group: group, Operation: "MODIFY", Field: "member", Before: before.Name, Actor: actor}
		if after.InGroup(group) {
			event.Before, event.After = "", before.Name
		}
		s.OnChange(ctx, event)
		return nil
	}
	return realm.ErrConflict
}

// writeUser stores the attributes of the updated user (after). It returns realm.ErrConflict if the
// stored user differs from the version that was read (before).
func (s *Service) writeUser(ctx context.Context, r realm.Name, before, after identity.Identity, actor account.Actor) error {
	now := s.Now()
	change := identity.CompareAndSet{Fingerprint: before.Fingerprint(now), At: now, Attributes: before.ChangedAttributes(after)}
	_, err := s.EditUser(ctx, r, before.Name, account.Edit{Change: change}, actor)
	return err
}
