package page

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"sojourn/http/api"
	"sojourn/http/page/form"
	"sojourn/http/wire"
	"sojourn/internal/language"
)

// Query parameters that identify a device.
const (
	paramKind = "kind"
	paramID   = "id"
)

// listDevices returns the user's registered devices of one kind. It returns false if an error page
// or a redirect has already been written.
func (p *Pages) listDevices(v *view, user wire.SessionInfo, kind wire.DeviceKind) ([]wire.Device, bool) {
	var page struct {
		Result []wire.Device `json:"result"`
	}
	ok := p.getUserResource(v, user, "/"+kind.Path(), url.Values{"_queryFilter": {"true"}}, &page)
	return page.Result, ok
}

// newAuthenticatorAge is how long an authenticator counts as just added. Any journey can add one, so the
// account page goes by its date. The user may need some minutes to save the recovery codes.
const newAuthenticatorAge = 10 * time.Minute

func isNewAuthenticator(kind wire.DeviceKind, d wire.Device, now time.Time) bool {
	return kind != wire.RememberedDevice && now.Sub(time.UnixMilli(d.Created)) < newAuthenticatorAge
}

// deviceName returns the device's name, or the label of its kind if it has no name.
func (v *view) deviceName(kind wire.DeviceKind, d wire.Device) string {
	if d.Called() == "New Security Key" || d.Called() == "Authenticator app" { // the API's default names are English, and the first is misleading for a phone or laptop
		return v.deviceKindLabel(kind)
	}
	return cmp.Or(d.Called(), v.deviceKindLabel(kind))
}

// deviceKindLabel returns the localized label of a device kind, such as "Passkey".
func (v *view) deviceKindLabel(kind wire.DeviceKind) string {
	switch kind {
	case wire.Passkey:
		return v.Locale.PasskeyDevice
	case wire.AuthenticatorApp:
		return v.Locale.AppDevice
	case wire.PushPhone, wire.BoundApp, wire.RememberedDevice:
	}
	return v.Locale.OtherDevice
}

// deviceDetails returns the details that are displayed for a device: its kind, when it was added
// and last used, and the number of recovery codes left.
func (v *view) deviceDetails(kind wire.DeviceKind, d wire.Device) []rowDetail {
	var details []rowDetail
	if v.deviceName(kind, d) != v.deviceKindLabel(kind) && kind != wire.RememberedDevice && kind != wire.Passkey {
		details = append(details, rowDetail{Text: v.deviceKindLabel(kind)})
	}
	if d.Created > 0 {
		details = append(details, rowDetail{v.Locale.Since, time.UnixMilli(d.Created)})
	}
	if used := d.Used(); !used.IsZero() {
		details = append(details, rowDetail{v.Locale.LastUsed, used})
	}
	if d.RecoveryCodesLeft != nil {
		details = append(details, rowDetail{Text: language.Interpolate(v.Locale.CodesLeft, "n", strconv.Itoa(*d.RecoveryCodesLeft))})
	}
	return details
}

// serveDevice serves the page for one of the user's devices. A POST renames the device, generates
// new recovery codes for it, or removes it.
func (p *Pages) serveDevice(v *view) {
	user, fields, ok := p.requireSessionAndForm(v)
	if !ok || fields == nil && v.redirectIfLoginStale(user) {
		return
	}
	kind, id := wire.DeviceKind(v.r.Query.Get(paramKind)), v.r.Query.Get(paramID)
	if !slices.Contains(wire.DeviceKinds(), kind) {
		v.redirectToAccount()
		return
	}
	devices, ok := p.listDevices(v, user, kind)
	if !ok {
		return
	}
	i := slices.IndexFunc(devices, func(d wire.Device) bool { return d.ID == id })
	switch {
	case i < 0 && fields.Has("remove"): // the device is already removed, because the form was submitted twice
		v.confirmRemoval(kind)
		return
	case i < 0:
		v.redirectToAccount()
		return
	}
	path := "/" + kind.Path() + "/" + url.PathEscape(id)
	var resp *api.InternalResponse
	switch {
	case fields == nil:
		p.renderDevice(v, user, kind, devices[i], nil)
		return
	case fields.Has("remove"):
		resp = p.callUserAPI(v, user, http.MethodDelete, path, nil, nil)
	case fields.Has("codes"):
		p.regenerateRecoveryCodes(v, user, path)
		return
	default:
		name := "deviceName"
		if kind == wire.RememberedDevice {
			name = "alias"
		}
		resp = p.callUserAPI(v, user, http.MethodPut, path, nil, map[string]string{name: fields.Get("name")})
	}
	switch {
	case resp == nil:
	case resp.Status == http.StatusOK && fields.Has("remove"):
		v.confirmRemoval(kind)
	case resp.Status == http.StatusOK, resp.Status == http.StatusNotFound:
		v.redirectSaved()
	default:
		p.renderDevice(v, user, kind, devices[i], errorAlert(v.Locale.NotSaved))
	}
}

// confirmRemoval redirects to the account page after a device has been removed, to show a success
// message. If the device was an authenticator, that page also offers to end the user's other
// sessions.
func (v *view) confirmRemoval(kind wire.DeviceKind) {
	if kind == wire.RememberedDevice {
		v.redirectSaved()
		return
	}
	v.redirect(v.Base + accountPath + "?" + paramSaved + "=" + savedRemoval)
}

// renderDevice renders the form for renaming or removing a device. msg is an optional error
// message.
func (p *Pages) renderDevice(v *view, user wire.SessionInfo, kind wire.DeviceKind, d wire.Device, msg *alert) {
	v.Details = v.deviceDetails(kind, d)
	if d.RecoveryCodesLeft != nil {
		v.Actions = append(v.Actions, action{Text: v.Locale.NewCodes, Post: true, Fields: map[string]string{"codes": "1"}})
	}
	remove := action{Text: v.Locale.Remove, Post: true, Destructive: true, Fields: map[string]string{"remove": "1"}}
	if kind != wire.RememberedDevice {
		remove.Description = v.Locale.RemoveDeviceHelp
	}
	v.Actions = append(v.Actions, remove)
	v.renderAccountForm(user, v.deviceName(kind, d), v.Locale.Save, msg, form.Field{
		Widget: "text", ID: "name", Name: "name", Label: v.Locale.FullName, Value: d.Called(), Required: true, Max: 100,
	})
}

// regenerateRecoveryCodes replaces a device's recovery codes and displays the new codes, which
// cannot be viewed again.
func (p *Pages) regenerateRecoveryCodes(v *view, user wire.SessionInfo, devicePath string) {
	resp := p.callUserAPI(v, user, http.MethodPost, devicePath, url.Values{"_action": {"recoveryCodes"}}, nil)
	if resp == nil {
		return
	}
	var generated wire.RecoveryCodes
	if resp.Status != http.StatusOK || json.Unmarshal(resp.Body.Bytes(), &generated) != nil || len(generated.Codes) == 0 {
		v.redirectToAccount()
		return
	}
	v.Title, v.Subtitle, v.Username = v.Locale.TranslatePrompt("Your recovery codes"), v.Locale.SaveRecoveryCodes, user.Username
	v.Form = &form.Form{Fields: []form.Field{form.RecoveryCodesField(generated.Codes)}}
	v.Actions = []action{linkAction(v.Locale.Continue, v.Base+accountPath)}
	v.render(http.StatusOK, "entries")
}

// redirectToAccount redirects to the account page, for use when the requested item no longer
// exists.
func (v *view) redirectToAccount() { v.redirect(v.Base + accountPath) }
