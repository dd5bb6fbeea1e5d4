// Package grant is what applications are given by OAuth 2.0: codes, access tokens and refresh
// tokens.
//
// Each is a sealed text that says everything by itself: to make one, or to read it, asks nobody.
// The token store counts how often a grant was continued, so that a code and each refresh token
// are good once, wherever their copies arrive; and it remembers what was taken back.
package grant

import (
	"encoding/hex"
	"errors"
	"time"

	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/internal/realm"
)

// Grant is what an application may do, for a user or for itself.
type Grant struct {
	ID     token.ID
	Realm  realm.Name
	Client string
	// Username is empty where the application acts for itself.
	Username string
	Scopes   []string
	// Session is the root of the session in which it was given. It ends with that one's logout,
	// and not when that has timed out.
	Session session.ID
	// Given is when the user let the application have it, SignedIn when they last showed who
	// they are, and Level says how.
	Given, SignedIn time.Time
	Level           int
	// ACR and Nonce are told in ID tokens, as the application has asked.
	ACR, Nonce string

	Binding
}

// Kind is what a token is good for.
type Kind byte

// The kinds.
const (
	Code    Kind = iota + 1 // to be exchanged for tokens, once
	Access                  // to be shown to whoever serves the application
	Refresh                 // to be exchanged for further tokens
	Asked                   // to come back to authorize with: what was asked of whom. No client uses it
)

// Token is what a sealed text says.
type Token struct {
	Grant
	Kind            Kind
	Issued, Expires time.Time
	// Turn is how often the grant had been continued when a refresh token was made. In a token of kind
	// Asked, it holds the progress of the authorization request.
	Turn uint64
	// Redirect and Challenge are those of the request that a code answers.
	Redirect, Challenge string

	nonce [nonceSize]byte // no other token has it
}

var (
	// ErrToken says that a text is no token of its kind that is good now.
	ErrToken = errors.New("the token is invalid or expired")
	// ErrUsed says that a code or refresh token was used before. All that came of it has ended.
	ErrUsed = errors.New("already used")
)

// What is taken back is remembered as that of a user is, under a realm that there is not: names
// of realms begin with a slash.
const (
	endedGrants   realm.Name = "grant"
	endedTokens   realm.Name = "token"
	endedSessions realm.Name = "session"
)

func name(id []byte) string { return hex.EncodeToString(id) }
