package oauth2

import (
	"crypto/subtle"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"sojourn/actors/access"
	"sojourn/actors/account"
	"sojourn/cts/grant"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/internal/realm"
)

// Errors of the authorization endpoint. Ping's JavaScript SDK matches on these descriptions to
// detect that it should prompt the user.
var (
	errInteractionRequired = newOAuthError("interaction_required", "The request requires some interaction that is not allowed.")
	errConsentRequired     = newOAuthError("consent_required", "The request requires consent.")
	errConsentDenied       = newOAuthError("access_denied", "Resource Owner did not authorize the request")
	errLoginRequired       = newOAuthError("login_required", "The login did not meet the requirements of the request: check acr_values, max_age and the client's journey")
	errDifferentUser       = newOAuthError("login_required", "Another user is logged in: log out first")
	errMFARequired         = newOAuthError("access_denied", "The login did not use the required second factor")
	errAccountInactive     = newOAuthError("access_denied", "The user's account is inactive or was deleted")
)

// authorizeFlow holds the state of one request to the authorization endpoint. The device flow
// uses it too, so that the same rules decide who may approve a device.
type authorizeFlow struct {
	*Server
	forDevice   bool // the request is a device authorization request, which has no redirect URI
	r           *api.Request
	params      api.Query // all parameters from the query string and the form body
	req         authRequest
	client      *realm.Client
	redirectURI string // verified redirect URI that receives the response
	validated   validatedRequest
	provider    realm.Provider
	// marker is the decrypted login_mark parameter, which the server adds to the request when it
	// redirects the user to the login page. It records the time of that redirect and the user's
	// session then, to detect a new login. It is nil unless the user has returned with a valid
	// parameter.
	marker *access.Marker
	// expectedName and expectedID identify the user named by id_token_hint. Each is empty if
	// unknown.
	expectedName, expectedID string
	// hasDecided is set if the request is the user's decision on the consent page.
	hasDecided bool
}

// authorize serves the authorization endpoint (RFC 6749 section 3.1). An invalid client ID or
// redirect URI produces an error page, and later errors are sent to the client's redirect URI.
func (s *Server) authorize(r *api.Request) error {
	params, err := requestParams(r)
	f := &authorizeFlow{Server: s, r: r, params: params}
	if err == nil {
		err = f.resolveClientAndRedirect()
	}
	if err != nil {
		if oauthErr, ok := errors.AsType[oauthError](err); ok {
			f.logRejection(oauthErr)
		}
		s.showErrorPage(r, err, f.resubmitParams())
		return nil
	}
	// The client and redirect URI are now verified, so errors can be sent to the redirect URI.
	var code string
	if err = f.validate(); err == nil {
		code, err = f.run()
	} else {
		f.logRejection(toOAuthError(r, err))
	}
	switch {
	case err == nil && code == "": // a login redirect or a page has already been written
	case err == nil:
		f.sendResponse(url.Values{"code": {code}, "client_id": {f.client.ID}})
	case !f.mayRedirectError():
		s.showErrorPage(r, err, f.resubmitParams())
	default:
		oauthErr, ok := errors.AsType[oauthError](err)
		if !ok && !f.validated.promptNone {
			s.config.Pages.ShowUnavailable(r, err, f.resubmitParams())
			return nil
		}
		if !ok { // prompt=none forbids an error page, so send the error to the client
			oauthErr = toOAuthError(r, err)
		}
		f.sendResponse(url.Values{"error": {oauthErr.code}, "error_description": {oauthErr.description}})
	}
	return nil
}

// logRejection logs why the authorization request was rejected, with its client ID and redirect
// URI.
func (f *authorizeFlow) logRejection(oauthErr oauthError) {
	f.logClientError(f.r, oauthErr, f.params.Get("client_id"), f.params.Get("redirect_uri"))
}

func (f *authorizeFlow) resubmitParams() url.Values { return paramsForResubmit(f.params) }

// resolveClientAndRedirect parses the request, looks up the client and verifies the redirect URI.
func (f *authorizeFlow) resolveClientAndRedirect() error {
	if err := f.resolveClient(); err != nil {
		return err
	}
	if err := f.describeClient(); err != nil {
		return err
	}
	var registered bool
	if f.redirectURI, registered = f.req.resolveRedirectURI(f.client); !registered {
		return newOAuthError(codeRedirectMismatch, "The redirection URI provided does not match a pre-registered value.")
	}
	return nil
}

// resolveClient parses the request and looks up the client.
func (f *authorizeFlow) resolveClient() (err error) {
	if err := f.checkProviderEnabled(f.r); err != nil {
		return err
	}
	if f.req, err = parseAuthRequest(f.params); err != nil {
		return err
	}
	f.client, err = f.config.Clients.Client(f.r.Context(), f.r.Realm, f.req.clientID)
	if errors.Is(err, realm.ErrNoClient) {
		return newOAuthError(errInvalidClient.code, fmt.Sprintf("There is no client %q in realm %s: check client_id, or register it with sojourn clients add", api.Shorten(f.req.clientID), f.r.Realm))
	}
	if err != nil {
		return err
	}
	f.provider = f.r.Settings.Provider.ForClient(f.client)
	return nil
}

// endpointPath returns the path of the endpoint to which a login returns.
func (f *authorizeFlow) endpointPath() string {
	if f.forDevice {
		return pathDeviceUser
	}
	return pathAuthorize
}

// validate checks the request against the client and provider settings, and sets f.validated.
func (f *authorizeFlow) validate() (err error) {
	validateRequest := validateAuthRequest
	if f.forDevice {
		validateRequest = validateDeviceRequest
	}
	if err = checkEnforceable(&f.provider, f.client); err == nil {
		f.validated, err = validateRequest(f.req, f.client, &f.provider)
	}
	if err == nil {
		f.validated.resources, err = parseResources(f.params, f.client)
	}
	return err
}

// run checks the user's session and consent for a validated request, and returns an authorization
// code. It returns an empty code and no error if it has written a page or a login redirect instead.
func (f *authorizeFlow) run() (code string, err error) {
	if f.r.HTTP.Method == http.MethodGet && f.req.decision != "" && f.req.decision != decisionAllow { // "Cancel" on the login page; a denial needs no CSRF token
		return "", errConsentDenied
	}
	if err := f.readLoginMarkerOrHint(); err != nil {
		return "", err
	}
	sess, err := f.r.CallerSession()
	switch {
	case errors.Is(err, session.ErrNotFound), err == nil && sess.Principal.Realm != f.r.Realm:
		return "", f.redirectToLogin(f.firstLogin())
	case err != nil:
		return "", err
	}
	d, u, err := f.checkSession(sess)
	if err != nil {
		return "", err
	}
	if d.Outcome != access.Allowed {
		return "", f.refuseSession(sess, d)
	}
	if pageShown, err := f.checkConsent(sess, u); err != nil || pageShown {
		return "", err
	}
	return f.issueCode(sess, u)
}

// checkSession returns the access decision for sess, and its user. It returns an error if that is not
// the user named by id_token_hint.
func (f *authorizeFlow) checkSession(sess session.Session) (access.Decision, user, error) {
	if f.expectedName != "" && !strings.EqualFold(f.expectedName, sess.Principal.Username) {
		return access.Decision{}, user{}, errDifferentUser
	}
	vr := &f.validated
	d, found, err := access.Check(f.r.Context(), f.config.User, &access.Request{
		Session: &sess, Settings: f.r.Settings, Rule: access.ClientRule(f.client), Now: f.r.Now,
		Prompt: access.Prompt{Fresh: vr.promptLogin, MaxAge: max(vr.maxAge, 0), Journey: vr.journey, ReportsContext: vr.acr != "", Marker: f.marker},
	})
	if err != nil || d.Outcome == access.Inactive {
		return d, user{}, err
	}
	u, err := newUser(f.r, sess.Principal.Username, &found, "")
	if f.expectedID != "" && u.id != "" && f.expectedID != u.id {
		err = errDifferentUser
	}
	return d, u, err
}

// redirect redirects the browser to target. After a POST it uses status 303, so that the browser
// does not send the form to target.
func redirect(r *api.Request, target string) {
	status := http.StatusFound
	if r.HTTP.Method == http.MethodPost {
		status = http.StatusSeeOther
	}
	r.Writer.Header()["Location"] = []string{target}
	r.Write(status, nil)
}

// checkConsent checks that the user has consented to the requested scopes, and returns an error if
// the user declined. It returns true if it has written the consent page or an error page, in which
// case no code may be issued.
func (f *authorizeFlow) checkConsent(sess session.Session, u user) (pageShown bool, err error) {
	decided := f.r.HTTP.Method == http.MethodPost && (f.req.decision != "" || f.req.csrf != "")
	if decided {
		if valid, err := f.verifyConsentCSRF(sess); err != nil || !valid {
			return err == nil, err
		}
		f.hasDecided = true
		if f.req.decision != decisionAllow {
			return false, errConsentDenied
		}
		return false, f.rememberConsent(sess, u)
	}
	if f.forDevice { // the user may have been sent someone else's code, so always ask (RFC 8628 section 5.4)
		f.config.Pages.ShowDeviceConsent(f.r, f.client, f.validated.scopes, f.params.Get(paramUserCode), f.consentFields(sess))
		return true, nil
	}
	if f.skipsConsent() {
		return false, nil
	}
	if !f.validated.promptConsent && !f.alwaysAsksConsent() {
		if consented, err := f.hasPriorConsent(sess, u); err != nil || consented {
			return false, err
		}
	}
	if f.validated.promptNone {
		return false, errConsentRequired
	}
	f.config.Pages.ShowConsent(f.r, f.client, f.validated.scopes, f.consentFields(sess))
	return true, nil
}

// consentFields returns the fields of the consent form: the request's parameters and a CSRF token.
func (f *authorizeFlow) consentFields(sess session.Session) url.Values {
	params := f.resubmitParams()
	params.Set(paramCSRF, f.config.Grants.Seal(grant.Token{
		Kind: grant.AuthRequest, Grant: grant.Grant{Realm: f.r.Realm, Client: f.client.ID, Session: sess.ID}, RedirectURI: f.consentRecipient(),
	}, loginMarkerLifetime))
	return params
}

// consentRecipient identifies who receives the result of a consent decision, and is never empty. A
// CSRF token is valid for only one recipient.
func (f *authorizeFlow) consentRecipient() string {
	if f.forDevice {
		return f.req.fingerprint()
	}
	return f.redirectURI
}

// isImpersonableNativeClient reports whether any app on the user's device could receive the
// redirect and so impersonate this public client. Earlier consent must not be reused for such
// clients (RFC 8252 section 8.6).
func (f *authorizeFlow) isImpersonableNativeClient() bool {
	anyPort := f.client.AnyLoopbackPort || !slices.Contains(f.client.RedirectURIs, f.redirectURI)
	return f.client.Public && !strings.HasPrefix(f.redirectURI, "https://") && (anyPort || !strings.HasPrefix(f.redirectURI, "http://"))
}

// verifyConsentCSRF reports whether a consent decision has a valid CSRF token, and writes an error
// page if not. It accepts the encrypted token from the consent page, or the session token, which
// PingAM's clients send.
func (f *authorizeFlow) verifyConsentCSRF(sess session.Session) (bool, error) {
	token, _ := f.r.Token()
	if subtle.ConstantTimeCompare([]byte(f.req.csrf), []byte(token)) == 1 {
		return true, nil
	}
	t, err := f.config.Grants.Open(f.r.Context(), grant.AuthRequest, f.req.csrf)
	switch {
	case err == nil && t.Session == sess.ID && t.Client == f.client.ID && t.RedirectURI == f.consentRecipient(): // a login marker has no redirect URI, so it cannot pass as a CSRF token
		return true, nil
	case err != nil && !errors.Is(err, grant.ErrInvalidToken):
		return false, err
	}
	f.config.Pages.ShowAuthorizeError(f.r, "The consent decision did not come from the consent page: start the login again")
	return false, nil
}

// issueCode creates an authorization code for the session's user. The code is a self-contained
// encrypted token, and the store records only its redemption.
func (f *authorizeFlow) issueCode(sess session.Session, u user) (string, error) {
	sid, sidStored := sess.OIDCSessionID()
	g, err := f.beginGrant(sess, u, sid, sidStored)
	if errors.Is(err, grant.ErrInvalidToken) && sid != sess.ID && !sess.ClientSide { // another session with the same OIDC session ID has logged out
		g, err = f.beginGrant(sess, u, sess.ID, false)
	}
	switch {
	case errors.Is(err, session.ErrNotFound), errors.Is(err, grant.ErrInvalidToken): // the session has just ended or its OIDC session ID is revoked: force a new login
		return "", f.replaceSession(sess)
	case err != nil:
		return "", err
	}
	g.SetResources(f.validated.resources)
	f.r.Touch(sess)
	f.r.CallerID = sess.Principal.UniversalID // records the authorizing user for the audit log
	kind := grant.Code
	grantType := grantTypeCode
	if f.forDevice {
		kind = grant.DeviceApproval
		grantType = realm.GrantTypeDeviceCode
	}
	f.reportAuthorized(f.r, f.client, sess.Principal.Username, grantType)
	return f.config.Grants.Seal(grant.Token{Grant: g, Kind: kind, RedirectURI: f.req.redirectURI, CodeChallenge: f.req.codeChallenge}, f.provider.CodeLifetime), nil
}

// beginGrant creates the OAuth grant for this authorization request and ties it to the OpenID
// Connect session ID sid. Unless sidStored is true, it first saves sid in the session's properties,
// so that logging out revokes the grant's tokens.
func (f *authorizeFlow) beginGrant(sess session.Session, u user, sid session.ID, sidStored bool) (grant.Grant, error) {
	if !sidStored {
		if _, err := f.config.Sessions.SetProperties(f.r.Context(), sess, map[string]string{session.PropertyOIDCSessionID: sid.String()}, sess.Principal.UniversalID); err != nil {
			return grant.Grant{}, err
		}
	}
	return f.config.Grants.NewGrant(f.r.Context(), grant.Grant{
		Realm: f.r.Realm, Client: f.client.ID, Username: sess.Principal.Username, Scopes: f.validated.scopes,
		Session: sid, AuthTime: sess.AuthTime(), AuthLevel: sess.AuthLevel, ACR: f.validated.acr, Nonce: f.req.nonce,
		Binding: newBinding(f.client, u, account.SessionMethods(sess).WithoutRemoved(u.Identity, time.Time{})),
	})
}

// sendResponse sends the authorization response to the client's redirect URI, as a redirect or a
// form post. It adds the iss and state parameters.
func (f *authorizeFlow) sendResponse(params url.Values) {
	params.Set("iss", f.issuer(f.r))
	if f.req.state != "" {
		params.Set("state", f.req.state)
	}
	if f.req.responseMode == responseModeFormPost {
		f.config.Pages.ShowFormPost(f.r, f.redirectURI, params)
		return
	}
	redirect(f.r, appendQuery(f.redirectURI, params))
}

// appendQuery returns the URL target with params added to its query string.
func appendQuery(target string, params url.Values) string {
	separator := "?"
	if strings.Contains(target, "?") {
		separator = "&"
	}
	return target + separator + params.Encode()
}
