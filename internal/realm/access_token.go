package realm

import "cmp"

// AccessTokenSettings selects the format of a realm's access tokens.
type AccessTokenSettings struct {
	// JWT issues signed JWTs (RFC 9068) instead of opaque tokens. The other fields apply only to
	// JWTs.
	JWT bool
	// Algorithm is the JWS algorithm that signs the tokens.
	Algorithm string
	// ScopeAsString makes the scope claim a space-separated string, as RFC 9068 specifies, instead
	// of AM's list.
	ScopeAsString bool
	// Script is the ID of the access token modification script, or empty.
	Script string
}

// AccessTokenFormat is an OAuth client's own choice of format for its access tokens.
type AccessTokenFormat byte

// Formats of access tokens.
const (
	AccessTokenInherited AccessTokenFormat = iota // AM's statelessTokensEnabled decides
	AccessTokenOpaque
	AccessTokenJWT // follows RFC 9068, whatever the realm's format of the scope claim
)

// forClient returns the settings with the overrides of the OAuth client c.
func (s AccessTokenSettings) forClient(c *Client) AccessTokenSettings {
	if o := c.Overrides; o != nil {
		s.JWT, s.Script = o.JWTAccessTokens, cmp.Or(o.AccessTokenScript, s.Script)
	}
	if c.AccessTokenFormat != AccessTokenInherited {
		s.JWT, s.ScopeAsString = c.AccessTokenFormat == AccessTokenJWT, true
	}
	return s
}
