package settings

import "sojourn/internal/realm"

const attributeScopeClaim = "scopeClaim"

// providerAccessTokenAttributes defines the OpenID provider settings for JWT access tokens. Their
// decoded values are stored in b.
func providerAccessTokenAttributes(b *builder) []attribute {
	s := &b.provider.AccessTokens
	return []attribute{
		boolAttr("coreOAuth2Config", "statelessTokensEnabled", &s.JWT).
			withDescription("Issues JWT access tokens (RFC 9068) instead of opaque access tokens. Refresh tokens are always opaque."),
		signingAlgAttr("advancedOAuth2Config", "tokenSigningAlgorithm", &s.Algorithm).
			withDescription("The signing algorithm for JWT access tokens: `RS256`, `PS256` or `ES256`. Any other value, such as AM's default `HS256`, selects `RS256`."),
		enumAttr(groupSojourn, attributeScopeClaim, &s.ScopeAsString, choice[bool]{"list", false}, choice[bool]{"string", true}).
			withDescription("The format of the `scope` claim in JWT access tokens: a list, as in AM, or a space-separated string, as in RFC 9068. " +
				"`sojourn clients add` selects `string` when it enables OpenID Connect for a realm."),
		scriptIDAttr("pluginsConfig", "accessTokenModificationScript", &s.Script).
			withDescription("The ID of the realm's script that adds claims to JWT access tokens. It does not run for opaque ones."),
		enumAttr("pluginsConfig", "accessTokenModificationPluginType", &b.accessTokenFromJavaClass, choice[bool]{"SCRIPTED", false}, choice[bool]{"JAVA", true}, choice[bool]{"PROVIDER", false}).
			withDescription("With `JAVA`, Sojourn skips the access token modification script."),
	}
}

// clientAccessTokenAttributes defines an OAuth client's settings for the format and the audiences
// of its access tokens. Their decoded values are stored in b.
func clientAccessTokenAttributes(b *clientBuilder) []attribute {
	type format = choice[realm.AccessTokenFormat]
	return []attribute{
		stringListAttr(groupClientAdvanced, "allowedResourceServerAudienceValues", &b.Audiences, nil).
			withDescription("The audiences that the client may request with the `resource` parameter (RFC 8707). A request must match one of them exactly."),
		boolAttr(groupClientOverrides, "statelessTokensEnabled", &b.overrides.JWTAccessTokens).
			withDescription("Issues JWT access tokens to this client. Requires `providerOverridesEnabled`."),
		scriptIDAttr(groupClientOverrides, "accessTokenModificationScript", &b.overrides.AccessTokenScript).
			withDescription("The script that adds claims to this client's JWT access tokens. If unset, the OpenID provider's script is used. Requires `providerOverridesEnabled`."),
		enumAttr(groupSojourn, "accessTokenFormat", &b.AccessTokenFormat, format{"inherit", realm.AccessTokenInherited}, format{"opaque", realm.AccessTokenOpaque}, format{"jwt", realm.AccessTokenJWT}).
			withDescription("The format of this client's access tokens. With `inherit`, `statelessTokensEnabled` decides. With `jwt`, the `scope` claim is always a string."),
	}
}
