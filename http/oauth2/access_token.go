package oauth2

import (
	"cmp"
	"encoding/hex"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"sojourn/cts/grant"
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// userinfo serves the OpenID Connect UserInfo endpoint, which returns the claims about the access
// token's user.
func (s *Server) userinfo(r *api.Request) error {
	rawToken, err := bearerToken(r)
	if err != nil {
		return err
	}
	t, c, err := s.validateToken(r, grant.Access, rawToken)
	if err == nil && !slices.Contains(t.Scopes, scopeOpenID) {
		return oauthError{http.StatusForbidden, codeInsufficientScope, "The access token lacks the scope openid: request that scope at the authorization endpoint"}
	}
	if err != nil {
		return toBearerError(err)
	}
	u, err := s.grantUser(r, bearerRequest(r, c, &t))
	if err != nil {
		return toBearerError(err)
	}
	claims, err := s.userClaims(r, c, t.Grant, u)
	if err != nil {
		return err
	}
	return writeJSON(r, claims)
}

// toBearerError converts grant.ErrInvalidToken to the OAuth error invalid_token, and returns other
// errors unchanged.
func toBearerError(err error) error {
	if errors.Is(err, grant.ErrInvalidToken) {
		return errInvalidToken
	}
	return err
}

// introspect serves the token introspection endpoint (RFC 7662). It reports tokens of other clients
// as inactive unless the calling client has the scope for introspecting all tokens
// (realm.ScopeIntrospectAll) or is in the token's audience.
func (s *Server) introspect(r *api.Request) error {
	params, c, err := s.parseClientRequest(r, "token")
	if err != nil {
		return err
	}
	if c.Public { // public clients cannot authenticate, so they may not introspect
		return errInvalidClient
	}
	if err := checkEnforceable(r.Settings.Provider, c); err != nil {
		return err
	}
	s.config.Activity.RecordSuccess(activityKey(r, c), false, r.Now)
	rawToken := params.get("token", maxAccessTokenBytes)
	t, issuedTo, err := s.validateAccessOrRefreshToken(r, rawToken)
	if err == nil && t.Kind == grant.Refresh {
		err = s.checkRefreshActive(r, c, t)
	}
	if err == nil && t.Client != c.ID && !isAudience(t, c) && !slices.Contains(c.Scopes, realm.ScopeIntrospectAll) {
		err = grant.ErrInvalidToken
	}
	if err == nil {
		err = s.checkIntrospected(r, issuedTo, &t)
	}
	switch {
	case params.err != nil:
		return params.err
	case err == nil:
		response, err := s.appendAccessClaims(r.Context(), s.appendIntrospection(r.Buf[:0], r, t), t, rawToken)
		if err != nil {
			return err
		}
		return r.WriteOK(response)
	case !errors.Is(err, grant.ErrInvalidToken):
		return err
	}
	return r.WriteOK(append(r.Buf[:0], `{"active":false}`...))
}

// appendIntrospection appends the JSON introspection response for the active token t to b.
func (s *Server) appendIntrospection(b []byte, r *api.Request, t grant.Token) []byte {
	addString := func(name, value string) {
		b = append(append(append(b, `,"`...), name...), `":`...)
		b = wire.AppendString(b, value)
	}
	addInt := func(name string, value int64) {
		b = strconv.AppendInt(append(append(append(b, `,"`...), name...), `":`...), value, 10)
	}
	b = append(b, `{"active":true`...)
	addString("scope", strings.Join(t.Scopes, " "))
	addString("realm", string(t.Realm))
	addString("client_id", t.Client)
	if t.Username != "" {
		addString("user_id", t.Username)
		addString("username", t.Username)
	}
	if t.Kind == grant.Refresh {
		addString("token_type", grantTypeRefresh)
	} else {
		addString("token_type", "Bearer")
	}
	addInt("exp", t.Expires.Unix())
	addString("sub", cmp.Or(t.Subject, subjectClaim(r.Settings.Provider, t.Username, t.UserID), t.Client))
	if r.Settings.Provider.IncludeSubname {
		addString("subname", cmp.Or(t.Username, t.Client))
	}
	addString("iss", s.issuer(r))
	addInt("iat", t.Issued.Unix())
	addInt("auth_level", int64(t.AuthLevel))
	b = append(hex.AppendEncode(append(b, `,"authGrantId":"`...), t.ID[:]), '"')
	addInt("expires_in", int64(t.Expires.Sub(r.Now).Seconds()))
	return append(b, '}')
}

// tokeninfo serves PingAM's legacy endpoint that describes an access token to its holder. Unlike
// introspection, it requires no client authentication.
func (s *Server) tokeninfo(r *api.Request) error {
	params := paramReader{Query: r.Query}
	rawToken := params.get("access_token", maxAccessTokenBytes)
	if params.err != nil {
		return params.err
	}
	if rawToken == "" {
		var err error
		if rawToken, err = bearerToken(r); err != nil {
			return err
		}
	}
	t, c, err := s.validateToken(r, grant.Access, rawToken)
	if err == nil {
		err = s.checkIntrospected(r, c, &t)
	}
	if err != nil {
		return toBearerError(err)
	}
	info := map[string]any{
		"access_token": rawToken, "token_type": "Bearer", "realm": t.Realm, "client_id": t.Client, "scope": t.Scopes,
		"auth_level": t.AuthLevel, "expires_in": int64(t.Expires.Sub(r.Now).Seconds()),
	}
	return writeJSON(r, info)
}

// revoke serves the token revocation endpoint (RFC 7009). Revoking an access token affects only
// that token, while revoking a refresh token revokes its whole grant. Invalid tokens and tokens of
// other clients are ignored with a success response.
func (s *Server) revoke(r *api.Request) error {
	params, c, err := s.parseClientRequest(r, "token")
	if err != nil {
		return err
	}
	rawToken := params.get("token", maxAccessTokenBytes)
	if params.err != nil {
		return params.err
	}
	t, _, err := s.validateAccessOrRefreshToken(r, rawToken)
	switch {
	case errors.Is(err, grant.ErrInvalidToken):
		err = nil
	case err != nil, t.Client != c.ID:
	case t.Kind == grant.Access:
		err = s.config.Grants.RevokeToken(r.Context(), t)
	default:
		err = s.config.Grants.Revoke(r.Context(), t.Grant)
	}
	if err != nil {
		return err
	}
	return r.WriteOK(append(r.Buf[:0], "{}"...))
}
