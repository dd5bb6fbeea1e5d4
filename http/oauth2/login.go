package oauth2

import (
	"cmp"
	"errors"
	"net/url"
	"strings"
	"time"

	"sojourn/actors/access"
	"sojourn/actors/account"
	"sojourn/actors/journey"
	"sojourn/cts/grant"
	"sojourn/cts/session"
	"sojourn/internal/realm"
)

// loginMarkerLifetime is how long a login marker or consent CSRF token stays valid, and so how long
// the user has to respond.
const loginMarkerLifetime = time.Hour

// readLoginMarkerOrHint determines which user the OAuth client expects, and stores the result in f.
// It decrypts the login_mark parameter, which the browser carries back from the login page, and
// falls back to id_token_hint if that parameter is missing or invalid.
func (f *authorizeFlow) readLoginMarkerOrHint() error {
	if f.req.loginMarker != "" {
		t, err := f.config.Grants.Open(f.r.Context(), grant.AuthRequest, f.req.loginMarker)
		switch {
		case err == nil && t.Realm == f.r.Realm && t.Client == f.client.ID && t.Nonce == f.req.fingerprint():
			f.marker = &access.Marker{Session: t.Session, IssuedAt: t.Issued, Progress: access.Progress(t.Seq)}
			f.expectedName = t.Username
			f.expectedID = t.UserID
			return nil
		case err != nil && !errors.Is(err, grant.ErrInvalidToken):
			return err
		}
	}
	if f.req.idTokenHint == "" {
		return nil
	}
	h, err := f.verifyIDTokenHint(f.r, f.req.idTokenHint)
	f.expectedName, f.expectedID = h.Subject, h.UserID
	return err
}

// loginRedirect describes the login that the user is redirected to.
type loginRedirect struct {
	// previousSession is the session that the user had when redirected to the login page, and that
	// did not meet the authorization request's requirements. It is zero if the user had no session.
	previousSession session.ID
	journey         string
	// forceAuth makes the user authenticate even if a valid session exists.
	forceAuth   bool
	requirement account.Requirement
	progress    access.Progress
}

// refuseSession responds to a decision other than access.Allowed with a login redirect or a page, or
// returns the error for the client.
func (f *authorizeFlow) refuseSession(sess session.Session, d access.Decision) error {
	next := loginRedirect{previousSession: sess.ID, journey: d.Journey, requirement: d.MFA, progress: d.Progress}
	switch d.Outcome {
	case access.NeedsMFA:
		return f.redirectToLogin(next)
	case access.NeedsJourney, access.NeedsFreshLogin:
		next.journey = cmp.Or(d.Journey, f.validated.suggestedJourney)
		next.forceAuth = d.Outcome == access.NeedsFreshLogin
		return f.redirectToLogin(next)
	case access.Revoked:
		return f.replaceSession(sess)
	case access.NotInGroup:
		return f.denyAccess(sess.Principal.Username)
	case access.Inactive:
		return errAccountInactive
	case access.Replaced:
		return errDifferentUser
	case access.MFAIgnored:
		return errMFARequired
	default:
		return errLoginRequired
	}
}

// replaceSession forces a new login, because sess has been revoked.
func (f *authorizeFlow) replaceSession(sess session.Session) error {
	next := f.firstLogin()
	next.previousSession = sess.ID
	next.forceAuth = true
	return f.redirectToLogin(next)
}

// firstLogin returns the login for a request without a usable session. The login applies the realm's
// MFA policy by itself, so only the client's requirement is passed on. With allowed groups, even that
// waits until the user is known, so that nobody enrolls a second factor only to be refused.
func (f *authorizeFlow) firstLogin() loginRedirect {
	required := account.Requirement{MFA: f.client.RequireMFA && len(f.client.AllowedGroups) == 0}
	return loginRedirect{journey: cmp.Or(f.client.Journey, f.validated.journey, f.validated.suggestedJourney), requirement: required}
}

// redirectToLogin redirects the user to the login page, which returns to this authorization request
// afterwards. All state travels in the URL, and nothing is stored.
func (f *authorizeFlow) redirectToLogin(next loginRedirect) error {
	if f.validated.promptNone {
		return errInteractionRequired
	}
	resumeParams := f.resubmitParams()
	resumeParams.Del("realm") // the realm is already in the URL path
	resumeParams.Del(paramLoginMarker)
	if f.validated.promptLogin || next.forceAuth || f.expectedName != "" || next.progress != 0 {
		resumeParams.Del(paramIDTokenHint) // the login marker carries the expected user instead
		resumeParams.Set(paramLoginMarker, f.config.Grants.Seal(grant.Token{Kind: grant.AuthRequest, Seq: uint64(next.progress), Grant: grant.Grant{
			Realm: f.r.Realm, Client: f.client.ID, Nonce: f.req.fingerprint(), Session: next.previousSession, Username: f.expectedName, Binding: grant.Binding{UserID: f.expectedID},
		}}, loginMarkerLifetime))
	}
	resumeURL := f.r.Base + strings.TrimSuffix(Path, "/") + f.r.RealmPath() + "/" + f.endpointPath() + "?" + strings.ReplaceAll(resumeParams.Encode(), "%2F", "/") // leave slashes unescaped, because this URL is escaped again as goto
	if !realm.IsAuthorizeURL(resumeURL) {
		return invalidRequest("The authorization request is too long to resume after login: shorten its parameters, such as state")
	}
	loginParams := url.Values{"realm": {string(f.r.Realm)}, "goto": {resumeURL}}
	if next.forceAuth {
		loginParams.Set("ForceAuth", "true") // otherwise the login page would accept the existing session
	}
	locale, _, _ := strings.Cut(strings.TrimSpace(f.req.uiLocales), " ")
	for name, value := range map[string]string{
		"service": next.journey, "locale": cmp.Or(locale, f.req.legacyLocale), "login_hint": cmp.Or(f.req.loginHint, f.expectedName),
		journey.ParameterRequireMFA: journey.RequireMFAValue(next.requirement),
	} {
		if value != "" {
			loginParams.Set(name, value)
		}
	}
	redirect(f.r, f.r.Base+"/XUI/?"+loginParams.Encode())
	return nil
}
