package cts

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/google/btree"

	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// groupIndex lists the users in each group of each realm, in name order.
type groupIndex struct {
	userScan

	realms map[string]map[string]*indexedGroup // by record.IdentitiesPrefix, then by realm.GroupKey
	spare  *btree.FreeListG[string]            // shared by all groups, to keep small groups small
}

// indexedGroup is a group that contains at least one user.
type indexedGroup struct {
	name    string                // the first in sort order of the spellings that were seen
	members *btree.BTreeG[string] // normalized usernames
}

func newGroupIndex() *groupIndex {
	x := &groupIndex{realms: map[string]map[string]*indexedGroup{}, spare: btree.NewFreeListG[string](btree.DefaultFreeListSize)}
	x.index = func(key, value []byte) error {
		if !bytes.Contains(bytes.ToLower(value), []byte("memberof")) { // much cheaper than decoding a user without groups
			return nil
		}
		user, err := record.DecodeIdentity(value)
		x.add(key, user.Groups())
		return err
	}
	return x
}

// update applies a change of one user's groups.
func (x *groupIndex) update(e record.GroupsChanged) {
	x.mu.Lock()
	defer x.mu.Unlock()
	realmPrefix, name := record.SplitIdentityKey(e.Key)
	groups := x.realms[string(realmPrefix)]
	for _, group := range e.Before {
		key := realm.GroupKey(group)
		if g := groups[key]; g != nil {
			if g.members.Delete(string(name)); g.members.Len() == 0 {
				delete(groups, key)
			}
		}
	}
	if len(groups) == 0 {
		delete(x.realms, string(realmPrefix))
	}
	x.add(e.Key, e.After)
}

// add records that the user with the database key userKey is in the groups. x.mu must be held.
func (x *groupIndex) add(userKey []byte, groups []string) {
	const degree = 32
	realmPrefix, nameBytes := record.SplitIdentityKey(userKey)
	name := string(nameBytes)
	for _, group := range groups {
		byKey := x.realms[string(realmPrefix)]
		if byKey == nil {
			byKey = map[string]*indexedGroup{}
			x.realms[string(realmPrefix)] = byKey
		}
		key := realm.GroupKey(group)
		g := byKey[key]
		if g == nil {
			g = &indexedGroup{name: group, members: btree.NewWithFreeListG(degree, btree.Less[string](), x.spare)}
			byKey[key] = g
		}
		g.name = min(g.name, group)
		g.members.ReplaceOrInsert(name)
	}
}

// memberNames returns up to limit normalized names of the users in a group that sort after afterKey.
func (x *groupIndex) memberNames(r realm.Name, groupKey, afterKey string, limit int) (names []string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if g := x.realms[string(record.IdentitiesPrefix(r))][groupKey]; g != nil {
		g.members.AscendGreaterOrEqual(afterKey+"\x00", func(name string) bool {
			names = append(names, name)
			return len(names) < limit
		})
	}
	return names
}

// currentGroupIndex returns the complete group index, which includes every acknowledged write.
func (s *Directory) currentGroupIndex(ctx context.Context) (*groupIndex, error) {
	if err := s.leases.AwaitLease(ctx); err != nil {
		return nil, err
	}
	index := s.groups.Load()
	return index, index.build(ctx, s.leases.LocalView)
}

// GroupMembers is like Identities, but returns only the users whose identity.Identity.Groups include
// the group, compared by realm.GroupKey. Its cost depends only on limit, once this cluster member has
// indexed its users after startup. If ctx is done before that, it returns identity.ErrUnavailable.
func (s *Directory) GroupMembers(ctx context.Context, r realm.Name, group, after string, limit int) (users []identity.Identity, err error) {
	index, err := s.currentGroupIndex(ctx)
	groupKey, afterKey := realm.GroupKey(group), identity.Key(after)
	isGroup := func(other string) bool { return strings.EqualFold(other, group) }
	for err == nil && len(users) < limit {
		names := index.memberNames(r, groupKey, afterKey, limit-len(users))
		if len(names) == 0 {
			break
		}
		afterKey = names[len(names)-1]
		err = s.leases.LocalView(func(v state.View) error {
			for _, name := range names {
				user, err := readIdentity(v, append(record.IdentitiesPrefix(r), name...))
				if err != nil && !errors.Is(err, identity.ErrNotFound) {
					return err
				}
				if slices.ContainsFunc(user.Groups(), isGroup) { // the user may have left the group a moment ago
					users = append(users, user)
				}
			}
			return nil
		})
	}
	return users, err
}

// GroupSizes returns the number of users in each non-empty group of realm r. The keys are the group
// names, spelled as in the attributes of one of the group's users. It fails like GroupMembers.
func (s *Directory) GroupSizes(ctx context.Context, r realm.Name) (map[string]int, error) {
	index, err := s.currentGroupIndex(ctx)
	if err != nil {
		return nil, err
	}
	index.mu.Lock()
	defer index.mu.Unlock()
	sizes := map[string]int{}
	for _, g := range index.realms[string(record.IdentitiesPrefix(r))] {
		sizes[g.name] = g.members.Len()
	}
	return sizes, nil
}

// GroupSize returns a group's name as its users' records spell it, and the number of those users, which
// may be 0.
func (s *Directory) GroupSize(ctx context.Context, r realm.Name, group string) (spelling string, members int, err error) {
	index, err := s.currentGroupIndex(ctx)
	if err != nil {
		return "", 0, err
	}
	index.mu.Lock()
	defer index.mu.Unlock()
	if g := index.realms[string(record.IdentitiesPrefix(r))][realm.GroupKey(group)]; g != nil {
		return g.name, g.members.Len(), nil
	}
	return group, 0, nil
}
