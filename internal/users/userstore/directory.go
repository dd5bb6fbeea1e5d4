package userstore

import (
	"context"
	"errors"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Directory is an identity.Repository for LDAP users. It combines the LDAP directory with the state
// that the embedded store holds for its users: revocation markers, unverified email addresses and
// failure counters for one-time codes. None of these needs write access to the directory.
type Directory struct {
	LDAP  identity.DirectoryRepository
	Local *Embedded
	// IsMixedCluster reports whether the cluster has members of release 0.3.0. They do not read the
	// stable IDs of LDAP users, and would reject a login, cookie or transaction that contains one.
	// Nil means false.
	IsMixedCluster func() bool
}

var _ identity.Repository = Directory{}

// markerRecord returns the record that holds a user's revocation marker, which may not be stored yet.
func (d Directory) markerRecord(ctx context.Context, r realm.Name, name string) (identity.Identity, error) {
	return d.Local.readAuxiliary(ctx, ldapUserKey(r, name))
}

// withLocalState completes an LDAP user with the state that the embedded store holds: when the
// user's logins and tokens were last revoked, and which email addresses are unverified. If err is
// not nil, it returns user and err unchanged.
func (d Directory) withLocalState(ctx context.Context, r realm.Name, user identity.Identity, err error) (identity.Identity, error) {
	if err != nil || user.Name == "" {
		return user, err
	}
	record, err := d.markerRecord(ctx, r, user.Name)
	if err != nil {
		return identity.Identity{}, err
	}
	if d.IsMixedCluster != nil && d.IsMixedCluster() {
		user = user.WithoutID()
	}
	user = identity.Apply(user, setUnverifiedEmail(record.Attributes[identity.AttributeUnverifiedEmail]))
	return withMarker(user, record.Attributes[identity.AttributeRevocation]), nil
}

// withMarker returns the user with the revocation marker attribute set to marker.
func withMarker(user identity.Identity, marker []string) identity.Identity {
	return identity.Apply(user, identity.SetAttributes{Attributes: map[string][]string{identity.AttributeRevocation: marker}})
}

// Lookup finds an LDAP user by name, and adds the state from the embedded store.
func (d Directory) Lookup(ctx context.Context, r realm.Name, name string) (identity.Identity, error) {
	user, err := d.LDAP.Lookup(ctx, r, name)
	return d.withLocalState(ctx, r, user, err)
}

// Search finds the single LDAP user whose attribute has the value, and adds the state from the
// embedded store.
func (d Directory) Search(ctx context.Context, r realm.Name, attribute, value string) (identity.Identity, error) {
	user, err := d.LDAP.Search(ctx, r, attribute, value)
	return d.withLocalState(ctx, r, user, err)
}

// Authenticate verifies a password with an LDAP bind. The returned user has the time of the last
// revocation as it was before the bind. A concurrent password change therefore still revokes this
// login, whose bind may have accepted the old password.
func (d Directory) Authenticate(ctx context.Context, r realm.Name, name string, password identity.Secret, g identity.Guess) (identity.Verdict, identity.Identity, error) {
	before, err := d.markerRecord(ctx, r, name)
	if err != nil {
		return identity.Mismatch, identity.Identity{}, err
	}
	verdict, user, err := d.LDAP.Authenticate(ctx, r, name, password, g)
	if user, err = d.withLocalState(ctx, r, user, err); err == nil && identity.SameName(user.Name, name) {
		user = withMarker(user, before.Attributes[identity.AttributeRevocation])
	}
	return verdict, user, err
}

// AuthenticateFactor verifies a credential other than the password for an LDAP user, and counts
// failures in the embedded store.
func (d Directory) AuthenticateFactor(ctx context.Context, r realm.Name, name string, g identity.Guess, check identity.CheckFunc) (identity.Verdict, identity.Identity, error) {
	return d.Local.verifyCode(ctx, d.Lookup, r, name, g, check)
}

// Update applies a change to an LDAP user. Two attributes are written to the embedded store instead
// of the directory: the unverified email addresses, and the record of when logins and tokens were
// last revoked. A change that sets the latter must contain nothing else.
func (d Directory) Update(ctx context.Context, r realm.Name, name string, c identity.Change) (identity.Identity, error) {
	switch change := c.(type) {
	case identity.SetAttributes:
		if len(change.Attributes[identity.AttributeRevocation]) > 0 {
			if err := d.moveMarker(ctx, r, name, identity.Identity{Attributes: change.Attributes}.Revocation()); err != nil {
				return identity.Identity{}, err
			}
			return d.Lookup(ctx, r, name)
		}
		others, err := d.storeUnverifiedEmail(ctx, r, name, change.Attributes)
		if err != nil {
			return identity.Identity{}, err
		}
		c = identity.SetAttributes{Attributes: others}
	case identity.CompareAndSet:
		entry, err := d.LDAP.Lookup(ctx, r, name)
		user, err := d.withLocalState(ctx, r, entry, err)
		if err != nil {
			return identity.Identity{}, err
		}
		if !change.Matches(user) {
			return identity.Identity{}, realm.ErrConflict
		}
		if change.Attributes, err = d.storeUnverifiedEmail(ctx, r, name, change.Attributes); err != nil {
			return identity.Identity{}, err
		}
		change.Fingerprint = entry.Fingerprint(change.At)
		c = change
	}
	user, err := d.LDAP.Update(ctx, r, name, c)
	return d.withLocalState(ctx, r, user, err)
}

// moveMarker stores a revocation of an LDAP user's logins, and possibly tokens, in the embedded
// store. It advances the times of the last revocation to the given ones, or beyond them if another
// revocation came first. It retries on write conflicts.
func (d Directory) moveMarker(ctx context.Context, r realm.Name, name string, to identity.Revocation) error {
	for range maxMarkerAttempts {
		record, err := d.markerRecord(ctx, r, name)
		if err != nil {
			return err
		}
		next, now := record.Revocation().Next(to.Logins, to.By, to.Tokens.Before(to.Logins)), d.Local.now()
		attributes := map[string][]string{identity.AttributeRevocation: next.Values()}
		_, err = d.Local.updateAuxiliary(ctx, ldapUserKey(r, name), identity.CompareAndSet{Fingerprint: record.Fingerprint(now), At: now, Attributes: attributes})
		if !errors.Is(err, realm.ErrConflict) {
			return err
		}
	}
	return identity.ErrOverloaded
}

// maxMarkerAttempts limits how often moveMarker retries after conflicts with concurrent
// revocations.
const maxMarkerAttempts = 50

// ChangePassword verifies the old password and sets a new one in the LDAP directory.
func (d Directory) ChangePassword(ctx context.Context, r realm.Name, name string, old, next identity.Secret, g identity.Guess) (identity.Verdict, identity.Identity, error) {
	verdict, user, err := d.LDAP.ChangePassword(ctx, r, name, old, next, g)
	user, err = d.withLocalState(ctx, r, user, err)
	return verdict, user, err
}

// ResetPassword sets a password in the LDAP directory without verifying the old one.
func (d Directory) ResetPassword(ctx context.Context, r realm.Name, name string, next identity.Secret) (identity.Identity, error) {
	user, err := d.LDAP.ResetPassword(ctx, r, name, next)
	return d.withLocalState(ctx, r, user, err)
}

// Create passes a new account to the LDAP repository, which rejects it with identity.ErrReadOnly.
func (d Directory) Create(ctx context.Context, user identity.Identity, password identity.Secret) (identity.Identity, error) {
	return d.LDAP.Create(ctx, user, password)
}
