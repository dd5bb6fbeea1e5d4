package clientside

import (
	"bytes"
	"compress/flate"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"io"
	"math"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/go-jose/go-jose/v4"

	"sojourn/cts/session"
	"sojourn/internal/realm"
)

// Limits for tokens that PingAM issued.
const (
	// MaxAMTokenBytes is the maximum length of a PingAM token, which must fit into a cookie.
	MaxAMTokenBytes = 4 << 10
	// maxAMClaimsBytes is the maximum size of a token's claims after decompression. PingAM has the
	// same limit.
	maxAMClaimsBytes = 32 << 10
	// maxUsernameBytes is the maximum length of the username in a token's subject.
	maxUsernameBytes = 256
	// maxAMLifetime caps the session lifetime in a token's maxtime claim. Larger values are reduced
	// to this one.
	maxAMLifetime = 100 * 365 * 24 * time.Hour
)

// ErrInvalidAMToken means that a string is not a valid session token of the configured PingAM
// deployment, or that such tokens are no longer accepted.
var ErrInvalidAMToken = errors.New("not a valid AM token")

// amClaims holds the claims of a PingAM session token that Sojourn uses.
type amClaims struct {
	ID      string         `json:"jti"`
	Subject string         `json:"sub"`
	Issuer  string         `json:"iss"`
	Expires *float64       `json:"exp"`     // expiry time in Unix seconds
	MaxTime *float64       `json:"maxtime"` // maximum session lifetime in minutes
	Type    any            `json:"stype"`   // session type, as a number or a string
	State   any            `json:"state"`   // session state, as a number or a string
	Props   map[string]any `json:"props"`
}

// Open verifies a PingAM token and returns its session. The caller must check whether the session
// has expired. The error is ErrInvalidAMToken, also for a token that is not the session of an
// authenticated user.
//
// The session ID is a hash of the jti claim, so one revocation covers all tokens of a session. The
// session expires no later than AMConfig.Until, and lasts at most session.MaxClientSideLifetime,
// because revocations are not retained for longer. Its creation time is never in the future, and it
// never has administrator rights.
func (r *AMReader) Open(token string, now time.Time) (session.Session, error) {
	if len(token) > MaxAMTokenBytes || !now.Before(r.until) {
		return session.Session{}, ErrInvalidAMToken
	}
	jwt, ok := extractSessionJWT(token)
	if !ok {
		return session.Session{}, ErrInvalidAMToken
	}
	payload, err := r.verifyAndDecrypt(jwt)
	if err != nil {
		return session.Session{}, ErrInvalidAMToken
	}
	var c amClaims
	if err := json.Unmarshal(payload, &c); err != nil {
		return session.Session{}, ErrInvalidAMToken
	}
	return r.sessionFromClaims(c, now)
}

// extractSessionJWT returns the JWT in a PingAM token, which is either a bare JWT or has the form
// random*extensions*JWT. The extensions must mark it as a session token, because PingAM protects
// its login tokens with the same keys.
func extractSessionJWT(token string) (jwt string, ok bool) {
	star := strings.IndexByte(token, '*')
	if star < 0 {
		return token, true
	}
	jwt, ok = session.TokenID(token[star:]).ClientSideJWT()
	return jwt, ok && !strings.Contains(jwt, "*")
}

// verifyAndDecrypt verifies, decrypts and decompresses a PingAM JWT with the configured algorithms,
// and returns its JSON claims.
func (r *AMReader) verifyAndDecrypt(jwt string) ([]byte, error) {
	compressed := false
	content := []byte(jwt)
	if len(r.signing) > 0 {
		signed, err := jose.ParseSignedCompact(jwt, r.signing)
		if err != nil {
			return nil, err
		}
		header := signed.Signatures[0].Header
		if content, err = verifyWithAnyKey(signed, r.verificationKeys); err != nil {
			return nil, err
		}
		switch header.ExtraHeaders["zip"] {
		case nil, "NONE":
		case "DEF":
			compressed = true
		default:
			return nil, ErrInvalidAMToken
		}
	}
	if len(r.encryption) > 0 {
		if compressed {
			return nil, ErrInvalidAMToken // an encrypted token may be compressed only inside the JWE
		}
		encrypted, err := jose.ParseEncryptedCompact(string(content), r.encryption, []jose.ContentEncryption{jose.A128CBC_HS256})
		if err != nil {
			return nil, err
		}
		if content, err = decryptWithAnyKey(encrypted, r.decryptionKeys); err != nil {
			return nil, err
		}
	}
	if compressed {
		var err error
		content, err = io.ReadAll(io.LimitReader(flate.NewReader(bytes.NewReader(content)), maxAMClaimsBytes+1))
		if err != nil {
			return nil, err
		}
	}
	if len(content) > maxAMClaimsBytes {
		return nil, ErrInvalidAMToken
	}
	return content, nil
}

func verifyWithAnyKey(signed *jose.JSONWebSignature, keys []any) (content []byte, err error) {
	for _, key := range keys {
		if content, err = signed.Verify(key); err == nil {
			return content, nil
		}
	}
	return nil, err
}

func decryptWithAnyKey(encrypted *jose.JSONWebEncryption, keys []any) (content []byte, err error) {
	for _, key := range keys {
		if content, err = encrypted.Decrypt(key); err == nil {
			return content, nil
		}
	}
	return nil, err
}

// sessionFromClaims validates the claims of a PingAM token and converts them to a client-side
// session.
func (r *AMReader) sessionFromClaims(c amClaims, now time.Time) (session.Session, error) {
	name, realmDN, isUser := parseSubject(c.Subject)
	realmName, validRealm := resolveRealm(c.Issuer, realmDN)
	expires, hasExpiry := parseUnixSeconds(c.Expires)
	if !isUser || !validRealm || !hasExpiry || c.ID == "" || !isDefaultClaim(c.State, 1, "valid") || !isDefaultClaim(c.Type, 0, "user") {
		return session.Session{}, ErrInvalidAMToken
	}
	if target, mapped := r.realms[realmName]; mapped {
		realmName = target
	}
	created := c.creationTime(expires, now)
	if created.After(now) {
		return session.Session{}, ErrInvalidAMToken
	}
	sum := sha256.Sum256([]byte("a session of AM\x00" + c.ID))
	sess := session.Session{
		ID:         session.ID(sum[:16]),
		Principal:  session.Principal{Realm: realmName, Username: name, UniversalID: realmName.UniversalID(name, r.suffix)},
		Created:    created,
		ClientSide: true,
		Properties: map[string]string{},
	}
	sess.LastAccess = sess.Created
	if expires.After(r.until) {
		expires = r.until
	}
	if sess.Policy.MaxSession = min(expires.Sub(created), session.MaxClientSideLifetime); sess.Policy.MaxSession <= 0 {
		return session.Session{}, ErrInvalidAMToken
	}
	for name, value := range c.Props {
		s, ok := value.(string)
		switch {
		case !ok:
		case name == "AuthLevel":
			sess.AuthLevel = parseAuthLevel(s)
		case name == "Service" && s != "":
			sess.Trees = []string{s}
		case isImportedProperty(name):
			sess.Properties[name] = s
		}
	}
	return sess, nil
}

// isImportedProperty reports whether a session property from a PingAM token is copied into the
// Sojourn session. Properties that only the server may set are dropped, except for the audit ID and
// the logout webhooks, which have the same meaning in Sojourn.
func isImportedProperty(name string) bool {
	return name == session.PropertyContextID || name == session.PropertyWebhooks || !session.IsProtectedProperty(name)
}

// creationTime returns the session's creation time, which is its expiry minus the maxtime claim. If
// maxtime is missing, or clock skew puts the result in the future, it assumes the earliest possible
// time, so that a revocation of all of the user's sessions also covers this one.
func (c amClaims) creationTime(expires, now time.Time) time.Time {
	if c.MaxTime != nil && *c.MaxTime > 0 {
		minutes := math.Min(math.Ceil(*c.MaxTime), maxAMLifetime.Minutes())
		if at := expires.Add(-time.Duration(minutes) * time.Minute); !at.After(now) {
			return at
		}
	}
	return expires.Add(-session.MaxClientSideLifetime)
}

// isDefaultClaim reports whether claim is absent or equals its default value, which PingAM writes
// either as number or as the case-insensitive string word.
func isDefaultClaim(claim any, number float64, word string) bool {
	if s, ok := claim.(string); ok {
		return strings.EqualFold(s, word)
	}
	return claim == nil || claim == number
}

// parseSubject splits a universal ID, such as id=demo,ou=user,o=alpha,ou=services,dc=am, into the
// username and the realm's DN. It rejects usernames that are too long or contain control
// characters.
func parseSubject(universalID string) (name, realmDN string, ok bool) {
	name, realmDN, ok = realm.ParseUniversalID(universalID)
	return name, realmDN, ok && len(name) <= maxUsernameBytes && !strings.ContainsFunc(name, unicode.IsControl)
}

// resolveRealm returns the realm named by realmDN, which comes from the token's subject. It returns
// false unless issuer is empty or names the same realm, as a path or as a DN.
func resolveRealm(issuer, realmDN string) (realm.Name, bool) {
	path, ok := realm.ParseDN(realmDN)
	if !ok {
		return "", false
	}
	if issuer == "" {
		return path, true
	}
	if strings.HasPrefix(issuer, "/") {
		return path, realm.Name(issuer) == path
	}
	issuerRealm, ok := realm.ParseDN(issuer)
	return path, ok && issuerRealm == path
}

// parseAuthLevel parses PingAM's AuthLevel property, a number with an optional "realm:" prefix. It
// returns 0 for an invalid value.
func parseAuthLevel(s string) int {
	n, err := strconv.Atoi(s[strings.LastIndexByte(s, ':')+1:])
	if err != nil || n < 0 {
		return 0
	}
	return n
}

// parseUnixSeconds converts a JWT timestamp claim to a time. It returns false if the claim is
// missing, fractional, negative or implausibly large.
func parseUnixSeconds(n *float64) (time.Time, bool) {
	if n == nil || *n != math.Trunc(*n) || *n < 0 || *n > 1<<37 {
		return time.Time{}, false
	}
	return time.Unix(int64(*n), 0).UTC(), true
}
