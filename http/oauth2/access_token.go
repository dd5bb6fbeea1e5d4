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

// seesAll is the scope of clients that may ask about the tokens of others, as in AM.
const seesAll = "am-introspect-all-tokens"

// living opens an access token that is good in the realm of a request, and finds its client: what
// that was given ends with it. It sends no request to another member or to an LDAP directory.
func (s *Server) living(r *api.Request, text string) (t grant.Token, c *realm.Client, err error) {
	t, err = s.config.Grants.Open(r.Context(), grant.Access, text)
	if err == nil && t.Realm != r.Realm {
		err = grant.ErrInvalidToken
	}
	if err != nil {
		return t, nil, err
	}
	c, err = s.config.Clients.Client(r.Context(), r.Realm, t.Client)
	if errors.Is(err, realm.ErrNoClient) || err == nil && !t.IssuedTo(c) {
		err = grant.ErrInvalidToken
	}
	if err == nil {
		err = s.checkRevocation(r, t.Grant)
	}
	return t, c, err
}

func (s *Server) userinfo(r *api.Request) error {
	text, err := bearer(r)
	if err != nil {
		return err
	}
	t, c, err := s.living(r, text)
	if err == nil && !slices.Contains(t.Scopes, openID) {
		return refusal{http.StatusForbidden, "insufficient_scope", "The access token lacks the scope openid: request that scope at the authorization endpoint"}
	}
	if err != nil {
		return ofBearer(err)
	}
	u, err := s.userOf(r, t.Grant)
	if err != nil {
		return ofBearer(err)
	}
	claims, err := s.told(r, c, t.Grant, u)
	if err != nil {
		return err
	}
	return answer(r, claims)
}

// ofBearer says of an access token that it is no good.
func ofBearer(err error) error {
	if errors.Is(err, grant.ErrInvalidToken) {
		return errBearer
	}
	return err
}

// introspect tells a client of a token of its own. Of others it says that they are none.
func (s *Server) introspect(r *api.Request) error {
	f, c, err := s.asked(r, "token")
	if err != nil {
		return err
	}
	if c.Public { // anybody could be it
		return errClient
	}
	t, _, err := s.living(r, f.get("token", maxToken))
	if err == nil && t.Client != c.ID && !slices.Contains(c.Scopes, seesAll) {
		err = grant.ErrInvalidToken
	}
	if err == nil && t.Username != "" && t.UserID == "" && r.Settings.Provider.StableSubject { // a token of release 0.3.0
		var u user
		u, err = s.userOf(r, t.Grant)
		t.UserID = u.id
	}
	switch {
	case f.fault != nil:
		return f.fault
	case err == nil:
		return r.WriteOK(s.appendToken(r.Buf[:0], r, t))
	case !errors.Is(err, grant.ErrInvalidToken):
		return err
	}
	return r.WriteOK(append(r.Buf[:0], `{"active":false}`...))
}

func (s *Server) appendToken(b []byte, r *api.Request, t grant.Token) []byte {
	text := func(name, value string) {
		b = append(append(append(b, `,"`...), name...), `":`...)
		b = wire.AppendString(b, value)
	}
	number := func(name string, value int64) {
		b = strconv.AppendInt(append(append(append(b, `,"`...), name...), `":`...), value, 10)
	}
	b = append(b, `{"active":true`...)
	text("scope", strings.Join(t.Scopes, " "))
	text("realm", string(t.Realm))
	text("client_id", t.Client)
	if t.Username != "" {
		text("user_id", t.Username)
		text("username", t.Username)
	}
	text("token_type", "Bearer")
	number("exp", t.Expires.Unix())
	text("sub", cmp.Or(subject(r.Settings.Provider, t.Username, t.UserID), t.Client))
	if r.Settings.Provider.IncludeSubname {
		text("subname", cmp.Or(t.Username, t.Client))
	}
	text("iss", s.issuer(r))
	number("iat", t.Issued.Unix())
	number("auth_level", int64(t.AuthLevel))
	text("authGrantId", hex.EncodeToString(t.ID[:]))
	number("expires_in", int64(t.Expires.Sub(r.Now).Seconds()))
	return append(b, '}')
}

// tokeninfo is what AM had before introspection: who has a token may ask what it is.
func (s *Server) tokeninfo(r *api.Request) error {
	f := fields{Query: r.Query}
	text := f.get("access_token", maxToken)
	if f.fault != nil {
		return f.fault
	}
	if text == "" {
		var err error
		if text, err = bearer(r); err != nil {
			return err
		}
	}
	t, _, err := s.living(r, text)
	if err != nil {
		return ofBearer(err)
	}
	all := map[string]any{
		"access_token": text, "token_type": "Bearer", "realm": t.Realm, "client_id": t.Client, "scope": t.Scopes,
		"auth_level": t.AuthLevel, "expires_in": int64(t.Expires.Sub(r.Now).Seconds()),
	}
	return answer(r, all)
}

// revoke takes a token back: an access token alone, and a refresh token with its grant. Whatever
// else it is shown it has taken back as well.
func (s *Server) revoke(r *api.Request) error {
	f, c, err := s.asked(r, "token")
	if err != nil {
		return err
	}
	text := f.get("token", maxToken)
	if f.fault != nil {
		return f.fault
	}
	for _, kind := range [...]grant.Kind{grant.Access, grant.Refresh} {
		t, err := s.config.Grants.Open(r.Context(), kind, text)
		switch {
		case errors.Is(err, grant.ErrInvalidToken):
			continue
		case err != nil:
			return err
		case t.Client != c.ID || t.Realm != r.Realm:
		case kind == grant.Access:
			err = s.config.Grants.RevokeToken(r.Context(), t)
		default:
			err = s.config.Grants.Revoke(r.Context(), t.Grant)
		}
		if err != nil {
			return err
		}
	}
	return r.WriteOK(append(r.Buf[:0], "{}"...))
}
