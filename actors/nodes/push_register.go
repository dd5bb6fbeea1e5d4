package nodes

import (
	"cmp"
	"encoding/base64"
	"errors"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/users/factor"
)

const timedOut tree.Outcome = "timeoutOutcome"

// registrationPoll is how often a client asks whether the phone has answered.
const registrationPoll = 2 * time.Second

// maxPushTime bounds how long a phone has to answer.
const maxPushTime = time.Hour

// pushRegistration shows a secret to a phone, and keeps that with the user once it has answered. A user has one
// such phone: who has got past the first factor must not add another.
type pushRegistration struct {
	appLook

	timeout time.Duration
}

func pushRegistrationType() node.Type {
	return node.Type{
		Name:  "PushRegistrationNode",
		Title: "Push Registration",
		Help:  describePushRegistration(),
		Refusals: node.Refusals{
			timedOut: {Reason: node.NoApproval, Text: "the QR code was not scanned in time"}, unsuccessful: {Text: "the phone could not be registered"},
		},
		New: func(c *node.Config) (node.Node, error) {
			n := pushRegistration{appLook: appLookOf(c)}
			n.timeout = time.Duration(min(c.Int("timeout", "Registration Response Timeout", node.Default(60), node.AtLeast(1)), int(maxPushTime/time.Second))) * time.Second
			c.Inputs(node.KeyUsername, challengeKey(c.ID))
			c.Outcomes(succeeded, unsuccessful, timedOut)
			return n, nil
		},
	}
}

func describePushRegistration() node.Help {
	return node.Help{
		Category: node.CategoryMFA,
		Purpose: "Registers the user's phone for push notifications by showing a QR code, and waits for the app to respond. " +
			"Each user can have one phone. " + deviceStorageHelp,
		Attributes: node.MergeMaps(describeAppLookAttributes(), map[string]string{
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

func (n pushRegistration) Process(c *node.Context) (node.Action, error) {
	id := c.State.GetString(challengeKey(c.ID))
	if c.Answers == nil || id == "" {
		return n.offer(c)
	}
	m, waits := answerTo(c, id)
	if waits {
		return node.Ask{Callbacks: c.Asked}, nil
	}
	c.State.Remove(challengeKey(c.ID))
	switch {
	case m.ResponseHash == "":
		return node.Goto(timedOut), nil
	case !m.Approved:
		return node.Goto(unsuccessful), nil
	}
	outcome, err := storeNew(c, m.Device, factor.Push, n.codes, 1)
	if outcome != passed {
		return node.Goto(unsuccessful), err
	}
	return node.Goto(succeeded), err
}

// answerTo reads a message. waits says that the phone has not answered, and still may.
func answerTo(c *node.Context, id string) (m factor.PushMessage, waits bool) {
	m = node.Do(c, node.FindPush{ID: id}).Message
	switch {
	case m.ID == "" || m.ResponseHash != "":
		return m, false
	case c.Now.After(m.Until):
		return node.Do(c, node.FindPush{ID: id, Last: true}).Message, false
	}
	return m, true
}

func (n pushRegistration) offer(c *node.Context) (node.Action, error) {
	found := node.Do(c, node.Lookup{User: c.User(), BeforeChange: true})
	phones, err := devicesOf(found.Identity, factor.Push)
	switch {
	case !found.OK:
		return nil, errNobody
	case err != nil:
		return nil, err
	case len(phones) > 0:
		return node.Goto(succeeded), nil
	}
	drawn, err := draw(c, 64, "a secret and a challenge")
	if err != nil {
		return nil, err
	}
	phone, err := newDevice(c, "Push Device")
	if err != nil {
		return nil, err
	}
	phone.Secret = factor.Secret(base64.StdEncoding.EncodeToString(drawn[:32]))
	pushed := node.Do(c, node.Push{Message: factor.PushMessage{
		IsRegistration: true, User: found.Identity.Name, Device: phone.WithExtraField(factor.FieldIssuer, n.issuer), Challenge: drawn[32:], Until: c.Now.Add(n.timeout),
	}})
	if pushed.Message.ID == "" {
		return nil, errors.New("push: " + pushed.Fault)
	}
	address, err := n.address(c, pushed, cmp.Or(firstOf(found.Identity, n.attribute), found.Identity.Name))
	if err != nil {
		return nil, err
	}
	c.State.PutShared(challengeKey(c.ID), pushed.Message.ID)
	return n.show(c, address, callback.NewPollingWait(registrationPoll.Milliseconds(), waitingText))
}

// address is what the phone is told.
func (n pushRegistration) address(c *node.Context, pushed node.PushResult, account string) (string, error) {
	m := pushed.Message
	secret, err := base64.StdEncoding.DecodeString(string(m.Device.Secret))
	coded := func(text string) string { return base64.RawURLEncoding.EncodeToString([]byte(text)) }
	return appAddress("pushauth://push", n.issuer, account, [][2]string{
		{"l", coded(balancerCookie(c))},
		{"issuer", coded(n.issuer)},
		{"m", m.ID},
		{"s", coded(string(secret))},
		{"c", coded(string(m.Challenge))},
		{"r", coded(pushed.Endpoint + "?_action=register")},
		{"a", coded(pushed.Endpoint + "?_action=authenticate")},
		{"uid", coded(m.User)}, // as SDKs have called it
		{"d", coded(m.User)},
		{"pid", coded(m.Device.UUID)},
		{"b", n.color},
		{"image", coded(n.image)},
	}), err
}

// balancerCookie is what phones send back for a load balancer. None is needed, but apps expect one.
func balancerCookie(c *node.Context) string {
	cookies := c.Settings.Deployment.Cookies
	return cookies.LBName + "=" + cookies.LBValue
}
