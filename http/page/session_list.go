package page

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"

	"sojourn/http/wire"
)

// sessions lists where the visitor is signed in, and ends one of these or all others.
func (p *Pages) sessions(v *view) {
	info, ok := p.signedIn(v)
	if !ok {
		return
	}
	in := "&realm=" + url.QueryEscape(info.Realm)
	if v.r.HTTP.Method == http.MethodPost {
		p.endSome(v, in, info)
		return
	}
	all, more, status := p.mine(v, in, info)
	if status != http.StatusOK {
		p.busy(v, "")
		return
	}
	slices.SortFunc(all, func(a, b wire.SessionInfo) int { // this one, then the newest
		switch info.Handle {
		case a.Handle:
			return -1
		case b.Handle:
			return 1
		}
		return b.LatestAccessTime.Compare(a.LatestAccessTime)
	})
	rows := make([]row, len(all))
	for i, one := range all {
		rows[i] = v.sessionRow(one, one.Handle == info.Handle)
	}
	v.Title, v.Sub, v.Sections = v.Say.Sessions, v.Say.SessionsAbout, []section{{Rows: rows}}
	if more {
		v.Sections[0].About = v.Say.NotAllOfThem
	}
	v.Next = append(v.Next,
		v.endOthersButton(),
		link(v.Say.Account, v.Base+accountPath),
	)
	v.write(http.StatusOK, "sections")
}

// sessionRow is a session of the visitor as a page shows it.
func (v *view) sessionRow(one wire.SessionInfo, here bool) row {
	shown := row{What: cmp.Or(one.Device, v.Say.UnknownPlace)}
	if here {
		shown.Facts = append(shown.Facts, fact{Text: v.Say.ThisSession})
	}
	if one.Address != "" {
		shown.Facts = append(shown.Facts, fact{Text: one.Address})
	}
	shown.Facts = append(shown.Facts, fact{v.Say.Since, one.Created}, fact{v.Say.LastUsed, one.LatestAccessTime})
	if !here {
		shown.Do = step{Text: v.Say.End, Post: true, Fields: map[string]string{"handle": one.Handle}}
	}
	return shown
}

// fieldOthers marks the form that signs the user out everywhere else.
const fieldOthers = "others"

func (v *view) endOthersButton() step {
	return step{Text: v.Say.EndOthers, Post: true, Fields: map[string]string{fieldOthers: "1"}}
}

// endOtherSessions ends the user's other sessions, and the remembered logins that could create new ones.
// If it fails, it writes the response and returns false.
func (p *Pages) endOtherSessions(v *view, who wire.SessionInfo) bool {
	out := p.own(v, who, http.MethodPost, "", url.Values{"_action": {"logoutOthers"}}, struct{}{})
	if out == nil {
		return false
	}
	if out.Status != http.StatusOK {
		p.busy(v, "")
	}
	return out.Status == http.StatusOK
}

// endSome ends the sessions that a form names, or all others.
func (p *Pages) endSome(v *view, in string, info wire.SessionInfo) {
	fields, err := p.fields(v)
	if err != nil {
		v.notice(http.StatusBadRequest, bad(v.Say.NoPage), link(v.Say.Sessions, v.Base+"/XUI/sessions"))
		return
	}
	if fields.Get(fieldOthers) != "" && !p.endOtherSessions(v, info) {
		return
	}
	if handles := fields["handle"]; len(handles) > 0 {
		body, err := json.Marshal(map[string]any{"sessionHandles": handles})
		if err != nil {
			panic(err) // texts
		}
		if out := p.post(v, "sessions", "_action=logoutByHandle"+in, withHandle, body); out.Status != http.StatusOK {
			p.busy(v, out.Header().Get("Retry-After"))
			return
		}
	}
	v.redirect(v.Base + "/XUI/sessions")
}

// mine are the sessions of a user, as the user may ask for them.
func (p *Pages) mine(v *view, in string, who wire.SessionInfo) (all []wire.SessionInfo, more bool, status int) {
	filter := wire.AppendString([]byte("username eq "), who.Username)
	filter = wire.AppendString(append(filter, " and realm eq "...), who.Realm)
	out := p.ask(v, http.MethodGet, "sessions", "_queryFilter="+url.QueryEscape(string(filter))+in, withHandle, nil)
	var page struct {
		Result []wire.SessionInfo `json:"result"`
		Cookie *string            `json:"pagedResultsCookie"`
	}
	if out.Status == http.StatusOK && json.Unmarshal(out.Body.Bytes(), &page) != nil {
		return nil, false, http.StatusInternalServerError
	}
	return page.Result, page.Cookie != nil, out.Status
}
