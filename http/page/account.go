package page

import (
	"encoding/json"
	"net/http"
	"net/url"
	"slices"

	"sojourn/actors/journey"
	"sojourn/http/api"
	"sojourn/http/page/form"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// accountPath is where people look after their own account. What they change there goes by the
// same API that applications use.
const accountPath = "/XUI/account"

// paramSaved marks the address after a change. Its value is savedRemoval if an authenticator was removed.
const (
	paramSaved   = "saved"
	savedRemoval = "removed"
)

// signedIn is who is signed in, and has the page be one of that user's realm. Whoever is not
// signed in is sent to do that, and comes back.
func (p *Pages) signedIn(v *view) (wire.SessionInfo, bool) {
	info, status := p.session(v)
	switch {
	case info.Username != "":
		if own := realm.Name(info.Realm); own != v.r.Realm {
			settings, err := v.r.RealmSettings(own)
			if err != nil {
				p.outage(v, err)
				return info, false
			}
			v.r.Realm, v.r.Settings = own, settings
			*v = *p.view(v.r)
		}
		return info, true
	case status == http.StatusServiceUnavailable:
		p.busy(v, "")
	default:
		v.redirect(v.signIn(string(v.r.Realm), false))
	}
	return info, false
}

// visit is who is signed in, and the form that has come, nil for none. It is false when the
// visitor has been answered.
func (p *Pages) visit(v *view) (who wire.SessionInfo, fields url.Values, ok bool) {
	if who, ok = p.signedIn(v); !ok || v.r.HTTP.Method != http.MethodPost {
		return who, nil, ok
	}
	fields, err := p.fields(v)
	if err != nil {
		v.notice(http.StatusBadRequest, bad(v.Say.NoPage), link(v.Say.Account, v.Base+accountPath))
		return who, nil, false
	}
	return who, fields, true
}

// signIn is where to sign in to come back to this page: with again also for who is signed in.
func (v *view) signIn(realm string, again bool) string {
	query := v.r.HTTP.URL.Query()
	for name := range query {
		if name != paramKind && name != paramID {
			query.Del(name)
		}
	}
	query = url.Values{"goto": {v.r.HTTP.URL.Path + question(query.Encode())}, "realm": {realm}}
	if again {
		query.Set("ForceAuth", "true")
		query.Set(journey.ParameterRequireMFA, journey.RequireEnrolled)
	}
	return v.Base + "/XUI/?" + query.Encode()
}

// own asks the API about the account of who is signed in, or has it changed. It is nil when it
// has answered the visitor: nothing is known now, or a login of the last minutes is needed.
func (p *Pages) own(v *view, who wire.SessionInfo, method, path string, query url.Values, body any) *api.InternalResponse {
	var raw []byte
	if body != nil {
		var err error
		if raw, err = json.Marshal(body); err != nil {
			panic(err) // texts
		}
	}
	if query == nil {
		query = url.Values{}
	}
	query.Set("realm", who.Realm)
	out := p.ask(v, method, "users/"+url.PathEscape(who.Username)+path, query.Encode(), version, raw)
	switch {
	case out.Status >= http.StatusInternalServerError:
		p.busy(v, out.Header().Get("Retry-After"))
		return nil
	case out.Status == http.StatusUnauthorized:
		v.redirect(v.signIn(who.Realm, false))
		return nil
	case out.Status == http.StatusForbidden && tooOld(out):
		v.redirect(v.signIn(who.Realm, true))
		return nil
	}
	return out
}

// known reads what the API tells of the account into what into points at, which stays as it is
// where nothing is there. It is false when the visitor has been answered.
func (p *Pages) known(v *view, who wire.SessionInfo, path string, query url.Values, into any) bool {
	out := p.own(v, who, http.MethodGet, path, query, nil)
	if out != nil && out.Status == http.StatusOK {
		_ = json.Unmarshal(out.Body.Bytes(), into) // then it is not there
	}
	return out != nil
}

// account shows what is known of who is signed in, and leads to where it is changed. Its own form
// revokes an application's access, unlinks an identity provider, or ends the user's other sessions.
func (p *Pages) account(v *view) {
	who, fields, ok := p.visit(v)
	if !ok {
		return
	}
	if fields != nil {
		if !fields.Has(fieldOthers) {
			p.takeBack(v, who, fields)
		} else if p.endOtherSessions(v, who) {
			v.changed()
		}
		return
	}
	about, ok := p.about(v, who)
	if !ok {
		return
	}
	at := v.Base + accountPath
	v.Sections = []section{
		{Rows: []row{
			{What: v.Say.FullName, Facts: []fact{{Text: about.fullName()}}, Do: link(v.Say.Change, at+"/profile")},
			{What: v.Say.TranslatePrompt("Email Address"), Facts: []fact{{Text: about.text("mail")}}},
		}},
		{Title: v.Say.HowYouSignIn},
		{Title: v.Say.Remembered},
	}
	if !about.noPassword {
		v.Sections[1].Rows = []row{{What: v.Say.TranslatePrompt("Password"), Do: link(v.Say.Change, at+"/password")}}
	}
	saved, justAdded := v.r.Query.Get(paramSaved), false
	for _, kind := range wire.DeviceKinds() {
		devices, ok := p.devices(v, who, kind)
		if !ok {
			return
		}
		in := &v.Sections[1]
		if kind == wire.RememberedDevice {
			in = &v.Sections[2]
		}
		for _, d := range devices {
			justAdded = justAdded || isNewAuthenticator(kind, d, v.r.Now)
			manage := link(v.Say.Change, at+"/device?"+url.Values{paramKind: {string(kind)}, paramID: {d.ID}}.Encode())
			in.Rows = append(in.Rows, row{What: v.called(kind, d), Facts: v.facts(kind, d), Do: manage})
		}
	}
	applications, ok := p.applications(v, who)
	if !ok {
		return
	}
	linked, others, ok := p.providers(v, who)
	if !ok {
		return
	}
	v.Sections = slices.Insert(v.Sections, 2, section{Title: v.Say.Linked, Rows: linked, About: v.Say.RemoveAbout})
	v.Sections = append(v.Sections, section{Title: v.Say.Applications, Rows: applications})
	v.Sections[1].Rows = append(v.Sections[1].Rows, row{What: v.Say.Sessions, Do: link(v.Say.Show, v.Base+"/XUI/sessions")})
	v.Sections = slices.DeleteFunc(v.Sections, func(s section) bool { return len(s.Rows) == 0 })
	if saved == savedRemoval || saved == "" && justAdded {
		v.Sections = slices.Insert(v.Sections, 0, section{Text: v.Say.EndOthersAbout, Do: v.endOthersButton()})
	}
	if saved != "" {
		v.Alert, v.Address = good(v.Say.Saved), at // once
	}
	if links := p.TreeLinks(v.r.Context(), v.r.Realm); links != nil {
		v.Next = v.to(links.Account, url.Values{"realm": {who.Realm}, "goto": {at}}, others)
	}
	if v.r.Settings.Account.Deletable {
		v.Next = append(v.Next, link(v.Say.DeleteAccount, at+"/delete"))
	}
	v.Next = append(v.Next, step{Text: v.Say.SignOut, URL: v.Base + "/XUI/logout", Post: true})
	v.Title, v.Who = v.Say.Account, who.Username
	v.write(http.StatusOK, "sections")
}

// takeBack ends what an application has of a user, or the link to a provider. What is not there any more is as well.
func (p *Pages) takeBack(v *view, who wire.SessionInfo, fields url.Values) {
	from, name := "/oauth2/applications/", fields.Get(fieldApplication)
	if fields.Has(paramProvider) {
		from, name = "/providers/", fields.Get(paramProvider)
	}
	out := p.own(v, who, http.MethodDelete, from+url.PathEscape(name), nil, nil)
	switch {
	case out == nil:
	case name != "" && (out.Status == http.StatusOK || out.Status == http.StatusNotFound):
		v.changed()
	default:
		v.notice(http.StatusBadRequest, bad(v.Say.NotSaved), link(v.Say.Account, v.Base+accountPath))
	}
}

// entries shows a form of the account's, and what is wrong with what was sent.
func (v *view) entries(who wire.SessionInfo, title, submit string, a *alert, fields ...form.Field) {
	v.Title, v.Who, v.Alert = title, who.Username, a
	v.Form = &form.Form{Fields: fields, Submit: submit}
	v.Next = append(v.Next, link(v.Say.Account, v.Base+accountPath))
	v.write(http.StatusOK, "entries")
}

// changed leads back to the account.
func (v *view) changed() { v.redirect(v.Base + accountPath + "?" + paramSaved + "=1") }

// askAgain asks for a login before what matters, when the last one is too long ago for that. It
// reports whether it has.
func (v *view) askAgain(who wire.SessionInfo) bool {
	x, err := v.r.CallerSession()
	if err != nil || !v.r.Settings.Account.NeedsReauth(x.AuthTime(), v.r.Now) {
		return false
	}
	v.redirect(v.signIn(who.Realm, true))
	return true
}

// tooOld reports whether the API refuses a change because the visitor's last login is too long ago.
func tooOld(out *api.InternalResponse) bool {
	var refused struct {
		Detail struct {
			Fresh bool `json:"freshLogin"`
		} `json:"detail"`
	}
	return json.Unmarshal(out.Body.Bytes(), &refused) == nil && refused.Detail.Fresh
}
