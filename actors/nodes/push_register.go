package nodes

import (
	"cmp"
	"encoding/base64"
	"errors"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/actors/tree"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

const pushRegistrationTimedOut tree.Outcome = "timeoutOutcome"

// registrationPollInterval is how often the client polls to learn whether the phone has completed
// registration.
const registrationPollInterval = 2 * time.Second

// maxPushTimeout caps the configurable time that a phone has to respond.
const maxPushTimeout = time.Hour

// pushRegistration is the node that shows a secret as a QR code, and stores the phone in the user's
// account once it responds. A user can have only one phone, so that an attacker who knows the
// password cannot add another.
type pushRegistration struct {
	appRegistrationConfig

	timeout time.Duration
}

// pushRegistrationType returns the Push Registration node type, which registers the user's phone
// for push notifications by showing a QR code.
func pushRegistrationType() node.Type {
	return node.Type{
		Name:  "PushRegistrationNode",
		Title: "Push Registration",
		Help:  describePushRegistration(),
		Refusals: node.Refusals{
			pushRegistrationTimedOut: {Reason: node.NoApproval, Text: "the QR code was not scanned in time"}, mfaFailure: {Text: "the phone could not be registered"},
		},
		New: func(c *node.Config) (node.Node, error) {
			n := readPushRegistration(c)
			c.Inputs(node.KeyUsername, challengeKey(c.ID))
			c.Outcomes(mfaSuccess, mfaFailure, pushRegistrationTimedOut)
			declareEnrollment(c, mfaSuccess, fact.Push|fact.RecoveryCode)
			return n, nil
		},
	}
}

func readPushRegistration(c *node.Config) pushRegistration {
	n := pushRegistration{appRegistrationConfig: readAppRegistrationConfig(c)}
	n.timeout = time.Duration(min(c.Int("timeout", "Registration Response Timeout", node.Default(60), node.AtLeast(1)), int(maxPushTimeout/time.Second))) * time.Second
	return n
}

func describePushRegistration() node.Help {
	return node.Help{
		Category: node.CategoryMFA,
		Purpose: "Registers the user's phone for push notifications by showing a QR code, and waits for the app to respond. " +
			"Each user can have one phone.",
		Attributes: node.MergeMaps(describeAppRegistrationAttributes(), map[string]string{
			"timeout": "How long the user has to scan the QR code, in seconds, capped at 3600.",
		}),
		Outcomes: map[string]string{
			"successOutcome": "The phone was registered, or the user already has one.",
			"failureOutcome": "The phone's response was rejected, or the phone could not be stored.",
			"timeoutOutcome": "No phone responded in time.",
		},
		Example: []string{"issuer: Example"},
	}
}

// Process shows a registration QR code, and makes the client poll until the phone responds. It then
// stores the phone in the user's account. The outcome reports success, failure or a timeout.
func (n pushRegistration) Process(c *node.Context) (node.Action, error) {
	messageID := c.State.GetString(challengeKey(c.ID))
	if c.Answers == nil || messageID == "" {
		return n.startRegistration(c)
	}
	return n.awaitPhone(c, messageID)
}

// awaitPhone repeats the prompt until the phone responds to the registration message, and then
// stores the phone together with apps, the TOTP or HOTP secrets that it received.
func (n pushRegistration) awaitPhone(c *node.Context, messageID string, apps ...factor.Device) (node.Action, error) {
	msg, pending := pollPushResponse(c, messageID)
	if pending {
		return node.Ask{Callbacks: c.Asked}, nil
	}
	c.State.Remove(challengeKey(c.ID))
	switch {
	case msg.ResponseHash == "":
		return node.Goto(pushRegistrationTimedOut), nil
	case !msg.Approved:
		return node.Goto(mfaFailure), nil
	}
	outcome, err := enrollDevice(c, msg.Device, factor.Push, n.generateRecoveryCodes, 1, apps...)
	if outcome != outcomeSuccess {
		return node.Goto(mfaFailure), err
	}
	return node.Goto(mfaSuccess), err
}

// pollPushResponse returns a push message together with the phone's response, if any. pending
// reports that the phone has not responded and the message has not expired.
func pollPushResponse(c *node.Context, messageID string) (msg factor.PushMessage, pending bool) {
	msg = node.Do(c, node.FindPush{ID: messageID}).Message
	switch {
	case msg.ID == "" || msg.ResponseHash != "":
		return msg, false
	case c.Now.After(msg.Until):
		return node.Do(c, node.FindPush{ID: messageID, Linearizable: true}).Message, false
	}
	return msg, true
}

// startRegistration generates a secret and a challenge for a new phone, and shows them as a QR
// code. If the user already has a phone, the node succeeds without prompting.
func (n pushRegistration) startRegistration(c *node.Context) (node.Action, error) {
	found := node.Do(c, node.Lookup{User: c.User(), BeforeChange: true})
	phones, err := readDevices(found.Identity, factor.Push)
	switch {
	case !found.OK:
		return nil, errNoUser
	case err != nil:
		return nil, err
	case len(phones) > 0:
		return node.Goto(mfaSuccess), nil
	}
	params, err := n.challengePhone(c, found.Identity.Name)
	if err != nil {
		return nil, err
	}
	return n.promptForScan(c, "pushauth://push", found.Identity, params)
}

// promptForScan shows the URI with the given prefix and parameters as a QR code, and makes the
// client poll.
func (n pushRegistration) promptForScan(c *node.Context, prefix string, user identity.Identity, params [][2]string) (node.Action, error) {
	uri := buildRegistrationURI(prefix, siteName(c, n.issuer), cmp.Or(firstAttributeValue(user, n.accountNameAttribute), user.Name), params)
	return n.promptWithQRCode(c, uri, callback.NewPollingWait(registrationPollInterval.Milliseconds(), defaultWaitMessage))
}

// challengePhone creates the registration message for a new phone, records its ID in shared state,
// and returns the parameters for the QR code.
func (n pushRegistration) challengePhone(c *node.Context, username string) ([][2]string, error) {
	random, err := randomBytes(c, 64, "a secret and a challenge")
	if err != nil {
		return nil, err
	}
	phone, err := newDevice(c, "Push Device")
	if err != nil {
		return nil, err
	}
	phone.Secret = factor.Secret(base64.StdEncoding.EncodeToString(random[:32]))
	n.issuer = siteName(c, n.issuer)
	pushed := node.Do(c, node.Push{Message: factor.PushMessage{
		IsRegistration: true, User: username, Device: phone.WithExtraField(factor.FieldIssuer, n.issuer), Challenge: random[32:], Until: c.Now.Add(n.timeout),
	}})
	if pushed.Message.ID == "" {
		return nil, errors.New("push: " + pushed.ErrorMessage)
	}
	c.State.PutShared(challengeKey(c.ID), pushed.Message.ID)
	return n.pushParameters(c, pushed)
}

// pushParameters returns the URI parameters that give the phone its secret, the challenge and the
// server's endpoints.
func (n pushRegistration) pushParameters(c *node.Context, pushed node.PushResult) ([][2]string, error) {
	msg := pushed.Message
	secret, err := base64.StdEncoding.DecodeString(string(msg.Device.Secret))
	encode := func(s string) string { return base64.RawURLEncoding.EncodeToString([]byte(s)) }
	return [][2]string{
		{"l", encode(loadBalancerCookie(c))},
		{"issuer", encode(n.issuer)},
		{"m", msg.ID},
		{"s", encode(string(secret))},
		{"c", encode(string(msg.Challenge))},
		{"r", encode(pushed.Endpoint + "?_action=register")},
		{"a", encode(pushed.Endpoint + "?_action=authenticate")},
		{"uid", encode(msg.User)}, // the username, under the parameter name that some SDK versions expect
		{"d", encode(msg.User)},
		{"pid", encode(msg.Device.UUID)},
		{"b", n.color},
		{"image", encode(n.imageURL)},
	}, err
}

// loadBalancerCookie returns the sticky-session cookie, as "name=value", that phones send with
// their responses. Sojourn does not need the cookie, but the apps expect one.
func loadBalancerCookie(c *node.Context) string {
	cookies := c.Settings.Deployment.Cookies
	return cookies.LBName + "=" + cookies.LBValue
}
