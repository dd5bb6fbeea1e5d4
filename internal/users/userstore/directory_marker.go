package userstore

import (
	"context"
	"fmt"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// A revocation marker (identity.Revocation) holds the times at which a user's logins and tokens were
// last revoked. An LDAP user has two markers, and the later one applies. The first is stored by
// username: it works while the LDAP directory is down, and serves token introspection. The second is in
// the user's local record (directory record), which is stored by the LDAP entry's stable ID: it
// survives a rename, and also accounts for password changes in the LDAP directory.

// revocations is the revocation state in an LDAP user's local record.
type revocations struct {
	marker identity.Revocation
	// passwordChanged is the time of the LDAP entry's latest password change that the field marker
	// already accounts for, by the LDAP server's clock.
	passwordChanged time.Time
	// sessions is the value for identity.DirectoryState.SessionsRevoked.
	sessions time.Time
}

func readRevocations(record identity.Identity) revocations {
	r := revocations{marker: record.Revocation()}
	var passwordChanged, sessions int64
	for _, value := range record.Attributes[identity.RecordPasswordChanges] {
		if _, err := fmt.Sscan(value, &passwordChanged, &sessions); err == nil { // an unreadable value only revokes more
			r.passwordChanged, r.sessions = time.UnixMicro(passwordChanged).UTC(), time.UnixMicro(sessions).UTC()
		}
	}
	return r
}

// attributes encodes r as attributes of an LDAP user's local record.
func (r revocations) attributes() map[string][]string {
	return map[string][]string{
		identity.AttributeRevocation:   r.marker.Values(),
		identity.RecordPasswordChanges: {fmt.Sprint(r.passwordChanged.UnixMicro(), r.sessions.UnixMicro())},
	}
}

// observe returns r with the revocation that a password change in the LDAP directory causes. The
// result depends only on its inputs, so all members agree on it without a write.
func (r revocations) observe(state identity.DirectoryState) revocations {
	changed := state.PasswordChanged.Truncate(time.Microsecond)
	switch {
	case changed.After(r.passwordChanged):
		r.marker, r.passwordChanged = r.marker.Next(changed, identity.Digest{}, false), changed
		r.sessions = r.marker.Logins
	case state.AwaitsNewPassword():
		// The time of the password change is unknown, so advance the revocation time by the smallest
		// step. A login that caused the last revocation stays exempt, because it may be about to set
		// the new password.
		r.marker = r.marker.Next(time.UnixMicro(1), r.marker.By, false)
	}
	return r
}

// markerRecord returns the record that holds the last revocation times for a username. The record may
// not be stored yet.
func (d Directory) markerRecord(ctx context.Context, r realm.Name, name string) (identity.Identity, error) {
	return d.Local.readAuxiliary(ctx, ldapUserKey(r, name))
}

// withMarker returns user with its last revocation times replaced by those in marker.
func withMarker(user identity.Identity, marker identity.Revocation) identity.Identity {
	var values []string
	if marker != (identity.Revocation{}) {
		values = marker.Values()
	}
	return identity.Apply(user, identity.SetAttributes{Attributes: map[string][]string{identity.AttributeRevocation: values}})
}

// advance returns the revocation times in marker, updated for a new revocation, which the last argument
// describes. The new time is always later than the previous one, even if another revocation came first.
func advance(marker, to identity.Revocation) identity.Revocation {
	next := marker.Next(to.Logins, to.By, to.Tokens.Before(to.Logins))
	next.Session = to.Session
	return next
}

// moveMarker advances the revocation times that are stored for a username, without contacting the LDAP
// directory.
func (d Directory) moveMarker(ctx context.Context, r realm.Name, name string, to identity.Revocation) error {
	return retryConflicts(func() error {
		record, err := d.markerRecord(ctx, r, name)
		if err != nil {
			return err
		}
		now, attributes := d.Local.now(), map[string][]string{identity.AttributeRevocation: advance(record.Revocation(), to).Values()}
		_, err = d.Local.updateAuxiliary(ctx, ldapUserKey(r, name), identity.CompareAndSet{Fingerprint: record.Fingerprint(now), At: now, Attributes: attributes})
		return err
	})
}

// revoke advances an LDAP user's revocation times in both places where they are stored: by username and
// by stable ID. It returns the updated user.
func (d Directory) revoke(ctx context.Context, r realm.Name, name string, to identity.Revocation) (identity.Identity, error) {
	if err := d.moveMarker(ctx, r, name, to); err != nil {
		return identity.Identity{}, err
	}
	entry, err := d.LDAP.Lookup(ctx, r, name)
	if err != nil {
		return identity.Identity{}, err
	}
	err = d.updateRevocations(ctx, r, entry, func(current revocations) revocations {
		current.marker = advance(current.marker, to)
		return current
	})
	if err != nil {
		return identity.Identity{}, err
	}
	return d.AddLocalState(ctx, r, entry)
}

// updateRevocations changes the revocation state in an LDAP entry's local record. It does nothing for
// an entry without a stable ID.
func (d Directory) updateRevocations(ctx context.Context, r realm.Name, entry identity.Identity, change func(revocations) revocations) error {
	return retryConflicts(func() error {
		s, err := d.readState(ctx, r, entry)
		if err == nil && s.hasID() {
			_, err = d.writeRecord(ctx, s, change(readRevocations(s.record).observe(entry.Directory)).attributes())
		}
		return err
	})
}

// recordOwnPasswordChange notes that Sojourn made the latest password change of an entry, so that
// account.Editor alone decides what the change revokes. It returns the LDAP entry as it is now, or the
// argument changed if the entry cannot be read. Errors are ignored, because the password is already
// stored: the change then counts as made directly in the LDAP directory, which only revokes more. The
// same applies after a reset by an administrator, whose revocation has not been recorded yet.
func (d Directory) recordOwnPasswordChange(ctx context.Context, r realm.Name, before, changed identity.Identity) identity.Identity {
	after, err := d.LDAP.Lookup(ctx, r, changed.Name)
	if err != nil {
		return changed
	}
	if at := after.Directory.PasswordChanged; at.After(before.Directory.PasswordChanged) && !before.Directory.AwaitsNewPassword() {
		_ = d.updateRevocations(ctx, r, before, func(current revocations) revocations {
			current.passwordChanged = at
			return current
		})
	}
	return after
}
