package page_test

import (
	"sojourn/actors/callback"
)

// galleryStep is the single step that a journey of the gallery shows.
type galleryStep struct {
	callbacks                  []callback.Callback
	header, description, stage string
}

// withFailedPolicy returns the callbacks after the first value has failed validation.
func (s galleryStep) withFailedPolicy() []callback.Callback {
	again := append([]callback.Callback(nil), s.callbacks...)
	c := again[0]
	c.Output = append([]callback.Entry(nil), c.Output...)
	for i, e := range c.Output {
		if e.Name == "failedPolicies" {
			c.Output[i].Value = []string{`{"policyRequirement":"MIN_LENGTH","params":{"minLength":8}}`}
		}
	}
	again[0] = c
	return again
}

func newCallback(kind callback.Type, inputs []callback.Entry, outputs ...callback.Entry) callback.Callback {
	return callback.Callback{Type: kind, Output: outputs, Input: inputs}
}

func out(name string, value any) callback.Entry { return callback.Entry{Name: name, Value: value} }

// plain returns the single input that most callbacks have.
func plain(value any) []callback.Entry { return []callback.Entry{{Value: value}} }

func checked(value any) []callback.Entry {
	return []callback.Entry{{Value: value}, {Name: "validateOnly", Value: false}}
}

func policies(rules ...map[string]any) map[string]any {
	var names, all []any
	for _, r := range rules {
		names = append(names, r["policyRequirements"].([]any)...)
		all = append(all, r)
	}
	return map[string]any{"name": "x", "policyRequirements": names, "policies": all, "fallbackPolicies": nil, "conditionalPolicies": nil}
}

func rule(name string, params map[string]any) map[string]any {
	return map[string]any{"policyId": name, "policyRequirements": []any{name}, "params": params}
}

func attribute(kind callback.Type, name, prompt string, value any, rules ...map[string]any) callback.Callback {
	return newCallback(kind, checked(value), out("name", name), out("prompt", prompt), out("required", len(rules) > 0),
		out("policies", policies(rules...)), out("failedPolicies", []string{}), out("validateOnly", false), out("value", value))
}

func provider(id, name string) map[string]any {
	return map[string]any{"provider": id, "uiConfig": map[string]any{"buttonDisplayName": name}}
}

// gallerySteps returns the gallery's steps by journey name. They cover every callback type that PingAM's clients know.
func gallerySteps() map[string]galleryStep {
	name, password := callback.NewName("User Name", ""), callback.NewPassword("Password")
	submit := `{"submitButtonText":{"en":"Next","de":"Los"},"pageFooter":{"en":"Need <b>help</b>? <a href=\"mailto:help@example.com\">Write</a>."},` +
		`"ConfirmationCallback":[{"id":"x","showButtonsAsLinks":true}],"ChoiceCallback":[{"id":"x","displayType":"radio"}],` +
		`"ValidatedCreatePasswordCallback":[{"id":"x","confirmPassword":true}]}`
	many := make([]string, 12)
	for i := range many {
		many[i] = "Office " + string(rune('A'+i))
	}
	policy := rule("MIN_LENGTH", map[string]any{"minLength": 8.0})
	passkey := map[string]any{
		"_action": "webauthn_authentication", "_type": "WebAuthn", "challenge": "3q2+7w==", "timeout": "60000", "userVerification": "preferred",
		"_relyingPartyId": "localhost", "relyingPartyId": `rpId: "localhost",`, "_allowCredentials": []any{}, "allowCredentials": "",
	}
	registration := map[string]any{
		"_action": "webauthn_registration", "_type": "WebAuthn", "challenge": "3q2+7w==", "timeout": "60000", "attestationPreference": "none",
		"userName": "bjensen", "userId": "YmplbnNlbg", "displayName": "Babs Jensen", "relyingPartyName": "Example", "_relyingPartyId": "localhost",
		"relyingPartyId": `id: "localhost",`, "authenticatorSelection": `{"userVerification":"preferred"}`,
		"_authenticatorSelection": map[string]any{"userVerification": "preferred"},
		"pubKeyCredParams":        `[ { "type": "public-key", "alg": -7 } ]`,
		"_pubKeyCredParams":       []any{map[string]any{"type": "public-key", "alg": -7}},
		"excludeCredentials":      "", "_excludeCredentials": []any{},
	}
	outcome := callback.NewHiddenValue("webAuthnOutcome", "false")
	return map[string]galleryStep{
		"Login": {callbacks: []callback.Callback{name, password}},
		"Name":  {callbacks: []callback.Callback{name}, header: "Who is it?", description: "See the <a href=\"https://example.com/help\">help</a> or <script>alert(1)</script>."},
		"Links": {callbacks: []callback.Callback{name}, description: "<a href='#/service/Text'>New here?</a> <a href='#/login/&amp;service=Code&amp;realm=/alpha'>By code</a> " +
			"<a href='/am/XUI/?goto=/b#/service/A%20%26%20B'>Other</a> <a href='#logout'>Leave</a> <a href='#why'>Why</a> <a href='/help#/service/Text'>Help</a>"},
		"Code":    {callbacks: []callback.Callback{callback.NewPassword("One Time Password")}},
		"Text":    {callbacks: []callback.Callback{callback.NewTextInput("Your department", "Sales")}},
		"Hidden":  {callbacks: []callback.Callback{name, callback.NewHiddenValue("clientScriptOutputData", "")}},
		"Choice":  {callbacks: []callback.Callback{callback.NewChoice("Second factor", []string{"SMS", "Email", "App"}, 1)}},
		"Many":    {callbacks: []callback.Callback{callback.NewChoice("Office", many, 0)}},
		"Confirm": {callbacks: []callback.Callback{callback.NewTextOutput(callback.Information, "Shall we remember this device?"), callback.NewConfirmation(callback.Information, []string{"Yes", "No"}, 1, 0)}},
		"Kind":    {callbacks: []callback.Callback{newCallback(callback.Confirmation, plain(0), out("prompt", "Leave?"), out("options", []any{}), out("optionType", 2), out("defaultOption", 2))}},
		"Notes": {callbacks: []callback.Callback{
			callback.NewTextOutput(callback.Information, "For your information."), callback.NewTextOutput(callback.Warning, "Your password ends soon."),
			callback.NewTextOutput(callback.ErrorText, "The code was wrong."), callback.NewTextOutput(callback.Script, "alert(1)"),
		}},
		"Suspended": {callbacks: []callback.Callback{callback.NewSuspendedText("An email has been sent to the address you entered. Click the link in that email to proceed.")}},
		"Poll":      {callbacks: []callback.Callback{callback.NewPollingWait(60_000, "Confirm it on your phone."), callback.NewConfirmation(callback.Information, []string{"Cancel"}, 0, 100)}},
		"Soon":      {callbacks: []callback.Callback{callback.NewPollingWait(300, "Confirm it on your phone.")}},
		"Metadata":  {callbacks: []callback.Callback{callback.NewMetadata(map[string]any{"stage": "x"}), name}},
		"Away": {callbacks: []callback.Callback{newCallback(callback.Redirect, nil, out("redirectUrl", "https://idp.example.com/authorize?a=1&state=xyz"),
			out("redirectMethod", "GET"), out("trackingCookie", true))}},
		"Register": {stage: submit, callbacks: []callback.Callback{
			callback.NewCreateUsername("Username", "", policies(rule("REQUIRED", nil)), nil),
			attribute(callback.StringAttribute, "givenName", "First Name", "", rule("REQUIRED", nil)),
			attribute(callback.StringAttribute, "mail", "Email Address", "", rule("REQUIRED", nil), rule("VALID_EMAIL_ADDRESS_FORMAT", nil)),
			attribute(callback.NumberAttribute, "age", "Age", nil),
			attribute(callback.BooleanAttribute, "preferences/updates", "Send me updates", false),
			callback.NewCreatePassword("Password", policies(rule("REQUIRED", nil), policy), nil),
		}},
		"Policies": {callbacks: []callback.Callback{callback.NewCreatePassword("Password", policies(policy, rule("AT_LEAST_X_NUMBERS", map[string]any{"numNums": 1.0}), rule("X_OWN", nil)), nil)}},
		"Kba": {callbacks: []callback.Callback{newCallback("KbaCreateCallback", []callback.Entry{{Name: "question", Value: ""}, {Name: "answer", Value: ""}},
			out("prompt", "Select a security question"), out("predefinedQuestions", []string{"What is your favourite colour?", "Who was your first employer?"}))}},
		"Terms":   {callbacks: []callback.Callback{newCallback("TermsAndConditionsCallback", plain(false), out("version", "1"), out("terms", "You <b>may</b> use this.\n\nNothing else."), out("createDate", "2026-01-01T00:00:00Z"))}},
		"Consent": {callbacks: []callback.Callback{consent("Calendar"), consent("Shop")}},
		"Providers": {callbacks: []callback.Callback{name, password, newCallback("SelectIdPCallback", plain(""), out("value", ""),
			out("providers", []any{provider("google", "Google"), provider("localAuthentication", "")}))}},
		"Social":       {callbacks: []callback.Callback{newCallback("SelectIdPCallback", plain(""), out("value", ""), out("providers", []any{provider("google", "Google"), provider("apple", "Apple")}))}},
		"Device":       {callbacks: []callback.Callback{newCallback("DeviceProfileCallback", plain(""), out("metadata", true), out("location", false), out("message", "Collecting"))}},
		"Language":     {callbacks: []callback.Callback{newCallback("LanguageCallback", []callback.Entry{{Name: "Language", Value: ""}, {Name: "Country", Value: ""}})}},
		"Binding":      {callbacks: []callback.Callback{newCallback("DeviceBindingCallback", []callback.Entry{{Name: "jws", Value: ""}, {Name: "deviceName", Value: ""}, {Name: "deviceId", Value: ""}, {Name: "clientError", Value: ""}}, out("title", "x"))}},
		"Signing":      {callbacks: []callback.Callback{newCallback("DeviceSigningVerifierCallback", []callback.Entry{{Name: "jws", Value: ""}, {Name: "clientError", Value: ""}})}},
		"Integrity":    {callbacks: []callback.Callback{newCallback("AppIntegrityCallback", []callback.Entry{{Name: "token", Value: ""}, {Name: "clientError", Value: ""}})}},
		"Protect":      {callbacks: []callback.Callback{newCallback("PingOneProtectInitializeCallback", []callback.Entry{{Name: "clientError", Value: ""}})}},
		"Evaluate":     {callbacks: []callback.Callback{newCallback("PingOneProtectEvaluationCallback", []callback.Entry{{Name: "signals", Value: ""}, {Name: "clientError", Value: ""}})}},
		"IdP":          {callbacks: []callback.Callback{newCallback("IdPCallback", []callback.Entry{{Name: "token", Value: ""}, {Name: "token_type", Value: ""}}, out("provider", "google"))}},
		"ReCaptcha":    {callbacks: []callback.Callback{name, callback.NewCaptcha("site", "https://js.hcaptcha.com/1/api.js?onload=other", "h-captcha", false, true)}},
		"Score":        {callbacks: []callback.Callback{name, callback.NewCaptcha("site", "https://www.google.com/recaptcha/api.js", "g-recaptcha", true, true)}},
		"OwnCaptcha":   {callbacks: []callback.Callback{name, callback.NewCaptcha("site", "https://captcha.example.com/api.js", "own", false, true)}},
		"Enterprise":   {callbacks: []callback.Callback{name, newCallback("ReCaptchaEnterpriseCallback", []callback.Entry{{Name: "token", Value: ""}, {Name: "action", Value: ""}, {Name: "clientError", Value: ""}, {Name: "payload", Value: ""}})}},
		"Values":       {callbacks: []callback.Callback{newCallback("NameValueOutputCallback", nil, out("a", "b")), name}},
		"Unknown":      {callbacks: []callback.Callback{newCallback("ShoeSizeCallback", plain(""), out("prompt", "Shoe size"))}},
		"Impossible":   {callbacks: []callback.Callback{newCallback("ShoeSizeCallback", plain(""))}},
		"Passkey":      {callbacks: []callback.Callback{callback.NewMetadata(passkey), outcome}},
		"PasskeyOrNot": {callbacks: []callback.Callback{name, password, callback.NewMetadata(passkey), outcome}},
		"NewPasskey":   {callbacks: []callback.Callback{callback.NewMetadata(registration), outcome}},
		"Scan": {callbacks: []callback.Callback{
			callback.NewTextOutput(callback.Information, "Scan the QR code with your app."), callback.NewTextOutput(callback.Script, "draw()"),
			callback.NewHiddenValue("mfaDeviceRegistration", "otpauth://totp/Example:bjensen?secret=JBSWY3DPEHPK3PXPJBSWY3DPEH&issuer=Example"),
			callback.NewConfirmation(callback.Information, []string{"Next"}, 0, 0),
		}},
		"Setup": {callbacks: []callback.Callback{
			callback.NewTextOutput(callback.Information, "Scan the QR code with your app."),
			callback.NewHiddenValue("mfaDeviceRegistration", "otpauth://totp/Example:bjensen?secret=JBSWY3DPEHPK3PXPJBSWY3DPEH&issuer=Example"),
			withOutput(callback.NewConfirmation(callback.Information, []string{"Next"}, 0, 0), callback.OutputCodeFollows, true),
		}},
		"Reset": {callbacks: []callback.Callback{withOutput(callback.NewCreatePassword("Password", policies(policy), nil), callback.OutputUsername, "ann <1>")}},
		"AppCode": {callbacks: []callback.Callback{
			callback.NewName("Enter verification code", ""), callback.NewConfirmation(callback.Information, []string{"Submit", "Use Recovery Code"}, 0, 0),
		}},
		"AppLinks": {callbacks: []callback.Callback{
			callback.NewTextOutput(callback.Script, `document.getElementById("callback_0").innerHTML="<center>Get an authenticator app: <a target='_blank' href='https://example.com/?a=1&b=2'>here</a></center>"`),
			callback.NewConfirmation(callback.Information, []string{"Continue"}, 0, 0),
		}},
		"AppOptions": {callbacks: []callback.Callback{
			callback.NewTextOutput(callback.Information, "Protect your account by a second step when you sign in"),
			callback.NewConfirmation(callback.Information, []string{"Register device", "Get the app", "Not now", "Go without it"}, 0, 0),
		}},
		"Number": {callbacks: []callback.Callback{callback.NewPollingWait(60_000, "Tap this number on your phone."), callback.NewHiddenValue("pushChallengeNumber", "42")}},
		"Stage":  {stage: submit, callbacks: []callback.Callback{callback.NewChoice("Pick", many[:9], 0), callback.NewConfirmation(callback.Information, []string{"Next", "Skip"}, 0, 0)}},
		"Secret": {callbacks: []callback.Callback{password}},
		"Renew": {callbacks: []callback.Callback{
			callback.NewTextOutput(callback.Information, "Password must be reset."), callback.NewPassword("Old Password"), callback.NewPassword("New Password"),
			callback.NewPassword("Confirm Password"), callback.NewConfirmation(callback.ErrorText, []string{"SUBMIT", "CANCEL"}, 1, 0),
		}},
		"Repeat": {stage: `{"PasswordCallback":[{"confirmPassword":true}]}`, callbacks: []callback.Callback{password}},
	}
}

func withOutput(c callback.Callback, name string, value any) callback.Callback {
	c.Output = append(c.Output, out(name, value))
	return c
}

func consent(name string) callback.Callback {
	return newCallback("ConsentMappingCallback", plain(false), out("name", name), out("displayName", name), out("icon", ""), out("accessLevel", "Actual Profile"),
		out("isRequired", true), out("message", "They want to see your profile."), out("fields", []any{"mail", "phone"}))
}
