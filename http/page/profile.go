package page

import (
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"sojourn/actors/node"
	"sojourn/http/page/form"
	"sojourn/http/wire"
	"sojourn/internal/language"
	"sojourn/internal/realm"
)

// userProfile is the signed-in user's own profile, as the API returns it.
type userProfile struct {
	attributes map[string][]string
	noPassword bool // the user has no password that Sojourn can change
}

// UnmarshalJSON decodes a user from the API and skips all values that are not lists of strings.
func (u *userProfile) UnmarshalJSON(raw []byte) error {
	var all map[string]json.RawMessage
	if err := json.Unmarshal(raw, &all); err != nil {
		return err
	}
	*u = userProfile{attributes: map[string][]string{}, noPassword: all["_noPassword"] != nil || all["_passwordReadOnly"] != nil}
	for name, value := range all {
		var values []string
		if json.Unmarshal(value, &values) == nil {
			u.attributes[name] = values
		}
	}
	return nil
}

func (u *userProfile) attribute(name string) string { return strings.Join(u.attributes[name], ", ") }

// fullName returns the user's given name and surname, or the cn attribute if both are empty.
func (u *userProfile) fullName() string {
	if name := strings.TrimSpace(u.attribute("givenName") + " " + u.attribute("sn")); name != "" {
		return name
	}
	return u.attribute("cn")
}

// fetchProfile fetches the signed-in user's profile, which is empty if the user has none. If ok is
// false, an error page or a redirect has already been written.
func (p *Pages) fetchProfile(v *view, user wire.SessionInfo) (profile userProfile, ok bool) {
	ok = p.getUserResource(v, user, "", nil, &profile)
	return profile, ok
}

// profileField describes the form field for one profile attribute.
type profileField struct{ name, prompt, autocomplete string }

// profileFields lists the attributes that the profile page can edit, in display order. The realm's
// settings determine which of them users may change.
var profileFields = []profileField{ //nolint:gochecknoglobals // a constant list
	{"givenName", "First Name", "given-name"},
	{"sn", "Last Name", "family-name"},
	{"mail", "Email Address", "email"},
	{"telephoneNumber", "Telephone Number", "tel"},
	{"postalAddress", "Address 1", "street-address"},
	{"postalCode", "Postal Code", "postal-code"},
	{"city", "City", "address-level2"},
	{"country", "Country", "country-name"},
}

// serveProfile serves the form in which users edit their own profile attributes, and saves the
// changes on POST.
func (p *Pages) serveProfile(v *view) {
	user, fields, ok := p.requireSessionAndForm(v)
	if !ok {
		return
	}
	profile, ok := p.fetchProfile(v, user)
	if !ok {
		return
	}
	var msg *alert
	if fields != nil {
		changes := map[string][]string{}
		for _, field := range profileFields {
			if value := fields.Get(field.name); fields.Has(field.name) && value != profile.attribute(field.name) {
				changes[field.name] = slices.DeleteFunc([]string{value}, func(value string) bool { return value == "" })
			}
		}
		resp := p.callUserAPI(v, user, http.MethodPut, "", nil, changes)
		if resp == nil {
			return
		}
		if resp.Status == http.StatusOK {
			v.redirectSaved()
			return
		}
		msg = errorAlert(v.Locale.NotSaved)
	}
	var formFields []form.Field
	for _, field := range profileFields {
		if !v.r.Settings.Account.AllowsEdit(field.name) {
			continue
		}
		value := profile.attribute(field.name)
		if fields.Has(field.name) {
			value = fields.Get(field.name)
		}
		formFields = append(formFields, form.Field{Widget: "text", ID: field.name, Name: field.name, Label: v.Locale.TranslatePrompt(field.prompt), Autocomplete: field.autocomplete, Value: value})
	}
	v.renderAccountForm(user, v.Locale.Profile, v.Locale.Save, msg, formFields...)
}

// serveChangePassword serves the form in which users change their password. It requires the current
// password.
func (p *Pages) serveChangePassword(v *view) {
	user, fields, ok := p.requireSessionAndForm(v)
	if !ok {
		return
	}
	var msg *alert
	switch {
	case v.r.Settings.SignIn.IsDisabled(realm.MethodPassword):
		v.redirect(v.Base + accountPath)
		return
	case fields == nil:
	case fields.Get("repeat") != fields.Get("new"):
		msg = errorAlert(language.Notice{Summary: v.Locale.PasswordsDiffer})
	default:
		resp := p.callUserAPI(v, user, http.MethodPost, "", url.Values{"_action": {"changePassword"}}, map[string]string{
			"currentpassword": fields.Get("old"), "userpassword": fields.Get("new"),
		})
		switch {
		case resp == nil:
			return
		case resp.Status == http.StatusOK:
			v.redirect(v.Base + accountPath + "?" + paramSaved + "=" + savedPassword)
			return
		case resp.Header().Get(wire.ReasonHeader) == string(node.AccountLocked):
			msg = errorAlert(v.lockoutNotice())
		case resp.Header().Get(wire.ReasonHeader) == string(node.PasswordManaged):
			msg = errorAlert(v.Locale.PasswordManaged)
		case resp.Header().Get(wire.ReasonHeader) == string(node.PasswordRejected): // the message names the LDAP directory's rule
			message, _ := wire.Member(resp.Body.Bytes(), "message")
			msg = errorAlert(language.Notice{Summary: v.Locale.PasswordRejected.Summary, Advice: v.Locale.TranslatePrompt(message)})
		case resp.Status == http.StatusForbidden:
			msg = errorAlert(v.Locale.WrongPassword)
		default:
			msg = errorAlert(v.Locale.PasswordRejected)
		}
	}
	rules := v.r.Settings.Passwords
	newPassword := form.Field{Widget: "secret", ID: "new", Name: "new", Label: v.Locale.TranslatePrompt("New Password"), Autocomplete: "new-password", Required: true, Min: rules.MinLength}
	if rules.MinLength > 0 {
		newPassword.Rules = append(newPassword.Rules, v.Locale.DescribeRule("MIN_LENGTH", map[string]any{"minLength": float64(rules.MinLength)}))
	}
	if rules.RejectCommon {
		newPassword.Rules = append(newPassword.Rules, v.Locale.DescribeRule("COMMON_PASSWORD", nil))
	}
	v.renderAccountForm(user, v.Locale.ChangePassword, v.Locale.Save, msg,
		form.Field{Widget: "secret", ID: "old", Name: "old", Label: v.Locale.TranslatePrompt("Old Password"), Autocomplete: "current-password", Required: true, Focus: true},
		newPassword,
		form.Field{Widget: "secret", ID: "repeat", Name: "repeat", Label: v.Locale.RepeatPassword, Autocomplete: "new-password", Required: true, ConfirmsID: "new"},
	)
}

// serveDeleteAccount serves the page on which users delete their own account. They confirm by
// typing their username.
func (p *Pages) serveDeleteAccount(v *view) {
	user, fields, ok := p.requireSessionAndForm(v)
	if !ok || fields == nil && v.redirectIfLoginStale(user) {
		return
	}
	var msg *alert
	switch {
	case fields == nil:
	case fields.Get("name") != user.Username:
		msg = errorAlert(v.Locale.WrongEntry)
	default:
		resp := p.callUserAPI(v, user, http.MethodDelete, "", nil, nil)
		switch {
		case resp == nil:
			return
		case resp.Status == http.StatusOK:
			p.endCurrentSession(v)
			v.Title = v.Locale.DeleteAccount
			v.renderNotice(http.StatusOK, infoAlert(v.Locale.Deleted))
			return
		}
		msg = errorAlert(v.Locale.NotSaved)
	}
	v.Subtitle = v.Locale.DeleteAccountHelp
	v.renderAccountForm(user, v.Locale.DeleteAccount, v.Locale.DeleteAccount, msg, form.Field{
		Widget: "text", ID: "name", Name: "name", Label: v.Locale.TranslatePrompt("Username"), Autocomplete: "off", Verbatim: true, Required: true,
	})
}
