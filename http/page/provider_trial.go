package page

import (
	"net/http"
	"net/url"

	"sojourn/http/wire"
)

// trialResultPath is the console's page for the result of a test login at an identity provider.
const trialResultPath = "/operate/providers/test"

// forwardTrial passes an identity provider's response to the console, if it ends a test login.
// Otherwise it returns false without writing a response. A form that submits itself carries the
// response, because a cross-site request may lack the session cookie. The console shows a result only
// for a state that the server has signed for the viewer.
func (v *view) forwardTrial(params url.Values) bool {
	realmName, provider, ok := wire.ParseTrialState(params.Get("state"))
	if !ok {
		return false
	}
	fields := map[string]string{}
	for _, name := range [...]string{"state", "code", "iss", "user", "error", "error_description"} {
		fields[name] = params.Get(name)
	}
	target := v.Base + trialResultPath + "?" + url.Values{"realm": {realmName}, "name": {provider}}.Encode()
	v.Title, v.Actions = v.Locale.PleaseWait, []action{{Text: v.Locale.Continue, URL: target, Post: true, Fields: fields}}
	v.SubmitIntervalMillis = 1 // the next test login in this tab is submitted automatically too
	v.render(http.StatusOK, "press")
	return true
}
