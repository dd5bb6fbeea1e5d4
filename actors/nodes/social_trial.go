package nodes

import (
	"slices"

	"sojourn/actors/node"
	"sojourn/actors/script"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// ProviderTrial is an administrator's test login at an identity provider. It takes the steps of a
// Social Provider Handler node with the built-in mapping script, but stops before the first step that
// would store data.
type ProviderTrial struct {
	Provider *realm.IdentityProvider
	// State is the OAuth state, and Seed the secret from which the nonce and PKCE verifier are derived.
	State, Seed string
}

// TrialResult is what a test login has found out, up to its end or its first error.
type TrialResult struct {
	Subject            string
	Claims, Attributes map[string]any
	Groups             []identity.GrantedGroup
	LinkedUser         string
}

// authorizationRequest returns the authorization request for a test login. It equals that of a real
// login, except that the redirect URI is always this server's, because an application's own login page
// could not finish a test login.
func (t ProviderTrial) authorizationRequest() node.Authorize {
	provider := *t.Provider
	provider.RedirectURI = ""
	request := newAuthorizationRequest(&provider, t.Seed, false)
	request.State = t.State
	return request
}

// Start returns the URL of the authorization request.
func (t ProviderTrial) Start(c *node.Context) node.Authorization {
	return node.Do(c, t.authorizationRequest())
}

// Finish redeems the authorization response in c.Request, and maps the user's claims. The error is
// the one with which a real login would fail.
func (t ProviderTrial) Finish(c *node.Context) (TrialResult, error) {
	redeem, err := parseAuthorizationResponse(c, t.authorizationRequest(), false)
	if err != nil {
		return TrialResult{}, err
	}
	federated := node.Do(c, redeem)
	result := TrialResult{Subject: federated.Subject, Claims: federated.Raw}
	switch {
	case federated.Subject == "":
		return result, providerAuthError(t.Provider, federated.ErrorMessage)
	case federated.NotAllowed != "":
		return result, notAllowedError(t.Provider, federated)
	}
	var handler providerHandler
	handler.scriptID = script.DefaultAccountScriptID
	handler.script = node.Do(c, node.FindScript{ID: handler.scriptID})
	if result.Attributes, err = handler.mapProfile(c, t.Provider, &federated); err != nil {
		return result, err
	}
	link, linked, err := handler.findAccount(c, t.Provider, federated)
	if err != nil {
		return result, err
	}
	result.LinkedUser = linked.Identity.Name
	result.Groups, err = grantGroups(c, t.Provider, link, slices.Concat(federated.Groups, takeMappedGroups(result.Attributes)))
	return result, err
}
