package oauth2

import (
	"cmp"
	"encoding/json"
	"net/url"
	"slices"
	"strings"

	"sojourn/actors/access"
	"sojourn/cts/grant"
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// PreviewClaims returns what client c would learn about a user who logs in now. It runs the realm's scripts, but
// signs and stores nothing. An empty scope stands for all scopes of the client.
func (s *Server) PreviewClaims(r *api.Request, c *realm.Client, found identity.Identity, scope string) (preview wire.ClaimsPreview, err error) {
	if err := s.checkProviderEnabled(r); err != nil {
		return preview, api.BadRequest(err.Error())
	}
	tr := tokenRequest{Server: s, r: r, client: c, provider: r.Settings.Provider.ForClient(c), grantType: grantTypeCode}
	tr.useJWT = tr.provider.AccessTokens.JWT
	if preview.Scopes, err = resolveScopes(cmp.Or(scope, strings.Join(c.Scopes, " ")), c, &tr.provider); err != nil {
		return preview, api.BadRequest("The client may request only these scopes: " + strings.Join(c.Scopes, " "))
	}
	u, err := newUser(r, found.Name, &found, "")
	if err != nil {
		return preview, err
	}
	decision, _ := access.Predict(&found, r.Settings, access.ClientRule(c), r.Now)
	preview.Allowed = decision.Outcome == access.Allowed
	g := grant.Grant{Realm: r.Realm, Client: c.ID, Username: found.Name, Scopes: preview.Scopes, AuthTime: r.Now, Binding: grant.Binding{UserID: u.id}}
	err = tr.previewTokens(&preview, g, u)
	return preview, err
}

func (tr tokenRequest) previewTokens(preview *wire.ClaimsPreview, g grant.Grant, u user) error {
	about, err := tr.tokenUserClaims(&g, u)
	if err != nil {
		return err
	}
	issuer := tr.rootIssuer(tr.r) + strings.TrimSuffix((&url.URL{Path: string(g.Realm)}).EscapedPath(), "/") // the form that the setup instructions use
	if tr.useJWT {
		claims, err := tr.accessTokenClaims(g, u, about)
		if err != nil {
			return err
		}
		claims["iss"] = issuer
		delete(claims, "authGrantId") // there is no grant
		if preview.AccessToken, err = json.Marshal(claims); err != nil {
			return err
		}
	}
	if !slices.Contains(g.Scopes, scopeOpenID) {
		return nil
	}
	token := idToken{Grant: g, Issuer: issuer, Now: tr.r.Now, User: about, Mappings: tr.client.ClaimMappings}
	if preview.IDToken, err = token.marshalClaims(tr.provider); err != nil {
		return err
	}
	info, err := tr.userClaims(tr.r, tr.client, g, u)
	if err != nil {
		return err
	}
	preview.UserInfo, err = json.Marshal(info)
	return err
}
