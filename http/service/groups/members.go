package groups

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"sojourn/actors/account"
	"sojourn/cts/record"
	"sojourn/http/service"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
)

// MaxListed limits the length of a list that replaces all users in a group, or all groups of a user.
const MaxListed = 1000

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
	return s.changeMemberships(ctx, r, username, actor, s.Get, func(identity.Identity) (leave, join []string) { return nil, []string{name} })
}

// RemoveMember removes a user from an existing group. It does nothing if the user is not a member.
func (s *Service) RemoveMember(ctx context.Context, r realm.Name, name, username string, actor account.Actor) error {
	return s.changeMemberships(ctx, r, username, actor, s.Get, func(identity.Identity) (leave, join []string) { return []string{name}, nil })
}

// SetUserGroups replaces a user's groups with existing groups.
func (s *Service) SetUserGroups(ctx context.Context, r realm.Name, username string, names []string, actor account.Actor) error {
	if len(names) > MaxListed {
		return service.Invalid("", "invalid group: the list has more than %d groups", MaxListed)
	}
	isKept := func(group string) bool {
		return group == "" || slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, group) })
	}
	return s.changeMemberships(ctx, r, username, actor, s.Get, func(user identity.Identity) (leave, join []string) {
		return slices.DeleteFunc(user.Groups(), isKept), slices.DeleteFunc(slices.Clone(names), user.InGroup)
	})
}

// ChangeUserGroups takes a user out of some groups and into others, which it creates if necessary.
func (s *Service) ChangeUserGroups(ctx context.Context, r realm.Name, username string, leave, join []string, actor account.Actor) error {
	if len(leave)+len(join) > MaxListed {
		return service.Invalid("", "invalid group: the lists have more than %d groups", MaxListed)
	}
	get := func(ctx context.Context, r realm.Name, name string) (Group, error) {
		if slices.Contains(leave, name) {
			return s.Get(ctx, r, name)
		}
		return s.getOrNew(ctx, r, name)
	}
	return s.changeMemberships(ctx, r, username, actor, get, func(identity.Identity) (_, _ []string) { return leave, join })
}

// CommitWithGroupsOf commits tx, which creates user, together with that user's missing groups.
func (s *Service) CommitWithGroupsOf(ctx context.Context, tx record.Transaction, user identity.Identity, actor account.Actor) error {
	for ctx.Err() == nil {
		c, err := s.planGroupsOf(ctx, user, actor)
		if err != nil {
			return err
		}
		c.with = tx
		if _, err := s.commit(ctx, c); !errors.Is(err, realm.ErrConflict) {
			return err
		}
	}
	return unavailable.FromContextError(ctx.Err())
}

// planGroupsOf returns the change that creates the missing groups of a new user.
func (s *Service) planGroupsOf(ctx context.Context, user identity.Identity, actor account.Actor) (Change, error) {
	c := Change{Realm: user.Realm, Actor: actor}
	names := user.Groups()
	if len(names) > MaxListed {
		return c, service.Invalid("", "invalid group: the user has more than %d groups", MaxListed)
	}
	for _, name := range names {
		if slices.ContainsFunc(c.Groups, func(w realm.ConditionalWrite) bool { return w.ID == realm.GroupKey(name) }) {
			continue
		}
		g, err := s.getOrNew(ctx, c.Realm, name)
		if err != nil {
			return c, err
		}
		if err := cmp.Or(checkNotInRemoval(g), s.planReliance(&c, g)); err != nil {
			return c, err
		}
	}
	return c, nil
}

// getOrNew is like Get, but returns an unstored group if the name is valid and unused.
func (s *Service) getOrNew(ctx context.Context, r realm.Name, name string) (Group, error) {
	g, err := s.Get(ctx, r, name)
	if errors.Is(err, ErrNotFound) {
		return Group{Name: name, Rev: unstoredRev}, identity.CheckGroupName(name)
	}
	return g, err
}

// changeMemberships takes a user out of the groups and into the groups that choose names, in one
// transaction. It refuses if one of them is deleted or renamed at the same time. get reads a group.
func (s *Service) changeMemberships(
	ctx context.Context, r realm.Name, username string, actor account.Actor,
	get func(context.Context, realm.Name, string) (Group, error), choose func(identity.Identity) (leave, join []string),
) error {
	if err := s.CheckRealm(r); err != nil {
		return err
	}
	ids := map[string]string{} // of the groups, as they were first read
	for range maxAttempts {
		user, err := s.Store.Identity(ctx, r, username)
		if err != nil {
			return err
		}
		c := Change{Realm: r, Actor: actor}
		var leave, join []string
		leaving, joining := choose(user)
		planned := map[string]bool{}
		for i, name := range slices.Concat(leaving, joining) {
			key := realm.GroupKey(name)
			if planned[key] {
				continue
			}
			planned[key] = true
			g, err := get(ctx, r, name)
			switch {
			case ids[key] != "" && (errors.Is(err, ErrNotFound) || err == nil && g.ID != ids[key]):
				return conflict("Nothing was changed, because the group %q was deleted or renamed at the same time", name)
			case err != nil:
				return err
			case i >= len(leaving):
				join = append(join, g.Name)
				err = checkNotInRemoval(g)
			case g.Removal != nil && g.Removal.NewName != "": // the user may have been moved already
				leave = append(leave, g.Name, g.Removal.NewName)
			default:
				leave = append(leave, g.Name)
			}
			ids[key] = g.ID
			if err := cmp.Or(err, s.planReliance(&c, g)); err != nil {
				return err
			}
		}
		if err := s.planMemberships(&c, user, leave, join); err != nil || len(c.Members) == 0 {
			return err
		}
		if _, err := s.commit(ctx, c); !errors.Is(err, realm.ErrConflict) {
			return err
		}
	}
	return realm.ErrConflict
}

// planMembers adds the writes that make the named users the only members of g to c.
func (s *Service) planMembers(ctx context.Context, c *Change, g Group, usernames []string) error {
	if max(len(usernames), g.Members) > MaxListed {
		return service.Invalid("uniqueMember", "invalid group: a list of members can replace at most %d members: add and remove members one by one", MaxListed)
	}
	listed := map[string]bool{}
	for _, username := range usernames {
		user, err := s.Store.Identity(ctx, c.Realm, username)
		if errors.Is(err, identity.ErrNotFound) {
			return service.Invalid("uniqueMember", "invalid group: the member %.100q is not a user of realm %s", username, c.Realm)
		}
		if err == nil && !listed[user.Name] && !user.InGroup(g.Name) {
			err = s.planMemberships(c, user, nil, []string{g.Name})
		}
		if err != nil {
			return err
		}
		listed[user.Name] = true
	}
	current, err := s.Store.GroupMembers(ctx, c.Realm, g.Name, "", MaxListed)
	for _, user := range current {
		if err == nil && !listed[user.Name] {
			err = s.planMemberships(c, user, []string{g.Name}, nil)
		}
	}
	return err
}
