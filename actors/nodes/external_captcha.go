package nodes

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/script"
)

// The defaults of the CAPTCHA nodes, which select Google's reCAPTCHA.
const (
	reCaptchaVerifyURL = "https://www.google.com/recaptcha/api/siteverify"
	reCaptchaScriptURL = "https://www.google.com/recaptcha/api.js"
	reCaptchaClass     = "g-recaptcha"
)

// Limits on the verification of a CAPTCHA token.
const (
	captchaTimeout       = 5 * time.Second
	maxCaptchaTokenBytes = 32 << 10
)

// Attribute descriptions that both CAPTCHA nodes use in their help.
const (
	captchaSiteKeyHelp   = "The site key from the CAPTCHA provider."
	captchaSecretHelp    = "The secret key from the CAPTCHA provider. Use a placeholder such as `&{esv.captcha.secret}`."
	captchaVerifyURLHelp = "The URL at which the server verifies a token. The server setting `scripts.hosts` must list its host."
)

var errNoCaptchaSecret = errors.New("cannot verify the CAPTCHA, because the node has no secret key: set secretKey")

// captcha is the node that shows a CAPTCHA and has its provider verify the token. reCAPTCHA,
// hCaptcha and Turnstile share one verification protocol.
type captcha struct {
	prompt            callback.Callback
	verifyURL, secret string
	secretLabel       string // names a secret in the server's configuration, which takes precedence
	minScore          float64
	scoresRisk        bool // the provider gives a bot the score 1, as hCaptcha does
}

// captchaRefusals returns the explanation of the CAPTCHA nodes' negative outcome.
func captchaRefusals() node.Refusals {
	return node.Refusals{node.False: {Reason: node.NoCaptcha, Text: "the CAPTCHA was not solved"}}
}

// captchaType returns the CAPTCHA node type, for reCAPTCHA v2 and v3, hCaptcha and Turnstile.
func captchaType() node.Type {
	return node.Type{Name: "CaptchaNode", Title: "CAPTCHA", Help: describeCaptcha(), Pure: true, Refusals: captchaRefusals(), Inert: true, New: newCaptcha}
}

func newCaptcha(c *node.Config) (node.Node, error) {
	n := captcha{
		secret:      c.String("secretKey", "CAPTCHA Secret Key", node.Secret("captchaUri")),
		secretLabel: cmp.Or(c.String("secretLabelIdentifier", "CAPTCHA Secret Label Identifier"), c.String("secretKeyPurpose", "CAPTCHA Secret Key Purpose")),
		verifyURL:   c.String("captchaUri", "CAPTCHA Verification URL", node.Default(reCaptchaVerifyURL), node.Required),
	}
	siteKey := c.String("siteKey", "CAPTCHA Site Key", node.Required)
	scriptURL := c.String("apiUri", "CAPTCHA API URL", node.Default(reCaptchaScriptURL), node.Required)
	class := c.String("divClass", "Class of CAPTCHA HTML Element", node.Default(reCaptchaClass), node.Required)
	n.prompt = callback.NewCaptcha(siteKey, scriptURL, class,
		c.Bool("reCaptchaV3", "ReCaptcha V3 node"), c.Bool("disableSubmission", "Disable submission until verified", node.Default(true)))
	n.scoresRisk = class == "h-captcha" || strings.Contains(strings.ToLower(scriptURL+" "+n.verifyURL), "hcaptcha.com/")
	c.Outcomes(node.True, node.False)
	threshold := cmp.Or(c.String("scoreThreshold", "Score Threshold", node.Default("0.0")), "0")
	var err error
	if n.minScore, err = strconv.ParseFloat(threshold, 64); err != nil || !(n.minScore >= 0 && n.minScore <= 1) { // also rejects NaN
		return nil, fmt.Errorf("scoreThreshold: %.40q is not a number from 0.0 to 1.0", threshold)
	}
	return n, nil
}

func describeCaptcha() node.Help {
	return node.Help{
		Category: node.CategoryExternal,
		Purpose: "Shows a CAPTCHA and verifies it with the provider: Google reCAPTCHA v2 or v3, hCaptcha or Cloudflare Turnstile. " +
			"On a page, it must be the last node. If the provider is unavailable, the request gets status 503 and can be repeated.",
		Attributes: map[string]string{
			"siteKey":   captchaSiteKeyHelp,
			"secretKey": captchaSecretHelp,
			"secretLabelIdentifier": "If `scripts.values` has the secret `am.authentication.nodes.captcha.IDENTIFIER.secret`, " +
				"its value is used instead of `secretKey`.",
			"secretKeyPurpose":  "Another name for `secretLabelIdentifier`.",
			"captchaUri":        captchaVerifyURLHelp,
			"apiUri":            "The URL of the provider's script. Sojourn's login page loads only the official scripts of the supported providers.",
			"divClass":          "The CSS class of the widget, for SDKs: `g-recaptcha`, `h-captcha` or `cf-turnstile`.",
			"reCaptchaV3":       "Uses reCAPTCHA v3, which rates the visitor without showing a challenge.",
			"scoreThreshold":    "The lowest accepted score, from `0.0` (a bot) to `1.0` (a person). hCaptcha reports a risk instead, which is subtracted from 1. Ignored if the provider returns no score.",
			"disableSubmission": "Asks the login page not to submit the form until the CAPTCHA is solved.",
		},
		Outcomes: describeCaptchaOutcomes(),
		Example:  []string{"siteKey: your-site-key", `secretKey: "&{esv.captcha.secret}"`, "then: {true: Next, false: failure}"},
	}
}

func describeCaptchaOutcomes() map[string]string {
	return map[string]string{
		"true":  "The provider accepted the token.",
		"false": "The token is invalid, has expired or was already used, or its score is too low.",
	}
}

// legacyCaptchaType returns the Legacy CAPTCHA node type, which supports only reCAPTCHA v2.
func legacyCaptchaType() node.Type {
	return node.Type{
		Name: "ReCaptchaNode", Title: "Legacy CAPTCHA", Pure: true, Refusals: captchaRefusals(),
		Help: node.Help{
			Category:   node.CategoryExternal,
			Purpose:    "Shows Google's reCAPTCHA v2 and verifies it. In new journeys, use the CAPTCHA node.",
			Attributes: map[string]string{"siteKey": captchaSiteKeyHelp, "secretKey": captchaSecretHelp, "reCaptchaUri": captchaVerifyURLHelp},
			Outcomes:   describeCaptchaOutcomes(),
			Example:    []string{"siteKey: your-site-key", `secretKey: "&{esv.captcha.secret}"`, "then: {true: Next, false: failure}"},
		},
		Inert: true,
		New: func(c *node.Config) (node.Node, error) {
			c.Outcomes(node.True, node.False)
			return captcha{
				prompt:    callback.NewCaptcha(c.String("siteKey", "ReCaptcha Site Key", node.Required), reCaptchaScriptURL, reCaptchaClass, false, true),
				secret:    c.String("secretKey", "ReCaptcha Secret Key", node.Secret("reCaptchaUri")),
				verifyURL: c.String("reCaptchaUri", "ReCaptcha Verification URL", node.Default(reCaptchaVerifyURL), node.Required),
			}, nil
		},
	}
}

// Process prompts until the client submits a token, and takes the outcome "true" if the provider
// accepts it. A page submits no token while it only validates other fields, because a token can be
// verified only once.
func (n captcha) Process(c *node.Context) (node.Action, error) {
	if n.secret == "" && n.secretLabel == "" { // an exported node has no secret, and can still be imported
		return nil, errNoCaptchaSecret
	}
	token := ""
	if len(c.Answers) > 0 {
		var err error
		if token, err = c.Answer(0).Text(0); err != nil {
			return nil, err
		}
	}
	switch {
	case token == "":
		return node.Ask{Callbacks: []callback.Callback{n.prompt}}, nil
	case len(token) > maxCaptchaTokenBytes:
		return nil, &callback.ValueError{Type: callback.Captcha, Detail: fmt.Sprintf("the token is longer than %d KiB", maxCaptchaTokenBytes>>10)}
	}
	solved, err := n.verifyToken(c, token)
	if err != nil {
		return nil, err
	}
	return node.BoolOutcome(solved), nil
}

// verifyToken reports whether the provider accepts token with a sufficient score. It returns an
// error if the node's configuration is wrong, so that a user is not blamed for it.
func (n captcha) verifyToken(c *node.Context, token string) (bool, error) {
	secret := n.secret
	if n.secretLabel != "" {
		secret = cmp.Or(node.Do(c, node.ReadValue{Name: "am.authentication.nodes.captcha." + n.secretLabel + ".secret"}), secret)
	}
	if secret == "" {
		return false, errNoCaptchaSecret
	}
	response := node.Do(c, node.SendHTTPRequest{Anonymous: true, Timeout: captchaTimeout, Essential: true, OutageText: `"internal-error"`, Request: script.Request{
		Method: "POST", URL: n.verifyURL, Body: url.Values{"secret": {secret}, "response": {token}}.Encode(),
		Headers: map[string][]string{"Content-Type": {"application/x-www-form-urlencoded"}},
	}}).Response
	var verdict struct {
		Success *bool    `json:"success"`
		Score   *float64 `json:"score"`
		Errors  []string `json:"error-codes"`
	}
	err := json.Unmarshal([]byte(response.Body), &verdict)
	if n.scoresRisk && verdict.Score != nil {
		*verdict.Score = math.Round((1-*verdict.Score)*1e6) / 1e6 // so that a risk of 0.9 meets the threshold 0.1
	}
	switch {
	case err != nil || verdict.Success == nil:
		return false, fmt.Errorf("cannot verify the CAPTCHA, because the provider's response (HTTP status %d) has no verdict: check the verification URL", response.Status)
	case slices.Contains(verdict.Errors, "invalid-input-secret"), slices.Contains(verdict.Errors, "missing-input-secret"),
		slices.Contains(verdict.Errors, "sitekey-secret-mismatch"):
		return false, errors.New("cannot verify the CAPTCHA, because the provider rejected the secret key: check secretKey")
	case !*verdict.Success:
		c.Reason = fmt.Sprintf("the CAPTCHA provider rejected the token: %.60q", verdict.Errors[:min(len(verdict.Errors), 3)])
		return false, nil
	case verdict.Score != nil && *verdict.Score < n.minScore:
		c.Reason = fmt.Sprintf("the CAPTCHA score %g is below the threshold %g", *verdict.Score, n.minScore)
		return false, nil
	}
	return true, nil
}
