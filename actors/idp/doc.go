// Package idp signs people in at identity providers, as a client of OpenID Connect or OAuth 2.0.
//
//	Authorize   the address that a browser is sent to
//	Redeem      what it has brought back becomes who that is
//	  exchange    a code for tokens
//	  verify      the ID token: signature, issuer, audience, time, nonce
//	  userInfo    what else the provider says
//	  normalise   the same in one form for all providers
//
// It keeps nothing of a login: what ties the two calls together stands in the journey, so they
// may be made at different members. golang.org/x/oauth2 speaks to the token endpoint, and
// github.com/coreos/go-oidc keeps keys and judges ID tokens.
package idp
