package userstore

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Directory is an LDAP directory together with what the embedded store holds about its users: their
// revocation markers, and the failures of their one-time codes. Neither needs write access to the
// directory.
type Directory struct {
	LDAP  identity.DirectoryRepository
	Local *Embedded
	// Mixed reports whether the cluster has members of release 0.3.0. They do not read the stable IDs
	// of LDAP users, and would refuse a login, cookie or transaction that names one. Nil means never.
	Mixed func() bool
}

var _ identity.Repository = Directory{}

// markerRecord returns the record that holds a user's revocation marker, which may not be stored yet.
func (d Directory) markerRecord(ctx context.Context, r realm.Name, name string) (identity.Identity, error) {
	// The name does not depend on the cluster secret: rotating that must not revive what was revoked.
	sum := sha256.Sum256([]byte("revocation\x00" + string(r.Key()) + "\x00" + identity.Key(name)))
	key := hex.EncodeToString(sum[:16])
	record, err := d.Local.users.Identity(ctx, identity.Strangers, key)
	if errors.Is(err, identity.ErrNotFound) {
		return identity.Identity{Realm: identity.Strangers, Name: key}, nil
	}
	return record, err
}

// complete adds the revocation marker to a user that the directory has returned.
func (d Directory) complete(ctx context.Context, r realm.Name, who identity.Identity, err error) (identity.Identity, error) {
	if err != nil || who.Name == "" {
		return who, err
	}
	record, err := d.markerRecord(ctx, r, who.Name)
	if err != nil {
		return identity.Identity{}, err
	}
	if d.Mixed != nil && d.Mixed() {
		who = who.WithoutID()
	}
	who = identity.Apply(who, setUnverifiedEmail(record.Attributes[identity.AttributeUnverifiedEmail]))
	return withMarker(who, record.Attributes[identity.AttributeRevocation]), nil
}

func withMarker(who identity.Identity, marker []string) identity.Identity {
	return identity.Apply(who, identity.SetAttributes{Attributes: map[string][]string{identity.AttributeRevocation: marker}})
}

// Lookup implements identity.Repository.
func (d Directory) Lookup(ctx context.Context, r realm.Name, name string) (identity.Identity, error) {
	who, err := d.LDAP.Lookup(ctx, r, name)
	return d.complete(ctx, r, who, err)
}

// Search implements identity.Repository.
func (d Directory) Search(ctx context.Context, r realm.Name, attribute, value string) (identity.Identity, error) {
	who, err := d.LDAP.Search(ctx, r, attribute, value)
	return d.complete(ctx, r, who, err)
}

// Authenticate implements identity.Repository. A marker that moved during the bind is reported as the
// one before it, because the bind may have verified the old password.
func (d Directory) Authenticate(ctx context.Context, r realm.Name, name string, password identity.Secret, g identity.Guess) (identity.Verdict, identity.Identity, error) {
	before, err := d.markerRecord(ctx, r, name)
	if err != nil {
		return identity.Mismatch, identity.Identity{}, err
	}
	verdict, who, err := d.LDAP.Authenticate(ctx, r, name, password, g)
	if who, err = d.complete(ctx, r, who, err); err == nil && identity.Same(who.Name, name) {
		who = withMarker(who, before.Attributes[identity.AttributeRevocation])
	}
	return verdict, who, err
}

// Prove implements identity.Repository.
func (d Directory) Prove(ctx context.Context, r realm.Name, name string, g identity.Guess, check identity.Check) (identity.Verdict, identity.Identity, error) {
	return d.Local.proveCode(ctx, d.Lookup, r, name, g, check)
}

// Update implements identity.Repository. A change of the revocation marker must contain nothing else.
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
	case identity.Matched:
		entry, err := d.LDAP.Lookup(ctx, r, name)
		who, err := d.complete(ctx, r, entry, err)
		if err != nil {
			return identity.Identity{}, err
		}
		if !change.Holds(who) {
			return identity.Identity{}, realm.ErrConflict
		}
		if change.Attributes, err = d.storeUnverifiedEmail(ctx, r, name, change.Attributes); err != nil {
			return identity.Identity{}, err
		}
		change.Seen = entry.Shown(change.At)
		c = change
	}
	who, err := d.LDAP.Update(ctx, r, name, c)
	return d.complete(ctx, r, who, err)
}

// moveMarker stores a marker, or a later one if another revocation came first.
func (d Directory) moveMarker(ctx context.Context, r realm.Name, name string, to identity.Revocation) error {
	for range maxMarkerAttempts {
		record, err := d.markerRecord(ctx, r, name)
		if err != nil {
			return err
		}
		next, now := record.Revocation().Next(to.Logins, to.By, to.Tokens.Before(to.Logins)), time.Now()
		attributes := map[string][]string{identity.AttributeRevocation: next.Values()}
		_, err = d.Local.users.UpdateIdentity(ctx, identity.Strangers, record.Name, identity.Matched{Seen: record.Shown(now), At: now, Attributes: attributes})
		if !errors.Is(err, realm.ErrConflict) {
			return err
		}
	}
	return identity.ErrOverloaded
}

// maxMarkerAttempts limits how often moveMarker retries while other revocations of the user win.
const maxMarkerAttempts = 50

// ChangePassword implements identity.DirectoryPasswords.
func (d Directory) ChangePassword(ctx context.Context, r realm.Name, name string, old, next identity.Secret, g identity.Guess) (identity.Verdict, identity.Identity, error) {
	verdict, who, err := d.LDAP.ChangePassword(ctx, r, name, old, next, g)
	who, err = d.complete(ctx, r, who, err)
	return verdict, who, err
}

// ResetPassword implements identity.DirectoryPasswords.
func (d Directory) ResetPassword(ctx context.Context, r realm.Name, name string, next identity.Secret) (identity.Identity, error) {
	who, err := d.LDAP.ResetPassword(ctx, r, name, next)
	return d.complete(ctx, r, who, err)
}

// Create implements identity.Repository.
func (d Directory) Create(ctx context.Context, who identity.Identity, password identity.Secret) (identity.Identity, error) {
	return d.LDAP.Create(ctx, who, password)
}
