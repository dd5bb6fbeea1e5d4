package nodes

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/users/passkey"
)

// State keys that the WebAuthn (passkey) nodes share with other nodes and scripts.
const (
	keyWebAuthnChallenge  = "web-authn-challenge"
	keyWebAuthnExtensions = "webAuthnExtensions"
	keyWebAuthnException  = "WebAuthenticationDOMException"
	keyDeviceUUID         = "webauthnDeviceUuid"
	keyDeviceName         = "webauthnDeviceName"
	keyRecoveryCodes      = "recoveryCodes"
	keyRecoveryDeviceName = "recoveryCodeDeviceName"
)

// Outcomes of the WebAuthn nodes. The device binding and IoT nodes also use the first two.
const (
	outcomeSuccess     tree.Outcome = "success"
	outcomeFailure     tree.Outcome = "failure"
	outcomeUnsupported tree.Outcome = "unsupported"
	outcomeClientError tree.Outcome = "error"
)

// webAuthnOutcomeField is the ID of the hidden-value callback in which the browser submits the
// result of a WebAuthn ceremony.
const webAuthnOutcomeField = "webAuthnOutcome"

// webAuthnConfig holds the settings that the WebAuthn Registration and WebAuthn Authentication
// nodes share.
type webAuthnConfig struct {
	relyingPartyID     string
	origins            []string
	userVerification   string
	timeoutSeconds     int
	asScript           bool
	requireResidentKey bool
}

// readWebAuthnConfig reads the attributes that the WebAuthn Registration and WebAuthn
// Authentication nodes share, such as the relying party ID and the allowed origins.
func readWebAuthnConfig(c *node.Config) webAuthnConfig {
	n := webAuthnConfig{
		relyingPartyID: c.String("relyingPartyDomain", "Relying party identifier"),
		origins:        c.StringList("origins", "Origin domains"),
		userVerification: strings.ToLower(c.String(
			"userVerificationRequirement", "User verification requirement", node.Default("PREFERRED"), node.OneOf("REQUIRED", "PREFERRED", "DISCOURAGED"),
		)),
		timeoutSeconds:     min(c.Int("timeout", "Timeout", node.Default(60), node.AtLeast(1)), 24*60*60),
		requireResidentKey: c.Bool("requiresResidentKey", "Username to device"),
	}
	if c.String("residentKeyRequirement", "Resident key requirement") == "REQUIRED" {
		n.requireResidentKey = true
	}
	n.asScript = c.Bool("asScript", "Return challenge as JavaScript", node.Default(true))
	return n
}

// describeWebAuthnAttributes returns the help text for each attribute that readWebAuthnConfig
// reads.
func describeWebAuthnAttributes() map[string]string {
	return map[string]string{
		"relyingPartyDomain": "The relying party ID: the domain that passkeys are bound to. If empty, the host of the login page is used. " +
			"Set it for native apps and for login pages on other hosts.",
		"origins": "The origins that may use passkeys, such as `https://login.example.com`. " +
			"If empty, the origins of `http.publicURL`, `http.origins` and the realm's login page are accepted. " +
			"Without `http.publicURL`, the origin of the request is accepted. " +
			"Set it for native apps and for login pages on other hosts.",
		"userVerificationRequirement": "Whether the authenticator must verify the user with a PIN or biometrics. The server enforces only `REQUIRED`.",
		"timeout":                     "How long the browser waits for the authenticator, in seconds, capped at one day.",
		"requiresResidentKey": "Uses discoverable credentials (resident keys), so that users can log in without entering a username. " +
			"This works for usernames of up to 48 bytes.",
		"residentKeyRequirement": "`REQUIRED` has the same effect as `requiresResidentKey`. Other values have no effect.",
		"asScript":               "Sends the challenge to the client as JavaScript. If false, the challenge is sent as JSON in a `MetadataCallback`.",
	}
}

// relyingParty returns the WebAuthn relying party ID and the origins from which this request may
// use a passkey. The origins default to the server's public URL, the allowed CORS origins and the
// realm's login page. If there is no public URL either, the request's Origin header is used, or
// else its Referer, which is the only header in which the built-in login pages name their origin.
func (n webAuthnConfig) relyingParty(c *node.Context) passkey.RelyingParty {
	p := passkey.RelyingParty{ID: n.relyingPartyID, Origins: n.origins, RequireUserVerification: n.userVerification == "required"}
	if len(p.Origins) > 0 {
		return p
	}
	if site := c.Settings.Deployment.PublicOrigin; site != "" {
		p.Origins = append([]string{site}, c.Settings.Deployment.CORSOrigins...)
		if page, err := url.Parse(c.Settings.LoginPage); err == nil && page.Host != "" {
			p.Origins = append(p.Origins, page.Scheme+"://"+page.Host)
		}
		return p
	}
	origin := strings.Join(c.Request.Headers["Origin"], " ")
	page, err := url.Parse(cmp.Or(origin, strings.Join(c.Request.Headers["Referer"], " ")))
	if err == nil && page.Host != "" {
		p.Origins = []string{page.Scheme + "://" + page.Host}
	}
	return p
}

// setWebAuthnFailureReason records for the operator why a WebAuthn response was rejected: either
// its origin is not allowed, or its signature is invalid.
func setWebAuthnFailureReason(c *node.Context, response passkey.Response, relyingParty passkey.RelyingParty) {
	c.Reason = "the passkey's signature is not valid"
	if origin := response.Origin(); !slices.ContainsFunc(relyingParty.Origins, func(o string) bool { return strings.EqualFold(o, origin) }) {
		c.Reason = fmt.Sprintf("the passkey was used at the origin %.200q, but the node accepts only %s: check the node's origins", origin, strings.Join(relyingParty.Origins, ", "))
	}
}

// buildPrompt returns the callbacks that start a WebAuthn ceremony in the browser, followed by
// extraCallbacks. Depending on the node's configuration, the client receives either the JavaScript
// in the parameter script, or the WebAuthn options as JSON.
func (n webAuthnConfig) buildPrompt(options map[string]any, script string, extraCallbacks ...callback.Callback) node.Ask {
	var callbacks []callback.Callback
	if n.asScript {
		callbacks = append(callbacks, callback.NewTextOutput(callback.Script, script), callback.NewTextOutput(callback.Script, hideSubmitButtonScript))
	} else {
		callbacks = append(callbacks, callback.NewMetadata(options))
	}
	callbacks = append(callbacks, callback.NewHiddenValue(webAuthnOutcomeField, "false"))
	return node.Ask{Callbacks: append(callbacks, extraCallbacks...)}
}

// parseWebAuthnResponse parses the result of a WebAuthn ceremony, which the browser submitted in
// the hidden-value callback.
func parseWebAuthnResponse(c *node.Context) (passkey.Response, error) {
	index := 0
	for i, asked := range c.Asked {
		if asked.Type == callback.HiddenValue {
			index = i
		}
	}
	value, err := c.Answer(index).Text(0)
	if err != nil {
		return passkey.Response{}, err
	}
	response, err := passkey.ParseResponse(value)
	if err != nil {
		return response, &callback.ValueError{Type: callback.HiddenValue, Detail: err.Error()}
	}
	return response, nil
}

// browserErrorOutcome returns the outcome for a browser that reported an error or does not support
// WebAuthn, and records the error in shared state. It returns "" if the browser completed the
// ceremony.
func browserErrorOutcome(c *node.Context, response passkey.Response) tree.Outcome {
	switch {
	case response.Unsupported:
		return outcomeUnsupported
	case response.ClientError != "":
		c.State.PutShared(keyWebAuthnException, response.ClientError)
		c.Reason = fmt.Sprintf("the browser reported a WebAuthn error: %.200q", response.ClientError)
		return outcomeClientError
	}
	return ""
}

// finishCeremony discards the WebAuthn challenge, so that it cannot be replayed, and returns
// outcome.
func finishCeremony(c *node.Context, outcome tree.Outcome) node.Goto {
	c.State.Remove(keyWebAuthnChallenge)
	return node.Goto(outcome)
}
