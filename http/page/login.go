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

// serveLogin serves the login page. A GET starts a login, and a POST submits the answers to the
// current step.
func (p *Pages) serveLogin(v *view) {
	if v.r.HTTP.Method == http.MethodPost {
		fields, err := p.readForm(v)
		if err != nil {
			v.renderNotice(http.StatusBadRequest, errorAlert(v.Locale.PageUnavailable), v.restartAction())
			return
		}
		if fields.Has(fieldPrevious) {
			p.serveEmailAction(v, fields)
			return
		}
		answers, err := form.ParseAnswers(fields)
		if err != nil {
			v.renderNotice(http.StatusBadRequest, errorAlert(v.Locale.PageUnavailable), v.restartAction())
			return
		}
		if answers.PasswordMismatch {
			if stepJSON, err := p.openFormData(fields.Get(fieldStep), v.r.Now); err == nil {
				if stored, err := wire.DecodeReply(stepJSON); err == nil && stored.Step != nil {
					for i, c := range stored.Step.Callbacks {
						stored.Step.Callbacks[i] = c.Faultless()
					}
					p.renderStep(v, stored.Step, nil, answers)
					return
				}
			}
		}
		if answers.HasStep() && fields.Has(form.FieldLive) {
			p.validateLive(v, answers)
			return
		}
		if answers.HasStep() {
			p.submitAnswers(v, answers)
			return
		}
		if !p.serveLink(v) {
			p.startLogin(v, nil, form.Answers{})
		}
		return
	}
	switch {
	case strings.Contains(v.r.HTTP.Header.Get("Cookie"), wire.ReturnCookiePrefix) && p.resumeAfterRedirect(v, v.r.HTTP.URL.Query()):
		return
	case v.r.Query.Get("arg") == "newsession" && isCrossSiteNavigation(v.r):
		v.redirect(v.Base + "/XUI/logout?" + url.Values{"goto": {v.loginURLWithout("arg")}, paramConfirmLogout: {"1"}}.Encode())
		return
	case v.r.Query.Get("arg") == "newsession" && mayBeDocumentNavigation(v.r.HTTP):
		if resp := p.endCurrentSession(v); resp.Status == http.StatusOK {
			v.redirect(v.loginURLWithout("arg"))
			return
		}
		v.renderNotice(http.StatusServiceUnavailable, errorAlert(v.Locale.Busy), linkAction(v.Locale.TryAgain, v.loginURLWithout()))
		return
	case p.serveLink(v):
		return
	}
	var msg *alert
	if len(v.r.CookieTokens()) > 0 {
		if _, err := v.r.CallerSession(); errors.Is(err, session.ErrNotFound) {
			msg = infoAlert(v.Locale.SessionEnded)
		}
	}
	p.startLogin(v, msg, form.Answers{})
}

// mayBeDocumentNavigation reports whether the request could be a page load. It is false if
// Sec-Fetch-Dest names another use, such as an image embedded in another site.
func mayBeDocumentNavigation(r *http.Request) bool {
	dest := r.Header.Get("Sec-Fetch-Dest")
	return dest == "" || dest == "document"
}

// startLogin starts a new login and renders its first step. msg is an optional message about an
// earlier attempt, and previous holds answers to prefill.
func (p *Pages) startLogin(v *view, msg *alert, previous form.Answers) {
	v.IsFirstStep = !v.hasLink() // a login resumed from a single-use email link shows no links to other journeys
	resp := p.postAPI(v, "authenticate", v.apiQuery(), apiVersion, nil)
	if resp.Status == http.StatusOK {
		v.links = p.TreeLinks(v.r.Context(), v.r.Realm)
	}
	if v.IsFirstStep && msg == nil && !previous.HasStep() && v.r.HTTP.Method == http.MethodGet && len(v.r.CookieTokens()) == 0 &&
		!realm.IsAuthorizeURL(v.r.Query.Get("goto")) { // OAuth authorization URLs are unique, so caching their pages is useless
		if key, authID, ok := v.firstStepCacheKey(resp); ok {
			if p.firstPages.serve(v, key, authID) {
				return
			}
			v.cacheKey = &key
		}
	}
	reply := decodeAuthReply(resp)
	if reply.Failure != nil && msg != nil && resp.Status == http.StatusUnauthorized {
		// The login was restarted with a message for the user, such as why the previous login
		// failed, but it failed before asking for any input. Show that message, which is more
		// useful than the new error.
		v.renderNotice(http.StatusOK, msg, linkAction(v.Locale.TryAgain, v.restartURL()))
		return
	}
	p.renderReply(v, reply, resp, msg, previous)
}

// validateLive submits answers for validation only, while the user types, and renders the resulting
// step. On failure it responds with 204, so that the user can still submit the form.
func (p *Pages) validateLive(v *view, answers form.Answers) {
	reply, resp := p.authenticate(v, answers.RequestBody())
	if reply.Failure != nil {
		v.setCommonHeaders()
		v.r.Writer.WriteHeader(http.StatusNoContent)
		return
	}
	p.renderReply(v, reply, resp, nil, answers)
}

// submitAnswers sends the user's answers to the login and renders the result. If the step has
// expired, it starts a new login and tries to replay the answers.
func (p *Pages) submitAnswers(v *view, answers form.Answers) {
	reply, resp := p.authenticate(v, answers.RequestBody())
	if reply.Failure == nil || !isStepExpired(reply.Failure) {
		p.renderReply(v, reply, resp, nil, answers)
		return
	}
	// The server rejected the submitted form as expired, because the user took too long or went
	// back to correct an answer. Start a new login, and resubmit the answers if it asks the same
	// questions.
	reply, resp = p.authenticate(v, nil)
	if reply.Step != nil {
		if usernameAnswers, ok := answers.AnswerUsernameStep(reply.Step); ok {
			reply, resp = p.authenticate(v, usernameAnswers.RequestBody())
		}
	}
	if reply.Step != nil {
		if rebound, ok := answers.RebindTo(reply.Step); ok {
			reply, resp = p.authenticate(v, rebound.RequestBody())
			if reply.Failure == nil || !isStepExpired(reply.Failure) {
				p.renderReply(v, reply, resp, nil, answers)
				return
			}
			reply, resp = p.authenticate(v, nil)
		}
	}
	v.IsFirstStep = !v.hasLink()
	p.renderReply(v, reply, resp, errorAlert(v.Locale.TimedOut), answers)
}

// renderReply shows the browser the result of a call to the authenticate endpoint: the next step's form, the
// redirect after a success, or a failure page. reply is the decoded body of that call's response resp.
func (p *Pages) renderReply(v *view, reply wire.Reply, resp *api.InternalResponse, msg *alert, previous form.Answers) {
	reply, resp = p.skipToAppCode(v, reply, resp)
	v.failureReason = node.Reason(resp.Header().Get(wire.ReasonHeader))
	p.trackLinkStep(v, reply)
	switch {
	case reply.Step != nil:
		p.renderStep(v, reply.Step, msg, previous)
	case reply.Success != nil:
		p.redirectAfterLogin(v, reply.Success)
	default:
		p.renderFailure(v, reply.Failure, resp, previous)
	}
}

// renderStep renders a login step as an HTML form. msg is an optional message above the form, and
// previous holds answers to prefill.
func (p *Pages) renderStep(v *view, step *wire.Step, msg *alert, previous form.Answers) {
	f := form.New(step, v.Locale, previous.WithLoginHint(v.r.Query.Get("login_hint")))
	v.Form, v.Alert = &f, v.alertForForm(msg, &f)
	if len(f.UnsupportedTypes) > 0 {
		v.r.Logger().Warn("the login page does not support a callback type: change the journey, or use an SDK", "types", f.UnsupportedTypes)
		if f.MessagesOnly {
			v.renderNotice(http.StatusBadRequest, errorAlert(v.Locale.PageUnavailable), v.restartAction())
			return
		}
	}
	if f.Redirect != nil && f.Redirect.Post && v.refusePostToSelf(f.Redirect.URL) {
		return
	}
	p.addAppSetup(v)
	v.Title = v.Locale.SignIn
	if v.isReauthentication() {
		v.Title = v.Locale.ConfirmIdentity
	}
	if f.MessagesOnly && f.Redirect == nil {
		v.Title = strings.TrimRight(v.Locale.CheckEmail.Summary, ".")
	}
	v.Title = cmp.Or(f.Title, v.Title)
	if !f.HasUsername {
		v.EnteredUsername = previous.Username()
		if v.Username = cmp.Or(f.PasswordOwner, v.EnteredUsername); v.Username == "" && f.HasPassword {
			// The form asks only for a password, so show the name of the user who is already signed
			// in. Do so only if that user belongs to this realm, because a realm's custom CSS could
			// leak the name of another realm's user.
			if info := p.currentSession(v); info.Realm == string(v.r.Realm) {
				v.Username = info.Username
			}
		}
	}
	destination := v.gotoHost()
	if name := p.requestingClientName(v); name != "" {
		destination, v.CancelURL = name, v.r.Query.Get("goto")+"&decision=deny"
	}
	if destination != "" {
		v.Subtitle = strings.ReplaceAll(v.Locale.ContinueTo, "{host}", destination)
	}
	if v.hasLink() { // turn the history entry into a GET, so that a reload shows the step without a warning
		v.DisplayURL = v.loginURLWithout("arg")
	}
	if f.Suspended {
		v.offerEmailActions(previous)
	}
	if f.HasConfirmation {
		v.EncryptedStep = p.sealFormData(wire.AppendStep(nil, *step), v.r.Now)
	}
	p.addFormLinks(v)
	v.allowCaptchaProvider()
	if f.HasConfirmation || f.Redirect != nil || f.Passkey != "" {
		v.cacheKey = nil // do not cache the page: the authId is not its only per-login content
	}
	if f.Redirect != nil {
		v.setReturnCookie(step, f.Redirect)
		v.allowExternalFormAction()
		if !f.Redirect.Post && v.Alert == nil && len(f.Fields) == 0 && !v.fromProvider { // redirect automatically if there is nothing to read and no risk of a redirect loop
			v.RedirectURL = f.Redirect.URL
		}
	}
	v.render(http.StatusOK, "form")
}

// redirectAfterLogin sends the browser to the success URL of a completed login, or to the default
// landing page if there is none.
func (p *Pages) redirectAfterLogin(v *view, success *wire.Success) {
	target := success.SuccessURL
	if target == "" || target == v.r.Settings.Deployment.ConsolePath {
		if success.NoSession {
			v.renderNotice(http.StatusOK, infoAlert(v.Locale.Done), linkAction(v.Locale.SignIn, v.restartURL()))
			return
		}
		v.redirect(v.Base + "/console?" + paramSignedIn + "=1")
		return
	}
	if !form.IsSafeLink(target) {
		v.r.Logger().Warn("the redirect URL after a login is invalid: check the journey's success and failure URLs", "url", target)
		target = v.Base + "/console"
	}
	v.navigateTo(target)
}
