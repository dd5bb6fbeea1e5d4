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

// This file translates failures of the REST API into messages and error pages for users.

// isStepExpired reports whether failure has PingAM's error code 110, which means that the login
// step has timed out or is no longer current.
func isStepExpired(failure *wire.Failure) bool { return errorCode(failure) == "110" }

func errorCode(failure *wire.Failure) string {
	code, _ := failureDetail(failure, "errorCode").(string)
	return code
}

// failureDetail returns the value of the named entry in the failure's "detail" object, or nil if
// there is none.
func failureDetail(failure *wire.Failure, name string) any {
	for _, d := range failure.Detail {
		if d.Name == name {
			return d.Value
		}
	}
	return nil
}

// lockoutWarningPattern matches PingAM's warning about the number of attempts left before an
// account is locked.
var lockoutWarningPattern = regexp.MustCompile(`locked out after (\d+) more`) //nolint:gochecknoglobals // compiled once

// renderFailure responds to a login that failed or could not start. Depending on the failure, it
// redirects to the failure URL, renders an error page, or starts a new login with an error message.
func (p *Pages) renderFailure(v *view, failure *wire.Failure, resp *api.InternalResponse, previous form.Answers) {
	if target, _ := failureDetail(failure, "failureUrl").(string); target != "" && form.IsSafeLink(target) {
		v.navigateTo(target)
		return
	}
	lang := v.Locale
	retry := linkAction(lang.TryAgain, v.restartURL())
	msg := v.failureAlert(failure.Message)
	switch {
	case failure.Code == http.StatusServiceUnavailable || failure.Code == http.StatusRequestTimeout:
		p.renderUnavailable(v, resp.Header().Get("Retry-After"))
	case failure.Code >= http.StatusInternalServerError:
		v.renderNotice(http.StatusInternalServerError, errorAlert(lang.ServerError), v.restartAction())
	case failure.Message == journey.ErrOtherUser.Error():
		p.renderUserConflict(v)
	case failure.Code != http.StatusUnauthorized:
		v.renderBadLink(failure.Message, linkAction(lang.SignInPageLink, v.loginURLWithout("authIndexType", "authIndexValue", "service", "suspendedId", "authlevel", "module")))
	case v.failureReason == node.LoginRequired && v.isNonDefaultJourney():
		v.redirect(v.defaultLoginURL())
	case strings.Contains(failure.Message, "SuspendedAuthSessionException"), v.failureReason == node.Revoked && v.hasLink():
		v.renderDeadLink()
	case failure.Message == session.ErrQuotaExceeded.Error(), errorCode(failure) == "115":
		v.renderNotice(http.StatusOK, errorAlert(lang.TooManyDevices), retry)
	case failure.Message == "User Locked Out.", errorCode(failure) == "112", errorCode(failure) == "104":
		v.renderNotice(http.StatusOK, errorAlert(v.lockoutNotice()), linkAction(lang.UseOtherAccount, v.restartURL()))
	case v.r.Query.Get(paramProvider) != "" && len(v.r.Settings.IdentityProviders) > 0: // an automatic restart would redirect to the same identity provider again
		v.Actions = p.providerSignUpLinks(v)
		v.renderNotice(http.StatusOK, msg, linkAction(lang.OtherSignInMethod, v.loginURLWithout("authIndexType", "authIndexValue", "service", paramProvider)), retry)
	case v.r.HTTP.Method != http.MethodPost || v.fromProvider: // the user submitted no input that a new form would let them correct
		v.renderNotice(http.StatusOK, msg, retry)
	default:
		p.startLogin(v, msg, previous)
	}
}

// isNonDefaultJourney reports whether the page's URL selects a journey other than the realm's
// default.
func (v *view) isNonDefaultJourney() bool {
	name := cmp.Or(v.r.Query.Get("service"), v.r.Query.Get("authIndexValue"))
	return name != "" && name != v.r.Settings.DefaultTree
}

// defaultLoginURL returns the URL of the realm's default login, which redirects back to this page's
// journey afterwards.
func (v *view) defaultLoginURL() string {
	query := url.Values{"realm": {string(v.r.Realm)}, "goto": {v.restartURL()}}
	if len(v.r.CookieTokens()) > 0 {
		query.Set("ForceAuth", "true")
	}
	return v.Base + "/XUI/?" + query.Encode()
}

// failureAlert returns the alert for the message of a failed login. PingAM's standard messages are
// replaced with localized ones, and custom messages are shown unchanged.
func (v *view) failureAlert(message string) *alert {
	if match := lockoutWarningPattern.FindStringSubmatch(message); match != nil {
		return errorAlert(v.Locale.AttemptsLeft.Interpolate("n", match[1]))
	}
	genericMessages := []string{"", "Login failure", "Invalid Password!!", "User name/password combination is invalid.", "Authentication Failed", "Authentication Failed!!"}
	switch {
	case message == "User Requires Profile to Login":
		return errorAlert(v.Locale.NoAccess)
	case message == "The session is too large.", v.failureReason == node.InternalError && slices.Contains(genericMessages, message):
		return &alert{Notice: v.Locale.ServerError, IsError: true, ID: v.r.TransactionID()}
	case v.failureReason == node.EmailTaken: // more specific than a journey's message for any rejected change
		return errorAlert(v.Locale.EmailTaken)
	case slices.Contains(genericMessages, message), strings.Contains(message, "org.forgerock."), strings.Contains(message, "Exception"):
		return errorAlert(v.reasonNotice())
	}
	return errorAlert(language.Notice{Summary: message})
}

// reasonNotice returns the localized message for the failure reason in the API's Sojourn-Reason
// header. The default is the message for a wrong username or password.
func (v *view) reasonNotice() language.Notice {
	switch v.failureReason {
	case node.WrongCode:
		return v.Locale.WrongCode
	case node.WrongAnswer:
		return v.Locale.WrongAnswer
	case node.NoPasskey:
		return v.Locale.PasskeyFailed
	case node.NoCaptcha:
		return v.Locale.CaptchaFailed
	case node.NoApproval:
		return v.Locale.PushNotApproved
	case node.NoProvider:
		return v.Locale.ProviderFailed
	case node.NotLinked:
		return v.Locale.NotLinked
	case node.NotAllowed:
		return v.Locale.ProviderNotAllowed
	case node.LinkedElsewhere:
		return v.Locale.LinkedElsewhere
	case node.PasswordExpired:
		return v.Locale.PasswordExpired
	case node.EmailTaken:
		return v.Locale.EmailTaken
	case node.NameTaken:
		return v.Locale.NameTaken
	case node.PasswordRejected:
		return v.Locale.PasswordRejected
	case node.PasswordManaged:
		return v.Locale.PasswordManaged
	case node.AccountLocked, node.AccountInactive:
		return v.lockoutNotice()
	case node.NoSuchUser, node.Repeated:
		return v.Locale.WrongEntry
	case node.TooManyAttempts:
		return v.Locale.TooManyCodes
	case node.Revoked:
		return v.Locale.Revoked
	case node.MFARequired:
		return v.Locale.MFARequired
	case node.Denied, node.LoginRequired:
		return v.Locale.NotSignedIn
	case node.WrongPassword, node.InternalError:
	}
	return v.Locale.WrongCredentials
}

// alertForForm returns the alert to show above the login form f, or nil. It prefers msg. Without
// msg, it explains why the journey is repeating the step, unless the form already shows an
// explanation. The wording is adapted to the form, so that a password-only form does not mention a
// wrong username.
func (v *view) alertForForm(msg *alert, f *form.Form) *alert {
	if f.Captcha != nil && v.failureReason == node.Repeated { // the browser has validated the fields, so only the token can be missing
		v.failureReason = node.NoCaptcha
	}
	isExplained := f.HasExplanation && !v.hasInvitation() // an invitation's note only asks for a choice
	if msg == nil && v.failureReason != "" && !isExplained && (f.HasTextInput || v.failureReason != node.Repeated) {
		if v.failureReason == node.NoPasskey && f.Passkey == "" || v.failureReason == node.PasswordExpired && f.HasNewPassword || v.failureReason == node.NotLinked && !isSignInForm(f) {
			return nil // no alert: the journey offers another method, asks for a new password or creates an account
		}
		msg = errorAlert(v.reasonNotice())
	}
	switch {
	case msg == nil:
	case msg.Notice == v.Locale.PasskeyFailed && f.Passkey == "":
		return errorAlert(language.Notice{Summary: msg.Summary})
	case msg.Notice != v.Locale.WrongCredentials || f.HasUsername:
	case f.HasPassword:
		return errorAlert(v.Locale.WrongPassword)
	default:
		return errorAlert(v.Locale.WrongEntry)
	}
	return msg
}

// isSignInForm reports whether f is an initial sign-in form, which offers identity providers or
// asks for a username and an existing password.
func isSignInForm(f *form.Form) bool {
	return f.HasUsername && f.HasPassword && !f.HasNewPassword || slices.ContainsFunc(slices.Concat(f.Fields, f.SecondaryActions), func(field form.Field) bool { return field.Widget == form.AsProviders })
}

// lockoutNotice returns the message for a locked account. It includes the lockout duration in
// minutes, unless the lockout is indefinite or the account is disabled.
func (v *view) lockoutNotice() language.Notice {
	if d := v.r.Settings.Lockout.Duration; d > 0 && v.failureReason != node.AccountInactive {
		return v.Locale.LockedFor.Interpolate("n", strconv.Itoa(int((d+time.Minute-1)/time.Minute)))
	}
	return v.Locale.Locked
}

// renderBadLink renders a 400 page for a link to a login page that does not exist, and logs reason.
// The page shows the request ID, with which an operator can find the log entry.
func (v *view) renderBadLink(reason string, next action) {
	v.r.Logger().Log(v.r.Context(), v.r.WarnLevel(), "the requested login page does not exist: check the realm and journey in the link", "why", reason)
	v.renderNotice(http.StatusBadRequest, errorAlert(v.Locale.PageUnavailable), next)
}

// renderUnavailable renders a 503 page with a retry button. The submitted form data is embedded in
// encrypted form, so that the retry sends it again. retryAfter is the API's Retry-After header, if
// any.
func (p *Pages) renderUnavailable(v *view, retryAfter string) {
	retry := action{Text: v.Locale.TryAgain, Post: true}
	if v.rawForm != nil {
		retry.Fields = map[string]string{fieldResubmit: p.sealFormData(v.rawForm, v.r.Now)}
	}
	v.renderRetry(retryAfter, retry)
}

// renderRetry renders a 503 "server busy" page with the given action as its retry button.
// retryAfter is the number of seconds to wait before the retry, and is raised to at least 1.
func (v *view) renderRetry(retryAfter string, retry action) {
	seconds, err := strconv.Atoi(retryAfter)
	if err != nil || seconds < 1 {
		seconds = 1
	}
	v.RetryDelayMillis = int64(seconds) * time.Second.Milliseconds()
	v.r.Writer.Header().Set("Retry-After", strconv.Itoa(seconds))
	v.renderNotice(http.StatusServiceUnavailable, errorAlert(v.Locale.Busy), retry)
}

// renderUserConflict renders the page for a login as one user while the browser has a session of
// another user. It offers to continue as the current user or to sign out.
func (p *Pages) renderUserConflict(v *view) {
	name := p.currentSession(v).Username
	n := v.Locale.SignedInAsOther.Interpolate("name", name)
	v.renderNotice(http.StatusOK, errorAlert(n),
		linkAction(language.Interpolate(v.Locale.ContinueAs, "name", name), v.restartURL()),
		action{Text: v.Locale.SwitchAccount, URL: v.Base + "/XUI/logout", Post: true, Fields: map[string]string{"goto": v.restartURL()}})
}

// renderRequestError renders the error page for a request whose realm or settings could not be
// resolved.
func (p *Pages) renderRequestError(v *view, err error) {
	e, known := v.r.ToAPIError(err)
	switch {
	case e.Status == http.StatusServiceUnavailable:
		p.renderUnavailable(v, "")
	case known:
		v.renderBadLink(e.Message, linkAction(v.Locale.SignInPageLink, v.Base+"/XUI/"))
	default:
		v.r.Logger().Error("cannot render a page", "err", err)
		v.renderNotice(http.StatusInternalServerError, errorAlert(v.Locale.ServerError), v.restartAction())
	}
}
