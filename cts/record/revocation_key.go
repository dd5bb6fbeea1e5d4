package record

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"strings"

	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// A session.RevocationKey is encoded as two strings. A user's key is the realm and the username.
// The key of a user's server-side sessions is the same with serverSidePrefix before the realm.
// Any other key is the label of its kind and its ID in hexadecimal. A label cannot be mistaken for
// a realm, whose name starts with a slash.

const serverSidePrefix = "sessions"

// revocationKinds holds the label and the ID length, in bytes, of each kind of key that has an ID.
var revocationKinds = [...]struct { //nolint:gochecknoglobals // never modified
	label  string
	idSize int
}{
	session.RevokedGrant:       {"grant", 16},
	session.RevokedAccessToken: {"token", 24},
	session.RevokedOIDCSession: {"session", 16},
}

// encodeRevocationKey returns the two strings that represent key in a raft command. For a user,
// they are the realm and the username. For a grant, token or session, they are a label for that
// kind and the ID in hex.
func encodeRevocationKey(key session.RevocationKey) (scope, name string) {
	if key.Kind == session.RevokedUser {
		return string(key.Realm), key.Username
	}
	if key.Kind == session.RevokedServerSide {
		return serverSidePrefix + string(key.Realm), key.Username
	}
	kind := revocationKinds[key.Kind]
	return kind.label, hex.EncodeToString(key.ID[:kind.idSize])
}

// decodeRevocationKey converts the two strings in a raft command to a revocation key. A known label
// with a hex ID identifies a grant, token or session. Any other pair is read as a realm and a
// username, so decoding never fails and every release applies the same commands.
func decodeRevocationKey(scope, name string) session.RevocationKey {
	if r, ok := strings.CutPrefix(scope, serverSidePrefix); ok {
		return session.ServerSideKey(realm.Name(r), name)
	}
	id, _ := hex.DecodeString(name) // an invalid ID fails the comparison below
	for kind := session.RevokedGrant; int(kind) < len(revocationKinds); kind++ {
		key := session.RevocationKey{Kind: kind}
		copy(key.ID[:], id)
		if s, n := encodeRevocationKey(key); s == scope && n == name {
			return key
		}
	}
	return session.UserKey(realm.Name(scope), name)
}

// CutoffID identifies a revocation cutoff in the database. It is a hash of the cutoff's key.
type CutoffID [16]byte

// HashRevocationKey returns the fixed-size ID under which the store keeps key's revocation cutoff,
// the time before which its sessions and tokens are revoked. A username is normalized with
// identity.Key before hashing.
func HashRevocationKey(key session.RevocationKey) CutoffID {
	var buf [128]byte // avoids an allocation for all but very long names
	b := append(buf[:0], tagUser)
	switch key.Kind { //nolint:exhaustive // the other kinds have an ID
	case session.RevokedUser:
		b = appendName(appendName(b, string(key.Realm)), identity.Key(key.Username))
	case session.RevokedServerSide:
		b = appendName(appendName(b, serverSidePrefix+string(key.Realm)), identity.Key(key.Username))
	default:
		kind := revocationKinds[key.Kind]
		b = binary.BigEndian.AppendUint16(appendName(b, kind.label), uint16(2*kind.idSize)) //nolint:gosec // at most 48
		b = hex.AppendEncode(b, key.ID[:kind.idSize])
	}
	sum := sha256.Sum256(b)
	return CutoffID(sum[:16])
}
