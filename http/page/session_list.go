package page

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"

	"sojourn/http/wire"
)

// serveSessions serves the list of the user's sessions. A POST ends one session, or all except the
// current one.
func (p *Pages) serveSessions(v *view) {
	info, ok := p.requireSession(v)
	if !ok {
		return
	}
	realmQuery := "&realm=" + url.QueryEscape(info.Realm)
	if v.r.HTTP.Method == http.MethodPost {
		p.endSelectedSessions(v, realmQuery, info)
		return
	}
	sessions, more, status := p.listUserSessions(v, realmQuery, info)
	if status != http.StatusOK {
		p.renderUnavailable(v, "")
		return
	}
	slices.SortFunc(sessions, func(a, b wire.SessionInfo) int { // current session first, then by most recent use
		switch info.Handle {
		case a.Handle:
			return -1
		case b.Handle:
			return 1
		}
		return b.LatestAccessTime.Compare(a.LatestAccessTime)
	})
	rows := make([]row, len(sessions))
	for i, sess := range sessions {
		rows[i] = v.sessionRow(sess, sess.Handle == info.Handle)
	}
	v.Title, v.Subtitle, v.Sections = v.Locale.Sessions, v.Locale.SessionsHelp, []section{{Rows: rows}}
	if more {
		v.Sections[0].Description = v.Locale.SessionsTruncated
	}
	v.Actions = append(v.Actions,
		v.endOthersButton(),
		linkAction(v.Locale.Account, v.Base+accountPath),
	)
	v.render(http.StatusOK, "sections")
}

// sessionRow returns the row for one session in the session list. Every session except the current
// one gets a button to end it.
func (v *view) sessionRow(sess wire.SessionInfo, isCurrent bool) row {
	r := row{Label: cmp.Or(sess.Device, v.Locale.UnknownDevice)}
	if isCurrent {
		r.Details = append(r.Details, rowDetail{Text: v.Locale.ThisSession})
	}
	if sess.Address != "" {
		r.Details = append(r.Details, rowDetail{Text: sess.Address})
	}
	r.Details = append(r.Details, rowDetail{v.Locale.Since, sess.Created}, rowDetail{v.Locale.LastUsed, sess.LatestAccessTime})
	if !isCurrent {
		r.Action = action{Text: v.Locale.EndSession, Post: true, Fields: map[string]string{"handle": sess.Handle}}
	}
	return r
}

// fieldEndOtherSessions marks the form that signs the user out everywhere else.
const fieldEndOtherSessions = "others"

func (v *view) endOthersButton() action {
	return action{Text: v.Locale.EndOtherSessions, Post: true, Fields: map[string]string{fieldEndOtherSessions: "1"}}
}

// endOtherSessions ends the user's other sessions, and the remembered logins that could create new ones.
// If it fails, it writes the response and returns false.
func (p *Pages) endOtherSessions(v *view, user wire.SessionInfo) bool {
	resp := p.callUserAPI(v, user, http.MethodPost, "", url.Values{"_action": {"logoutOthers"}}, struct{}{})
	if resp == nil {
		return false
	}
	if resp.Status != http.StatusOK {
		p.renderUnavailable(v, "")
	}
	return resp.Status == http.StatusOK
}

// endSelectedSessions handles the session list's form: it ends the sessions with the submitted
// handles, or all other sessions. realmQuery is the "&realm=…" suffix for the API call.
func (p *Pages) endSelectedSessions(v *view, realmQuery string, user wire.SessionInfo) {
	fields, err := p.readForm(v)
	if err != nil {
		v.renderNotice(http.StatusBadRequest, errorAlert(v.Locale.PageUnavailable), linkAction(v.Locale.Sessions, v.Base+"/XUI/sessions"))
		return
	}
	if fields.Get(fieldEndOtherSessions) != "" && !p.endOtherSessions(v, user) {
		return
	}
	if handles := fields["handle"]; len(handles) > 0 {
		body, err := json.Marshal(map[string]any{"sessionHandles": handles})
		if err != nil {
			panic(err) // the body contains only strings, so encoding cannot fail
		}
		if resp := p.postAPI(v, "sessions", "_action=logoutByHandle"+realmQuery, sessionsVersionWithHandle, body); resp.Status != http.StatusOK {
			p.renderUnavailable(v, resp.Header().Get("Retry-After"))
			return
		}
	}
	v.redirect(v.Base + "/XUI/sessions")
}

// listUserSessions fetches the first page of the user's own sessions from the API. more reports
// whether further pages exist. realmQuery is the "&realm=…" suffix for the API call.
func (p *Pages) listUserSessions(v *view, realmQuery string, user wire.SessionInfo) (sessions []wire.SessionInfo, more bool, status int) {
	filter := wire.AppendString([]byte("username eq "), user.Username)
	filter = wire.AppendString(append(filter, " and realm eq "...), user.Realm)
	resp := p.callAPI(v, http.MethodGet, "sessions", "_queryFilter="+url.QueryEscape(string(filter))+realmQuery, sessionsVersionWithHandle, nil)
	var page struct {
		Result []wire.SessionInfo `json:"result"`
		Cookie *string            `json:"pagedResultsCookie"`
	}
	if resp.Status == http.StatusOK && json.Unmarshal(resp.Body.Bytes(), &page) != nil {
		return nil, false, http.StatusInternalServerError
	}
	return page.Result, page.Cookie != nil, resp.Status
}
