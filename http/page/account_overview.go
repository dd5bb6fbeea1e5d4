package page

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"

	"sojourn/http/wire"
	"sojourn/internal/language"
	"sojourn/internal/realm"
)

// accountDevices holds the account page's rows for the user's devices, by section.
type accountDevices struct {
	passkeys, twoStep, remembered []row
	justAdded                     bool // the user has just added an authenticator
}

// renderAccount renders the account page, with each action in the section that it belongs to.
func (p *Pages) renderAccount(v *view, user wire.SessionInfo) {
	profile, ok := p.fetchProfile(v, user)
	if !ok {
		return
	}
	profile.noPassword = profile.noPassword || v.r.Settings.SignIn.IsDisabled(realm.MethodPassword)
	devices, ok := p.deviceRows(v, user)
	if !ok {
		return
	}
	applications, ok := p.applicationRows(v, user)
	if !ok {
		return
	}
	linked, unlinked, ok := p.linkedProviderRows(v, user)
	if !ok {
		return
	}
	journeys := p.accountJourneys(v, unlinked)
	providers := section{Title: v.Locale.LinkedAccounts, Rows: linked, Additions: journeys[savedProvider]}
	switch {
	case len(linked) == 1 && profile.noPassword && len(devices.passkeys) == 0:
		linked[0].Action, providers.Description = action{}, v.Locale.OnlyWayIn
	case len(linked) > 0:
		providers.Description = v.Locale.UnlinkHelp
	}
	v.Sections = slices.DeleteFunc([]section{
		v.profileSection(profile, journeys[savedEmail]),
		v.securitySection(profile),
		{Title: v.Locale.Passkeys, Rows: devices.passkeys, Additions: journeys[savedPasskey]},
		{Title: v.Locale.TwoStep, Rows: devices.twoStep, Additions: journeys[savedTwoStep]},
		providers,
		{Title: v.Locale.RememberedDevices, Rows: devices.remembered},
		{Title: v.Locale.Applications, Rows: applications},
	}, func(s section) bool { return len(s.Rows) == 0 && len(s.Additions) == 0 })
	v.confirmChange(devices.justAdded)
	v.Actions = append(v.Actions, journeys[""]...)
	v.Actions = append(v.Actions, v.consoleActions()...)
	v.Actions = append(v.Actions, v.signOutAction())
	if v.r.Settings.Account.Deletable {
		v.Actions = append(v.Actions, action{Text: v.Locale.DeleteAccount, URL: v.Base + accountPath + "/delete", Destructive: true})
	}
	v.Title, v.Username = v.Locale.Account, user.Username
	v.render(http.StatusOK, "sections")
}

// profileSection returns the section with the user's name and email address. changeEmail holds the
// link to the journey that changes the address, if the realm has one.
func (v *view) profileSection(profile userProfile, changeEmail []action) section {
	email := row{Label: v.Locale.TranslatePrompt("Email Address"), Details: []rowDetail{{Text: profile.attribute("mail")}}}
	if len(changeEmail) > 0 {
		email.Action = action{Text: v.Locale.Change, FullText: changeEmail[0].Text, URL: changeEmail[0].URL}
	}
	return section{Title: v.Locale.Profile, Rows: []row{
		{Label: v.Locale.FullName, Details: []rowDetail{{Text: profile.fullName()}}, Action: linkAction(v.Locale.Change, v.Base+accountPath+"/profile")},
		email,
	}}
}

// securitySection returns the section with the user's password, if there is one, and sessions.
func (v *view) securitySection(profile userProfile) section {
	s := section{Title: v.Locale.SignInMethods}
	if !profile.noPassword {
		s.Rows = []row{{Label: v.Locale.TranslatePrompt("Password"), Action: linkAction(v.Locale.Change, v.Base+accountPath+"/password")}}
	}
	s.Rows = append(s.Rows, row{Label: v.Locale.Sessions, Action: linkAction(v.Locale.Show, v.Base+"/XUI/sessions")})
	return s
}

// deviceRows returns the rows for the user's devices. If ok is false, an error page or a redirect
// has already been written.
func (p *Pages) deviceRows(v *view, user wire.SessionInfo) (all accountDevices, ok bool) {
	for _, kind := range wire.DeviceKinds() {
		devices, ok := p.listDevices(v, user, kind)
		if !ok {
			return all, false
		}
		rows := &all.twoStep
		switch kind {
		case wire.Passkey:
			rows = &all.passkeys
		case wire.RememberedDevice:
			rows = &all.remembered
		case wire.AuthenticatorApp, wire.PushPhone, wire.BoundApp:
		}
		for _, d := range devices {
			all.justAdded = all.justAdded || isNewAuthenticator(kind, d, v.r.Now)
			manage := linkAction(v.Locale.Manage, v.Base+accountPath+"/device?"+url.Values{paramKind: {string(kind)}, paramID: {d.ID}}.Encode())
			*rows = append(*rows, row{Label: v.deviceName(kind, d), Details: v.deviceDetails(kind, d), Action: manage})
		}
	}
	return all, true
}

// accountJourneys returns the links to the realm's self-service journeys. The map's key identifies the
// change that a journey makes, and is a value for the query parameter paramSaved. Journeys that are not
// built in have the key "". Each journey returns to the account page, which then confirms the change.
func (p *Pages) accountJourneys(v *view, unlinked realm.IdentityProviders) map[string][]action {
	links := p.TreeLinks(v.r.Context(), v.r.Realm)
	if links == nil {
		return nil
	}
	changes := map[string]string{
		"UpdateMail": savedEmail, "AddPasskey": savedPasskey, "AddAuthenticatorApp": savedTwoStep, "AddPhone": savedTwoStep, "AddProvider": savedProvider,
	}
	journeys := map[string][]action{}
	for _, l := range links.Account {
		change := changes[l.Tree]
		query := url.Values{"realm": {string(v.r.Realm)}, "goto": {v.Base + accountPath + "?" + paramSaved + "=" + cmp.Or(change, "1")}}
		journeys[change] = append(journeys[change], v.journeyLinks(l, query, unlinked)...)
	}
	return journeys
}

// confirmChange adds the message for the change that the URL names. After an authenticator was
// added or removed, it also offers to end the user's other sessions.
func (v *view) confirmChange(justAdded bool) {
	saved := v.r.Query.Get(paramSaved)
	if saved == savedRemoval || justAdded && (saved == "" || saved == savedPasskey || saved == savedTwoStep) {
		v.Sections = slices.Insert(v.Sections, 0, section{Text: v.Locale.EndOtherSessionsHelp, Action: v.endOthersButton()})
	}
	if saved == "" {
		return
	}
	message := map[string]string{
		savedPassword: v.Locale.PasswordChanged, savedEmail: v.Locale.EmailChanged, savedPasskey: v.Locale.PasskeyAdded,
		savedTwoStep: v.Locale.AppAdded, savedProvider: v.Locale.ProviderLinked,
	}[saved]
	v.Alert = &alert{Notice: v.Locale.Saved, IsSuccess: true}
	if message != "" {
		v.Alert.Notice = language.Notice{Summary: message}
	}
	v.DisplayURL = v.Base + accountPath // drop the parameter from the address bar, so that a reload does not confirm again
}
