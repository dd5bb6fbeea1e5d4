package oauth2

import (
	"errors"
	"log/slog"
	"net/http"
	"strconv"
	"time"

	"sojourn/cts/grant"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/internal/ratelimit"
	"sojourn/internal/users/identity"
)

const paramUserCode = "user_code"

// Limits on wrong user codes (RFC 8628 section 5.1). Each member counts separately, and restores one
// attempt per userCodeRefillInterval.
const (
	maxWrongCodesPerUser    = 10
	maxWrongCodesPerNetwork = 50
	// maxAnonymousWrongCodes is the part of a network's attempts that callers without a session can
	// use, so that they cannot lock out the signed-in users of that network.
	maxAnonymousWrongCodes = 20
	userCodeRefillInterval = 20 * time.Second
	maxTrackedGuessers     = 1 << 16
)

func newUserCodeLimiter() *ratelimit.Limiter[string] {
	return ratelimit.New[string](maxTrackedGuessers, ratelimit.Refill{Attempts: 1, Interval: userCodeRefillInterval})
}

var errTooManyUserCodes = errors.New("too many wrong user codes")

// deviceUser serves the verification page (RFC 8628 section 3.3), where a user enters the code that
// a device shows and then approves or denies the device's request.
func (s *Server) deviceUser(r *api.Request) error {
	params, err := requestParams(r)
	if err == nil {
		err = s.checkProviderEnabled(r)
	}
	if err == nil {
		err = s.verifyDevice(r, params)
	}
	switch {
	case errors.Is(err, grant.ErrNoDeviceRequest):
		s.config.Pages.ShowUserCodeForm(r, http.StatusBadRequest, params.Get(paramUserCode))
	case errors.Is(err, errTooManyUserCodes):
		s.config.Pages.ShowUserCodeForm(r, http.StatusTooManyRequests, params.Get(paramUserCode))
	case err != nil:
		s.showErrorPage(r, err, paramsForResubmit(params))
	}
	return nil
}

// verifyDevice writes the next page for the user code in params, unless it returns an error. The
// code comes before the login, because the device's client determines which login is required.
func (s *Server) verifyDevice(r *api.Request, params api.Query) error {
	userCode := r.Settings.Provider.DeviceFlow.NormalizeUserCode(params.Get(paramUserCode))
	if userCode == "" {
		s.config.Pages.ShowUserCodeForm(r, http.StatusOK, "")
		return nil
	}
	sess, err := r.CallerSession()
	if errors.Is(err, session.ErrNotFound) {
		sess, err = session.Session{}, nil
	}
	if err != nil {
		return err
	}
	d, err := s.findDeviceRequest(r, sess, userCode)
	if err != nil {
		return err
	}
	if d.IsPending() {
		approval, decided, err := s.askForApproval(r, d, userCode, params)
		if err != nil || !decided {
			return err
		}
		if d, err = s.config.Grants.DecideDeviceRequest(r.Context(), d, grant.DeviceDecision{Approval: approval, Session: sess.ID}); err != nil {
			return err
		}
	}
	if d.Decision.Session != sess.ID { // another user decided first
		return grant.ErrNoDeviceRequest
	}
	s.config.Pages.ShowDeviceResult(r, d.Decision.Approval != "")
	return nil
}

// findDeviceRequest returns the request for a user code, subject to the rate limits on wrong codes.
// sess is zero for an anonymous caller. A decided request is found only by the session that decided
// it, so that submitting the form twice shows the same result.
func (s *Server) findDeviceRequest(r *api.Request, sess session.Session, userCode string) (grant.DeviceRequest, error) {
	refund, err := s.countUserCodeAttempt(r, sess.Principal)
	if err != nil {
		return grant.DeviceRequest{}, err
	}
	d, err := s.config.Grants.FindByUserCode(r.Context(), r.Realm, userCode)
	if err == nil && !d.IsPending() && (sess.ID == session.ID{} || sess.ID != d.Decision.Session) {
		err = grant.ErrNoDeviceRequest
	}
	if !errors.Is(err, grant.ErrNoDeviceRequest) {
		refund()
	}
	return d, err
}

// countUserCodeAttempt counts an attempt to enter a user code against the rate limit of the caller's
// network, and of the signed-in user if the argument caller is not zero. Call the returned function
// refund if the code was not wrong.
func (s *Server) countUserCodeAttempt(r *api.Request, caller session.Principal) (refund func(), err error) {
	limits := map[string]int{callerNetwork(r.ClientIP()): maxAnonymousWrongCodes}
	if caller.Username != "" {
		limits[callerNetwork(r.ClientIP())] = maxWrongCodesPerNetwork
		limits["user "+string(caller.Realm)+"\x00"+identity.Key(caller.Username)] = maxWrongCodesPerUser
	}
	var counted []ratelimit.Attempt[string]
	refund = func() {
		for _, attempt := range counted {
			s.userCodeLimiter.Refund(attempt)
		}
	}
	for key, burst := range limits {
		attempt := s.userCodeLimiter.Try(key, burst, r.Now)
		if !attempt.Allowed {
			refund()
			r.Writer.Header()["Retry-After"] = []string{strconv.Itoa(int(attempt.RetryAfter/time.Second) + 1)}
			r.Logger().LogAttrs(r.Context(), r.WarnLevel(), "refused a user code of the device flow, because the caller has entered too many wrong codes",
				slog.String("user", caller.Username))
			return nil, errTooManyUserCodes
		}
		counted = append(counted, attempt)
	}
	return refund, nil
}

// askForApproval asks the user to approve the pending device request d, with the same steps as the
// authorization endpoint. If the result decided is false, askForApproval has written a page or a login
// redirect, or returns an error. If decided is true, an empty approval means that the user denied the
// request.
func (s *Server) askForApproval(r *api.Request, d grant.DeviceRequest, userCode string, params api.Query) (approval string, decided bool, err error) {
	fromBrowser := selectParams(params, paramCSRF, paramDecision, paramLoginMarker, "ui_locales", "locale") // only the device chooses what is requested
	fromBrowser.Set(paramUserCode, userCode)
	f := &authorizeFlow{Server: s, r: r, params: api.Query(d.Params + "&" + fromBrowser.Encode()), forDevice: true}
	if err = f.resolveClient(); err == nil {
		f.req.state = string(d.ID[:]) // binds the login marker and the CSRF token to this request
		// The approval should last until the device's next poll, but a logout revokes it only for as
		// long as the realm's tokens live.
		f.provider.CodeLifetime = max(f.provider.CodeLifetime, min(f.provider.DeviceFlow.Lifetime, f.provider.AccessTokenLifetime))
		err = f.validate()
	}
	if err == nil {
		approval, err = f.run()
	}
	if errors.Is(err, errConsentDenied) {
		return "", true, nil
	}
	if oauthErr, ok := errors.AsType[oauthError](err); ok {
		f.logRejection(oauthErr)
	}
	return approval, approval != "", err
}
