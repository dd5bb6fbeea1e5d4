package page

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strings"

	"sojourn/actors/journey"
	"sojourn/http/page/form"
	"sojourn/internal/realm"
)

// The built-in journeys whose links have a fixed place on the login page.
const (
	journeyResetPassword  = "ResetPassword"
	journeyRegistration   = "Registration"
	journeyProviderSignUp = "ProviderRegistration"
	journeyUpdatePassword = "UpdatePassword"
)

// providerPlaceholder is a placeholder for a link's text. A link that contains it is repeated for each
// identity provider.
const providerPlaceholder = "{{provider}}"

// formLinks holds the links around a login form, by their place on the page.
type formLinks struct {
	ForgotPassword action   // at the password field
	Passkey        action   // button below the form
	Autofill       bool     // the script offers the Passkey journey in the username field
	Providers      []action // buttons below the form
	Others         []action // plain links below the buttons
	ReplaceForm    bool     // the buttons are the only ways to sign in
	// Question is a text such as "Don't have an account?", and Switch is the link after it. They lead
	// from the sign-in form to registration, or back.
	Question string
	Switch   action
}

// loginLinks holds a realm's links from the login page to other journeys, by purpose.
type loginLinks struct {
	reset, register, passkey           action
	providers, providerSignUps, others []action
}

// currentJourney returns the name of the journey that the page's URL selects.
func (v *view) currentJourney() string {
	return cmp.Or(v.r.Query.Get("service"), v.r.Query.Get("authIndexValue"), v.r.Settings.DefaultTree)
}

// isAccountJourney reports whether the page runs a journey that changes the signed-in user's
// account.
func (v *view) isAccountJourney() bool {
	isCurrent := func(l realm.TreeLink) bool { return l.Tree == v.currentJourney() }
	return v.currentJourney() == journeyUpdatePassword ||
		v.links != nil && slices.ContainsFunc(v.links.Account, isCurrent) && !slices.ContainsFunc(v.links.Login, isCurrent)
}

// isLinkedJourney reports whether the page runs a journey that the login page links to, such as the
// password reset.
func (v *view) isLinkedJourney() bool {
	name := v.currentJourney()
	return v.isNonDefaultJourney() && (name == journeyParam(v.Theme.ForgotPasswordURL) || name == journeyParam(v.Theme.RegistrationURL) ||
		v.links != nil && slices.ContainsFunc(v.links.Login, func(l realm.TreeLink) bool { return l.Tree == name }))
}

// addFormLinks chooses the links around the login form, and adapts the form to them.
func (p *Pages) addFormLinks(v *view) {
	f := v.Form
	if v.links == nil {
		v.links = p.TreeLinks(v.r.Context(), v.r.Realm)
	}
	if f.SubmitLabel == v.Locale.SignIn && v.isAccountJourney() { // the user is already signed in
		f.SubmitLabel = v.Locale.Continue
	}
	v.FormLinks = v.linksForForm(f)
	switch {
	case v.refusesPassword(f):
		f.Fields = nil
		f.SubmitLabel = ""
		f.Description = ""
		v.FormLinks.Autofill = false
		v.FormLinks.ReplaceForm = true
	case v.FormLinks.Autofill:
		f.OfferPasskeyAutofill()
	}
}

// refusesPassword reports whether f asks for a name and a password in a journey that would refuse them.
func (v *view) refusesPassword(f *form.Form) bool {
	return f.HasUsername && f.HasPassword && v.links != nil && slices.Contains(v.links.WithoutPassword, v.currentJourney())
}

// linksForForm returns the links to show with the login form f, which depend on the form's purpose.
func (v *view) linksForForm(f *form.Form) formLinks {
	cancel := v.Locale.TranslatePrompt("Cancel")
	asksPassword := f.HasPassword && !f.HasNewPassword && !f.CollectsProfile
	switch {
	case f.MessagesOnly, f.Has(form.AsRecoveryCodes):
		return formLinks{}
	case v.isAccountJourney():
		return formLinks{Switch: linkAction(cancel, v.Base+accountPath)}
	case f.Has(form.AsQRCode) && v.CancelURL == "":
		return formLinks{Switch: linkAction(cancel, v.signInPageURL())}
	case v.hasInvitation() && f.HasNewPassword:
		return v.invitationLinks()
	case v.isRegistrationForm(f):
		return v.registrationLinks()
	case f.HasUsername && (asksPassword || v.IsFirstStep && !v.isLinkedJourney()):
		return v.signInLinks(asksPassword)
	case asksPassword:
		return formLinks{ForgotPassword: v.loginLinks().reset}
	case f.HasCode, v.IsFirstStep && v.isLinkedJourney():
		return formLinks{Switch: linkAction(v.Locale.BackToSignIn, v.signInPageURL())}
	}
	return formLinks{}
}

// invitationLinks returns the link from an invitation's password form back to the other sign-in methods, if any.
func (v *view) invitationLinks() formLinks {
	if all := v.loginLinks(); all.passkey.URL == "" && len(all.providers) == 0 {
		return formLinks{}
	}
	return formLinks{Switch: linkAction(v.Locale.OtherSignInMethod, v.loginURLWithout("arg")+"&arg="+argRestart)}
}

// isRegistrationForm reports whether f is the first form of a journey that creates an account.
func (v *view) isRegistrationForm(f *form.Form) bool {
	name := v.currentJourney()
	isRegistration := name == journeyRegistration || name == journeyParam(v.Theme.RegistrationURL)
	return f.HasNewPassword && (f.HasUsername || f.CollectsProfile && v.IsFirstStep) || isRegistration && (v.IsFirstStep || f.CollectsProfile)
}

// registrationLinks returns the links around a registration form.
func (v *view) registrationLinks() formLinks {
	links := formLinks{Providers: v.loginLinks().providerSignUps}
	if v.isNonDefaultJourney() {
		links.Question, links.Switch = v.Locale.HaveAccount, linkAction(v.Locale.SignIn, v.signInPageURL())
	}
	return links
}

// signInLinks returns the links to show on a sign-in form, such as "Forgot password", registration,
// passkey login and identity providers. asksPassword is true if the form has a password field.
func (v *view) signInLinks(asksPassword bool) formLinks {
	all := v.loginLinks()
	links := formLinks{Passkey: all.passkey, Providers: all.providers, Others: all.others}
	// An application may depend on the journey that it has requested, so only the default journey
	// offers passkey autofill, which would switch to another journey.
	links.Autofill = all.passkey.URL != "" && v.Form.Passkey == "" && !v.isNonDefaultJourney()
	if asksPassword {
		links.ForgotPassword = all.reset
	} else if all.reset.URL != "" {
		links.Others = append([]action{all.reset}, links.Others...)
	}
	switch {
	case v.isReauthentication():
	case all.register.URL != "":
		links.Question, links.Switch = v.Locale.NoAccount, all.register
	default: // there is no registration page that could show these buttons
		links.Others = append(links.Others, all.providerSignUps...)
	}
	return links
}

// isReauthentication reports whether the page asks a user who has an account to log in again.
func (v *view) isReauthentication() bool {
	return v.r.Query.Get("ForceAuth") == "true" || v.r.Query.Get("authIndexType") == "composite_advice"
}

// signInPageURL returns the URL that starts the login again. From a journey that the login page
// links to, it leads back to the realm's default journey.
func (v *view) signInPageURL() string {
	query := v.linkQuery()
	if v.isLinkedJourney() {
		for _, name := range [...]string{"service", "authIndexType", "authIndexValue"} {
			query.Del(name)
		}
	}
	return v.Base + "/XUI/" + querySuffix(query.Encode())
}

// linkQuery returns the query parameters that links to other journeys keep, such as the realm and
// the destination. It keeps ForceAuth, so that the user can re-authenticate with any journey.
func (v *view) linkQuery() url.Values {
	query := v.reusableQuery()
	query.Del(paramProvider)
	if v.r.Query.Get("ForceAuth") == "true" {
		query.Set("ForceAuth", "true")
	}
	if required := v.r.Query.Get(journey.ParameterRequireMFA); required != "" {
		query.Set(journey.ParameterRequireMFA, required)
	}
	return query
}

// loginLinks sorts the realm's links for the login page by purpose. The theme's URLs for password
// reset and registration take the places of the built-in journeys.
func (v *view) loginLinks() loginLinks {
	all := loginLinks{reset: linkAction(v.Locale.ForgotPassword, v.Theme.ForgotPasswordURL), register: linkAction(v.Locale.Register, v.Theme.RegistrationURL)}
	if v.r.Settings.SignIn.Blocks(journeyResetPassword) {
		all.reset = action{}
	}
	if v.r.Settings.SignIn.Blocks(journeyRegistration) {
		all.register = action{}
	}
	if v.links == nil {
		return all
	}
	query := v.linkQuery()
	for _, l := range v.links.Login {
		actions := v.journeyLinks(l, query, v.r.Settings.IdentityProviders)
		switch {
		case l.Tree == journeyProviderSignUp:
			all.providerSignUps = actions
		case strings.Contains(l.Text(v.Locale.Tag), providerPlaceholder), l.Tree == realm.JourneyEmailSignIn && l.Tree != v.currentJourney():
			all.providers = append(all.providers, actions...)
		case l.Tree == journeyParam(v.Theme.ForgotPasswordURL), l.Tree == journeyParam(v.Theme.RegistrationURL):
		case l.Tree == journeyResetPassword && all.reset.URL == "":
			all.reset = actions[0]
		case l.Tree == journeyRegistration && all.register.URL == "":
			all.register = actions[0]
		case l.StartsWithPasskey && all.passkey.URL == "":
			all.passkey = actions[0]
		case l.Tree != v.currentJourney():
			all.others = append(all.others, actions...)
		}
	}
	return all
}

// journeyLinks returns an action that opens the link's journey with the parameters in query. If the
// link's text contains {{provider}}, it returns one action for each enabled identity provider.
func (v *view) journeyLinks(l realm.TreeLink, query url.Values, providers realm.IdentityProviders) (actions []action) {
	query = maps.Clone(query)
	query.Del("authIndexType")
	query.Del("authIndexValue")
	query.Set("service", l.Tree)
	text := l.Text(v.Locale.Tag)
	if !strings.Contains(text, providerPlaceholder) {
		return []action{linkAction(text, v.Base+"/XUI/?"+query.Encode())}
	}
	for _, p := range providers {
		if query.Set(paramProvider, p.Name); !p.Disabled {
			actions = append(actions, linkAction(strings.ReplaceAll(text, providerPlaceholder, p.DisplayName()), v.Base+"/XUI/?"+query.Encode()))
		}
	}
	return actions
}

// journeyParam returns the journey name in the "service" parameter of the URL target, or "" if
// there is none.
func journeyParam(target string) string { return queryParam(target, "service") }

// queryParam returns the named query parameter of the URL target, or "" if the parameter is absent
// or the URL is invalid.
func queryParam(target, name string) string {
	u, err := url.Parse(target)
	if err != nil {
		return ""
	}
	return u.Query().Get(name)
}
