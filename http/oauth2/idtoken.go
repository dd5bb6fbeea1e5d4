package oauth2

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"time"

	"github.com/go-jose/go-jose/v4"

	"sojourn/actors/account"
	"sojourn/cts/grant"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/internal/realm"
)

// idToken holds the inputs for the claims of an OpenID Connect ID token.
type idToken struct {
	Grant grant.Grant
	// Issuer is the ID token's iss claim. A realm can be addressed by several URLs, and the issuer
	// matches the one that the request used.
	Issuer string
	Now    time.Time
	// Access and Code are the access token and authorization code, for the at_hash and c_hash
	// claims. Either may be empty.
	Access, Code string
	// User holds the claims about the user, such as name and email. It is the result of
	// tokenUserClaims, which has removed the protocol claims except sub and subname.
	User map[string]json.RawMessage
	// Mappings names the claims of User that the token has even if the realm leaves the others to userinfo.
	Mappings []realm.ClaimMapping
}

// idTokenName is the value of PingAM's tokenName claim in an ID token.
const idTokenName = "id_token"

// marshalClaims returns the ID token's payload as JSON. provider must already include the client's
// token lifetimes. Nonstandard claims use PingAM's names.
func (t idToken) marshalClaims(provider realm.Provider) ([]byte, error) {
	g := t.Grant
	// Add the nonstandard claims subname (username) and subid (user ID) if the settings call for
	// them. They identify the account when a client sends the token back as id_token_hint, even if
	// a script has replaced the sub claim.
	subname, subid := "", ""
	if provider.IncludeSubname || provider.StableSubject {
		subname = g.Username
	}
	if provider.StableSubject {
		subid = g.UserID
	}
	var amr any = ""
	if values := account.ParseMethods(g.Methods).AMR(); len(values) > 0 {
		amr = values
	}
	claims := map[string]any{"sub": subjectClaim(&provider, g.Username, g.UserID)}
	for name, value := range t.User {
		if provider.ClaimsInIDToken || isMapped(t.Mappings, name) || name == "sub" { // sub is always included, because it must match the userinfo response
			claims[name] = value
		}
	}
	for name, value := range map[string]any{
		"iss": t.Issuer, "subname": subname, "subid": subid, "aud": g.Client, "azp": g.Client,
		"iat": t.Now.Unix(), "exp": t.Now.Add(provider.IDTokenLifetime).Unix(), "auth_time": g.AuthTime.Unix(),
		"nonce": g.Nonce, "acr": g.ACR, "amr": amr, "sid": pairwiseSessionID(g.Session, g.Client),
		"at_hash": halfHash(t.Access), "c_hash": halfHash(t.Code),
		"realm": g.Realm, "tokenName": idTokenName, "tokenType": "JWTToken",
	} {
		if claims[name] = value; value == "" { // omit an empty protocol claim, even if a script has set it
			delete(claims, name)
		}
	}
	raw, err := json.Marshal(claims)
	if err != nil {
		return nil, fmt.Errorf("write an ID token: %w", err)
	}
	return raw, nil
}

// pairwiseSessionID derives the sid claim from an OIDC session ID. The value differs for each
// client, so that clients cannot correlate sessions.
func pairwiseSessionID(sid session.ID, clientID string) string {
	if sid == (session.ID{}) {
		return ""
	}
	sum := sha256.Sum256(append(sid[:], clientID...))
	return base64.RawURLEncoding.EncodeToString(sum[:16])
}

// halfHash returns the base64url-encoded left half of the token's SHA-256 hash, as used in at_hash
// and c_hash, or "" for an empty token. All supported signing algorithms use SHA-256.
func halfHash(token string) string {
	if token == "" {
		return ""
	}
	sum := sha256.Sum256([]byte(token))
	return base64.RawURLEncoding.EncodeToString(sum[:len(sum)/2])
}

// signingAlgorithms returns the supported algorithms for ID tokens and client assertions. The first
// is the default.
func signingAlgorithms() []jose.SignatureAlgorithm {
	return []jose.SignatureAlgorithm{jose.RS256, jose.PS256, jose.ES256}
}

// idTokenHint holds the claims of an ID token that a client sends back, for example as
// id_token_hint.
type idTokenHint struct {
	// Subject is the name of the user to whom the ID token was issued. It is decoded from the sub
	// claim, which may hold a user ID or a value from a script, so the token's subname claim (the
	// username) replaces it if present.
	Subject string `json:"sub"`
	Subname string `json:"subname"`
	// UserID is the account's permanent ID, from the ID token's subid claim. It is present only if
	// the realm is configured to use that ID, instead of the username, as the sub claim.
	UserID string `json:"subid"`
	Client string `json:"aud"`
	// Session is the sid claim, a per-client identifier of the session in which the token was
	// issued.
	Session string `json:"sid"`

	Realm   realm.Name `json:"realm"`
	Name    string     `json:"tokenName"`
	Expires int64      `json:"exp"`

	payload []byte // the token's complete JSON payload
}

// matchesSession reports whether the ID token was issued in the session with the given OIDC session
// ID.
func (h idTokenHint) matchesSession(sid session.ID) bool {
	return h.Session != "" && pairwiseSessionID(sid, h.Client) == h.Session
}

// errInvalidIDToken reports a token that is malformed, has a bad signature, or is not an ID token
// of this realm.
var errInvalidIDToken = invalidRequest("The token is not an ID token issued by this realm")

// maxIDTokenBytes limits the size of an ID token in a request. It leaves room for a user with
// thousands of groups.
const maxIDTokenBytes = 256 << 10

// parseIDTokenHint verifies the signature of an ID token, checks that it belongs to the realm, and
// returns its claims. It accepts expired tokens and any URL form of the issuer.
func parseIDTokenHint(rawJWT string, keys *jose.JSONWebKeySet, realmName realm.Name) (idTokenHint, error) {
	if len(rawJWT) > maxIDTokenBytes {
		return idTokenHint{}, errInvalidIDToken
	}
	signed, err := jose.ParseSignedCompact(rawJWT, signingAlgorithms())
	if err != nil {
		return idTokenHint{}, errInvalidIDToken
	}
	raw := verifySignature(signed, keys)
	var h idTokenHint
	if hasAccessTokenType(signed) || json.Unmarshal(raw, &h) != nil || h.Name != idTokenName || h.Realm != realmName {
		return idTokenHint{}, errInvalidIDToken
	}
	h.Subject, h.payload = cmp.Or(h.Subname, h.Subject), raw
	return h, nil
}

// verifyIDTokenHint verifies an ID token against the provider's public keys and returns its claims.
// If the token was issued in the caller's session, Subject is set to that session's username.
func (s *Server) verifyIDTokenHint(r *api.Request, rawJWT string) (idTokenHint, error) {
	keys, err := s.config.Signer.Public(r.Context(), r.Realm)
	if err != nil {
		return idTokenHint{}, err
	}
	h, err := parseIDTokenHint(rawJWT, keys, r.Realm)
	if err != nil {
		return idTokenHint{}, err
	}
	if sess, err := r.CallerSession(); err == nil {
		if sid, _ := sess.OIDCSessionID(); h.matchesSession(sid) { // a claims script may have replaced sub, so use the session's username
			h.Subject = sess.Principal.Username
		}
	}
	return h, nil
}

// idTokenInfo serves PingAM's idtokeninfo endpoint. It checks that an ID token is unexpired and was
// issued to the calling client, and returns its claims.
func (s *Server) idTokenInfo(r *api.Request) error {
	params, c, err := s.parseClientRequest(r, "id_token")
	if err != nil {
		return err
	}
	rawJWT := params.get("id_token", maxIDTokenBytes)
	if params.err != nil {
		return params.err
	}
	h, err := s.verifyIDTokenHint(r, rawJWT)
	if err != nil {
		return err
	}
	if h.Client != c.ID || r.Now.Unix() >= h.Expires {
		return invalidRequest("The ID token has expired, or was issued to another client")
	}
	return r.WriteOK(append(r.Buf[:0], h.payload...))
}
