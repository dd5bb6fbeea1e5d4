package cts

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/google/btree"

	"sojourn/cts/internal/disk"
	"sojourn/cts/internal/replication"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// groupScanBatch is how many users one step of building the group index reads. A change of a user's
// groups waits for the step in progress.
const groupScanBatch = 256

// groupIndex lists the members of each group of each realm, in name order. A scan of all users
// builds it while applied changes already update it. A step of the scan holds mu from before it
// opens its database view, so it never adds a membership whose removal was already observed.
type groupIndex struct {
	mu       sync.Mutex
	realms   map[string]map[string]*indexedGroup // by record.IdentitiesPrefix, then by realm.GroupKey
	spare    *btree.FreeListG[string]            // shared by all groups, to keep small groups small
	next     []byte                              // where the scan continues, relative to record.AllIdentitiesPrefix
	complete bool
}

// indexedGroup is a group that has at least one member.
type indexedGroup struct {
	name    string                // the first in sort order of the spellings that were seen
	members *btree.BTreeG[string] // normalized usernames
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

// scanBatch indexes the next groupScanBatch users, and reports whether the index is complete.
func (x *groupIndex) scanBatch(view func(func(state.View) error) error) (complete bool, err error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.complete {
		return true, nil
	}
	prefix, read := record.AllIdentitiesPrefix(), 0
	err = view(func(v state.View) error {
		return v.Scan(prefix, x.next, func(key, value []byte) (bool, error) {
			if read++; read > groupScanBatch {
				x.next = bytes.Clone(key[len(prefix):])
				return false, nil
			}
			if !bytes.Contains(bytes.ToLower(value), []byte("memberof")) { // much cheaper than decoding a user without groups
				return true, nil
			}
			user, err := record.DecodeIdentity(value)
			x.add(key, user.Groups())
			return true, err
		})
	})
	x.complete = err == nil && read <= groupScanBatch
	return x.complete, err
}

// build continues the scan until the index is complete. If ctx is done first, it returns
// identity.ErrUnavailable, and the next call resumes the scan.
func (x *groupIndex) build(ctx context.Context, view func(func(state.View) error) error) error {
	for {
		if complete, err := x.scanBatch(view); complete || err != nil {
			return err
		}
		if ctx.Err() != nil {
			return identity.ErrUnavailable
		}
	}
}

// memberNames returns up to limit normalized names of a group's members that sort after afterKey.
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

// resetGroupIndex replaces the group index with an empty one, and has it built in the background.
func (s *Directory) resetGroupIndex() {
	s.groups.Store(&groupIndex{realms: map[string]map[string]*indexedGroup{}, spare: btree.NewFreeListG[string](btree.DefaultFreeListSize)})
	replication.Signal(s.groupsDue)
}

// buildGroupIndexes builds each new group index, so that the first query need not wait for the scan.
// It runs until the store closes.
func (s *Directory) buildGroupIndexes() {
	ctx := s.rpc.Ctx
	view := func(read func(state.View) error) (err error) {
		defer disk.RecoverAsDamaged(s.config.Dir, &err)
		return s.fsm.View(read)
	}
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.groupsDue:
		}
		if err := s.groups.Load().build(ctx, view); err != nil && ctx.Err() == nil {
			s.config.Log.Warn("cannot index users by group: the next query for a group's members tries again", "err", err)
		}
	}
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
// the group, compared by realm.GroupKey. Its cost depends only on limit, once this member has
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

// GroupSizes returns the number of members of each group that a user of realm r is in. The keys are
// group names as one of the members spells them. It fails like GroupMembers.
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

// GroupSize is like GroupSizes for one group. It returns 0 members for a group that no user is in.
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
