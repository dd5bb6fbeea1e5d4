package journey

import (
	"slices"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// This file keeps built-in journeys from using a sign-in method that the realm has disabled. It also covers
// logins that began, and links that were sent, before the method was disabled.

var errMethodDisabled = node.Refusal{ //nolint:gochecknoglobals // an error value, which is never modified
	Reason: node.Denied, Text: `the realm has disabled this sign-in method: see "sojourn sign-in-methods"`,
}

func (p *Plan) refuses(settings *realm.Settings, m realm.SignInMethod) bool {
	return p.builtIn && settings.SignIn.IsDisabled(m)
}

// checkJourneyEnabled refuses a login whose whole journey belongs to a disabled method.
func (e *executor) checkJourneyEnabled() error {
	if e.plan.builtIn && e.env.Settings.SignIn.Blocks(e.plan.Name) {
		return errMethodDisabled
	}
	return nil
}

// usesDisabledMethod reports whether an effect would verify a first factor that the realm has disabled.
func (e *executor) usesDisabledMethod(effect any) bool {
	switch effect := effect.(type) {
	case node.Authenticate, node.ChangePassword, node.LDAPBind:
		return e.plan.refuses(e.env.Settings, realm.MethodPassword)
	case node.Authorize, node.RedeemCredential:
		return e.plan.refuses(e.env.Settings, realm.MethodProviders)
	case node.VerifyProof:
		return effect.Authenticator == identity.EmailAuthenticator && e.plan.refuses(e.env.Settings, realm.MethodEmailedCode)
	}
	return false
}

// addsDisabledMethod reports whether changes give an account a credential of a method that the realm has disabled.
func (p *Plan) addsDisabledMethod(settings *realm.Settings, changes account.Changes) bool {
	return changes.Password && p.refuses(settings, realm.MethodPassword) ||
		slices.Contains(changes.Added, factor.WebAuthn) && p.refuses(settings, realm.MethodPasskey) ||
		slices.Contains(changes.Added, factor.OATH) && p.refuses(settings, realm.MethodAuthenticatorApp)
}

// confirmsBySession reports whether a recent login replaces the inner journey that v calls. ConfirmIdentity would
// ask for a password, which a realm without passwords refuses and a user of emailed codes does not have.
func (e *executor) confirmsBySession(v *vertex) bool {
	if !e.plan.managesAccount || !e.plan.builtIn || v.inner.name != "ConfirmIdentity" || e.state.Resumed {
		return false
	}
	switches := e.env.Settings.SignIn
	if switches.IsDisabled(realm.MethodPassword) {
		return true
	}
	if switches[realm.MethodEmailedCode] != realm.Enabled {
		return false
	}
	user := e.lookupProfile(e.request.Session[node.PropertyUser]).Identity
	return !user.HasPassword() && !user.InDirectory && len(user.Links()) == 0
}

// confirmBySession continues after v as the user of the request's session, if that user has just logged in.
func (e *executor) confirmBySession(v *vertex) error {
	profile := e.lookupProfile(e.request.Session[node.PropertyUser])
	latest := account.ParseMethods(e.request.Session[session.PropertyMethods]).Latest()
	if !profile.OK || latest.IsZero() || e.env.Settings.Account.NeedsReauth(latest, e.env.Now) {
		return node.Refusal{Reason: node.LoginRequired, Text: "a new login is required, because there is no password to confirm"}
	}
	e.state.Ending.User = profile.Identity.Name
	e.state.Ending.UniversalID = profile.UniversalID
	e.state.Values.PutShared(node.KeyUsername, profile.Identity.Name)
	return e.followOutcome(v, node.True)
}

// checkEmailSignIn refuses a login by emailed code if the mailbox does not speak for the account.
func (e *executor) checkEmailSignIn(user identity.Identity) error {
	if e.plan.Name != realm.JourneyEmailSignIn || !e.plan.builtIn || e.state.Login.StepUpOnly {
		return nil
	}
	if reason := account.ExplainEmailCodeRefusal(user, e.env.Settings); reason != "" {
		return node.Refusal{Reason: node.Denied, Text: reason}
	}
	return nil
}
