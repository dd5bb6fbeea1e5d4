package node

import (
	"fmt"

	"sojourn/actors/script"
	"sojourn/internal/realm"
)

// Authorize makes the address at which somebody signs in at an identity provider. State, Nonce and Verifier
// are new for each such visit: by them what comes back is known to belong to it.
type Authorize struct {
	Provider               *realm.IdentityProvider
	State, Nonce, Verifier string
}

// GoString names the provider alone.
func (a Authorize) GoString() string { return fmt.Sprintf("node.Authorize{%q}", a.Provider.Name) }

// String is GoString.
func (a Authorize) String() string { return a.GoString() }

// Authorization is that address, or why there is none.
type Authorization struct{ URL, Fault string }

// Redeem asks a provider who has brought a proof back from it: once, however often its step is run.
// Without a Nonce or a Verifier the provider was given none.
type Redeem struct {
	Authorize

	// Kind says what Proof is: Code, IDToken or AccessToken.
	Kind, Proof string
	// Issuer is who has sent the browser back, if it says that (RFC 9207). User is what Apple tells of
	// somebody that way, the first time.
	Issuer, User string
}

// What people bring back from a provider, as applications name it.
const (
	Code        = "authorization_code"
	IDToken     = "id_token"
	AccessToken = "access_token"
)

// GoString names the provider and the kind of proof alone.
func (r Redeem) GoString() string { return fmt.Sprintf("node.Redeem{%q, %q}", r.Provider.Name, r.Kind) }

// String is GoString.
func (r Redeem) String() string { return r.GoString() }

// Vouched is what a provider says of somebody.
type Vouched struct {
	// Subject is who they are there, for good. Raw is all that it says, Profile the same in the form that
	// AM calls normalised. Neither has an address that the provider does not vouch for.
	Subject      string
	Raw, Profile map[string]any
	// Tokens are those that it has given, by their names in OAuth 2.0.
	Tokens map[string]string
	// Fault, when it is not empty, says why it vouches for nobody. Lost says that a member may have used the
	// proof up before it ended.
	Fault string
	Lost  bool
}

// FindScript reads a script of the realm that no tree names.
type FindScript struct{ ID string }

func (Authorize) nothing() (n Authorization)    { return n }
func (Redeem) nothing() (n Vouched)             { return n }
func (FindScript) nothing() (n script.Resolved) { return n }
