package realm

import (
	"maps"
	"slices"
)

// SignInMethod is a way to sign in, or to get an account or a password, that a realm can switch on or off.
type SignInMethod int

// The sign-in methods.
const (
	MethodPassword SignInMethod = iota
	MethodPasskey
	MethodAuthenticatorApp
	MethodEmailedCode
	MethodProviders
	MethodRegistration
	MethodPasswordReset

	methodCount
)

// MethodInfo describes a SignInMethod.
type MethodInfo struct {
	// Name is that of the method's setting in the group "signIn".
	Name, Title, Description string
	// Journey is the built-in journey whose link offers the method. The password has none.
	Journey    string
	NeedsEmail bool
}

// JourneyEmailSignIn is the built-in journey that signs a user in with an emailed code instead of a password.
const JourneyEmailSignIn = "EmailSignIn"

// SignInMethods describes all methods. Its index is the SignInMethod.
func SignInMethods() [methodCount]MethodInfo {
	return [...]MethodInfo{
		MethodPassword: {Name: "password", Title: "Password", Description: "Users sign in with their username or email address and a password."},
		MethodPasskey: {
			Name: "passkey", Title: "Passkey", Journey: "Passkey",
			Description: "Users add passkeys on the account page, and sign in with them.",
		},
		MethodAuthenticatorApp: {
			Name: "authenticatorApp", Title: "Authenticator app", Journey: "AddAuthenticatorApp",
			Description: "Users add an authenticator app (TOTP) as their second factor on the account page.",
		},
		MethodEmailedCode: {
			Name: "emailedCode", Title: "Emailed code", Journey: JourneyEmailSignIn, NeedsEmail: true,
			Description: "Users sign in with a one-time code from an email instead of a password.",
		},
		MethodProviders: {
			Name: "providers", Title: "Identity providers", Journey: "Provider",
			Description: "The login page has a button for each identity provider, and users link their accounts on the account page.",
		},
		MethodRegistration: {
			Name: "registration", Title: "Registration", Journey: "Registration", NeedsEmail: true,
			Description: "Anyone with an email address can create an account, also through an identity provider if those are enabled.",
		},
		MethodPasswordReset: {
			Name: "passwordReset", Title: "Password reset", Journey: "ResetPassword", NeedsEmail: true,
			Description: "Users choose a new password with a link from an email.",
		},
	}
}

// Switch is the state of a SignInMethod.
type Switch byte

// The states of a switch.
const (
	// ByJourneys leaves the method to the realm's stored journeys.
	ByJourneys Switch = iota
	// Enabled makes the server provide the method's built-in journeys, unless the realm stores journeys of those names.
	Enabled
	// Disabled makes all built-in journeys refuse the method, whether they are provided, stored or edited. Users
	// who have enrolled a second factor must still use it.
	Disabled
)

// SignIn holds a realm's switches. Its index is the SignInMethod.
type SignIn [methodCount]Switch

// methodJourney says how the switches affect a built-in journey. The server provides the journey if providedBy has
// methods and all are enabled. It blocks the journey if any method of either list is disabled.
type methodJourney struct {
	providedBy, alsoUses []SignInMethod
	sendsEmail           bool
}

var methodJourneys = map[string]methodJourney{ //nolint:gochecknoglobals // read-only lookup table
	"Passkey":              {providedBy: []SignInMethod{MethodPasskey}},
	"AddPasskey":           {providedBy: []SignInMethod{MethodPasskey}},
	"AddAuthenticatorApp":  {providedBy: []SignInMethod{MethodAuthenticatorApp}},
	JourneyEmailSignIn:     {providedBy: []SignInMethod{MethodEmailedCode}, sendsEmail: true},
	"Provider":             {providedBy: []SignInMethod{MethodProviders}},
	"AddProvider":          {providedBy: []SignInMethod{MethodProviders}},
	"ProviderRegistration": {providedBy: []SignInMethod{MethodProviders, MethodRegistration}},
	"Registration":         {providedBy: []SignInMethod{MethodRegistration}, alsoUses: []SignInMethod{MethodPassword}, sendsEmail: true},
	"ResetPassword":        {providedBy: []SignInMethod{MethodPasswordReset}, alsoUses: []SignInMethod{MethodPassword}, sendsEmail: true},
	"AuthenticatorApp":     {alsoUses: []SignInMethod{MethodPassword, MethodAuthenticatorApp}},
	"MailCode":             {alsoUses: []SignInMethod{MethodPassword, MethodEmailedCode}},
	"UpdatePassword":       {alsoUses: []SignInMethod{MethodPassword}},
}

// IsDisabled reports whether a method is switched off.
func (s SignIn) IsDisabled(m SignInMethod) bool { return s[m] == Disabled }

// Blocks reports whether the built-in journey of that name must not run.
func (s SignIn) Blocks(journey string) bool {
	if !slices.Contains(s[:], Disabled) {
		return false
	}
	j := methodJourneys[journey]
	return slices.ContainsFunc(j.providedBy, s.IsDisabled) || slices.ContainsFunc(j.alsoUses, s.IsDisabled)
}

// ProvidedJourneys returns the sorted names of the built-in journeys that the enabled methods need.
func (s SignIn) ProvidedJourneys(canSendEmail bool) []string {
	isNotEnabled := func(m SignInMethod) bool { return s[m] != Enabled }
	return slices.DeleteFunc(slices.Sorted(maps.Keys(methodJourneys)), func(name string) bool {
		j := methodJourneys[name]
		return len(j.providedBy) == 0 || slices.ContainsFunc(j.providedBy, isNotEnabled) || s.Blocks(name) || j.sendsEmail && !canSendEmail
	})
}
