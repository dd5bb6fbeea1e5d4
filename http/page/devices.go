package page

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"sojourn/http/api"
	"sojourn/http/page/form"
	"sojourn/http/wire"
	"sojourn/internal/language"
)

// Parameters that name a device.
const (
	paramKind = "kind"
	paramID   = "id"
)

// devices are those of a kind that somebody has.
func (p *Pages) devices(v *view, who wire.SessionInfo, kind wire.DeviceKind) ([]wire.Device, bool) {
	var page struct {
		Result []wire.Device `json:"result"`
	}
	ok := p.known(v, who, "/"+kind.Path(), url.Values{"_queryFilter": {"true"}}, &page)
	return page.Result, ok
}

// newAuthenticatorAge is how long an authenticator counts as just added. Any journey can add one, so the
// account page goes by its date. The user may need some minutes to save the recovery codes.
const newAuthenticatorAge = 10 * time.Minute

func isNewAuthenticator(kind wire.DeviceKind, d wire.Device, now time.Time) bool {
	return kind != wire.RememberedDevice && now.Sub(time.UnixMilli(d.Created)) < newAuthenticatorAge
}

// called is the name of a device, or that of its kind.
func (v *view) called(kind wire.DeviceKind, d wire.Device) string {
	return cmp.Or(d.Called(), v.kindOf(kind))
}

func (v *view) kindOf(kind wire.DeviceKind) string {
	switch kind {
	case wire.Passkey:
		return v.Say.PasskeyDevice
	case wire.AuthenticatorApp:
		return v.Say.AppDevice
	case wire.PushPhone, wire.BoundApp, wire.RememberedDevice:
	}
	return v.Say.OtherDevice
}

// facts are what people want to know of a device.
func (v *view) facts(kind wire.DeviceKind, d wire.Device) []fact {
	var all []fact
	if v.called(kind, d) != v.kindOf(kind) && kind != wire.RememberedDevice {
		all = append(all, fact{Text: v.kindOf(kind)})
	}
	if d.Created > 0 {
		all = append(all, fact{v.Say.Since, time.UnixMilli(d.Created)})
	}
	if used := d.Used(); !used.IsZero() {
		all = append(all, fact{v.Say.LastUsed, used})
	}
	if d.RecoveryCodesLeft != nil {
		all = append(all, fact{Text: language.Interpolate(v.Say.CodesLeft, "n", strconv.Itoa(*d.RecoveryCodesLeft))})
	}
	return all
}

// device names a device of the visitor's anew, makes recovery codes for it, or removes it.
func (p *Pages) device(v *view) {
	who, fields, ok := p.visit(v)
	if !ok || fields == nil && v.askAgain(who) {
		return
	}
	kind, id := wire.DeviceKind(v.r.Query.Get(paramKind)), v.r.Query.Get(paramID)
	if !slices.Contains(wire.DeviceKinds(), kind) {
		v.gone()
		return
	}
	all, ok := p.devices(v, who, kind)
	if !ok {
		return
	}
	at := slices.IndexFunc(all, func(d wire.Device) bool { return d.ID == id })
	switch {
	case at < 0 && fields.Has("remove"): // the form was sent twice
		v.confirmRemoval(kind)
		return
	case at < 0:
		v.gone()
		return
	}
	path := "/" + kind.Path() + "/" + url.PathEscape(id)
	var out *api.InternalResponse
	switch {
	case fields == nil:
		p.showDevice(v, who, kind, all[at], nil)
		return
	case fields.Has("remove"):
		out = p.own(v, who, http.MethodDelete, path, nil, nil)
	case fields.Has("codes"):
		p.newCodes(v, who, path)
		return
	default:
		name := "deviceName"
		if kind == wire.RememberedDevice {
			name = "alias"
		}
		out = p.own(v, who, http.MethodPut, path, nil, map[string]string{name: fields.Get("name")})
	}
	switch {
	case out == nil:
	case out.Status == http.StatusOK && fields.Has("remove"):
		v.confirmRemoval(kind)
	case out.Status == http.StatusOK, out.Status == http.StatusNotFound:
		v.changed()
	default:
		p.showDevice(v, who, kind, all[at], bad(v.Say.NotSaved))
	}
}

// confirmRemoval redirects to the account page, which offers to end the other sessions if the removed
// device was an authenticator.
func (v *view) confirmRemoval(kind wire.DeviceKind) {
	if kind == wire.RememberedDevice {
		v.changed()
		return
	}
	v.redirect(v.Base + accountPath + "?" + paramSaved + "=" + savedRemoval)
}

func (p *Pages) showDevice(v *view, who wire.SessionInfo, kind wire.DeviceKind, d wire.Device, a *alert) {
	v.Facts = v.facts(kind, d)
	if d.RecoveryCodesLeft != nil {
		v.Next = append(v.Next, step{Text: v.Say.NewCodes, Post: true, Fields: map[string]string{"codes": "1"}})
	}
	remove := step{Text: v.Say.Remove, Post: true, Fields: map[string]string{"remove": "1"}}
	if kind != wire.RememberedDevice {
		remove.About = v.Say.RemoveAbout
	}
	v.Next = append(v.Next, remove)
	v.entries(who, v.called(kind, d), v.Say.Save, a, form.Field{
		As: "text", ID: "name", Name: "name", Label: v.Say.FullName, Value: d.Called(), Required: true, Max: 100,
	})
}

// newCodes shows new recovery codes, once.
func (p *Pages) newCodes(v *view, who wire.SessionInfo, path string) {
	out := p.own(v, who, http.MethodPost, path, url.Values{"_action": {"recoveryCodes"}}, nil)
	if out == nil {
		return
	}
	var made wire.RecoveryCodes
	if out.Status != http.StatusOK || json.Unmarshal(out.Body.Bytes(), &made) != nil || len(made.Codes) == 0 {
		v.gone()
		return
	}
	v.Title, v.Sub, v.Who = v.Say.TranslatePrompt("Your recovery codes"), v.Say.KeepCodes, who.Username
	v.Form = &form.Form{Fields: []form.Field{{As: "codes", Value: strings.Join(made.Codes, "\n")}}}
	v.Next = []step{link(v.Say.Account, v.Base+accountPath)}
	v.write(http.StatusOK, "entries")
}

// gone leads back to the account from what is not there any more.
func (v *view) gone() { v.redirect(v.Base + accountPath) }
