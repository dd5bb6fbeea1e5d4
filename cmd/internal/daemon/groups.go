package daemon

import (
	"context"
	"crypto/rand"
	"errors"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/groups"
	"sojourn/cmd/internal/daemon/audit"
	"sojourn/http/api"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// groupRemovalInterval is how often the leader looks for unfinished deletions and renames of groups.
const groupRemovalInterval = 30 * time.Second

// newGroups returns the service that manages groups, and changes users' memberships through editor.
func (d *Daemon) newGroups(editor *account.Editor) *groups.Service {
	return &groups.Service{
		Store: normalizingStore{d.store}, Rand: rand.Reader, Now: d.clock.Now,
		EditUser: func(ctx context.Context, r realm.Name, name string, edit account.Edit, actor account.Actor) (identity.Identity, error) {
			return editor.Apply(context.WithValue(ctx, groupServiceKey{}, true), r, name, edit, actor)
		},
		CheckRealm: func(name realm.Name) error {
			if directory, isLDAP := d.directories[name.Key()]; isLDAP {
				return &api.ConflictError{Reason: directory.messagePrefix() +
					` also holds their groups: view and change groups in the LDAP directory, or see one user's groups with "sojourn users show"`}
			}
			return nil
		},
		OnChange: func(ctx context.Context, e groups.Event) {
			d.changes.recordGroup(ctx, e)
			d.audit.LogGroupChange(audit.GroupChange{
				RunAs: e.Actor.Cause.By, Transaction: e.Actor.Transaction, Operation: e.Operation,
				Realm: e.Realm, Group: e.Group, Field: e.Field, Before: e.Before, After: e.After,
			})
		},
	}
}

// finishGroupRemovals completes the deletions and renames of groups that no request has finished,
// while this member is the leader. It returns when ctx is done.
func (d *Daemon) finishGroupRemovals(ctx context.Context, isLeader func() bool) {
	tick := time.NewTicker(groupRemovalInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		if !isLeader() {
			continue
		}
		subrealms, err := d.store.Documents(ctx, realm.KindRealm, realm.Root)
		if err != nil { // the store is unavailable, which is logged elsewhere
			continue
		}
		err = d.groups.FinishRemovals(ctx, realm.Root)
		for _, subrealm := range subrealms {
			err = errors.Join(err, d.groups.FinishRemovals(ctx, realm.Name(subrealm.ID)))
		}
		if err != nil && ctx.Err() == nil {
			d.config.Log.Warn("cannot finish deleting or renaming a group: the leader tries again", "err", err)
		}
	}
}
