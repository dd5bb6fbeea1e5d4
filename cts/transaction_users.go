package cts

import (
	"context"
	"errors"

	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// planUserWrite adds the write of one user to plan. The caller must hold the user's lock.
func (s *Store) planUserWrite(ctx context.Context, w identity.Write, plan *transactionPlan) error {
	before, err := s.loadForWrite(w)
	if err != nil {
		return err
	}
	var after identity.Identity
	switch {
	case w.IsDeletion():
		plan.commands = append(plan.commands, record.DeleteIdentity{Realm: w.Realm, Name: w.Name})
		return nil
	case w.Record != nil:
		after = *w.Record
		plan.commands = append(plan.commands, record.PutIdentity{Identity: after})
	default:
		if after, err = s.planChange(before, w.Change, plan); err != nil {
			return err
		}
	}
	if plan.result.Identity == nil {
		plan.result.Identity = &after
	}
	if err := validateIdentity(after); err != nil || plan.isLeaderOnly { // a password attempt claims nothing
		return err
	}
	return s.claimUniqueValues(ctx, w, before, after, plan)
}

// loadForWrite returns the stored user, or the zero Identity for a new one, if the preconditions of
// w hold.
func (s *Directory) loadForWrite(w identity.Write) (identity.Identity, error) {
	stored, err := s.loadIdentity(w.Realm, w.Name)
	isMissing := errors.Is(err, identity.ErrNotFound)
	switch {
	case isMissing && w.Change != nil && w.Realm == identity.PseudoRealm: // counters are created on first use
		return identity.Identity{Realm: w.Realm, Name: w.Name}, nil
	case isMissing && w.Record != nil && w.IfUnchanged == nil:
		return identity.Identity{}, nil
	case err != nil:
		return stored, err
	case w.IfAbsent:
		return stored, record.ErrExists
	case w.IfUnchanged != nil && !w.IfUnchanged.Matches(stored):
		return stored, realm.ErrConflict
	}
	return stored, nil
}

// planChange adds the commands that apply a change to the stored user, and returns the resulting user.
// It adds none for a retry, or if no password attempt is left to reserve.
func (s *Directory) planChange(current identity.Identity, change identity.Change, plan *transactionPlan) (identity.Identity, error) {
	if m, ok := change.(identity.CompareAndSet); ok && !m.Matches(current) {
		return current, realm.ErrConflict
	}
	once, hasKey := change.(identity.Once)
	if hasKey {
		change = once.Change
	}
	plan.isLeaderOnly = isLeaderOnlyChange(change)
	if hasKey {
		saved, applied, err := s.lookupIdempotencyKey(once)
		if err != nil {
			return current, err
		}
		if applied {
			if replayed, ok := once.Replay(current, saved); ok {
				return replayed, nil
			}
		}
	}
	updated := identity.Apply(current, change)
	if updated.Failures != current.Failures { // a change in failed logins, such as an expired lockout, must reach all members
		plan.isLeaderOnly = false
	}
	if reserve, ok := change.(identity.ReservePermit); ok && reserve.Result(updated) != identity.PermitGranted {
		return updated, nil
	}
	if isRename(current, updated) {
		plan.commands = append(plan.commands, record.DeleteIdentity{Realm: current.Realm, Name: current.Name})
	}
	var put record.Command = record.PutIdentity{Identity: updated}
	if saved, ok := once.RecordResult(updated); hasKey && ok {
		put = record.ChangeIdentity{IdempotencyKey: once.Key, Minute: record.UnixMinute(once.Until) + 1, SavedResult: saved, Identity: updated}
	}
	plan.commands = append(plan.commands, put)
	return updated, nil
}

// isRename reports whether a write moves an existing user to another database key.
func isRename(before, after identity.Identity) bool {
	return before.Name != "" && before.Name != after.Name && identity.Key(before.Name) != identity.Key(after.Name)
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

// claimUniqueValues adds a check for each name, email address, ID and link that the write gives to
// the user. The lock key of a value is the database key that a user with that name would have.
func (s *Store) claimUniqueValues(ctx context.Context, w identity.Write, before, after identity.Identity, plan *transactionPlan) error {
	if before.Name == "" || isRename(before, after) {
		if err := s.checkRealmOpen(w.Realm); err != nil {
			return err
		}
	}
	if isRename(before, after) {
		plan.claim(record.IdentityKey(w.Realm, after.Name), func() error { return s.checkNameFree(w.Realm, after.Name) })
	}
	addresses, err := s.addressesToCheck(ctx, w, before, after)
	for _, address := range addresses {
		plan.claim(record.IdentityKey(w.Realm, address), func() error {
			return s.leases.LocalView(func(v state.View) error { return checkEmailFree(v, before, after, address) })
		})
	}
	for _, claim := range identity.NewClaims(before, after, w.Exempt) {
		plan.claim(record.IdentityKey(w.Realm, claim.Value), func() error {
			return claim.Check(w.Name, func(attribute, value string) (identity.Identity, error) {
				return s.searchOnLeader(ctx, w.Realm, attribute, value)
			})
		})
	}
	return err
}

// searchOnLeader is SearchIdentity with errors that survive the way to another member.
func (s *Directory) searchOnLeader(ctx context.Context, r realm.Name, attribute, value string) (identity.Identity, error) {
	found, err := s.SearchIdentity(ctx, r, attribute, value)
	if errors.Is(err, identity.ErrUnavailable) {
		err = record.Unavailable("the leader is still indexing the attribute %s", attribute)
	}
	return found, err
}

func (s *Directory) checkNameFree(r realm.Name, name string) error {
	switch _, err := s.loadIdentity(r, name); {
	case err == nil:
		return identity.ErrNameTaken
	case errors.Is(err, identity.ErrNotFound):
		return nil
	default:
		return err
	}
}
