package page

import "strings"

// allowCaptchaProvider lets the page load scripts, frames and styles from its CAPTCHA provider, and
// connect to it. It does nothing for a page without a CAPTCHA.
func (v *view) allowCaptchaProvider() {
	if v.Form.Captcha == nil {
		return
	}
	sources := v.Form.Captcha.Sources
	for _, directive := range [...]string{"script-src ", "style-src ", "connect-src "} {
		v.csp = strings.Replace(v.csp, directive, directive+sources+" ", 1)
	}
	v.csp += "; frame-src " + sources
	v.cacheKey = nil // the page cache does not store the policy
}

// CaptchaScriptURL returns the URL of the script that loads a CAPTCHA widget.
func (v *view) CaptchaScriptURL() string { return v.Base + "/XUI/captcha.js" + v.p.scriptQuery }
