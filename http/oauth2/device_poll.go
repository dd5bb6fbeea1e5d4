package oauth2

import (
	"errors"
	"sync"
	"time"

	"sojourn/cts/grant"
	"sojourn/cts/token"
	"sojourn/internal/cache"
)

// Responses to a poll that yields no tokens (RFC 8628 section 3.5).
var (
	errAuthorizationPending = newOAuthError("authorization_pending", "The user has not yet completed authorization")
	errSlowDown             = newOAuthError("slow_down", "The polling interval has not elapsed since the last request")
	errDeviceCodeExpired    = newOAuthError("expired_token", "The device code has expired: request a new one")
)

// redeemDeviceCode responds to a device's poll. It writes to the store only if it issues tokens.
func (tr tokenRequest) redeemDeviceCode(params *paramReader) (tokenResponse, error) {
	rawToken, verifier := params.get("device_code", maxTokenBytes), params.get("code_verifier", maxParamBytes)
	if params.err != nil {
		return tokenResponse{}, params.err
	}
	if rawToken == "" {
		return tokenResponse{}, invalidRequest("Missing parameters: device_code")
	}
	approval, err := tr.openApproval(rawToken)
	if errors.Is(err, grant.ErrExpired) {
		err = errDeviceCodeExpired
	}
	if err != nil {
		return tokenResponse{}, err
	}
	resp, err := tr.issueForCode(&approval, rawToken, verifier)
	if err != nil {
		return tokenResponse{}, err
	}
	return resp, tr.config.Grants.RedeemDeviceApproval(tr.r.Context(), approval, tr.maxTokenLifetime())
}

// openApproval returns the valid, unused approval for a device code, or the error that explains why
// there is none.
func (tr tokenRequest) openApproval(deviceCode string) (grant.Token, error) {
	code, err := tr.openToken(grant.DeviceCode, deviceCode)
	if err != nil {
		return grant.Token{}, err
	}
	d, err := tr.config.Grants.FindByDeviceCode(tr.r.Context(), code)
	switch {
	case err != nil:
		return grant.Token{}, err
	case d.IsPending() && tr.devicePolls.record(d.ID, tr.r.Now, tr.provider.DeviceFlow.PollInterval):
		return grant.Token{}, errSlowDown
	case d.IsPending():
		return grant.Token{}, errAuthorizationPending
	case d.Decision.Approval == "":
		return grant.Token{}, errConsentDenied
	}
	approval, err := tr.openToken(grant.DeviceApproval, d.Decision.Approval)
	if err != nil {
		return approval, err
	}
	return approval, tr.config.Grants.CheckUnredeemed(tr.r.Context(), approval)
}

// pollTracker remembers when devices last polled this member. If it forgets a poll, the device's next
// poll is merely not answered with slow_down.
type pollTracker struct {
	mu   sync.Mutex
	last cache.Map[token.ID, time.Time]
}

const maxTrackedPolls = 1 << 14

// record notes a poll, and reports whether it came too soon after the previous one. A poll may be early
// by a fifth of the interval, to allow for varying network delays.
func (p *pollTracker) record(request token.ID, now time.Time, interval time.Duration) (tooSoon bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	previous, polled := p.last[request]
	p.last.Put(request, now, maxTrackedPolls)
	return polled && now.Sub(previous).Abs() < interval-interval/5
}
