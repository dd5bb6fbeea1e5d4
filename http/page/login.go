package page

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"
	"strings"

	"sojourn/actors/node"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/page/form"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// login is the page to log in at: it begins a journey, or goes on with one.
func (p *Pages) login(v *view) {
	if v.r.HTTP.Method == http.MethodPost {
		fields, err := p.fields(v)
		if err != nil {
			v.notice(http.StatusBadRequest, bad(v.Say.NoPage), v.startAgain())
			return
		}
		answers, err := form.Read(fields)
		if err != nil {
			v.notice(http.StatusBadRequest, bad(v.Say.NoPage), v.startAgain())
			return
		}
		if answers.Differ {
			if again, err := p.opened(fields.Get(fieldStep), v.r.Now); err == nil {
				if asked, err := wire.DecodeReply(again); err == nil && asked.Step != nil {
					for i, c := range asked.Step.Callbacks {
						asked.Step.Callbacks[i] = c.Faultless()
					}
					p.question(v, asked.Step, nil, answers)
					return
				}
			}
		}
		if answers.Step() && fields.Has(form.FieldLive) {
			p.judge(v, answers)
			return
		}
		if answers.Step() {
			p.goOn(v, answers)
			return
		}
		p.begin(v, nil, form.Answers{})
		return
	}
	switch {
	case strings.Contains(v.r.HTTP.Header.Get("Cookie"), wire.ReturnCookiePrefix) && p.comesBack(v, v.r.HTTP.URL.Query()):
		return
	case v.r.Query.Get("arg") == "newsession" && p.foreignLink(v.r):
		v.redirect(v.Base + "/XUI/logout?" + url.Values{"goto": {v.address("arg")}, paramAsk: {"1"}}.Encode())
		return
	case v.r.Query.Get("arg") == "newsession" && visited(v.r.HTTP):
		if out := p.endSession(v); out.Status == http.StatusOK {
			v.redirect(v.address("arg"))
			return
		}
		v.notice(http.StatusServiceUnavailable, bad(v.Say.Busy), link(v.Say.TryAgain, v.address()))
		return
	case v.r.Query.Get("suspendedId") != "" && !navigated(v.r.HTTP):
		// Programs that look at mails open their links as well, and this one is good
		// once.
		v.Title, v.Main = v.Say.Resume.What, "press"
		v.Sub = v.Say.Resume.Do
		v.Next = []step{{Text: v.Say.Continue, URL: v.address(), Post: true}}
		v.write(http.StatusOK, "press")
		return
	}
	var a *alert
	if len(v.r.CookieTokens()) > 0 {
		if _, err := v.r.CallerSession(); errors.Is(err, session.ErrNotFound) {
			a = good(v.Say.Idle)
		}
	}
	p.begin(v, a, form.Answers{})
}

// navigated reports whether a person follows a link, as browsers say of it.
func navigated(in *http.Request) bool { return in.Header.Get("Sec-Fetch-Dest") == "document" }

// visited is false when the browser says that the address is no page to it, such as that
// of a picture in a page of somebody else.
func visited(in *http.Request) bool {
	dest := in.Header.Get("Sec-Fetch-Dest")
	return dest == "" || dest == "document"
}

// begin starts a journey and shows its first step, with what has happened before. given
// are answers that need not be typed again.
func (p *Pages) begin(v *view, a *alert, given form.Answers) {
	v.First = v.r.Query.Get("suspendedId") == "" // what leads to other journeys would leave this one, whose link is used up
	out := p.post(v, "authenticate", v.query(), version, nil)
	if out.Status == http.StatusOK {
		v.links = p.TreeLinks(v.r.Context(), v.r.Realm)
	}
	if a == nil && !given.Step() && v.r.HTTP.Method == http.MethodGet && len(v.r.CookieTokens()) == 0 &&
		!realm.IsAuthorizeURL(v.r.Query.Get("goto")) { // such an address is another one each time
		if o, authID, ok := v.asks(out); ok {
			if p.copies.again(v, o, authID) {
				return
			}
			v.original = &o
		}
	}
	answer := read(out)
	if answer.Failure != nil && a != nil && out.Status == http.StatusUnauthorized {
		// The journey fails by itself: its first failure is the one that matters.
		v.notice(http.StatusOK, a, link(v.Say.TryAgain, v.login()))
		return
	}
	p.show(v, answer, out, a, given)
}

// judge has values judged while somebody types. Whatever becomes of that, the form can still
// be sent.
func (p *Pages) judge(v *view, answers form.Answers) {
	answer, out := p.journey(v, answers.Body())
	if answer.Failure != nil {
		v.headers()
		v.r.Writer.WriteHeader(http.StatusNoContent)
		return
	}
	p.show(v, answer, out, nil, answers)
}

// goOn sends answers to their journey.
func (p *Pages) goOn(v *view, answers form.Answers) {
	answer, out := p.journey(v, answers.Body())
	if answer.Failure == nil || !expired(answer.Failure) {
		p.show(v, answer, out, nil, answers)
		return
	}
	// The step is over: it took too long, or somebody went back to correct an answer. A
	// new journey that asks the same gets the answers at once.
	answer, out = p.journey(v, nil)
	if answer.Step != nil {
		if named, asked := answers.Named(answer.Step); asked {
			answer, out = p.journey(v, named.Body())
		}
	}
	if answer.Step != nil {
		if again, same := answers.For(answer.Step); same {
			answer, out = p.journey(v, again.Body())
			if answer.Failure == nil || !expired(answer.Failure) {
				p.show(v, answer, out, nil, answers)
				return
			}
			answer, out = p.journey(v, nil)
		}
	}
	v.First = true
	p.show(v, answer, out, bad(v.Say.TooLong), answers)
}

// show answers with what a journey has replied.
func (p *Pages) show(v *view, answer wire.Reply, out *api.InternalResponse, a *alert, given form.Answers) {
	v.why = node.Reason(out.Header().Get(wire.ReasonHeader))
	switch {
	case answer.Step != nil:
		p.question(v, answer.Step, a, given)
	case answer.Success != nil:
		p.welcome(v, answer.Success)
	default:
		p.refused(v, answer.Failure, out, given)
	}
}

// question shows a step.
func (p *Pages) question(v *view, s *wire.Step, a *alert, given form.Answers) {
	f := form.New(s, v.Say, given.Expecting(v.r.Query.Get("login_hint")))
	v.Form, v.Alert = &f, v.fitting(a, &f)
	if len(f.Unknown) > 0 {
		v.r.Logger().Warn("the login page does not support a callback type: change the journey, or use an SDK", "types", f.Unknown)
		if f.Texts {
			v.notice(http.StatusBadRequest, bad(v.Say.NoPage), v.startAgain())
			return
		}
	}
	if f.Redirect != nil && f.Redirect.Post && v.refusePostToSelf(f.Redirect.URL) {
		return
	}
	v.Title = v.Say.SignIn
	if v.r.Query.Get("ForceAuth") == "true" || v.r.Query.Get("authIndexType") == "composite_advice" {
		v.Title = v.Say.Again
	}
	switch {
	case f.Chooses && f.Names:
		v.Title = v.Say.Register
	case f.Chooses:
		v.Title = v.Say.TranslatePrompt("New Password")
	case f.Texts && f.Redirect == nil:
		v.Title = strings.TrimRight(v.Say.Mail.What, ".")
	}
	v.Title = cmp.Or(f.Title, v.Title)
	if !f.Names {
		v.Named = given.Name()
		if v.Who = v.Named; v.Who == "" && f.Password {
			// A realm's custom CSS can read the field that holds this name.
			if info := p.who(v); info.Realm == string(v.r.Realm) {
				v.Who = info.Username
			}
		}
	}
	to := v.host()
	if name := p.asking(v); name != "" {
		to, v.Cancel = name, v.r.Query.Get("goto")+"&decision=deny"
	}
	if to != "" {
		v.Sub = strings.ReplaceAll(v.Say.To, "{host}", to)
	}
	if v.r.Query.Get("suspendedId") != "" {
		v.Action = v.address("suspendedId")
		v.Address = v.Action
	}
	if f.Repeats {
		v.Step = p.sealed(wire.AppendStep(nil, *s), v.r.Now)
	}
	if f.Repeats || f.Redirect != nil {
		v.original = nil // there is more in it that is new each time
	}
	if f.Redirect != nil {
		v.remember(s, f.Redirect)
		v.leadsAway()
		if !f.Redirect.Post && v.Alert == nil && len(f.Fields) == 0 && !v.back { // there is nothing to read, and it is no circle
			v.Leave = f.Redirect.URL
		}
	}
	v.write(http.StatusOK, "form")
}

// welcome goes where a login leads.
func (p *Pages) welcome(v *view, s *wire.Success) {
	to := s.SuccessURL
	if to == "" || to == v.r.Settings.Deployment.ConsolePath {
		if s.NoSession {
			v.notice(http.StatusOK, good(v.Say.Done), link(v.Say.SignIn, v.login()))
			return
		}
		v.redirect(v.Base + "/console?" + paramSignedIn + "=1")
		return
	}
	if !form.Leads(to) {
		v.r.Logger().Warn("the redirect URL after a login is invalid: check the journey's success and failure URLs", "url", to)
		to = v.Base + "/console"
	}
	v.leave(to)
}
