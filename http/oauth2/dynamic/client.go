package dynamic

import (
	"slices"
	"time"

	"sojourn/internal/realm"
)

// maxJWTLifetime limits the lifetime of JWT access tokens that their client can refresh, because an
// API that verifies a JWT itself does not learn that the client was deleted.
const maxJWTLifetime = 5 * time.Minute

// stableID is the permanent ID of all dynamic clients. It ensures that their grants are not valid for
// an administrator's client with the same client ID, nor the reverse.
const stableID = "dynamic"

// newClient returns the OAuth client that reg describes, with the permissions that p gives dynamic
// clients. It is the only place that builds such a client.
func newClient(p *realm.Provider, reg realm.Registration) *realm.Client {
	policy := &p.DynamicClients
	c := realm.DefaultClient(reg.ID)
	c.Dynamic, c.StableID, c.Created = true, stableID, reg.Created
	c.Public, c.Secret = reg.Secret == "", reg.Secret
	c.RedirectURIs, c.AnyLoopbackPort = reg.RedirectURIs, true
	c.GrantTypes, c.DefaultScopes, c.Scopes = reg.GrantTypes, reg.DefaultScopes, allowedScopes(policy)
	c.Audiences, c.AllowedGroups, c.Journey, c.AccessTokenFormat = policy.Audiences, policy.AllowedGroups, policy.Journey, policy.AccessTokenFormat
	c.RequireMFA = policy.RequireMFA
	if reg.Name != "" {
		c.Name = map[string]string{"": reg.Name}
	}
	if c.AccessTokenFormat == realm.AccessTokenJWT && p.IssueRefreshTokens && slices.Contains(c.GrantTypes, grantRefresh) {
		c.AccessTokenLifetime = min(p.AccessTokenLifetime, maxJWTLifetime)
	}
	return &c
}

// allowedScopes returns the policy's scopes, without those that give a client power over other
// clients.
func allowedScopes(policy *realm.DynamicClientPolicy) []string {
	return slices.DeleteFunc(slices.Clone(policy.Scopes), func(scope string) bool {
		return scope == realm.ScopeIntrospectAll || scope == policy.RegistrationScope
	})
}

// filterScopes returns the requested scopes that the realm's policy for dynamic clients allows.
func filterScopes(policy *realm.DynamicClientPolicy, requested []string) []string {
	return slices.DeleteFunc(allowedScopes(policy), func(scope string) bool { return !slices.Contains(requested, scope) })
}
