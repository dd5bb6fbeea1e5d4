package userstore

import (
	"context"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// ByRealm is an identity.Repository that sends each realm's calls to the
// repository that holds its users.
type ByRealm struct {
	// Default holds the users of every realm that Realms does not name.
	Default *Embedded
	// Realms are named by their keys.
	Realms map[realm.Name]Directory
}

func (b ByRealm) of(r realm.Name) identity.Repository {
	if users, ok := b.Realms[r.Key()]; ok {
		return users
	}
	return b.Default
}

// Revocation returns the ID and the revocation marker of an account without asking a directory. The ID
// is empty for an LDAP user, whose absence is not detected either.
func (b ByRealm) Revocation(ctx context.Context, r realm.Name, name string) (id string, marker identity.Revocation, err error) {
	if directory, ok := b.Realms[r.Key()]; ok {
		record, err := directory.markerRecord(ctx, r, name)
		return "", record.Revocation(), err
	}
	who, err := b.Default.Lookup(ctx, r, name)
	return who.Account(), who.Revocation(), err
}

// Lookup implements identity.Repository.
func (b ByRealm) Lookup(ctx context.Context, r realm.Name, name string) (identity.Identity, error) {
	return b.of(r).Lookup(ctx, r, name)
}

// Search implements identity.Repository.
func (b ByRealm) Search(ctx context.Context, r realm.Name, attribute, value string) (identity.Identity, error) {
	return b.of(r).Search(ctx, r, attribute, value)
}

// Authenticate implements identity.Repository.
func (b ByRealm) Authenticate(ctx context.Context, r realm.Name, name string, password identity.Secret, g identity.Guess) (identity.Verdict, identity.Identity, error) {
	return b.of(r).Authenticate(ctx, r, name, password, g)
}

// Prove implements identity.Repository.
func (b ByRealm) Prove(ctx context.Context, r realm.Name, name string, g identity.Guess, check identity.Check) (identity.Verdict, identity.Identity, error) {
	return b.of(r).Prove(ctx, r, name, g, check)
}

// Update implements identity.Repository.
func (b ByRealm) Update(ctx context.Context, r realm.Name, name string, c identity.Change) (identity.Identity, error) {
	return b.of(r).Update(ctx, r, name, c)
}

// ChangePassword implements identity.DirectoryPasswords, for a realm that has a directory.
func (b ByRealm) ChangePassword(ctx context.Context, r realm.Name, name string, old, next identity.Secret, g identity.Guess) (identity.Verdict, identity.Identity, error) {
	return b.Realms[r.Key()].ChangePassword(ctx, r, name, old, next, g)
}

// ResetPassword implements identity.DirectoryPasswords, for a realm that has a directory.
func (b ByRealm) ResetPassword(ctx context.Context, r realm.Name, name string, next identity.Secret) (identity.Identity, error) {
	return b.Realms[r.Key()].ResetPassword(ctx, r, name, next)
}

// Create implements identity.Repository.
func (b ByRealm) Create(ctx context.Context, who identity.Identity, password identity.Secret) (identity.Identity, error) {
	return b.of(who.Realm).Create(ctx, who, password)
}

// MoveDirectoryMarker implements the field of that name in account.Editor. It returns
// identity.ErrUnavailable for a realm without a directory, whose markers are in the accounts.
func (b ByRealm) MoveDirectoryMarker(ctx context.Context, r realm.Name, name string, to identity.Revocation) error {
	directory, ok := b.Realms[r.Key()]
	if !ok {
		return identity.ErrUnavailable
	}
	return directory.moveMarker(ctx, r, name, to)
}
