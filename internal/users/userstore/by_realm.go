package userstore

import (
	"context"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// ByRealm is an identity.Repository that routes each call to the store that holds the realm's
// users.
type ByRealm struct {
	// Default holds the users of every realm without an LDAP directory.
	Default *Embedded
	// FindDirectory returns the LDAP directory that a realm has at the moment. Nil means that no realm has one.
	FindDirectory func(realm.Name) (_ Directory, found bool)
}

func (b ByRealm) directoryOf(r realm.Name) (_ Directory, found bool) {
	if b.FindDirectory == nil {
		return Directory{}, false
	}
	return b.FindDirectory(r)
}

// repositoryFor returns the realm's LDAP directory, or the embedded user store if the realm has
// none.
func (b ByRealm) repositoryFor(r realm.Name) identity.Repository {
	if users, ok := b.directoryOf(r); ok {
		return users
	}
	return b.Default
}

// HasDirectory reports whether the realm's users are in an LDAP directory.
func (b ByRealm) HasDirectory(r realm.Name) bool {
	_, ok := b.directoryOf(r)
	return ok
}

// Revocation returns an account's ID and its revocation marker, which records when its logins and
// tokens were last revoked. It never queries an LDAP directory, so for an LDAP user the ID is empty
// and a deleted account is not detected.
func (b ByRealm) Revocation(ctx context.Context, r realm.Name, name string) (id string, marker identity.Revocation, err error) {
	if directory, ok := b.directoryOf(r); ok {
		record, err := directory.markerRecord(ctx, r, name)
		return "", record.Revocation(), err
	}
	user, err := b.Default.Lookup(ctx, r, name)
	return user.AccountID(), user.Revocation(), err
}

// Lookup finds a user by name in the realm's user store.
func (b ByRealm) Lookup(ctx context.Context, r realm.Name, name string) (identity.Identity, error) {
	return b.repositoryFor(r).Lookup(ctx, r, name)
}

// Search finds the single user in the realm's user store whose attribute has the value.
func (b ByRealm) Search(ctx context.Context, r realm.Name, attribute, value string) (identity.Identity, error) {
	return b.repositoryFor(r).Search(ctx, r, attribute, value)
}

// Authenticate verifies a password against the realm's user store.
func (b ByRealm) Authenticate(ctx context.Context, r realm.Name, name string, password identity.Secret, g identity.Guess) (identity.Verdict, identity.Identity, error) {
	return b.repositoryFor(r).Authenticate(ctx, r, name, password, g)
}

// AuthenticateFactor verifies a credential other than the password, such as a one-time code, for a
// user in the realm's user store.
func (b ByRealm) AuthenticateFactor(ctx context.Context, r realm.Name, name string, g identity.Guess, check identity.CheckFunc) (identity.Verdict, identity.Identity, error) {
	return b.repositoryFor(r).AuthenticateFactor(ctx, r, name, g, check)
}

// CodeLocks is Embedded.CodeLocks for a user in the realm's user store.
func (b ByRealm) CodeLocks(ctx context.Context, r realm.Name, name string, now time.Time) (map[identity.Authenticator]time.Time, error) {
	name, err := b.findCounterName(ctx, r, name)
	if err != nil {
		return nil, err
	}
	return b.Default.CodeLocks(ctx, r, name, now)
}

// UnlockCodes is Embedded.UnlockCodes for a user in the realm's user store.
func (b ByRealm) UnlockCodes(ctx context.Context, r realm.Name, name string) error {
	name, err := b.findCounterName(ctx, r, name)
	if err != nil {
		return err
	}
	return b.Default.UnlockCodes(ctx, r, name)
}

// findCounterName returns the counterName of the named user.
func (b ByRealm) findCounterName(ctx context.Context, r realm.Name, name string) (string, error) {
	directory, isLDAP := b.directoryOf(r)
	if !isLDAP {
		return name, nil
	}
	user, err := directory.Lookup(ctx, r, name)
	return counterName(user), err
}

// Update applies a change to a user in the realm's user store.
func (b ByRealm) Update(ctx context.Context, r realm.Name, name string, c identity.Change) (identity.Identity, error) {
	return b.repositoryFor(r).Update(ctx, r, name, c)
}

// ChangePassword verifies an LDAP user's old password and sets a new one. It returns
// identity.ErrUnavailable if the realm has no LDAP directory.
func (b ByRealm) ChangePassword(ctx context.Context, r realm.Name, name string, old, next identity.Secret, g identity.Guess) (identity.Verdict, identity.Identity, error) {
	directory, ok := b.directoryOf(r)
	if !ok {
		return identity.Mismatch, identity.Identity{}, identity.ErrUnavailable
	}
	return directory.ChangePassword(ctx, r, name, old, next, g)
}

// ResetPassword sets an LDAP user's password without verifying the old one. It returns
// identity.ErrUnavailable if the realm has no LDAP directory.
func (b ByRealm) ResetPassword(ctx context.Context, r realm.Name, name string, next identity.Secret) (identity.Identity, error) {
	directory, ok := b.directoryOf(r)
	if !ok {
		return identity.Identity{}, identity.ErrUnavailable
	}
	return directory.ResetPassword(ctx, r, name, next)
}

// Create stores a new account in the user store of its realm.
func (b ByRealm) Create(ctx context.Context, user identity.Identity, password identity.Secret) (identity.Identity, error) {
	return b.repositoryFor(user.Realm).Create(ctx, user, password)
}

// MoveDirectoryMarker revokes an LDAP user's logins in progress, and the user's tokens too if the given
// identity.Revocation covers tokens. It does so by advancing the revocation times that are stored for
// the username. It returns identity.ErrUnavailable if the realm has no LDAP directory.
func (b ByRealm) MoveDirectoryMarker(ctx context.Context, r realm.Name, name string, to identity.Revocation) error {
	directory, ok := b.directoryOf(r)
	if !ok {
		return identity.ErrUnavailable
	}
	return directory.moveMarker(ctx, r, name, to)
}
