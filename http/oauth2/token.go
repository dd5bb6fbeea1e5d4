package oauth2

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"sojourn/actors/account"
	"sojourn/cts/grant"
	"sojourn/http/api"
	"sojourn/internal/realm"
)

// Values of grant_type.
const (
	grantCode    = "authorization_code"
	grantRefresh = "refresh_token"
	grantClient  = "client_credentials"
)

// given is what a client gets.
type given struct {
	Access  string `json:"access_token"`
	Refresh string `json:"refresh_token,omitempty"`
	Scope   string `json:"scope"`
	IDToken string `json:"id_token,omitempty"`
	Type    string `json:"token_type"`
	Expires int64  `json:"expires_in"`
}

// exchange is one request for tokens, once it is known whose.
type exchange struct {
	*Server
	r      *api.Request
	client *realm.Client
	p      realm.Provider
}

func (s *Server) token(r *api.Request) error {
	f, c, err := s.asked(r, "grant_type")
	if err != nil {
		return err
	}
	e := exchange{s, r, c, r.Settings.Provider.ForClient(c)}
	kind := f.get("grant_type", maxField)
	exchanges := map[string]func(*fields) (given, error){grantCode: e.code, grantRefresh: e.refresh, grantClient: e.credentials}
	serve := exchanges[kind]
	switch {
	case serve == nil:
		return refused("unsupported_grant_type", "Grant type is not supported: "+api.Shorten(kind))
	case !slices.Contains(c.GrantTypes, kind):
		return refused("unauthorized_client", "The client may not use the grant type "+kind+": add it to the client's grantTypes")
	}
	made, err := serve(f)
	if err != nil {
		return err
	}
	return answer(r, made)
}

// code exchanges a code. Nothing is written before it is certain that the client gets an answer:
// until then the code stays good.
func (e exchange) code(f *fields) (given, error) {
	text, redirect, verifier := f.get("code", maxToken), f.get("redirect_uri", maxField), f.get("code_verifier", maxField)
	if f.fault != nil {
		return given{}, f.fault
	}
	if text == "" {
		return given{}, invalid("Missing parameters: code")
	}
	code, err := e.open(grant.Code, text)
	if err != nil {
		return given{}, err
	}
	if code.RedirectURI != redirect && (code.RedirectURI != "" || !e.client.AllowsRedirectURI(redirect)) || !verifies(verifier, code.CodeChallenge) {
		return given{}, errGrant
	}
	u, err := e.authorizeUser(&code.Grant)
	if err != nil {
		return given{}, err
	}
	made, err := e.make(code.Grant, code.Grant, u, text, e.refreshes(), 1)
	if err != nil {
		return given{}, err
	}
	return made, e.config.Grants.RedeemCode(e.r.Context(), code, e.longest())
}

// refresh exchanges a refresh token, for which there is another one then.
func (e exchange) refresh(f *fields) (given, error) {
	text, scope := f.get("refresh_token", maxToken), f.get("scope", maxField)
	if f.fault != nil {
		return given{}, f.fault
	}
	if text == "" {
		return given{}, invalid("Missing parameters: refresh_token")
	}
	t, err := e.open(grant.Refresh, text)
	if err != nil {
		return given{}, err
	}
	if !e.refreshes() {
		return given{}, errGrant
	}
	u, err := e.authorizeUser(&t.Grant)
	if err != nil {
		return given{}, err
	}
	fewer := t.Grant
	if asked := strings.Fields(scope); len(asked) > 0 {
		fewer.Scopes = slices.Compact(slices.Sorted(slices.Values(asked)))
		if slices.ContainsFunc(asked, func(one string) bool { return !slices.Contains(t.Scopes, one) }) {
			return given{}, refused("invalid_scope", "The requested scopes exceed those of the refresh token")
		}
	}
	renews := e.p.RotateRefreshTokens || e.client.Public // of whom a stolen token would be good for ever
	made, err := e.make(t.Grant, fewer, u, "", renews, t.Seq+1)
	if err != nil || !renews {
		return made, err
	}
	return made, e.config.Grants.RotateRefreshToken(e.r.Context(), t, e.longest(), e.p.RefreshGracePeriod)
}

// credentials gives a client a token for itself.
func (e exchange) credentials(f *fields) (given, error) {
	if e.client.Public {
		return given{}, refused("unauthorized_client", "A public client cannot use the grant type client_credentials: use a confidential client")
	}
	scopes, err := scopesOf(f.get("scope", maxField), e.client, &e.p)
	if f.fault != nil {
		err = f.fault
	}
	if err != nil {
		return given{}, err
	}
	g, err := e.config.Grants.NewGrant(e.r.Context(), grant.Grant{
		Realm: e.r.Realm, Client: e.client.ID, Scopes: slices.DeleteFunc(slices.Clone(scopes), func(scope string) bool { return scope == openID }),
		Binding: bind(e.client, user{}, account.Methods{}),
	})
	if err != nil {
		return given{}, err
	}
	return e.make(g, g, user{}, "", false, 0)
}

// open reads a code or refresh token of this client, without the scopes that it may not have any
// more.
func (e exchange) open(k grant.Kind, text string) (grant.Token, error) {
	t, err := e.config.Grants.Open(e.r.Context(), k, text)
	if err != nil {
		return t, err
	}
	if t.Realm != e.r.Realm || !t.IssuedTo(e.client) {
		return t, errGrant
	}
	left := slices.DeleteFunc(slices.Clone(t.Scopes), func(scope string) bool { return !slices.Contains(e.client.Scopes, scope) })
	if len(left) == 0 && len(t.Scopes) > 0 {
		return t, errGrant
	}
	t.Scopes = left
	return t, nil
}

// refreshes reports whether the client gets refresh tokens.
func (e exchange) refreshes() bool {
	return e.p.IssueRefreshTokens && slices.Contains(e.client.GrantTypes, grantRefresh)
}

// longest is for how long something of a grant may be good that is continued now.
func (e exchange) longest() time.Duration {
	if e.refreshes() {
		return max(e.p.RefreshTokenLifetime, e.p.AccessTokenLifetime)
	}
	return e.p.AccessTokenLifetime
}

// make makes tokens of a grant, with an access token that may have fewer scopes. It writes nothing.
func (e exchange) make(whole, g grant.Grant, u user, code string, refreshes bool, turn uint64) (given, error) {
	access := grant.Token{Grant: g, Kind: grant.Access}
	access.Nonce, access.Methods = "", "" // only ID tokens need them, and this token is sent with every API request
	made := given{
		Access: e.config.Grants.Seal(access, e.p.AccessTokenLifetime),
		Scope:  strings.Join(g.Scopes, " "), Type: "Bearer", Expires: int64(e.p.AccessTokenLifetime/time.Second) - 1, // as AM says it
	}
	if refreshes {
		made.Refresh = e.config.Grants.Seal(grant.Token{Grant: whole, Kind: grant.Refresh, Seq: turn}, e.p.RefreshTokenLifetime)
	}
	if !slices.Contains(g.Scopes, openID) {
		return made, nil
	}
	var err error
	token := idToken{Grant: g, Issuer: e.issuer(e.r), Now: e.r.Now, Access: made.Access, Code: code}
	if token.User, err = e.told(e.r, e.client, g, u); err != nil {
		return made, err
	}
	claims, err := token.claims(e.p)
	if err != nil {
		return made, err
	}
	made.IDToken, err = e.config.Signer.Sign(e.r.Context(), cmp.Or(e.client.IDTokenAlg, string(algorithms()[0])), claims)
	return made, err
}

// authorizeUser returns the user of a grant that may still get tokens. It completes the grant's binding,
// which a grant of release 0.3.0 lacks.
func (e exchange) authorizeUser(g *grant.Grant) (user, error) {
	u, err := e.userOf(e.r, *g)
	if err != nil {
		return u, err
	}
	methods := account.ParseMethods(g.Methods)
	need := account.Requirement{MFA: e.client.RequireMFA || account.PolicyRequiresMFA(e.r.Settings, u.Identity)}
	if account.Check(u.Identity, account.Proof{Methods: methods}, need) != account.Satisfied {
		warn(e.r, errWeakGrant, e.client.ID)
		return u, errWeakGrant
	}
	g.Binding = bind(e.client, u, methods)
	return u, nil
}

var errWeakGrant = refused(errGrant.code, "The grant is from a login without the required second factor: the user must log in again")
