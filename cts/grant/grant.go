// Package grant issues, validates and revokes OAuth 2.0 authorization codes, access tokens and
// refresh tokens.
//
// Each code or token is encrypted (AEAD) and self-contained, so creating or validating one needs no
// call to another member. The replicated store holds a sequence number for each grant, which
// implements refresh token rotation with reuse detection: each code and refresh token can be used
// once in the whole cluster. The store also holds the revocations.
package grant

import (
	"errors"
	"time"

	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/internal/realm"
)

// Grant is the access that an OAuth client has been given, either on behalf of a user or for
// itself.
type Grant struct {
	ID     token.ID
	Realm  realm.Name
	Client string
	// Username is the user who authorized the grant. It is empty if the client acts on its own
	// behalf (client credentials grant).
	Username string
	Scopes   []string
	// Session is the OIDC session ID of the session that authorized the grant. Logging out of that
	// session revokes the grant unless it is Offline. A session timeout does not.
	Session session.ID
	// GrantedAt is the time at which the user authorized the client. AuthTime is the time at which
	// the user last authenticated, and AuthLevel is the authentication level.
	GrantedAt, AuthTime time.Time
	AuthLevel           int
	// ACR and Nonce are the values of the ID token claims acr and nonce, as the client requested
	// them.
	ACR, Nonce string

	Binding
}

// Kind is the type of an OAuth token. A token is accepted only for the use that its kind specifies.
type Kind byte

// Kinds of tokens.
const (
	Code           Kind = iota + 1 // authorization code, which can be exchanged for tokens once
	Access                         // access token, which the client presents to resource servers
	Refresh                        // refresh token, which can be exchanged for new tokens
	AuthRequest                    // state of an authorization request during login or consent; not for clients
	JWTReference                   // the server's own data inside a JWT access token; worthless without that JWT
	DeviceCode                     // lets a device poll for the result of its DeviceRequest, whose key is Grant.ID and whose ID is Grant.Nonce
	DeviceApproval                 // the authorization code of an approved DeviceRequest, which never leaves the server
)

// Token is the decrypted content of an authorization code, access token or refresh token.
type Token struct {
	Grant
	Kind            Kind
	Issued, Expires time.Time
	// Seq detects the reuse of a refresh token. Each refresh increments the grant's sequence
	// number, and Seq is that number when the token was issued. A token of kind AuthRequest carries
	// an unfinished authorization request, and uses Seq for that request's progress.
	Seq uint64
	// RedirectURI and CodeChallenge (PKCE) come from the authorization request for which a code was
	// issued.
	RedirectURI, CodeChallenge string

	nonce [nonceSize]byte // AEAD nonce; also the token's unique ID for revocation
}

// InvalidTokenError is ErrInvalidToken with a reason for the log. The reason must not contain the
// token.
type InvalidTokenError string

func (e InvalidTokenError) Error() string { return string(e) }

// Is makes the error match ErrInvalidToken.
func (InvalidTokenError) Is(target error) bool { return target == ErrInvalidToken }

// ErrUnknownToken means that this cluster did not issue the token, so its sender is unauthenticated.
const ErrUnknownToken InvalidTokenError = "the token is malformed, or was not issued by this cluster"

// ErrExpired means that this cluster issued the token, but its lifetime is over.
const ErrExpired InvalidTokenError = "the token has expired"

var (
	// ErrInvalidToken means that a token is malformed, of the wrong kind, expired or revoked.
	ErrInvalidToken = errors.New("the token is invalid or expired")
	// ErrAlreadyUsed means that a code, refresh token or client assertion was used before. Reuse of
	// a code or refresh token revokes its whole grant.
	ErrAlreadyUsed = errors.New("already used")
)
