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
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

var errEmptyReply = errors.New("a journey's reply has neither Ask nor Done")

// answer writes what a journey replied. presented is the token of the session
// that the request carried.
func (h *handler) answer(r *api.Request, reply journey.Reply, presented session.TokenID) error {
	if done := reply.Done; done != nil && done.Success {
		r.By = done.Session.Principal.UniversalID
	}
	if r.Journey == (journey.ID{}) {
		r.Journey = reply.Ref.Journey
	}
	switch {
	case reply.Ask != nil:
		return h.askAnswer(r, reply)
	case reply.Done == nil:
		return errEmptyReply
	case reply.Done.Success:
		return success(r, reply, presented)
	}
	tell(r, reply.Done.Because)
	return failure(reply.Done)
}

func (h *handler) askAnswer(r *api.Request, reply journey.Reply) error {
	signed, err := h.sign(r, reply.Ref)
	if err != nil {
		return fmt.Errorf("sign authId: %w", err)
	}
	r.SetCookies("")
	tell(r, reply.Ask.Because)
	setCookies(r, reply.Ask.Cookies)
	return r.Answer(wire.AppendStep(r.Buf[:0], wire.Step{
		AuthID:      signed,
		Callbacks:   reply.Ask.Callbacks,
		Stage:       reply.Ask.Stage,
		Header:      reply.Ask.Header,
		Description: reply.Ask.Description,
	}))
}

func success(r *api.Request, reply journey.Reply, presented session.TokenID) error {
	done := reply.Done
	out := wire.Success{
		TokenID:    wire.TokenID(reply.Token),
		NoSession:  done.NoSession,
		SuccessURL: done.URL,
		Realm:      string(reply.Realm),
		Details:    details(done),
	}
	var fresh session.TokenID
	switch {
	case reply.Existing:
		// Nothing was run: the caller goes on with the token it has.
		out.TokenID = wire.TokenID(presented)
		if r.Settings.HidesTokenID && r.Settings.Deployment.Cookies.HTTPOnly {
			out.TokenID = ""
		}
		r.Touch(done.Session)
	case done.Transaction && presented != "":
		// The session stays as it is, and so does its token.
		out.TokenID, out.NoSession = wire.TokenID(presented), false
	case !done.NoSession:
		fresh = reply.Token
	}
	r.SetCookies(fresh)
	setCookies(r, done.Cookies)
	return r.Answer(wire.AppendSuccess(r.Buf[:0], out))
}

// details are the configured members of an answer, by name.
func details(done *journey.Done) []callback.Entry {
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

// loginFailure is what a client reads of most failed logins; the widget looks
// for exactly this text.
const loginFailure = "Login failure"

// failure is the answer to a journey that ended in Failure. A failed login sets
// no cookie and ends no session.
func failure(done *journey.Done) error {
	f := api.Error{Status: http.StatusUnauthorized, Message: cmp.Or(done.Message, loginFailure)}
	const url = "failureUrl"
	switch {
	case done.Lockout:
		f.Detail = append(f.Detail, callback.Entry{Name: url, Value: ""})
	case done.URL != "":
		f.Detail = append(f.Detail, callback.Entry{Name: url, Value: done.URL})
	}
	for _, d := range details(done) {
		if d.Name == url && len(f.Detail) > 0 {
			continue
		}
		f.Detail = append(f.Detail, d)
	}
	return f
}

// tell says why answers did not lead on.
func tell(r *api.Request, reason node.Reason) {
	if reason != "" {
		r.Writer.Header()[wire.ReasonHeader] = []string{string(reason)}
	}
}

// setCookies adds what a journey wants its client to keep to the cookies of the
// answer. None can stand for a cookie of the server's own, and what could not stand
// in a header is left out: the operator is told, the client is not.
func setCookies(r *api.Request, wanted []node.Cookie) {
	if len(wanted) == 0 {
		return
	}
	ours := r.Settings.Deployment.Cookies
	set := r.Writer.Header()["Set-Cookie"]
	for _, w := range wanted {
		err := w.Check()
		own := strings.EqualFold(w.Name, ours.Name) || strings.EqualFold(w.Name, ours.LBName) || strings.HasPrefix(w.Name, wire.ReturnCookiePrefix)
		if err != nil || own {
			r.Logger().Warn("cannot set a cookie that a journey requested: check its name and value", "cookie", w.Name, "reserved", own, "err", err)
			continue
		}
		w, hostOnly := keepable(w)
		domains := ours.Domains
		if w.Domain != "" || len(domains) == 0 || hostOnly {
			domains = []string{w.Domain}
		}
		for _, domain := range domains {
			set = append(set, line(w, domain, ours.SameSite))
		}
	}
	r.Writer.Header()["Set-Cookie"] = set
}

// keepable is a cookie with the marks without which browsers would drop it, as its
// name or its SameSite wants them; hostOnly says that it must have no domain.
func keepable(w node.Cookie) (kept node.Cookie, hostOnly bool) {
	promise := realm.CookiePrefixRequirements(w.Name)
	w.Secure = w.Secure || promise.Secure || w.SameSite == "none"
	w.HTTPOnly = w.HTTPOnly || promise.HTTPOnly
	if promise.HostOnly {
		w.Domain, w.Path = "", "/"
	}
	return w, promise.HostOnly
}

// line is the header of one cookie in one domain. Unless it says otherwise, it goes
// to the same sites as the server's own.
func line(w node.Cookie, domain string, sameSite realm.SameSite) string {
	var b strings.Builder
	b.WriteString(w.Name + "=" + w.Value + "; Path=" + cmp.Or(w.Path, "/"))
	if domain != "" {
		b.WriteString("; Domain=" + domain)
	}
	switch {
	case w.MaxAge < 0:
		b.WriteString("; Max-Age=0; Expires=Thu, 01 Jan 1970 00:00:10 GMT")
	case w.MaxAge > 0:
		b.WriteString("; Max-Age=" + strconv.FormatInt(int64(max(w.MaxAge, time.Second)/time.Second), 10))
	}
	if w.Secure {
		b.WriteString("; Secure")
	}
	if w.HTTPOnly {
		b.WriteString("; HttpOnly")
	}
	site := w.SameSite
	if site == "" && sameSite != realm.SameSiteOff {
		site = string(sameSite)
	}
	if site != "" && (site != "none" || w.Secure) {
		b.WriteString("; SameSite=" + site) // the server's "none" is for secure cookies alone
	}
	return b.String()
}
