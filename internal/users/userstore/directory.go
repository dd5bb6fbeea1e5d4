package userstore

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Directory is an identity.Repository for LDAP users. It combines each LDAP entry with the state that
// the embedded store holds for it: second factors, identity provider links, the times of the last
// revocation, unverified email addresses and counters. None of these needs write access to the
// directory, or a change of its schema.
type Directory struct {
	LDAP  identity.DirectoryRepository
	Local *Embedded
	// Log receives the reason why a second factor or link was not stored. It may be nil.
	Log *slog.Logger
}

var _ identity.Repository = Directory{}

// Lookup finds an LDAP user by name, and adds the state from the embedded store.
func (d Directory) Lookup(ctx context.Context, r realm.Name, name string) (identity.Identity, error) {
	entry, err := d.LDAP.Lookup(ctx, r, name)
	if err != nil {
		return identity.Identity{}, err
	}
	return d.AddLocalState(ctx, r, entry)
}

// AddLocalState completes a user who was read from the LDAP directory with the state that the
// embedded store holds. It returns an entry without a name unchanged.
func (d Directory) AddLocalState(ctx context.Context, r realm.Name, entry identity.Identity) (identity.Identity, error) {
	if entry.Name == "" {
		return entry, nil
	}
	state, err := d.readState(ctx, r, entry)
	if err != nil {
		return identity.Identity{}, err
	}
	return d.combine(state), nil
}

// recentRevocation is how far before the start of an LDAP bind a revocation's timestamp can be,
// although the revocation happened during the bind. It covers the clock difference that cluster members
// tolerate.
const recentRevocation = 2 * time.Minute

// Authenticate verifies a password with an LDAP bind. The returned user has the time of the last
// revocation as it was before the bind. A concurrent password change therefore still revokes this
// login, whose bind may have accepted the old password.
func (d Directory) Authenticate(ctx context.Context, r realm.Name, name string, password identity.Secret, g identity.Guess) (identity.Verdict, identity.Identity, error) {
	start := d.Local.now()
	verdict, user, err := d.bind(ctx, r, name, password, g)
	if err != nil || verdict != identity.Match || identity.SameName(user.Name, name) {
		return verdict, user, err
	}
	// The user entered another login attribute, such as the email address, so the username's last
	// revocation time could not be read before the bind. If a revocation may have happened during the
	// bind, verify the password again.
	record, err := d.markerRecord(ctx, r, user.Name)
	if err != nil {
		return identity.Mismatch, identity.Identity{}, err
	}
	if record.Revocation().Logins.After(start.Add(-recentRevocation)) {
		return d.bind(ctx, r, user.Name, password, g)
	}
	return verdict, user, nil
}

// bind verifies a password with an LDAP bind. If the named user's logins are revoked during the bind,
// the returned user has the revocation times from before the bind, so this login is revoked too.
func (d Directory) bind(ctx context.Context, r realm.Name, name string, password identity.Secret, g identity.Guess) (identity.Verdict, identity.Identity, error) {
	before, err := d.markerRecord(ctx, r, name)
	if err != nil {
		return identity.Mismatch, identity.Identity{}, err
	}
	verdict, entry, err := d.LDAP.Authenticate(ctx, r, name, password, g)
	if err != nil || entry.Name == "" {
		return verdict, entry, err
	}
	state, err := d.readState(ctx, r, entry)
	if err != nil {
		return identity.Mismatch, identity.Identity{}, err
	}
	user := d.combine(state)
	if identity.SameName(user.Name, name) && state.byName.Revocation() != before.Revocation() {
		user = withMarker(user, before.Revocation())
	}
	return verdict, user, nil
}

// AuthenticateFactor verifies a credential other than the password for an LDAP user, and counts
// failures in the embedded store.
func (d Directory) AuthenticateFactor(ctx context.Context, r realm.Name, name string, g identity.Guess, check identity.CheckFunc) (identity.Verdict, identity.Identity, error) {
	return d.Local.verifyCode(ctx, d.Lookup, r, name, g, check)
}

// ChangePassword verifies the old password and sets a new one in the LDAP directory.
func (d Directory) ChangePassword(ctx context.Context, r realm.Name, name string, old, next identity.Secret, g identity.Guess) (identity.Verdict, identity.Identity, error) {
	before, err := d.LDAP.Lookup(ctx, r, name)
	if err != nil && !isMissing(err) {
		return identity.Mismatch, identity.Identity{}, err
	}
	verdict, entry, err := d.LDAP.ChangePassword(ctx, r, name, old, next, g)
	if err != nil {
		return verdict, entry, err
	}
	if verdict == identity.Match {
		entry = d.recordOwnPasswordChange(ctx, r, before, entry)
	}
	user, err := d.AddLocalState(ctx, r, entry)
	return verdict, user, err
}

// ResetPassword sets a password in the LDAP directory without verifying the old one.
func (d Directory) ResetPassword(ctx context.Context, r realm.Name, name string, next identity.Secret) (identity.Identity, error) {
	before, err := d.LDAP.Lookup(ctx, r, name)
	if err != nil {
		return identity.Identity{}, err
	}
	entry, err := d.LDAP.ResetPassword(ctx, r, name, next)
	if err != nil {
		return identity.Identity{}, err
	}
	return d.AddLocalState(ctx, r, d.recordOwnPasswordChange(ctx, r, before, entry))
}

// Create passes a new account to the LDAP repository, which rejects it with identity.ErrReadOnly.
func (d Directory) Create(ctx context.Context, user identity.Identity, password identity.Secret) (identity.Identity, error) {
	return d.LDAP.Create(ctx, user, password)
}

// isMissing reports whether err means that no user, or no unique user, was found.
func isMissing(err error) bool {
	return errors.Is(err, identity.ErrNotFound) || errors.Is(err, identity.ErrAmbiguous)
}
