package form

import (
	"net/url"
	"strings"

	"sojourn/actors/callback"
)

// Captcha describes the CAPTCHA widget of a form.
type Captcha struct {
	CaptchaProvider

	SiteKey, ScriptURL string
	// Invisible selects reCAPTCHA v3, which issues a token when the form is submitted.
	Invisible bool
	// Required is true if the form must not be submitted before the CAPTCHA is solved.
	Required bool
}

// CaptchaProvider holds what a page needs to load the widget of one CAPTCHA provider.
type CaptchaProvider struct {
	Class string // CSS class by which the provider's script finds the widget's element
	// Sources lists the provider's locations in the syntax of a Content-Security-Policy.
	Sources string
}

// findCaptchaProvider returns the provider whose official script is at scriptURL. Other scripts are
// never loaded: all realms share the origin of the login page, so the administrator of one realm
// could otherwise take over sessions of another.
func findCaptchaProvider(scriptURL string) (CaptchaProvider, bool) {
	const reCaptchaFiles = " https://www.gstatic.com/recaptcha/"
	switch scriptURL {
	case "https://www.google.com/recaptcha/api.js":
		return CaptchaProvider{"g-recaptcha", "https://www.google.com/recaptcha/ https://recaptcha.google.com/recaptcha/" + reCaptchaFiles}, true
	case "https://www.recaptcha.net/recaptcha/api.js":
		return CaptchaProvider{"g-recaptcha", "https://www.recaptcha.net/recaptcha/ https://www.gstatic.cn/recaptcha/" + reCaptchaFiles}, true
	case "https://js.hcaptcha.com/1/api.js", "https://hcaptcha.com/1/api.js":
		return CaptchaProvider{"h-captcha", "https://hcaptcha.com https://*.hcaptcha.com"}, true
	case "https://challenges.cloudflare.com/turnstile/v0/api.js":
		return CaptchaProvider{"cf-turnstile", "https://challenges.cloudflare.com"}, true
	}
	return CaptchaProvider{}, false
}

// addCaptcha adds the widget for a ReCaptchaCallback. A callback with an unknown script is recorded
// as unsupported.
func (b *builder) addCaptcha(f Field, c callback.Callback) {
	scriptURL, _, _ := strings.Cut(outputString(c, "captchaApiUri"), "?") // a query could name a function for the script to call
	provider, ok := findCaptchaProvider(scriptURL)
	if !ok || b.Captcha != nil {
		b.UnsupportedTypes = append(b.UnsupportedTypes, string(c.Type)+" with the script "+scriptURL)
		return
	}
	b.Captcha = &Captcha{
		CaptchaProvider: provider, SiteKey: outputString(c, "recaptchaSiteKey"),
		Invisible: c.Out("reCaptchaV3") == true, Required: c.Out("disableSubmission") != false,
	}
	query := url.Values{"hl": {b.lang.Tag}}
	if b.Captcha.Invisible {
		query.Set("render", b.Captcha.SiteKey)
	}
	b.Captcha.ScriptURL, f.Widget = scriptURL+"?"+query.Encode(), AsCaptcha
	b.addField(f)
}
