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

// Keys of the state that nodes for passkeys share with others.
const (
	keyChallenge   = "web-authn-challenge"
	keyExtensions  = "webAuthnExtensions"
	keyException   = "WebAuthenticationDOMException"
	keyDeviceUUID  = "webauthnDeviceUuid"
	keyDeviceName  = "webauthnDeviceName"
	keyRecovery    = "recoveryCodes"
	keyRecoveryFor = "recoveryCodeDeviceName"
)

// Outcomes of nodes for passkeys.
const (
	passed      tree.Outcome = "success"
	failed      tree.Outcome = "failure"
	unsupported tree.Outcome = "unsupported"
	faulty      tree.Outcome = "error"
)

// outcomeField is the hidden value in which a browser posts what came of it.
const outcomeField = "webAuthnOutcome"

// ceremony is what both nodes for passkeys are told.
type ceremony struct {
	domain       string
	origins      []string
	verification string
	timeout      int // seconds
	asScript     bool
	resident     bool
}

func ceremonyOf(c *node.Config) ceremony {
	n := ceremony{
		domain:  c.String("relyingPartyDomain", "Relying party identifier"),
		origins: c.StringList("origins", "Origin domains"),
		verification: strings.ToLower(c.String(
			"userVerificationRequirement", "User verification requirement", node.Default("PREFERRED"), node.OneOf("REQUIRED", "PREFERRED", "DISCOURAGED"),
		)),
		timeout:  min(c.Int("timeout", "Timeout", node.Default(60), node.AtLeast(1)), 24*60*60),
		resident: c.Bool("requiresResidentKey", "Username to device"),
	}
	if c.String("residentKeyRequirement", "Resident key requirement") == "REQUIRED" {
		n.resident = true
	}
	n.asScript = c.Bool("asScript", "Return challenge as JavaScript", node.Default(true))
	return n
}

// describeCeremonyAttributes describes the attributes that ceremonyOf reads.
func describeCeremonyAttributes() map[string]string {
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

// party is who asks for signatures. Where no origins are configured it is the server's own site,
// the realm's login page and who may call the API with credentials. If the site is not known it is the page that sent the request: one
// of this server's names itself in the Referer alone.
func (n ceremony) party(c *node.Context) passkey.RelyingParty {
	p := passkey.RelyingParty{ID: n.domain, Origins: n.origins, RequireUserVerification: n.verification == "required"}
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
	from := strings.Join(c.Request.Headers["Origin"], " ")
	page, err := url.Parse(cmp.Or(from, strings.Join(c.Request.Headers["Referer"], " ")))
	if err == nil && page.Host != "" {
		p.Origins = []string{page.Scheme + "://" + page.Host}
	}
	return p
}

// explain tells the operator why what a browser has posted is not taken.
func explain(c *node.Context, posted passkey.Response, p passkey.RelyingParty) {
	c.Reason = "the passkey's signature is not valid"
	if at := posted.Origin(); !slices.ContainsFunc(p.Origins, func(o string) bool { return strings.EqualFold(o, at) }) {
		c.Reason = fmt.Sprintf("the passkey was used at the origin %.200q, but the node accepts only %s: check the node's origins", at, strings.Join(p.Origins, ", "))
	}
}

// ask puts the data of a ceremony to a browser.
func (n ceremony) ask(data map[string]any, script string, more ...callback.Callback) node.Ask {
	var all []callback.Callback
	if n.asScript {
		all = append(all, callback.NewTextOutput(callback.Script, script), callback.NewTextOutput(callback.Script, waitingScript))
	} else {
		all = append(all, callback.NewMetadata(data))
	}
	all = append(all, callback.NewHiddenValue(outcomeField, "false"))
	return node.Ask{Callbacks: append(all, more...)}
}

// posted is what a browser has answered.
func posted(c *node.Context) (passkey.Response, error) {
	at := 0
	for i, asked := range c.Asked {
		if asked.Type == callback.HiddenValue {
			at = i
		}
	}
	text, err := c.Answer(at).Text(0)
	if err != nil {
		return passkey.Response{}, err
	}
	out, err := passkey.ParseResponse(text)
	if err != nil {
		return out, &callback.ValueError{Type: callback.HiddenValue, Detail: err.Error()}
	}
	return out, nil
}

// refused is the outcome for a browser that has no signature, and empty for one that has.
func refused(c *node.Context, p passkey.Response) tree.Outcome {
	switch {
	case p.Unsupported:
		return unsupported
	case p.ClientError != "":
		c.State.PutShared(keyException, p.ClientError)
		c.Reason = fmt.Sprintf("the browser reported a WebAuthn error: %.200q", p.ClientError)
		return faulty
	}
	return ""
}

// leave ends a ceremony: its challenge is good for one answer.
func leave(c *node.Context, by tree.Outcome) node.Goto {
	c.State.Remove(keyChallenge)
	return node.Goto(by)
}
