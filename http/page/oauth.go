package page

import (
	"cmp"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"time"

	"sojourn/actors/node"
	"sojourn/http/api"
	"sojourn/internal/language"
	"sojourn/internal/realm"
)

// What people see between an application that asks for them and its answer. Whoever serves the
// application decides what is shown, and reads what comes back.

// wish is what an application asks somebody for.
type wish struct {
	About string   // the application
	Gets  []string // what the scopes mean
	Host  string   // where the answer goes, empty for a program on the same device
}

// Consent asks whether a client may have scopes. Each answer is a form that is posted to the
// request's own address, with the realm alone as its query: fields, and decision=allow or
// decision=deny.
func (p *Pages) Consent(r *api.Request, c *realm.Client, scopes []string, fields url.Values) {
	v := p.view(r)
	v.Who = p.who(v).Username
	v.Title = language.Interpolate(v.Say.AsksAccess, "name", isolated(v.application(c)))
	v.Wish = &wish{About: v.localised(c.Description, "")}
	for _, scope := range scopes {
		if text := v.scope(scope); text != "" {
			v.Wish.Gets = append(v.Wish.Gets, text)
		}
	}
	if back, err := url.Parse(fields.Get("redirect_uri")); err == nil && (back.Scheme == "https" || back.Scheme == "http") {
		v.Wish.Host = back.Hostname()
	}
	again := r.HTTP.URL.EscapedPath() + question(asked(r, fields).Encode())
	v.Other = v.Base + "/XUI/logout?" + url.Values{"realm": {string(r.Realm)}, "goto": {again}}.Encode()
	to := r.HTTP.URL.EscapedPath()
	if in := r.Query.Get("realm"); in != "" {
		to += question(url.Values{"realm": {in}}.Encode())
	}
	for _, answer := range [...]struct{ text, decision string }{{v.Say.Allow, "allow"}, {v.Say.Deny, "deny"}} {
		sent := flat(fields)
		sent["decision"] = answer.decision
		delete(sent, "realm")
		v.Next = append(v.Next, step{Text: answer.text, URL: to, Post: true, Fields: sent})
	}
	v.leadsAway()
	v.write(http.StatusOK, "consent")
}

// Fault tells that an application has sent its user in a way that cannot be. why is for those who
// have made it, in English.
func (p *Pages) Fault(r *api.Request, why string) {
	v := p.view(r)
	v.Title = v.Say.SignIn
	v.Alert = &alert{Notice: v.Say.BadApplication, Bad: true, Why: why, ID: r.TransactionID()}
	v.write(http.StatusBadRequest, "notice")
}

// Busy says that nothing is known now, or that the server is at fault. fields are the parameters
// of the request, which can be made again.
func (p *Pages) Busy(r *api.Request, err error, fields url.Values) {
	v := p.view(r)
	v.leadsAway()
	again := step{Text: v.Say.TryAgain, URL: r.HTTP.URL.EscapedPath(), Get: true, Fields: flat(asked(r, fields))}
	if e, _ := r.ToAPIError(err); e.Status == http.StatusServiceUnavailable {
		v.later("", again)
		return
	}
	r.Logger().Error("cannot process an OAuth request from a browser", "err", err)
	v.notice(http.StatusInternalServerError, bad(v.Say.Broken), again)
}

// answerPause is how soon the next answer to an application may go by itself: one that cannot take
// its answers asks again at once, for ever.
const answerPause = 30 * time.Second

// Post has the browser post fields to an address of a client's: by itself where there is script.
func (p *Pages) Post(r *api.Request, to string, fields url.Values) {
	v := p.view(r)
	if v.refusePostToSelf(to) {
		return
	}
	v.Title, v.Sub = v.Say.SignedInAs, v.Say.OnYourWay
	if fields.Has("error") {
		v.Title, v.Sub = v.Say.Moment, ""
	}
	v.Next = []step{{Text: v.Say.Continue, URL: to, Post: true, Fields: flat(fields)}}
	v.Pause = answerPause.Milliseconds()
	v.leadsAway()
	v.write(http.StatusOK, "press")
}

// leadsAway lets a form lead to another site: browsers hold what follows it to form-action as
// well, and an application may send its user on to anywhere.
func (v *view) leadsAway() { v.policy = strings.Replace(v.policy, "form-action 'self'; ", "", 1) }

// asking is what people call the application that they sign in for, empty where they do not, or
// where it does not get its answers at the address that it names.
func (p *Pages) asking(v *view) string {
	to := v.r.Query.Get("goto")
	if !realm.IsAuthorizeURL(to) {
		return ""
	}
	_, raw, _ := strings.Cut(to, "?")
	query, err := url.ParseQuery(raw)
	if err != nil {
		return ""
	}
	c, err := p.Client(v.r.Context(), v.r.Realm, query.Get("client_id"))
	if err != nil || !c.AllowsRedirectURI(query.Get("redirect_uri")) {
		return ""
	}
	return isolated(v.application(c))
}

// application is what people call a client.
func (v *view) application(c *realm.Client) string { return v.localised(c.Name, c.ID) }

// isolated keeps the direction in which a name is written from what stands around it.
func isolated(name string) string { return "\u2068" + name + "\u2069" }

// scope is what a scope means to people. It is empty for one that its provider does not show.
func (v *view) scope(name string) string {
	if own := v.r.Settings.Provider.Scopes[name]; len(own) > 0 {
		return v.localised(own, "")
	}
	return cmp.Or(v.Say.Scopes[name], name)
}

// localised is one of texts by locale, in the language of the page where there is one.
func (v *view) localised(texts map[string]string, otherwise string) string {
	return cmp.Or(node.Localize(texts, []string{v.Say.Tag}, ""), otherwise)
}

// asked are the parameters that ask the same again, without those of an answer to Consent.
func asked(r *api.Request, fields url.Values) url.Values {
	all := maps.Clone(fields)
	all.Del("csrf")
	all.Del("decision")
	if in := r.Query.Get("realm"); in != "" {
		all.Set("realm", in)
	}
	return all
}

// flat are fields that are there once each.
func flat(fields url.Values) map[string]string {
	all := make(map[string]string, len(fields)+1)
	for name := range fields {
		all[name] = fields.Get(name)
	}
	return all
}
