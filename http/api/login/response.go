package login

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/chain"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

var errEmptyReply = errors.New("a journey's reply has neither Ask nor Done")

// writeReply converts a journey's reply to the HTTP response: the next callbacks, a success or a
// failure. presented is the session token that the request carried, if any.
func (h *handler) writeReply(r *api.Request, reply journey.Reply, presented session.TokenID) error {
	if done := reply.Done; done != nil && done.Success {
		r.CallerID = done.Session.Principal.UniversalID
	}
	if r.Journey == (journey.ID{}) {
		r.Journey = reply.Ref.Journey
	}
	switch {
	case reply.Ask != nil:
		return h.writeCallbacks(r, reply)
	case reply.Done == nil:
		return errEmptyReply
	case reply.Done.Success:
		return writeSuccess(r, reply, presented)
	}
	setReasonHeader(r, reply.Done.Because)
	return failureError(reply.Done)
}

// writeCallbacks sends the next step of a login: its callbacks and a newly signed authId.
func (h *handler) writeCallbacks(r *api.Request, reply journey.Reply) error {
	signed, err := h.signAuthID(r, reply.Ref)
	if err != nil {
		return fmt.Errorf("sign authId: %w", err)
	}
	r.SetCookies("")
	setReasonHeader(r, reply.Ask.Because)
	addJourneyCookies(r, reply.Ask.Cookies)
	return r.WriteOK(wire.AppendStep(r.Buf[:0], wire.Step{
		AuthID:      signed,
		Callbacks:   reply.Ask.Callbacks,
		Stage:       reply.Ask.Stage,
		Header:      reply.Ask.Header,
		Description: reply.Ask.Description,
		HasTemplate: chain.IsStage(reply.Ask.Stage),
	}))
}

// writeSuccess sends the response to a successful login, and sets the session cookie if the login
// created a session. presented is the session token that the request carried, if any.
func writeSuccess(r *api.Request, reply journey.Reply, presented session.TokenID) error {
	done := reply.Done
	resp := wire.Success{
		TokenID:    wire.TokenID(reply.Token),
		NoSession:  done.NoSession,
		SuccessURL: done.URL,
		Realm:      string(reply.Realm),
		Details:    detailEntries(done),
	}
	var newToken session.TokenID
	switch {
	case reply.Existing:
		// The caller's existing session made the journey unnecessary, so return the same token.
		resp.TokenID = wire.TokenID(presented)
		if r.Settings.HidesTokenID && r.Settings.Deployment.Cookies.HTTPOnly {
			resp.TokenID = ""
		}
		r.Touch(done.Session)
	case done.Transaction && presented != "":
		// The journey approved a single action (transactional authorization) for a user who is
		// already logged in. The session does not change, so return the token that the caller
		// presented.
		resp.TokenID, resp.NoSession = wire.TokenID(presented), false
	case !done.NoSession:
		newToken = reply.Token
	}
	r.SetCookies(newToken)
	addJourneyCookies(r, done.Cookies)
	return r.WriteOK(wire.AppendSuccess(r.Buf[:0], resp))
}

// detailEntries returns the extra fields that a journey adds to its success or failure response,
// sorted by name.
func detailEntries(done *journey.Done) []callback.Entry {
	all := done.ResponseDetails()
	if len(all) == 0 {
		return nil
	}
	entries := make([]callback.Entry, 0, len(all))
	for _, name := range slices.Sorted(maps.Keys(all)) {
		entries = append(entries, callback.Entry{Name: name, Value: wire.JSONOrText(all[name])})
	}
	return entries
}

// loginFailureMessage is the default message for a failed login. Ping's login widget matches this
// exact string.
const loginFailureMessage = "Login failure"

// failureError returns the 401 error for a login that ended in failure. A failed login sets no
// cookie and revokes no session.
func failureError(done *journey.Done) error {
	apiErr := api.Error{Status: http.StatusUnauthorized, Message: cmp.Or(done.Message, loginFailureMessage)}
	const url = "failureUrl"
	switch {
	case done.Lockout:
		apiErr.Detail = append(apiErr.Detail, callback.Entry{Name: url, Value: ""})
	case done.URL != "":
		apiErr.Detail = append(apiErr.Detail, callback.Entry{Name: url, Value: done.URL})
	}
	for _, d := range detailEntries(done) {
		if d.Name == url && len(apiErr.Detail) > 0 {
			continue
		}
		apiErr.Detail = append(apiErr.Detail, d)
	}
	return apiErr
}

// setReasonHeader sets the Sojourn-Reason header, which explains why a login failed or a step must
// be repeated.
func setReasonHeader(r *api.Request, reason node.Reason) {
	if reason != "" {
		r.Writer.Header()[wire.ReasonHeader] = []string{string(reason)}
	}
}

// addJourneyCookies adds the cookies that journey nodes set to the response. It skips and logs
// cookies that are invalid or that use the name of one of the server's own cookies.
func addJourneyCookies(r *api.Request, cookies []node.Cookie) {
	if len(cookies) == 0 {
		return
	}
	serverCookies := r.Settings.Deployment.Cookies
	lines := r.Writer.Header()["Set-Cookie"]
	for _, cookie := range cookies {
		err := cookie.Check()
		reserved := strings.EqualFold(cookie.Name, serverCookies.Name) || strings.EqualFold(cookie.Name, serverCookies.LBName) || strings.HasPrefix(cookie.Name, wire.ReturnCookiePrefix)
		if err != nil || reserved {
			r.Logger().Warn("cannot set a cookie that a journey requested: check its name and value", "cookie", cookie.Name, "reserved", reserved, "err", err)
			continue
		}
		cookie, hostOnly := withRequiredAttributes(cookie)
		domains := serverCookies.Domains
		if cookie.Domain != "" || len(domains) == 0 || hostOnly {
			domains = []string{cookie.Domain}
		}
		for _, domain := range domains {
			lines = append(lines, formatSetCookie(cookie, domain, serverCookies.SameSite))
		}
	}
	r.Writer.Header()["Set-Cookie"] = lines
}

// withRequiredAttributes adds the attributes that browsers require for the cookie's name prefix
// (such as __Host-) or for SameSite=None. hostOnly reports that the cookie must not have a Domain
// attribute.
func withRequiredAttributes(cookie node.Cookie) (adjusted node.Cookie, hostOnly bool) {
	required := realm.CookiePrefixRequirements(cookie.Name)
	cookie.Secure = cookie.Secure || required.Secure || cookie.SameSite == "none"
	cookie.HTTPOnly = cookie.HTTPOnly || required.HTTPOnly
	if required.HostOnly {
		cookie.Domain, cookie.Path = "", "/"
	}
	return cookie, required.HostOnly
}

// formatSetCookie returns the Set-Cookie header value for a cookie in one domain. sameSite is the
// default for a cookie that has no SameSite attribute.
func formatSetCookie(cookie node.Cookie, domain string, sameSite realm.SameSite) string {
	var b strings.Builder
	b.WriteString(cookie.Name + "=" + cookie.Value + "; Path=" + cmp.Or(cookie.Path, "/"))
	if domain != "" {
		b.WriteString("; Domain=" + domain)
	}
	switch {
	case cookie.MaxAge < 0:
		b.WriteString("; Max-Age=0; Expires=Thu, 01 Jan 1970 00:00:10 GMT")
	case cookie.MaxAge > 0:
		b.WriteString("; Max-Age=" + strconv.FormatInt(int64(max(cookie.MaxAge, time.Second)/time.Second), 10))
	}
	if cookie.Secure {
		b.WriteString("; Secure")
	}
	if cookie.HTTPOnly {
		b.WriteString("; HttpOnly")
	}
	site := cookie.SameSite
	if site == "" && sameSite != realm.SameSiteOff {
		site = string(sameSite)
	}
	if site != "" && (site != "none" || cookie.Secure) {
		b.WriteString("; SameSite=" + site) // browsers accept SameSite=None only on Secure cookies
	}
	return b.String()
}
