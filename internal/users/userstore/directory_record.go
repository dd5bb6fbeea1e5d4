package userstore

import (
	"context"
	"errors"
	"maps"
	"strings"

	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// directoryState is everything that is known about one LDAP user.
type directoryState struct {
	realm realm.Name
	entry identity.Identity // the user as the LDAP directory has it
	// record is the local record (directory record) that the embedded store holds for the LDAP entry's
	// stable ID. Its Name is empty if no record is stored.
	record identity.Identity
	// byName is the auxiliary record for the username. Its revocation times can be read and advanced
	// without the LDAP directory.
	byName identity.Identity
	// lostRecord is true if the entry shows no stable ID, but a record with second factors was stored
	// for its username.
	lostRecord bool
}

func (s directoryState) hasID() bool { return s.entry.AccountID() != "" }

// readState reads what the embedded store holds for an LDAP entry.
func (d Directory) readState(ctx context.Context, r realm.Name, entry identity.Identity) (s directoryState, err error) {
	s = directoryState{realm: r, entry: entry}
	if s.byName, err = d.markerRecord(ctx, r, entry.Name); err != nil {
		return s, err
	}
	if s.hasID() {
		s.record, err = d.readRecord(ctx, r, entry.AccountID())
		return s, err
	}
	record, err := d.Local.users.SearchIdentity(ctx, identity.DirectoryRecords(r), identity.RecordUsername, entry.Name)
	s.lostRecord = errors.Is(err, identity.ErrAmbiguous) || err == nil && holdsSecondFactor(record)
	if isMissing(err) {
		err = nil
	}
	return s, err
}

// lookupState finds an LDAP user by name, and reads what the embedded store holds for the entry.
func (d Directory) lookupState(ctx context.Context, r realm.Name, name string) (directoryState, error) {
	entry, err := d.LDAP.Lookup(ctx, r, name)
	if err != nil {
		return directoryState{}, err
	}
	return d.readState(ctx, r, entry)
}

// readRecord returns the local record for an LDAP entry's stable ID, or the zero Identity if none is
// stored.
func (d Directory) readRecord(ctx context.Context, r realm.Name, id string) (identity.Identity, error) {
	record, err := d.Local.users.Identity(ctx, identity.DirectoryRecords(r), id)
	if errors.Is(err, identity.ErrNotFound) {
		return identity.Identity{}, nil
	}
	return record, err
}

// combine returns the user that an LDAP entry and its local state describe together.
func (d Directory) combine(s directoryState) identity.Identity {
	attributes := map[string][]string{identity.AttributeUnverifiedEmail: s.byName.Attributes[identity.AttributeUnverifiedEmail]}
	if s.hasID() {
		attributes[identity.AttributeUnverifiedEmail] = s.record.Attributes[identity.AttributeUnverifiedEmail]
	}
	for _, name := range overlayAttributes() {
		if o := readOverlay(s.record, name); !o.isEmpty() {
			attributes[name] = o.apply(s.entry.Attributes[name])
		}
	}
	for _, value := range s.record.Attributes[factor.AttributeFormerNames] {
		if _, name, _ := strings.Cut(value, " "); name != s.entry.Name {
			attributes[factor.AttributeFormerNames] = append(attributes[factor.AttributeFormerNames], value)
		}
	}
	if s.lostRecord { // the password alone must not be enough while the factors cannot be attributed
		attributes[string(factor.OATH)] = []string{identity.UnreadableValue}
	}
	user := identity.Apply(s.entry, identity.SetAttributes{Attributes: attributes})
	revocations := readRevocations(s.record).observe(s.entry.Directory)
	user.Directory.SessionsRevoked = revocations.sessions
	user.LoginCount, user.Retries = s.record.LoginCount, s.record.Retries
	return withMarker(user, s.byName.Revocation().Merge(revocations.marker))
}

// writeRecord sets attributes of the LDAP user's local record, s.record, and returns the stored record.
// It creates the record if necessary. It returns realm.ErrConflict if the record has changed since it
// was read.
func (d Directory) writeRecord(ctx context.Context, s directoryState, attributes map[string][]string) (identity.Identity, error) {
	records, id, now := identity.DirectoryRecords(s.realm), s.entry.AccountID(), d.Local.now()
	change := identity.CompareAndSet{Fingerprint: s.record.Fingerprint(now), At: now, Attributes: map[string][]string{identity.RecordUsername: {s.entry.Name}}}
	maps.Copy(change.Attributes, attributes)
	if s.record.Name != "" {
		record, err := d.Local.users.UpdateIdentity(ctx, records, id, change)
		if errors.Is(err, identity.ErrNotFound) { // the record was just deleted
			err = realm.ErrConflict
		}
		return record, err
	}
	record := identity.Apply(identity.Identity{Realm: records, Name: id}, change)
	err := d.Local.users.PutIdentity(ctx, record, true)
	if err != nil {
		if other, readErr := d.readRecord(ctx, s.realm, id); readErr == nil && other.Name != "" {
			err = realm.ErrConflict
		}
	}
	return record, err
}

// maxWriteAttempts limits how often a write is retried after conflicts with concurrent writes.
const maxWriteAttempts = 50

// retryConflicts calls write until it returns something other than realm.ErrConflict.
func retryConflicts(write func() error) error {
	for range maxWriteAttempts {
		if err := write(); !errors.Is(err, realm.ErrConflict) {
			return err
		}
	}
	return identity.ErrOverloaded
}

// holdsSecondFactor reports whether an LDAP user's local record has an authenticator app, a passkey or
// a phone.
func holdsSecondFactor(record identity.Identity) bool {
	return len(record.Attributes[string(factor.OATH)])+len(record.Attributes[string(factor.WebAuthn)])+len(record.Attributes[string(factor.Push)]) > 0
}
