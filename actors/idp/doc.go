// Package idp signs users in at external identity providers, as an OpenID Connect or OAuth 2.0
// client.
//
//	Authorize           builds the URL to which the browser is redirected
//	Redeem              turns the provider's response into the user's identity
//	  exchangeCode      exchanges the authorization code for tokens
//	  verifyIDToken     checks the signature, issuer, audience, expiry and nonce
//	  mergeUserInfo     adds the claims from the UserInfo endpoint
//	  addMemberships    adds the tenant, organizations and groups from the provider's API
//	  normalizeProfile  converts the claims to a provider-independent profile
//	  explainRestriction
//	                    checks the allowed domains, tenants and organizations
//
// The package stores no state for a login. The journey holds the values that link the two calls, so
// they can run on different members. golang.org/x/oauth2 calls the token endpoint, and
// github.com/coreos/go-oidc caches signing keys and verifies ID tokens.
package idp
