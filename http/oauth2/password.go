package oauth2

import (
	"cmp"
	"crypto/rand"
	"slices"
	"time"

	"sojourn/actors/access"
	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/cts/grant"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
)

// Errors of the password grant. Like a login with credentials in headers, they reveal only whether the journey has failed.
var (
	errPasswordGrantOff = newOAuthError("unauthorized_client", `The password grant is off for this client: turn it on with "sojourn clients set ID --password-grant"`)
	errPasswordRefused  = newOAuthError(errInvalidGrant.code, "Resource owner authentication failed")
	errPasswordTooWeak  = newOAuthError(errInvalidGrant.code, "The login needs more than a username and a password, such as a second factor or a new password: use the authorization code flow")
)

// redeemPassword implements the password grant (RFC 6749 section 4.3). It runs a journey without creating a session, and
// then makes the access decision of the authorization endpoint.
func (tr tokenRequest) redeemPassword(params *paramReader) (tokenResponse, error) {
	if !tr.client.AllowsPasswordGrant() {
		return tokenResponse{}, errPasswordGrantOff
	}
	username := params.get("username", maxParamBytes)
	password := identity.Secret(params.get("password", maxParamBytes))
	req := authRequest{scope: params.get("scope", maxParamBytes), acrValues: params.get("acr_values", maxParamBytes), service: params.get("auth_chain", maxParamBytes)}
	if params.err != nil {
		return tokenResponse{}, params.err
	}
	if username == "" || password == "" {
		return tokenResponse{}, invalidRequest("Missing parameters: username, password")
	}
	vr, err := resolveRequirements(req, tr.client, &tr.provider)
	if err != nil {
		return tokenResponse{}, err
	}
	sess, revocationSeen, err := tr.logIn(cmp.Or(tr.client.Journey, vr.journey, vr.suggestedJourney, tr.provider.PasswordGrantJourney), username, password)
	if err != nil {
		return tokenResponse{}, err
	}
	u, err := tr.authorizeLogin(&sess, vr.journey)
	if err != nil {
		return tokenResponse{}, err
	}
	g := grant.Grant{
		Realm: tr.r.Realm, Client: tr.client.ID, Username: sess.Principal.Username, Scopes: vr.scopes,
		AuthTime: sess.AuthTime(), AuthLevel: sess.AuthLevel, ACR: vr.acr,
		Binding: newBinding(tr.client, u, account.SessionMethods(sess)),
	}
	g.RevocationMarker = revocationSeen // not the account's, because the password may have changed since it was verified
	if u.hasRevoked(g) {
		return tokenResponse{}, errUserRevoked
	}
	return tr.issueForLogin(g, u)
}

// logIn returns the session that a journey would have created, and the account's last revocation before that login.
func (tr tokenRequest) logIn(journey, username string, password identity.Secret) (_ session.Session, revocationSeen time.Time, err error) {
	reply, err := tr.config.LogIn(tr.r, journey, username, password)
	done := reply.Done
	switch {
	case err != nil:
		return session.Session{}, time.Time{}, err
	case done == nil:
		return session.Session{}, time.Time{}, errPasswordTooWeak
	case done.Because == node.InternalError, done.Success && done.Session.Principal.Username == "": // a repeated step does not return the session
		return session.Session{}, time.Time{}, &unavailable.Error{Reason: "the journey could not complete the login", RetryAfter: time.Second}
	}
	revocationSeen, mayLogIn := done.Session.RevocationSeen()
	if !done.Success || !mayLogIn || done.Session.IsOfAgentProfile() {
		return session.Session{}, time.Time{}, errPasswordRefused
	}
	return done.Session, revocationSeen, nil
}

// authorizeLogin returns the user of sess if the access decision allows the login. acrJourney is the journey that the request requires.
func (tr tokenRequest) authorizeLogin(sess *session.Session, acrJourney string) (user, error) {
	d, found, err := access.Check(tr.r.Context(), tr.config.User, &access.Request{
		Session: sess, Settings: tr.r.Settings, Rule: access.ClientRule(tr.client), Prompt: access.Prompt{Journey: acrJourney}, Now: tr.r.Now,
	})
	switch {
	case err != nil:
		return user{}, err
	case d.Outcome == access.NotInGroup:
		tr.recordDenial(tr.r, tr.client, sess.Principal.Username)
		return user{}, errGrantNotAllowed
	case slices.Contains([]access.Outcome{access.NeedsMFA, access.NeedsJourney}, d.Outcome):
		return user{}, errPasswordTooWeak
	case d.Outcome != access.Allowed:
		return user{}, errPasswordRefused
	}
	return newUser(tr.r, sess.Principal.Username, &found, "")
}

// issueForLogin begins and stores the grant g, and returns its first tokens. The grant gets an OIDC session ID of its own, so
// that its ID token can end it.
func (tr tokenRequest) issueForLogin(g grant.Grant, u user) (tokenResponse, error) {
	_, _ = rand.Read(g.Session[:]) // crypto/rand.Read never fails
	g.Offline = allowsOffline(&tr.provider, tr.client, g.Scopes)
	g.SetResources(tr.resources)
	g, err := tr.config.Grants.NewGrant(tr.r.Context(), g)
	if err != nil {
		return tokenResponse{}, err
	}
	resp, err := tr.issueTokens(g, g, u, "", allowsRefresh(&tr.provider, tr.client), 1)
	if err != nil {
		return tokenResponse{}, err
	}
	if err := tr.config.Grants.RedeemCode(tr.r.Context(), grant.Token{Grant: g}, tr.maxTokenLifetime()); err != nil {
		return tokenResponse{}, err
	}
	tr.reportAuthorized(tr.r, tr.client, g.Username, realm.GrantTypePassword)
	return resp, nil
}
