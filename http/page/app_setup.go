package page

import (
	"net/url"
	"slices"
	"time"

	"sojourn/actors/callback"
	"sojourn/http/api"
	"sojourn/http/page/form"
	"sojourn/http/wire"
)

// Journeys show an authenticator app's QR code in one step and ask for its first code in the next.
// The login page combines both steps into one form.

// fieldAppSetup is the hidden field that holds the encrypted step with the QR code, so that the
// page can show the QR code again after a wrong code.
const fieldAppSetup = "setup"

// skipToAppCode automatically submits the login step that shows an authenticator app's QR code, so that
// the QR code and the prompt for the first code appear on one page. It does so only if the journey
// states that the step stores nothing and leads to that prompt. It then returns the next reply, and
// saves the skipped step in v. It returns any other reply unchanged.
func (p *Pages) skipToAppCode(v *view, reply wire.Reply, resp *api.InternalResponse) (wire.Reply, *api.InternalResponse) {
	if reply.Step == nil || !form.LeadsToAppCode(reply.Step) {
		return reply, resp
	}
	v.appSetup, v.cacheKey = reply.Step, nil
	return p.authenticate(v, wire.AppendStep(nil, *reply.Step))
}

// addAppSetup puts the QR code of an authenticator app above the form that asks for its first code.
func (p *Pages) addAppSetup(v *view) {
	f, step := v.Form, v.appSetup
	if !f.HasCode {
		return
	}
	if step != nil { // leave the focus at the top, so that a phone's keyboard does not hide the QR code
		for i := range f.Fields {
			f.Fields[i].Focus = false
		}
	} else if step = p.submittedAppSetup(v); step == nil {
		return
	}
	setup := form.New(step, v.Locale, form.Answers{})
	shown := slices.DeleteFunc(setup.Fields, func(field form.Field) bool { return field.Widget != form.AsNote && field.Widget != form.AsQRCode })
	f.Fields = slices.Concat(shown, []form.Field{{Widget: form.AsHidden, Name: fieldAppSetup, Value: p.sealAppSetup(step, v.r.Now)}}, f.Fields)
	f.Title = setup.Title
}

// submittedAppSetup returns the step with the QR code that the submitted form carried, if the
// journey has rejected that form's code. Otherwise it returns nil.
func (p *Pages) submittedAppSetup(v *view) *wire.Step {
	if v.failureReason == "" {
		return nil
	}
	fields, _ := url.ParseQuery(string(v.rawForm)) // readForm has already validated the form
	return p.openAppSetup(fields.Get(fieldAppSetup), v.r.Now)
}

// sealAppSetup encrypts the step with the QR code. The result expires sealedFormTTL after the time from. It
// omits PingAM's script for drawing the code, so that it fits in a cookie.
func (p *Pages) sealAppSetup(step *wire.Step, from time.Time) string {
	callbacks := slices.DeleteFunc(slices.Clone(step.Callbacks), func(c callback.Callback) bool { return c.Out("messageType") == "4" })
	return p.sealFormData(wire.AppendStep(nil, wire.Step{AuthID: "skipped", Callbacks: callbacks}), from)
}

// openAppSetup decrypts the result of sealAppSetup. It returns nil if that is missing, invalid or has expired.
func (p *Pages) openAppSetup(sealed string, now time.Time) *wire.Step {
	raw, err := p.openFormData(sealed, now)
	if err != nil {
		return nil
	}
	reply, err := wire.DecodeReply(raw)
	if err != nil {
		return nil
	}
	return reply.Step
}
