package nodes

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"fmt"

	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
	"sojourn/internal/redact"
)

// oauthSeedKey returns the state key for the random seed from which a node derives the OAuth state,
// nonce and PKCE verifier. The first response from the identity provider consumes the seed, even if
// it is invalid.
func oauthSeedKey(id tree.NodeID) string { return string(id) + ".visit" }

// authenticateAtProvider runs the OAuth authorization code flow with an identity provider. The
// first call returns an action that redirects the user. The call after the user's return redeems
// the code and returns the authenticated identity, or a node.Refusal error. A native client instead
// logs in with the provider's SDK and submits a token.
func authenticateAtProvider(c *node.Context, provider *realm.IdentityProvider, nativeClient bool) (node.Action, node.FederatedIdentity, error) {
	seed := c.State.GetString(oauthSeedKey(c.ID))
	if c.Answers != nil && seed != "" {
		redeem, err := parseAuthorizationResponse(c, newAuthorizationRequest(provider, seed, nativeClient), nativeClient)
		c.State.Remove(oauthSeedKey(c.ID))
		if err != nil {
			return nil, node.FederatedIdentity{}, err
		}
		switch federated := node.Do(c, redeem); {
		case federated.Interrupted: // a failed cluster member may have redeemed the code, so redirect to the identity provider again
		case federated.Subject == "":
			return nil, federated, providerAuthError(provider, federated.ErrorMessage)
		case federated.NotAllowed != "":
			return nil, federated, notAllowedError(provider, federated)
		default:
			c.VerifiedEmail, _ = federated.Profile["email"].(string) // the profile has an email address only if the identity provider has verified it
			return nil, federated, nil
		}
	}
	random, err := randomBytes(c, 32, "the OAuth state")
	if err != nil {
		return nil, node.FederatedIdentity{}, err
	}
	seed = base64.RawURLEncoding.EncodeToString(random)
	authRequest := newAuthorizationRequest(provider, seed, nativeClient)
	prompt := callback.NewProvider(provider.Name, provider.ClientID, provider.RedirectURI, authRequest.Nonce, provider.RequestedScopes(), provider.ACRValues)
	if !nativeClient {
		redirect := node.Do(c, authRequest)
		if redirect.URL == "" {
			return nil, node.FederatedIdentity{}, providerAuthError(provider, redirect.ErrorMessage)
		}
		prompt = callback.NewRedirect(redirect.URL)
	}
	c.State.PutTransient(oauthSeedKey(c.ID), seed)
	return node.Ask{Callbacks: []callback.Callback{prompt}}, node.FederatedIdentity{}, nil
}

// newAuthorizationRequest derives the OAuth state and, where the provider uses them, the nonce and
// PKCE verifier from seed. The same seed always gives the same request.
func newAuthorizationRequest(provider *realm.IdentityProvider, seed string, nativeClient bool) node.Authorize {
	derive := func(purpose string) string {
		sum := sha256.Sum256([]byte(purpose + "\x00" + provider.Name + "\x00" + seed))
		return base64.RawURLEncoding.EncodeToString(sum[:])
	}
	authRequest := node.Authorize{Provider: provider, State: derive("state")}
	if provider.UsesOpenID() && (!nativeClient || provider.NativeNonce) {
		authRequest.Nonce = derive("nonce")
	}
	if provider.PKCE && !nativeClient {
		authRequest.Verifier = derive("verifier")
	}
	return authRequest
}

// parseAuthorizationResponse extracts the authorization code from the identity provider's redirect,
// and checks the state parameter with a constant-time comparison. For a native client, it reads the
// submitted token instead.
func parseAuthorizationResponse(c *node.Context, authRequest node.Authorize, nativeClient bool) (redeem node.RedeemCredential, err error) {
	redeem.Authorize = authRequest
	if nativeClient {
		if redeem.Credential, err = c.Answer(0).Text(0); err != nil {
			return redeem, err
		}
		if redeem.Kind, err = c.Answer(0).Text(1); err == nil && redeem.Credential == "" {
			err = providerAuthError(authRequest.Provider, "the app submitted no token")
		}
		return redeem, err
	}
	parameter := func(name string) string {
		if values := c.Request.Parameters[name]; len(values) == 1 {
			return values[0]
		}
		return ""
	}
	redeem.Kind, redeem.Credential, redeem.Issuer, redeem.User = node.AuthorizationCode, parameter("code"), parameter("iss"), parameter("user")
	stateMatches := subtle.ConstantTimeCompare([]byte(parameter("state")), []byte(authRequest.State)) == 1
	switch errorCode, description := parameter("error"), parameter("error_description"); {
	case errorCode != "" && description != "" && stateMatches: // without the state, any site could have written the description
		description = redact.Message(description, redeem.Credential, authRequest.State, string(authRequest.Provider.Secret))
		err = providerAuthError(authRequest.Provider, fmt.Sprintf("the authorization response has the error %.80q: %s", errorCode, description))
	case errorCode != "":
		err = providerAuthError(authRequest.Provider, fmt.Sprintf("the authorization response has the error %.80q", errorCode))
	case redeem.Credential == "":
		err = providerAuthError(authRequest.Provider, "the authorization response has no code")
	case !stateMatches:
		err = providerAuthError(authRequest.Provider, "the state in the authorization response does not match this login")
	}
	return redeem, err
}

func providerAuthError(provider *realm.IdentityProvider, reason string) node.Refusal {
	return node.Refusal{Reason: node.NoProvider, Text: fmt.Sprintf("identity provider %q: %s", provider.Name, reason)}
}
