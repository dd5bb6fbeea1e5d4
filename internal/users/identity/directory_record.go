package identity

import (
	"strings"

	"sojourn/internal/realm"
)

// A directory record (an LDAP user's local record) holds what only Sojourn needs to know about an LDAP
// user, such as second factors and identity provider links. It is stored like an account, in the realm
// that DirectoryRecords returns, and its name is the stable ID of the LDAP entry.

// DirectoryRecords returns the pseudo realm that holds the directory records of realm r.
func DirectoryRecords(r realm.Name) realm.Name { return PseudoRealm + r.Key() }

// IsPseudoRealm reports whether the records in r are stored like users but are not accounts.
func IsPseudoRealm(r realm.Name) bool { return strings.HasPrefix(string(r), string(PseudoRealm)) }

// Attributes of a directory record.
const (
	// RecordUsername is the last known username of the LDAP entry. The store indexes this attribute.
	RecordUsername = "uid"
	// RecordPasswordChanges stores which of the LDAP entry's password changes the record's revocation
	// times already account for.
	RecordPasswordChanges = "sojournPasswordChanges"
	// RecordMissingSince is when the LDAP entry was first found missing, in RFC 3339 format.
	RecordMissingSince = "sojournMissingSince"
)

// RecordOwner returns the realm and the last known name of the LDAP user whose local record (directory
// record) is i.
func (i Identity) RecordOwner() (realm.Name, string) {
	return realm.Name(strings.TrimPrefix(string(i.Realm), string(PseudoRealm))), i.firstExactValue(RecordUsername)
}

// RestoreRecord returns saved, an LDAP user's local record from a backup, with the revocation state
// copied from current. Restoring a backup therefore does not make revoked tokens valid again.
func RestoreRecord(current, saved Identity) Identity {
	kept := map[string][]string{}
	for _, name := range []string{AttributeRevocation, RecordPasswordChanges, RecordMissingSince} {
		kept[name] = current.Attributes[name]
	}
	return Apply(saved, SetAttributes{Attributes: kept})
}

// UnreadableValue replaces the values of an authenticator attribute that Sojourn cannot read. It
// does not parse as a device, so journeys fail instead of skipping the second factor.
const UnreadableValue = "unreadable: the LDAP bind account has no read access to this attribute"
