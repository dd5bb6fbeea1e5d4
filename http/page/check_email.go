package page

import (
	"net/http"
	"net/url"
	"strconv"

	"sojourn/http/page/form"
)

// The "Check your email" page shows only what the visitor typed, so it looks the same whether or not
// an account exists. Its buttons start a new login with the same answers, which grants nothing that
// typing them again would not. The email sender limits how many emails one address gets.

// Hidden fields of the buttons on the "Check your email" page.
const (
	fieldPrevious = "previous" // the form that led to the page
	fieldResends  = "resends"  // the number of this resend; absent if the user wants to correct the form
)

// maxResends limits how often in a row the page offers to send the email again.
const maxResends = 3

// offerEmailActions adds the entered address, and the buttons to resend the email or to correct the
// address, to the page of a login that waits for an emailed link.
func (v *view) offerEmailActions(previous form.Answers) {
	v.EnteredAddress = previous.Recipient()
	if v.EnteredAddress == "" || !previous.IsRepeatable() {
		v.Actions = []action{v.restartAction()}
		return
	}
	target, submitted := v.loginURLWithout(paramLink), string(v.rawForm)
	if v.resends < maxResends {
		fields := map[string]string{fieldPrevious: submitted, fieldResends: strconv.Itoa(v.resends + 1)}
		v.Actions = []action{{Text: v.Locale.ResendEmail, URL: target, Post: true, Fields: fields}}
	}
	v.Actions = append(v.Actions, action{Text: v.Locale.CorrectAddress, URL: target, Post: true, Fields: map[string]string{fieldPrevious: submitted}})
	if v.resends > 0 {
		v.Alert, v.DisplayURL = infoAlert(v.Locale.EmailResent), target // a reload must not send yet another email
	}
}

// serveEmailAction handles a button of the "Check your email" page. It starts a new login, and either
// submits the previous answers again or shows them for correction.
func (p *Pages) serveEmailAction(v *view, fields url.Values) {
	previousFields, queryErr := url.ParseQuery(fields.Get(fieldPrevious))
	previous, err := form.ParseAnswers(previousFields)
	if err != nil || queryErr != nil {
		v.renderNotice(http.StatusBadRequest, errorAlert(v.Locale.PageUnavailable), v.restartAction())
		return
	}
	resends, _ := strconv.Atoi(fields.Get(fieldResends)) // zero if the field is absent
	if resends < 1 || resends > maxResends {
		p.startLogin(v, nil, previous)
		return
	}
	reply, resp := p.authenticate(v, nil)
	if reply.Step != nil {
		if rebound, ok := previous.RebindTo(reply.Step); ok {
			reply, resp = p.authenticate(v, rebound.RequestBody())
			v.resends, v.rawForm = resends, []byte(fields.Get(fieldPrevious))
		}
	}
	p.renderReply(v, reply, resp, nil, previous)
}
