package page

import (
	"cmp"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/page/form"
	"sojourn/http/wire"
	"sojourn/internal/language"
)

// What a failure means to a person, by what the API says of it.

// expired recognises AM's error 110: the step is over.
func expired(f *wire.Failure) bool { return code(f) == "110" }

func code(f *wire.Failure) string {
	text, _ := detail(f, "errorCode").(string)
	return text
}

func detail(f *wire.Failure, name string) any {
	for _, d := range f.Detail {
		if d.Name == name {
			return d.Value
		}
	}
	return nil
}

// lastTries is AM's warning before an account is locked.
var lastTries = regexp.MustCompile(`locked out after (\d+) more`) //nolint:gochecknoglobals // compiled once

// refused answers for a journey that has failed, or that there is none.
func (p *Pages) refused(v *view, f *wire.Failure, out *api.InternalResponse, given form.Answers) {
	if to, _ := detail(f, "failureUrl").(string); to != "" && form.Leads(to) {
		v.leave(to)
		return
	}
	texts := v.Say
	again := link(texts.TryAgain, v.login())
	a := v.failed(f.Message)
	switch {
	case f.Code == http.StatusServiceUnavailable || f.Code == http.StatusRequestTimeout:
		p.busy(v, out.Header().Get("Retry-After"))
	case f.Code >= http.StatusInternalServerError:
		v.notice(http.StatusInternalServerError, bad(texts.Broken), v.startAgain())
	case f.Message == journey.ErrOtherUser.Error():
		p.otherUser(v)
	case f.Code != http.StatusUnauthorized:
		v.noPage(f.Message, link(texts.PageLink, v.address("authIndexType", "authIndexValue", "service", "suspendedId", "authlevel", "module")))
	case v.why == node.LoginRequired && v.namesOtherJourney():
		v.redirect(v.signInFirst())
	case strings.Contains(f.Message, "SuspendedAuthSessionException"), v.why == node.Revoked && v.r.Query.Get("suspendedId") != "":
		v.notice(http.StatusOK, bad(texts.LinkUsed), v.startAgain())
	case f.Message == session.ErrQuotaExceeded.Error(), code(f) == "115":
		v.notice(http.StatusOK, bad(texts.TooManyDevices), again)
	case f.Message == "User Locked Out.", code(f) == "112", code(f) == "104":
		v.notice(http.StatusOK, bad(v.locked()), link(texts.UseOther, v.login()))
	case v.r.Query.Get(paramProvider) != "" && len(v.r.Settings.IdentityProviders) > 0: // to begin again would be to go there again
		v.notice(http.StatusOK, a, link(texts.OtherWay, v.address("authIndexType", "authIndexValue", "service", paramProvider)), again)
	case v.r.HTTP.Method != http.MethodPost || v.back: // nothing was answered that could be wrong
		v.notice(http.StatusOK, a, again)
	default:
		p.begin(v, a, given)
	}
}

// namesOtherJourney reports whether the page runs another journey than the realm's default.
func (v *view) namesOtherJourney() bool {
	name := cmp.Or(v.r.Query.Get("service"), v.r.Query.Get("authIndexValue"))
	return name != "" && name != v.r.Settings.DefaultTree
}

// signInFirst returns the URL of the realm's default login, which leads back to this page's journey.
func (v *view) signInFirst() string {
	query := url.Values{"realm": {string(v.r.Realm)}, "goto": {v.login()}}
	if len(v.r.CookieTokens()) > 0 {
		query.Set("ForceAuth", "true")
	}
	return v.Base + "/XUI/?" + query.Encode()
}

// failed is what to say of a failure with a message: AM's own in our words, others as they
// are.
func (v *view) failed(message string) *alert {
	if found := lastTries.FindStringSubmatch(message); found != nil {
		return bad(v.Say.LastTries.Interpolate("n", found[1]))
	}
	usual := []string{"", "Login failure", "Invalid Password!!", "User name/password combination is invalid.", "Authentication Failed", "Authentication Failed!!"}
	switch {
	case message == "User Requires Profile to Login":
		return bad(v.Say.NoAccess)
	case message == "The session is too large.", v.why == node.InternalError && slices.Contains(usual, message):
		return &alert{Notice: v.Say.Broken, Bad: true, ID: v.r.TransactionID()}
	case slices.Contains(usual, message), strings.Contains(message, "org.forgerock."), strings.Contains(message, "Exception"):
		return bad(v.because())
	}
	return bad(language.Notice{What: message})
}

// because is the notice for the reason that the API has given. Without one it is the usual.
func (v *view) because() language.Notice {
	switch v.why {
	case node.WrongCode:
		return v.Say.WrongCode
	case node.WrongAnswer:
		return v.Say.WrongAnswer
	case node.NoPasskey:
		return v.Say.NoPasskey
	case node.NoApproval:
		return v.Say.NoApproval
	case node.NoProvider:
		return v.Say.NoProvider
	case node.NotLinked:
		return v.Say.NotLinked
	case node.LinkedElsewhere:
		return v.Say.LinkedElsewhere
	case node.PasswordExpired:
		return v.Say.Expired
	case node.NameTaken:
		return v.Say.NameTaken
	case node.PasswordRejected:
		return v.Say.UnfitPassword
	case node.AccountLocked, node.AccountInactive:
		return v.locked()
	case node.NoSuchUser, node.Repeated:
		return v.Say.WrongEntry
	case node.TooManyAttempts:
		return v.Say.TooManyCodes
	case node.Revoked:
		return v.Say.Revoked
	case node.MFARequired:
		return v.Say.MFARequired
	case node.Denied, node.LoginRequired:
		return v.Say.NotSignedIn
	case node.WrongPassword, node.InternalError:
	}
	return v.Say.Mismatch
}

// fitting is what a form has to say first: a, or why it has come again, unless the step
// explains itself. Nobody is asked to check what the form does not ask for.
func (v *view) fitting(a *alert, f *form.Form) *alert {
	if a == nil && v.why != "" && !f.Explains && (f.Typed || v.why != node.Repeated) {
		if v.why == node.NoPasskey && f.Passkey == "" || v.why == node.PasswordExpired && f.Chooses || v.why == node.NotLinked && !signsIn(f) {
			return nil // the journey goes on in another way, asks for the new one, or makes an account
		}
		a = bad(v.because())
	}
	switch {
	case a == nil:
	case a.Notice == v.Say.NoPasskey && f.Passkey == "":
		return bad(language.Notice{What: a.What})
	case a.Notice != v.Say.Mismatch || f.Names:
	case f.Password:
		return bad(v.Say.WrongPassword)
	default:
		return bad(v.Say.WrongEntry)
	}
	return a
}

// signsIn reports whether a form is one at which people begin: it offers identity providers, or asks for name and password.
func signsIn(f *form.Form) bool {
	return f.Names && f.Password && !f.Chooses || slices.ContainsFunc(slices.Concat(f.Fields, f.Beside), func(one form.Field) bool { return one.As == form.AsProviders })
}

// locked says for how long an account is. One that is inactive stays so.
func (v *view) locked() language.Notice {
	if d := v.r.Settings.Lockout.Duration; d > 0 && v.why != node.AccountInactive {
		return v.Say.LockedFor.Interpolate("n", strconv.Itoa(int((d+time.Minute-1)/time.Minute)))
	}
	return v.Say.Locked
}

// noPage says that there is no such page, and tells the operator why, who is asked about the
// request by its number.
func (v *view) noPage(why string, next step) {
	v.r.Logger().Log(v.r.Context(), v.r.WarnLevel(), "the requested login page does not exist: check the realm and journey in the link", "why", why)
	v.notice(http.StatusBadRequest, bad(v.Say.NoPage), next)
}

// busy says that nothing is known now. What was answered is kept, sealed, and sent again.
func (p *Pages) busy(v *view, after string) {
	again := step{Text: v.Say.TryAgain, Post: true}
	if v.sent != nil {
		again.Fields = map[string]string{fieldAgain: p.sealed(v.sent, v.r.Now)}
	}
	v.later(after, again)
}

// later has the visitor try again after so many seconds.
func (v *view) later(after string, again step) {
	seconds, err := strconv.Atoi(after)
	if err != nil || seconds < 1 {
		seconds = 1
	}
	v.Retry = int64(seconds) * time.Second.Milliseconds()
	v.r.Writer.Header().Set("Retry-After", strconv.Itoa(seconds))
	v.notice(http.StatusServiceUnavailable, bad(v.Say.Busy), again)
}

// otherUser says that somebody else is signed in than who has just answered.
func (p *Pages) otherUser(v *view) {
	name := p.who(v).Username
	n := v.Say.SignedInOther.Interpolate("name", name)
	v.notice(http.StatusOK, bad(n),
		link(language.Interpolate(v.Say.GoOnAs, "name", name), v.login()),
		step{Text: v.Say.SignOutAndUse, URL: v.Base + "/XUI/logout", Post: true, Fields: map[string]string{"goto": v.login()}})
}

// outage answers for a request that could not even be read.
func (p *Pages) outage(v *view, fault error) {
	e, known := v.r.ToAPIError(fault)
	switch {
	case e.Status == http.StatusServiceUnavailable:
		p.busy(v, "")
	case known:
		v.noPage(e.Message, link(v.Say.PageLink, v.Base+"/XUI/"))
	default:
		v.r.Logger().Error("cannot render a page", "err", fault)
		v.notice(http.StatusInternalServerError, bad(v.Say.Broken), v.startAgain())
	}
}
