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
)

// owner is what the API tells people of themselves.
type owner struct {
	attributes map[string][]string
	noPassword bool
}

// UnmarshalJSON leaves out attributes that are no lists of texts.
func (o *owner) UnmarshalJSON(raw []byte) error {
	var all map[string]json.RawMessage
	if err := json.Unmarshal(raw, &all); err != nil {
		return err
	}
	*o = owner{attributes: map[string][]string{}, noPassword: all["_noPassword"] != nil}
	for name, value := range all {
		var texts []string
		if json.Unmarshal(value, &texts) == nil {
			o.attributes[name] = texts
		}
	}
	return nil
}

func (o *owner) text(name string) string { return strings.Join(o.attributes[name], ", ") }

// fullName is what somebody is called.
func (o *owner) fullName() string {
	if name := strings.TrimSpace(o.text("givenName") + " " + o.text("sn")); name != "" {
		return name
	}
	return o.text("cn")
}

// about is the profile of who is signed in: none for somebody who has none.
func (p *Pages) about(v *view, who wire.SessionInfo) (all owner, ok bool) {
	ok = p.known(v, who, "", nil, &all)
	return all, ok
}

// entry is an attribute of a profile as people see it.
type entry struct{ name, prompt, complete string }

// profileEntries are those that pages know how to ask for, in order. A realm says which of them their
// owners may change.
var profileEntries = []entry{ //nolint:gochecknoglobals // a list
	{"givenName", "First Name", "given-name"},
	{"sn", "Last Name", "family-name"},
	{"mail", "Email Address", "email"},
	{"telephoneNumber", "Telephone Number", "tel"},
	{"postalAddress", "Address 1", "street-address"},
	{"postalCode", "Postal Code", "postal-code"},
	{"city", "City", "address-level2"},
	{"country", "Country", "country-name"},
}

// profile changes what is known of the visitor.
func (p *Pages) profile(v *view) {
	who, fields, ok := p.visit(v)
	if !ok {
		return
	}
	about, ok := p.about(v, who)
	if !ok {
		return
	}
	var a *alert
	if fields != nil {
		changes := map[string][]string{}
		for _, e := range profileEntries {
			if text := fields.Get(e.name); fields.Has(e.name) && text != about.text(e.name) {
				changes[e.name] = slices.DeleteFunc([]string{text}, func(text string) bool { return text == "" })
			}
		}
		out := p.own(v, who, http.MethodPut, "", nil, changes)
		if out == nil {
			return
		}
		if out.Status == http.StatusOK {
			v.changed()
			return
		}
		a = bad(v.Say.NotSaved)
	}
	var shown []form.Field
	for _, e := range profileEntries {
		if !v.r.Settings.Account.AllowsEdit(e.name) {
			continue
		}
		value := about.text(e.name)
		if fields.Has(e.name) {
			value = fields.Get(e.name)
		}
		shown = append(shown, form.Field{As: "text", ID: e.name, Name: e.name, Label: v.Say.TranslatePrompt(e.prompt), Complete: e.complete, Value: value})
	}
	v.entries(who, v.Say.FullName, v.Say.Save, a, shown...)
}

// password gives who knows the old one another.
func (p *Pages) password(v *view) {
	who, fields, ok := p.visit(v)
	if !ok {
		return
	}
	var a *alert
	switch {
	case fields == nil:
	case fields.Get("repeat") != fields.Get("new"):
		a = bad(v.Say.NotSaved)
	default:
		out := p.own(v, who, http.MethodPost, "", url.Values{"_action": {"changePassword"}}, map[string]string{
			"currentpassword": fields.Get("old"), "userpassword": fields.Get("new"),
		})
		switch {
		case out == nil:
			return
		case out.Status == http.StatusOK:
			v.changed()
			return
		case out.Header().Get(wire.ReasonHeader) == string(node.AccountLocked):
			a = bad(v.locked())
		case out.Status == http.StatusForbidden:
			a = bad(v.Say.WrongPassword)
		default:
			a = bad(v.Say.UnfitPassword)
		}
	}
	rules := v.r.Settings.Passwords
	chosen := form.Field{As: "secret", ID: "new", Name: "new", Label: v.Say.TranslatePrompt("New Password"), Complete: "new-password", Required: true, Min: rules.MinLength}
	if rules.MinLength > 0 {
		chosen.Rules = append(chosen.Rules, v.Say.DescribeRule("MIN_LENGTH", map[string]any{"minLength": float64(rules.MinLength)}))
	}
	if rules.RejectCommon {
		chosen.Rules = append(chosen.Rules, v.Say.DescribeRule("COMMON_PASSWORD", nil))
	}
	v.entries(who, v.Say.TranslatePrompt("Password"), v.Say.Save, a,
		form.Field{As: "secret", ID: "old", Name: "old", Label: v.Say.TranslatePrompt("Old Password"), Complete: "current-password", Required: true, Focus: true},
		chosen,
		form.Field{As: "secret", ID: "repeat", Name: "repeat", Label: v.Say.Repeat, Complete: "new-password", Required: true, Repeats: "new"},
	)
}

// removeAccount deletes the account of who is signed in, who types the own name to say so.
func (p *Pages) removeAccount(v *view) {
	who, fields, ok := p.visit(v)
	if !ok || fields == nil && v.askAgain(who) {
		return
	}
	var a *alert
	switch {
	case fields == nil:
	case fields.Get("name") != who.Username:
		a = bad(v.Say.WrongEntry)
	default:
		out := p.own(v, who, http.MethodDelete, "", nil, nil)
		switch {
		case out == nil:
			return
		case out.Status == http.StatusOK:
			p.endSession(v)
			v.Title = v.Say.DeleteAccount
			v.notice(http.StatusOK, good(v.Say.Deleted))
			return
		}
		a = bad(v.Say.NotSaved)
	}
	v.Sub = v.Say.DeleteAbout
	v.entries(who, v.Say.DeleteAccount, v.Say.DeleteAccount, a, form.Field{
		As: "text", ID: "name", Name: "name", Label: v.Say.TranslatePrompt("User Name"), Complete: "off", Exact: true, Required: true,
	})
}
