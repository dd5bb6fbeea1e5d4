package node

import (
	"fmt"

	"sojourn/actors/script"
	"sojourn/internal/realm"
)

// Authorize is the effect that builds the authorization URL of an identity provider. State, Nonce
// and the PKCE Verifier are new for each redirect, and bind the provider's response to it.
type Authorize struct {
	Provider               *realm.IdentityProvider
	State, Nonce, Verifier string
}

// GoString prints only the identity provider's name, because the other fields are secret.
func (a Authorize) GoString() string { return fmt.Sprintf("node.Authorize{%q}", a.Provider.Name) }

// String prints only the identity provider's name, like GoString.
func (a Authorize) String() string { return a.GoString() }

// Authorization is the result of Authorize: the URL to redirect to, or an ErrorMessage.
type Authorization struct{ URL, ErrorMessage string }

// RedeemCredential is the effect that exchanges an authorization code or token from an identity
// provider for the user's identity. The exchange happens only once, even if the request is retried.
// Nonce and Verifier are empty if they were not sent to the provider.
type RedeemCredential struct {
	Authorize

	// Credential is the credential from the identity provider. Kind is its type: AuthorizationCode,
	// IDToken or AccessToken.
	Kind, Credential string
	// Issuer is the iss parameter of the authorization response (RFC 9207), if present. User is the
	// profile that Apple includes in that response on a user's first sign-in.
	Issuer, User string
}

// The kinds of credentials from an identity provider, under the names that client apps use.
const (
	AuthorizationCode = "authorization_code"
	IDToken           = "id_token"
	AccessToken       = "access_token"
)

// GoString prints only the identity provider's name and the kind of credential, because the other
// fields are secret.
func (r RedeemCredential) GoString() string {
	return fmt.Sprintf("node.RedeemCredential{%q, %q}", r.Provider.Name, r.Kind)
}

// String prints only the identity provider's name and the kind of credential, like GoString.
func (r RedeemCredential) String() string { return r.GoString() }

// FederatedIdentity is the result of RedeemCredential: what an identity provider asserts about a
// user.
type FederatedIdentity struct {
	// Subject is the user's permanent ID at the identity provider. Raw holds the provider's claims
	// about the user, and Profile holds them in PingAM's normalized form. In both, an email address
	// appears as the user's only if it is verified.
	Subject      string
	Raw, Profile map[string]any
	// Groups lists the user's groups as the identity provider names them, if they are synchronized.
	Groups []string `json:",omitempty"`
	// NotAllowed, if not empty, explains why the identity provider's restriction excludes the user.
	NotAllowed string `json:",omitempty"`
	// Tokens holds the tokens that the identity provider issued, by their OAuth 2.0 names.
	Tokens map[string]string
	// ErrorMessage, if not empty, explains why the identity provider did not authenticate the user.
	// Interrupted is true if a member may have redeemed the single-use authorization code and then
	// crashed, so that the user must sign in at the provider again.
	ErrorMessage string `json:"Fault"`
	Interrupted  bool   `json:"Lost"`
}

// FindScript is the effect that loads one of the realm's scripts by ID, for scripts that no tree
// refers to.
type FindScript struct{ ID string }

func (Authorize) zeroResult() (zero Authorization)            { return zero }
func (RedeemCredential) zeroResult() (zero FederatedIdentity) { return zero }
func (FindScript) zeroResult() (zero script.Resolved)         { return zero }
