package record

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"
	"time"

	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// The first byte of a database key identifies its kind. Names inside a key are prefixed with their
// length (2 bytes), so that the parts of a key are unambiguous.
//
//	s <session id>                               session; only its properties can change
//	t <session id>                               last access time, once one has been written
//	u <realm> <user> <session id>                index of sessions by user
//	e <minute> <kind> <session or journey id>    expiry index
//	e <minute> <kind> <key>                      idempotency key of a change to a user
//	j <journey id>                               the session that a login created
//	i <realm> <user>                             user
//	a <realm> <attribute> <value> <user>         index of users by attribute
//	k <kind> <token id>                          generic token
//	e <minute> <64 + kind> <token id>            expiry index entry of a generic token
//	n <session id>                               revocation of one client-side session
//	b <hash of a revocation key>                 revocation cutoff of a user, grant, token or session
//	d <kind> <realm> <document id>               configuration document
//	!...                                         metadata; excluded from backups and Totals
const (
	tagSession        = 's'
	tagAccess         = 't'
	tagUser           = 'u'
	tagExpiry         = 'e'
	tagJourney        = 'j'
	tagIdentity       = 'i'
	tagAttributeIndex = 'a'
	tagDocument       = 'd'
	tagToken          = 'k'
	tagRevocation     = 'n'
	tagCutoff         = 'b'
	tagMetadata       = '!'
)

// presenceMarker is the value of index keys, which carry all their information in the key. It is
// not a format version and must never change, because deleting a key requires its exact value,
// whichever release wrote it.
const presenceMarker = 1

// IsMetadataKey reports whether key holds the store's internal metadata, which is excluded from
// backups and checksums.
func IsMetadataKey(key []byte) bool { return len(key) > 0 && key[0] == tagMetadata }

// IsCredentialKey reports whether key holds a private key, a session, a token, the public URL, the SMTP server or an
// LDAP directory, or a record that only serves those. A copy of a cluster must not share them with the original.
func IsCredentialKey(key []byte) bool {
	switch key[0] {
	case tagSession, tagAccess, tagUser, tagExpiry, tagJourney, tagToken, tagRevocation, tagCutoff:
		return true
	default:
		kinds := []realm.DocumentKind{realm.KindKeys, realm.KindRealmKeys, realm.KindACME, realm.KindMailServer, realm.KindPublicURL, realm.KindLDAPDirectory}
		return slices.ContainsFunc(kinds, func(kind realm.DocumentKind) bool { return bytes.HasPrefix(key, KindPrefix(kind)) })
	}
}

// MetaKey returns the database key of the raft state machine's metadata, such as the last applied
// index.
func MetaKey() []byte { return []byte("!meta") }

// ClusterKey returns the database key under which the cluster's ID is stored.
func ClusterKey() []byte { return []byte("!cluster") }

// RestoreKey returns the database key that exists only while a restore from a backup is incomplete.
func RestoreKey() []byte { return []byte("!restore") }

// SessionKey returns the database key of a session.
func SessionKey(id session.ID) []byte { return taggedKey(tagSession, id) }

// AccessKey returns the database key of a session's last access time.
func AccessKey(id session.ID) []byte { return taggedKey(tagAccess, id) }

// JourneyKey returns the database key that records which session was created by the login with the
// given ID.
func JourneyKey(id [16]byte) []byte { return taggedKey(tagJourney, id) }

// taggedKey returns the database key that consists of tag, which identifies the type of record,
// followed by id.
func taggedKey(tag byte, id [16]byte) []byte {
	b := make([]byte, 17)
	b[0] = tag
	copy(b[1:], id[:])
	return b
}

// MayHaveLargeValue reports whether the value of key can be 1 MiB or larger. Only configuration
// documents can be that large.
func MayHaveLargeValue(key []byte) bool { return IsDocumentKey(key) }

// IsDocumentKey reports whether key is a DocumentKey or a DocumentsPrefix.
func IsDocumentKey(key []byte) bool { return len(key) > 0 && key[0] == tagDocument }

// SessionIDFromKey returns the session ID at the end of a SessionKey or of a key under
// UserSessionsPrefix. It returns false if the key is too short.
func SessionIDFromKey(key []byte) (session.ID, bool) {
	if len(key) < 17 {
		return session.ID{}, false
	}
	return session.ID(key[len(key)-16:]), true
}

// SessionsPrefix returns the common prefix of the database keys of all sessions.
func SessionsPrefix() []byte { return []byte{tagSession} }

// UserSessionsPrefix returns the common prefix of the index keys that list a user's sessions. The
// username is normalized with identity.Key.
func UserSessionsPrefix(r realm.Name, username string) []byte {
	b := appendName([]byte{tagUser}, string(r))
	return appendName(b, identity.Key(username))
}

func userSessionKey(s session.Session) []byte {
	return append(UserSessionsPrefix(s.Principal.Realm, s.Principal.Username), s.ID[:]...)
}

// expiryKey returns the database key of an entry in the expiry index. These keys sort by minute.
func expiryKey(entry ExpiryEntry) []byte {
	b := make([]byte, 0, 26)
	b = append(b, tagExpiry)
	b = binary.BigEndian.AppendUint64(b, entry.Minute)
	b = append(b, byte(entry.Kind))
	return append(b, entry.ID[:]...)
}

// ChangeKey returns the database key that stores the result of an idempotent change to a user. The
// key is part of the expiry index, and is deleted in the given minute.
func ChangeKey(minute uint64, idempotencyKey [16]byte) []byte {
	return expiryKey(ExpiryEntry{Minute: minute, Kind: ExpiryChange, ID: idempotencyKey})
}

// ExpiryPrefix returns the common prefix of all keys in the expiry index, which sort in
// chronological order.
func ExpiryPrefix() []byte { return []byte{tagExpiry} }

// ExpiryPositionAfter returns the position directly after entry in the expiry index, relative to
// ExpiryPrefix.
func ExpiryPositionAfter(entry ExpiryEntry) []byte { return append(expiryKey(entry)[1:], 0) }

// ParseExpiryKey decodes a key of the expiry index. It returns false for any other key.
func ParseExpiryKey(key []byte) (ExpiryEntry, bool) {
	if len(key) != 26 || key[0] != tagExpiry {
		return ExpiryEntry{}, false
	}
	return ExpiryEntry{Minute: binary.BigEndian.Uint64(key[1:]), Kind: ExpiryKind(key[9]), ID: [16]byte(key[10:])}, true
}

// UnixMinute returns the number of whole minutes from the Unix epoch to t, or 0 if t is earlier.
func UnixMinute(t time.Time) uint64 {
	return uint64(max(t.Unix(), 0)) / 60
}

// IdentitiesPrefix returns the common prefix of the database keys of a realm's users. The keys sort
// by normalized username (identity.Key).
func IdentitiesPrefix(r realm.Name) []byte { return appendName([]byte{tagIdentity}, string(r)) }

// IdentityKey returns the database key of a user record.
func IdentityKey(r realm.Name, name string) []byte {
	key := append(make([]byte, 0, 3+len(r)+len(name)), tagIdentity)
	return append(appendName(key, string(r)), identity.Key(name)...)
}

// AllIdentitiesPrefix returns the common prefix of the database keys of the users of all realms.
func AllIdentitiesPrefix() []byte { return []byte{tagIdentity} }

// SplitIdentityKey splits the database key of a user record into the IdentitiesPrefix of its realm
// and the normalized username.
func SplitIdentityKey(key []byte) (realmPrefix, name []byte) {
	end := 3 + int(binary.BigEndian.Uint16(key[1:]))
	return key[:end], key[end:]
}

// IsIndexedAttribute reports whether the database has an index for finding users by this attribute.
// Attribute names are case-insensitive.
func IsIndexedAttribute(attribute string) bool {
	switch strings.ToLower(attribute) {
	case "mail", "uid", "username", "_id":
		return true
	default:
		return false
	}
}

// AttributePrefix returns the common prefix of the index keys for a realm's users whose attribute
// has the given value. The rest of each key is the normalized username.
func AttributePrefix(r realm.Name, attribute, value string) []byte {
	return appendName(AttributeIndexPrefix(r, attribute), identity.Key(value))
}

// AttributeIndexPrefix returns the common prefix of the index keys for all values of an attribute in a
// realm. SplitAttributeKey decodes the rest of each key.
func AttributeIndexPrefix(r realm.Name, attribute string) []byte {
	return appendName(appendName([]byte{tagAttributeIndex}, string(r)), strings.ToLower(attribute))
}

// SplitAttributeKey splits the part of an index key after its AttributeIndexPrefix into the normalized
// value and the normalized username.
func SplitAttributeKey(rest []byte) (value, name []byte) {
	end := 2 + int(binary.BigEndian.Uint16(rest))
	return rest[2:end], rest[end:]
}

// DocumentsPrefix returns the common prefix of the database keys of a realm's configuration
// documents of one kind.
func DocumentsPrefix(kind realm.DocumentKind, r realm.Name) []byte {
	return appendName(KindPrefix(kind), string(r))
}

// KindPrefix returns the common prefix of the database keys of the documents of one kind in all realms.
func KindPrefix(kind realm.DocumentKind) []byte { return appendName([]byte{tagDocument}, string(kind)) }

// DocumentKey returns the database key of a configuration document.
func DocumentKey(kind realm.DocumentKind, r realm.Name, id string) []byte {
	return append(DocumentsPrefix(kind, r), id...)
}

// MaxKeyNameBytes is the maximum length of each name inside a database key. Longer names are
// rejected before they reach a command.
const MaxKeyNameBytes = 8 << 10

// appendName appends name to a database key, prefixed with its 2-byte length. It truncates the name
// to MaxKeyNameBytes.
func appendName(b []byte, name string) []byte {
	name = name[:min(len(name), MaxKeyNameBytes)]
	b = binary.BigEndian.AppendUint16(b, uint16(len(name))) //nolint:gosec // name was truncated to MaxKeyNameBytes above
	return append(b, name...)
}
