package account

import (
	"context"
	"errors"
	"time"

	"sojourn/internal/users/identity"
)

// directoryEditTimeout limits all writes of one edit of an LDAP user.
const directoryEditTimeout = 30 * time.Second

// writeDirectory stores the edit of an LDAP user. The timestamp that revokes the user's earlier
// logins is in the server's own store, and cannot be written atomically with LDAP, so it is updated
// twice. The update before the LDAP write makes a crash revoke too much instead of too little. The
// update afterward revokes logins that used the old password in between. An edit with a current
// password skips the first update, because a wrong guess must revoke nothing. A caller that hangs up
// does not interrupt these writes.
func (op *editOperation) writeDirectory(ctx context.Context, before identity.Identity, changes Changes, revoked revocationScope) (identity.Identity, error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), directoryEditTimeout)
	defer cancel()
	change, user := op.edit.Change, before
	var err error
	if revoked != revokeNothing && (op.edit.Password != "" || len(change.Changes()) > 0) && op.edit.Current == nil {
		// Before writing to the LDAP directory, revoke only the user's logins in progress. The
		// write may fail, so remember-me cookies and OAuth grants are revoked only after it has
		// succeeded.
		if user, err = op.advanceMarker(ctx, user, revokeLogins); err != nil {
			return identity.Identity{}, err
		}
	}
	if op.edit.Password != "" {
		if err := op.markTemporaryPassword(ctx, user); err != nil {
			return identity.Identity{}, err
		}
		if user, err = op.writeDirectoryPassword(ctx, user); err != nil {
			return identity.Identity{}, err
		}
		change.Fingerprint = identity.Digest{} // drop the precondition, because a password change also modifies the LDAP entry's attributes
	}
	var after identity.Identity
	if change.IsConditional() {
		change.Fingerprint = user.Fingerprint(change.At)
		after, err = op.Users.Update(ctx, op.realm, user.Name, change)
	} else {
		after, err = op.writeUnconditionally(ctx, user, change)
	}
	if err == nil && revoked != revokeNothing {
		user = after
		after, err = op.advanceMarker(ctx, user, revoked)
	}
	if err == nil {
		return op.commit(ctx, nil, before, after, changes, revoked)
	}
	if op.edit.Password != "" {
		err = errors.Join(err, op.finishPartialEdit(ctx, before, user, min(revoked, revokeSessions)))
	}
	return after, err
}

// markTemporaryPassword forces an LDAP user to change the password, if the edit sets a temporary
// one. The flag is set before the password as well as after it, so that a directory that refuses the
// flag does not store the password as a permanent one.
func (op *editOperation) markTemporaryPassword(ctx context.Context, user identity.Identity) error {
	if op.edit.Current != nil || !(identity.Identity{Attributes: op.edit.Change.Attributes}).MustChangePassword() {
		return nil
	}
	_, err := op.Users.Update(ctx, op.realm, user.Name, identity.SetAttributes{Attributes: map[string][]string{identity.AttributeReset: {"TRUE"}}})
	return err
}

// finishPartialEdit revokes the logins and sessions that relied on the old password. It is called
// if the LDAP directory stored the new password but the rest of the edit failed.
func (op *editOperation) finishPartialEdit(ctx context.Context, before, stored identity.Identity, revoked revocationScope) error {
	changes := Diff(before, stored)
	changes.Password = true
	_, err := op.advanceMarker(ctx, stored, revoked)
	_, commitErr := op.commit(ctx, nil, before, stored, changes, revoked)
	return errors.Join(err, commitErr)
}

// advanceMarker stores a new revocation marker for an LDAP user, which invalidates earlier logins
// and, depending on revoked, earlier tokens.
func (op *editOperation) advanceMarker(ctx context.Context, user identity.Identity, revoked revocationScope) (identity.Identity, error) {
	return op.Users.Update(ctx, op.realm, user.Name, identity.SetAttributes{Attributes: op.withNextMarker(nil, user, revoked)})
}

// writeDirectoryPassword stores the new password in the LDAP directory: as a change by the user if
// the edit has the current password, and otherwise as a reset.
func (op *editOperation) writeDirectoryPassword(ctx context.Context, user identity.Identity) (identity.Identity, error) {
	current := op.edit.Current
	if current == nil {
		return op.Directory.ResetPassword(ctx, op.realm, user.Name, op.edit.Password)
	}
	verdict, after, err := op.Directory.ChangePassword(ctx, op.realm, user.Name, current.Password, op.edit.Password, current.Guess)
	if err == nil && verdict != identity.Match {
		err = &PasswordError{verdict}
	}
	return after, err
}

// writeUnconditionally stores each part of a change of an LDAP user separately.
func (op *editOperation) writeUnconditionally(ctx context.Context, user identity.Identity, change identity.CompareAndSet) (identity.Identity, error) {
	var err error
	for _, part := range change.Changes() {
		if user, err = op.Users.Update(ctx, op.realm, user.Name, part); err != nil {
			return identity.Identity{}, err
		}
	}
	return user, nil
}
