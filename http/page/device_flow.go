package page

import (
	"net/http"
	"net/url"

	"sojourn/http/api"
	"sojourn/internal/realm"
)

// This file has the pages of the OAuth device flow (RFC 8628).

// userCodeForm is the form in which a user enters the code that a device shows.
type userCodeForm struct {
	Entered string            // the rejected code, so that the user can correct it
	Fields  map[string]string // query parameters that the form must keep
}

// ShowUserCodeForm renders the form for a user code. With status 400 it reports that the code in the
// argument entered is wrong, and with status 429 that the user must wait.
func (p *Pages) ShowUserCodeForm(r *api.Request, status int, entered string) {
	v := p.newView(r)
	v.Title, v.Subtitle, v.Action = v.Locale.ConnectDevice, v.Locale.EnterUserCode, r.HTTP.URL.EscapedPath()
	v.UserCodeForm = &userCodeForm{Entered: api.Shorten(entered), Fields: firstValues(authorizeParams(r, url.Values{}))}
	switch status {
	case http.StatusBadRequest:
		v.Alert = errorAlert(v.Locale.WrongUserCode)
	case http.StatusTooManyRequests:
		v.Alert = errorAlert(v.Locale.TooManyUserCodes)
	}
	v.render(status, "userCode")
}

// ShowDeviceConsent is like ShowConsent, and also asks the user to compare userCode with the code on
// the device, to counter remote phishing (RFC 8628 section 5.4).
func (p *Pages) ShowDeviceConsent(r *api.Request, client *realm.Client, scopes []string, userCode string, fields url.Values) {
	v := p.newConsentView(r, client, scopes, fields)
	v.Consent.UserCode = userCode
	v.render(http.StatusOK, "consent")
}

// ShowDeviceResult renders the page that confirms the user's decision on a device's request.
func (p *Pages) ShowDeviceResult(r *api.Request, approved bool) {
	v := p.newView(r)
	v.Title, v.Alert = v.Locale.DeviceNotConnected, infoAlert(v.Locale.DeviceDenied)
	if approved {
		v.Title, v.Alert = v.Locale.DeviceConnected, &alert{Notice: v.Locale.DeviceApproved, IsSuccess: true}
	}
	v.render(http.StatusOK, "notice")
}
