package oauth2

import (
	"cmp"
	"errors"
	"net/url"
	"strings"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/journey"
	"sojourn/cts/grant"
	"sojourn/cts/session"
	"sojourn/internal/realm"
)

// markLife is how long a user may take to log in.
const markLife = time.Hour

// readMark reads what the request says about an earlier redirect to the login page, and about the user
// whom the application expects.
func (v *visit) readMark() error {
	if v.ask.mark != "" {
		t, err := v.config.Grants.Open(v.r.Context(), grant.AuthRequest, v.ask.mark)
		switch {
		case err == nil && t.Realm == v.r.Realm && t.Client == v.client.ID && t.Nonce == v.ask.own():
			v.mark, v.expectedName, v.expectedID = &mark{t.Session, t.Issued, progress(t.Seq)}, t.Username, t.UserID
			return nil
		case err != nil && !errors.Is(err, grant.ErrInvalidToken):
			return err
		}
	}
	if v.ask.hint == "" {
		return nil
	}
	h, err := v.hinted(v.r, v.ask.hint)
	v.expectedName, v.expectedID = h.Subject, h.UserID
	return err
}

// nextLogin describes a redirect to the login page.
type nextLogin struct {
	// after is the session that was not sufficient, zero if there was none.
	after   session.ID
	journey string
	// fresh makes the user authenticate although there is a session.
	fresh    bool
	need     account.Requirement
	progress progress
}

// missingLogin returns the login that a session still needs, or nil if it is sufficient.
func (v *visit) missingLogin(x session.Session, u user) (*nextLogin, error) {
	next := &nextLogin{after: x.ID}
	need := account.SessionRequirement(v.r.Settings, u.Identity, v.config.Mixed())
	need.MFA = need.MFA || v.client.RequireMFA
	weak := account.Check(u.Identity, account.SessionProof(x), need) != account.Satisfied
	if weak {
		if v.mark.has(askedForMFA) { // the login page has ignored the parameter: another redirect would loop
			return nil, errMFA
		}
		next.need = need
	}
	var missing lack
	missing, next.journey, next.progress = v.wish.nextJourney(x, v.mark, v.r.Now)
	switch {
	case missing == hopeless:
		return nil, errLogin
	case missing != nothing:
		next.journey, next.fresh = cmp.Or(next.journey, v.wish.suggested), missing == freshLogin
	case weak:
		next.progress |= askedForMFA
	default:
		return nil, nil //nolint:nilnil // no login is missing
	}
	return next, nil
}

// firstLogin returns the login for a request without a usable session. The login applies the realm's
// MFA policy by itself, so only the client's requirement is passed on.
func (v *visit) firstLogin() nextLogin {
	return nextLogin{journey: cmp.Or(v.wish.clientJourney, v.wish.journey, v.wish.suggested), need: account.Requirement{MFA: v.client.RequireMFA}}
}

// redirectToLogin sends the user to the login page, which leads back here. It stores nothing.
func (v *visit) redirectToLogin(next nextLogin) error {
	if v.wish.silent {
		return errInteraction
	}
	back := v.fields()
	back.Del("realm") // the path says it
	back.Del(paramMark)
	if v.wish.login || next.fresh || v.expectedName != "" || next.progress != 0 {
		back.Del(paramHint) // the mark names the user
		back.Set(paramMark, v.config.Grants.Seal(grant.Token{Kind: grant.AuthRequest, Seq: uint64(next.progress), Grant: grant.Grant{
			Realm: v.r.Realm, Client: v.client.ID, Nonce: v.ask.own(), Session: next.after, Username: v.expectedName, Binding: grant.Binding{UserID: v.expectedID},
		}}, markLife))
	}
	address := v.r.Base + strings.TrimSuffix(Path, "/") + v.r.RealmPath() + "/" + atAuthorize + "?" + strings.ReplaceAll(back.Encode(), "%2F", "/") // it is encoded once more
	if !realm.IsAuthorizeURL(address) {
		return invalid("The authorization request is too long to resume after login: shorten its parameters, such as state")
	}
	to := url.Values{"realm": {string(v.r.Realm)}, "goto": {address}}
	if next.fresh {
		to.Set("ForceAuth", "true") // or the live session would do
	}
	locale, _, _ := strings.Cut(strings.TrimSpace(v.ask.locales), " ")
	for name, value := range map[string]string{
		"service": next.journey, "locale": cmp.Or(locale, v.ask.oldLocale), "login_hint": cmp.Or(v.ask.login, v.expectedName),
		journey.ParameterRequireMFA: journey.RequireMFAValue(next.need),
	} {
		if value != "" {
			to.Set(name, value)
		}
	}
	redirect(v.r, v.r.Base+"/XUI/?"+to.Encode())
	return nil
}
