package cts

import (
	"context"
	"errors"

	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// PutIdentity creates or replaces a user. If createOnly is set and the user exists, it returns
// ErrExists. As with all writes of users, the change is visible on every member after a successful
// call, and it fails with identity.ErrEmailTaken if it violates Config.UniqueEmail.
func (s *Directory) PutIdentity(ctx context.Context, user identity.Identity, createOnly bool) error {
	_, err := s.actor.Write(ctx, record.StoreIdentity{Identity: user, CreateOnly: createOnly})
	return err
}

// PutRestoredIdentity creates or replaces a user from a backup. It allows duplicate email addresses,
// because the realm may have had them before it required unique ones.
func (s *Directory) PutRestoredIdentity(ctx context.Context, user identity.Identity) error {
	_, err := s.actor.Write(ctx, record.StoreIdentity{Identity: user, AllowDuplicateEmail: true})
	return err
}

// UpdateIdentity applies change to a stored user and returns the updated user. Changes to one user
// are serialized, so none is lost. A change of type identity.Once has an idempotency key, so it can
// be retried on any member and is applied only once. The key is retained for one to two minutes
// beyond Once.Until. A change of type identity.CompareAndSet fails with realm.ErrConflict if the
// user has changed since the caller read it.
func (s *Directory) UpdateIdentity(ctx context.Context, r realm.Name, name string, change identity.Change) (identity.Identity, error) {
	result, err := s.actor.Write(ctx, record.UpdateIdentity{Realm: r, Name: name, Change: change})
	if err != nil {
		return identity.Identity{}, err
	}
	return *result.Identity, nil
}

// DeleteIdentity deletes the named user in realm r, or returns identity.ErrNotFound.
func (s *Directory) DeleteIdentity(ctx context.Context, r realm.Name, name string) error {
	_, err := s.actor.Write(ctx, record.DeleteIdentity{Realm: r, Name: name})
	return err
}

// validateIdentity returns an error if the user has no name, or if its name, realm or an indexed
// attribute value does not fit in a database key.
func validateIdentity(user identity.Identity) error {
	if user.Name == "" {
		return errors.New("a user name is required")
	}
	err := errors.Join(
		record.CheckNameLength("a user name", user.Name),
		record.CheckNameLength("a realm name", string(user.Realm)))
	if err != nil {
		return err
	}
	for name, values := range user.Attributes {
		if !record.IsIndexedAttribute(name) {
			continue
		}
		for _, value := range values {
			if err := record.CheckNameLength("the attribute "+name, value); err != nil {
				return err
			}
		}
	}
	return nil
}

// executePutIdentity runs PutIdentity on the leader, and waits until every member has applied the
// write.
func (s *Directory) executePutIdentity(ctx context.Context, op record.StoreIdentity) error {
	user := op.Identity
	if err := validateIdentity(user); err != nil {
		return err
	}
	done, err := s.writeUser(ctx, needsSpace, user.Realm, user.Name, func() (userWrite, error) {
		before, err := s.loadIdentity(user.Realm, user.Name)
		switch {
		case err == nil && op.CreateOnly:
			err = record.ErrExists
		case errors.Is(err, identity.ErrNotFound):
			err = nil
		}
		return userWrite{before: before, after: user, commands: []record.Command{record.PutIdentity{Identity: user}}, allowDuplicateEmail: op.AllowDuplicateEmail}, err
	})
	if err != nil {
		return err
	}
	return s.leases.AwaitAppliedEverywhere(ctx, done.Position)
}

// executeUpdateIdentity runs UpdateIdentity on the leader as a read-modify-write under the user's
// lock.
func (s *Directory) executeUpdateIdentity(ctx context.Context, op record.UpdateIdentity) (record.OperationResult, error) {
	var plan updatePlan
	// Allow updates of existing users even when the disk is nearly full (needsNoSpace), so that
	// failed logins are still counted toward account lockout.
	done, err := s.writeUser(ctx, needsNoSpace, op.Realm, op.Name, func() (w userWrite, err error) {
		if plan, err = s.planUpdate(op); err == nil {
			err = validateIdentity(plan.updated)
		}
		if w = (userWrite{before: plan.current, after: plan.updated}); w.renames() { // both commands share one log entry, so the rename is atomic
			w.commands = append(w.commands, record.DeleteIdentity{Realm: op.Realm, Name: plan.current.Name})
		}
		if plan.command != nil {
			w.commands = append(w.commands, plan.command)
		}
		return w, err
	})
	if err == nil && plan.awaitMembers {
		if plan.command == nil { // nothing was written, but all members must have applied the state that is returned
			done.Position.Index = s.leases.Applied()
		}
		err = s.leases.AwaitAppliedEverywhere(ctx, done.Position)
	}
	return record.OperationResult{Identity: &plan.updated}, err
}

// executeDeleteIdentity runs DeleteIdentity on the leader, and waits until every member has applied
// the deletion.
func (s *Directory) executeDeleteIdentity(ctx context.Context, op record.DeleteIdentity) error {
	done, err := s.actor.ReadModifyWrite(ctx, needsNoSpace, func(uint64) ([]record.Command, error) {
		return []record.Command{op}, nil
	}, record.IdentityKey(op.Realm, op.Name))
	if err != nil {
		return err
	}
	if !done.Existed {
		return identity.ErrNotFound
	}
	return s.leases.AwaitAppliedEverywhere(ctx, done.Position)
}

// updatePlan is the result of evaluating an UpdateIdentity operation on the leader.
type updatePlan struct {
	current identity.Identity // the user as stored
	updated identity.Identity // the user to return to the caller
	command record.Command    // the raft command to commit, or nil if nothing changes
	// awaitMembers is true if the update must not return until every member has applied the
	// resulting user record, so that no member serves an older version afterward.
	awaitMembers bool
}

// planUpdate evaluates an update against the stored user, and returns the resulting user and the
// raft command to commit, if any. The caller must hold the user's lock.
func (s *Directory) planUpdate(op record.UpdateIdentity) (updatePlan, error) {
	current, err := s.loadIdentity(op.Realm, op.Name)
	if op.Realm == identity.PseudoRealm && errors.Is(err, identity.ErrNotFound) {
		current, err = identity.Identity{Realm: op.Realm, Name: op.Name}, nil
	}
	if err != nil {
		return updatePlan{}, err
	}
	if m, ok := op.Change.(identity.CompareAndSet); ok && !m.Matches(current) {
		return updatePlan{}, realm.ErrConflict
	}
	once, hasKey := op.Change.(identity.Once)
	change := op.Change
	if hasKey {
		change = once.Change
	}
	plan := updatePlan{current: current, updated: current, awaitMembers: !isLeaderOnlyChange(change)}
	if hasKey {
		saved, applied, err := s.lookupIdempotencyKey(once)
		if err != nil {
			return plan, err
		}
		if applied {
			var ok bool
			if plan.updated, ok = once.Replay(current, saved); ok {
				return plan, nil
			}
		}
	}
	plan.updated = identity.Apply(current, change)
	plan.awaitMembers = plan.awaitMembers || plan.updated.Failures != current.Failures // a change in failed logins, such as an expired lockout, must reach all members
	if reserve, ok := change.(identity.ReservePermit); ok && reserve.Result(plan.updated) != identity.PermitGranted {
		return plan, nil
	}
	plan.command = record.PutIdentity{Identity: plan.updated}
	if saved, ok := once.RecordResult(plan.updated); hasKey && ok {
		plan.command = record.ChangeIdentity{
			IdempotencyKey: once.Key, Minute: record.UnixMinute(once.Until) + 1, SavedResult: saved, Identity: plan.updated,
		}
	}
	return plan, nil
}

// isLeaderOnlyChange reports whether change records the start or the result of a password attempt,
// for account lockout. Only the leader reads the attempts in progress, so such a write need not
// wait for other members to apply it.
func isLeaderOnlyChange(change identity.Change) bool {
	switch change.(type) {
	case identity.ReservePermit, identity.SettlePermit:
		return true
	default:
		return false
	}
}

// lookupIdempotencyKey reports whether the change with once's idempotency key has already been
// applied, and returns the result that was saved with the key.
func (s *Directory) lookupIdempotencyKey(once identity.Once) (saved []byte, applied bool, err error) {
	err = s.leases.LocalView(func(v state.View) error {
		value, ok, err := v.Get(record.ChangeKey(record.UnixMinute(once.Until)+1, once.Key))
		if err != nil || !ok {
			return err
		}
		applied = true
		saved, err = record.DecodeChangeResult(value)
		return err
	})
	return saved, applied, err
}
