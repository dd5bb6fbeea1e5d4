package page

import (
	"encoding/json"
	"net/http"

	"sojourn/http/api"
	"sojourn/http/wire"
)

// paramSignedIn marks the address after a login: a visitor without a session there has a browser
// that keeps no cookie of ours.
const paramSignedIn = "signed-in"

// Versions of the sessions endpoint: the older shows the session's handle, the newer its
// properties.
const (
	withHandle     = "protocol=1.0,resource=3.1"
	withProperties = "protocol=1.0,resource=4.0"
)

// who is the session that the visitor has; without a name there is none.
func (p *Pages) who(v *view) wire.SessionInfo {
	info, _ := p.session(v)
	return info
}

func (p *Pages) session(v *view) (wire.SessionInfo, int) {
	var info wire.SessionInfo
	if len(v.r.CookieTokens()) == 0 {
		return info, http.StatusUnauthorized
	}
	out := p.post(v, "sessions", "_action=getSessionInfo", withHandle, nil)
	if out.Status == http.StatusOK && json.Unmarshal(out.Body.Bytes(), &info) != nil {
		return info, http.StatusInternalServerError
	}
	return info, out.Status
}

// console says that somebody is signed in: where a login leads when nobody has said where.
func (p *Pages) console(v *view) {
	info, status := p.session(v)
	switch {
	case status == http.StatusServiceUnavailable:
		p.busy(v, "")
	case info.Username != "":
		v.Title, v.Who = v.Say.SignedInAs, info.Username
		v.Next = []step{
			link(v.Say.Account, v.Base+accountPath),
			{Text: v.Say.SignOut, URL: v.Base + "/XUI/logout", Post: true},
		}
		v.write(http.StatusOK, "notice")
	case v.r.Query.Get(paramSignedIn) != "":
		v.notice(http.StatusOK, bad(v.Say.NotKept), v.startAgain())
	default:
		v.redirect(v.Base + "/XUI/")
	}
}

// logout asks first, since any picture in a page could name its address; a form logs out.
func (p *Pages) logout(v *view) {
	to := v.r.Query.Get("goto")
	if v.r.HTTP.Method != http.MethodPost {
		info, status := p.session(v)
		if info.Username != "" || status == http.StatusServiceUnavailable || v.r.HasPersistentCookie() {
			v.Title, v.Who = v.Say.SignOutAsk, info.Username
			v.Next = []step{{Text: v.Say.SignOut, Post: true}}
			if v.r.Query.Get(paramAsk) != "" || p.foreignLink(v.r) {
				v.write(http.StatusOK, "notice")
				return
			}
			v.write(http.StatusOK, "press") // by itself, where there is script
			return
		}
		p.loggedOut(v, to)
		return
	}
	fields, err := p.fields(v)
	if err != nil {
		v.notice(http.StatusBadRequest, bad(v.Say.NoPage), v.startAgain())
		return
	}
	if named := fields.Get("goto"); named != "" {
		to = named
	}
	if out := p.endSession(v); out.Status >= http.StatusInternalServerError {
		p.busy(v, out.Header().Get("Retry-After"))
		return
	}
	p.loggedOut(v, to)
}

func (p *Pages) loggedOut(v *view, to string) {
	v.Title = v.Say.SignOut
	if to != "" && v.r.AllowsRedirect(to) {
		v.Sub = v.Say.SignedOut.What
		v.leave(to)
		return
	}
	v.notice(http.StatusOK, good(v.Say.SignedOut), link(v.Say.SignInAgain, v.login()))
}

// endSession logs the visitor out. Without a cookie of ours there is nothing to end.
func (p *Pages) endSession(v *view) *api.InternalResponse {
	if len(v.r.CookieTokens()) == 0 && !v.r.HasPersistentCookie() {
		return &api.InternalResponse{Status: http.StatusOK}
	}
	out := p.post(v, "sessions", "_action=logout", withProperties, nil)
	if told := out.Header()["Clear-Site-Data"]; len(told) > 0 {
		v.r.Writer.Header()["Clear-Site-Data"] = told
	}
	return out
}
