package session

import (
	"time"

	"sojourn/internal/realm"
)

// Revocation is an entry in the revocation list, which invalidates one client-side session. It has
// no effect on server-side sessions.
type Revocation struct {
	ID ID
	// Until is the expiry time of the revoked session. After that time the revocation is
	// unnecessary, and the store deletes it within minutes.
	Until time.Time
}

// RevocationKind specifies what a revocation cutoff applies to.
type RevocationKind byte

// The kinds of revocation cutoffs. The values are not stored.
const (
	RevokedUser        RevocationKind = iota // a user's client-side sessions, persistent cookies and OAuth grants
	RevokedGrant                             // all tokens of one OAuth grant
	RevokedAccessToken                       // one OAuth access token
	RevokedOIDCSession                       // all OAuth grants that one session authorized
	RevokedServerSide                        // a user's server-side sessions; see Session.IsCutOff
)

// RevocationKey identifies a revocation cutoff: everything under the key that was issued before the
// cutoff time is revoked. Create keys with the functions UserKey, ServerSideKey, GrantKey,
// AccessTokenKey and OIDCSessionKey.
type RevocationKey struct {
	Kind RevocationKind
	// ID identifies the OAuth grant or access token to revoke, or the session whose grants to
	// revoke, depending on the key's kind. An ID shorter than 24 bytes is padded with zeros.
	ID [24]byte
	// Realm and Username identify the user whose sessions and tokens are revoked. They are set only
	// if the key's kind is RevokedUser or RevokedServerSide.
	Realm    realm.Name
	Username string
}

// UserKey returns the revocation key of a user. The store compares usernames by identity.Key.
func UserKey(r realm.Name, username string) RevocationKey {
	return RevocationKey{Kind: RevokedUser, Realm: r, Username: username}
}

// ServerSideKey returns the revocation key of a user's server-side sessions.
func ServerSideKey(r realm.Name, username string) RevocationKey {
	return RevocationKey{Kind: RevokedServerSide, Realm: r, Username: username}
}

// GrantKey returns the revocation key of the OAuth grant with the given ID.
func GrantKey(id [16]byte) RevocationKey {
	key := RevocationKey{Kind: RevokedGrant}
	copy(key.ID[:], id[:])
	return key
}

// AccessTokenKey returns the revocation key of the access token that was encrypted with nonce.
func AccessTokenKey(nonce [24]byte) RevocationKey {
	return RevocationKey{Kind: RevokedAccessToken, ID: nonce}
}

// OIDCSessionKey returns the revocation key of the OAuth grants with the OIDC session ID sid.
func OIDCSessionKey(sid ID) RevocationKey {
	key := RevocationKey{Kind: RevokedOIDCSession}
	copy(key.ID[:], sid[:])
	return key
}

// Credentials holds everything that a client presents at logout.
type Credentials struct {
	Sessions []Session
	// InvalidTokens have no valid session on this member. Another member may know of a later access,
	// and still accept them.
	InvalidTokens []TokenID
	// PersistentCookies are remember-me cookies. Invalid values are ignored.
	PersistentCookies []string
}
