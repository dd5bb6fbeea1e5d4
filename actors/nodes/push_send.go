package nodes

import (
	"encoding/base64"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// Keys of the state that the nodes for push share with each other, and with scripts.
const (
	keyPush        = "pushMessageId"
	keyPushNumber  = "pushNumberChallengeKey"
	keyPushPhone   = "pushMechanismUid"
	keyPushContent = "pushContent"
	keyPushFailure = "PushAuthFailureReason"
)

// Outcomes of a Push Sender.
const (
	pushSent    tree.Outcome = "SENT"
	noPhone     tree.Outcome = "NOT_REGISTERED"
	pushSkipped tree.Outcome = "SKIPPED"
)

// maxPayload bounds what a message has of the state, in bytes: the services of Apple and Google take 4 KiB in all.
const maxPayload = 3 << 10

// pushSender asks the user's phone to approve the login. A user without a phone and an unknown one have the same outcome.
type pushSender struct {
	timeout                      time.Duration
	text                         map[string]string
	mandatory, context, captures bool
	payload                      []string
	kind                         string
}

func pushSenderType() node.Type {
	return node.Type{
		Name:     "PushAuthenticationSenderNode",
		Title:    "Push Sender",
		Help:     describePushSender(),
		Refusals: node.Refusals{noPhone: {Text: "the user has no phone registered for push notifications"}},
		New: func(c *node.Config) (node.Node, error) {
			n := pushSender{
				timeout:   time.Duration(min(c.Int("messageTimeout", "Message Timeout", node.Default(120_000), node.AtLeast(1)), int(maxPushTime/time.Millisecond))) * time.Millisecond,
				text:      c.StringMap("userMessage", "User Message"),
				mandatory: c.Bool("mandatory", "Remove 'skip' option"),
				context:   c.Bool("contextInfo", "Share Context info"),
				payload:   c.StringList("customPayload", "Custom Payload Attributes"),
				kind:      strings.ToLower(c.String("pushType", "Push Type", node.Default("DEFAULT"), node.OneOf("DEFAULT", "CHALLENGE", "BIOMETRIC"))),
				captures:  c.Bool("captureFailure", "Capture failure"),
			}
			c.Inputs(append([]string{node.KeyUsername, keyPush, keyDeviceProfile}, n.payload...)...)
			if c.Outcomes(pushSent, noPhone); !n.mandatory {
				c.Outcomes(pushSkipped)
			}
			if n.captures {
				c.Outcomes(failure)
			}
			return n, nil
		},
	}
}

func describePushSender() node.Help {
	return node.Help{
		Category: node.CategoryMFA,
		Purpose: "Sends a push notification that asks the user to approve the login. " +
			"The push notification is delivered through the realm's webhook named `push`. " +
			"After Push Sender, add a Push Wait Node and a Push Result Verifier Node.",
		Attributes: map[string]string{
			"messageTimeout": "How long the user has to respond, in milliseconds, capped at one hour.",
			"userMessage":    "The notification's message, by locale. `{{user}}` and `{{issuer}}` are replaced with the username and the issuer.",
			"mandatory":      "Ignores the user's opt-out, and removes the outcome `SKIPPED`.",
			"contextInfo":    "Includes the client IP, the user agent and any collected location in the notification.",
			"customPayload":  "The state keys whose values are included in the notification, up to 3 KiB in total.",
			"pushType":       "How the user approves: with a tap (`DEFAULT`), by number matching (`CHALLENGE`), or with biometrics (`BIOMETRIC`).",
			"captureFailure": "Adds the outcome `FAILURE`. If false, a notification that cannot be sent ends the login with an error.",
		},
		Outcomes: map[string]string{
			"SENT":           "The notification was sent.",
			"NOT_REGISTERED": "The user has no registered phone, or does not exist.",
			"SKIPPED":        "The user has opted out of push. Absent if `mandatory` is true.",
			"FAILURE": "The notification could not be sent. The reason is in shared state as `PushAuthFailureReason`. " +
				"Requires `captureFailure`.",
		},
	}
}

func (n pushSender) Process(c *node.Context) (node.Action, error) {
	switch {
	case c.User() == "":
		return n.fail(c, "MISSING_USERNAME", errNobody)
	case c.State.Has(keyPush):
		return n.fail(c, "SENDER_ALREADY_USED", errors.New("an earlier push notification is still pending: add a Push Result Verifier Node before sending another"))
	}
	who := node.Do(c, node.Lookup{User: c.User()}).Identity
	phones, err := devicesOf(who, factor.Push)
	switch {
	case err != nil:
		return nil, err
	case !n.mandatory && firstOf(who, factor.Push.ChoiceAttribute()) == factor.Declined:
		return node.Goto(pushSkipped), nil
	case len(phones) == 0:
		c.State.PutShared(keyMethod, "push")
		return node.Goto(noPhone), nil
	}
	m, err := n.message(c, who, phones[0])
	if err != nil {
		return n.fail(c, "TRANSMISSION_FAILURE", err)
	}
	pushed := node.Do(c, node.Push{Message: m})
	if m = pushed.Message; pushed.Fault != "" || m.ID == "" {
		return n.fail(c, "TRANSMISSION_FAILURE", errors.New("cannot send the push notification: "+pushed.Fault))
	}
	c.State.PutShared(keyPush, m.ID)
	c.State.PutShared(keyPushPhone, m.Device.ExtraField(factor.FieldMechanismID))
	if c.State.Remove(keyPushNumber); m.Number != "" {
		c.State.PutShared(keyPushNumber, m.Number)
	}
	return node.Goto(pushSent), nil
}

func (n pushSender) fail(c *node.Context, word string, err error) (node.Action, error) {
	if !n.captures {
		return nil, err
	}
	c.Reason = err.Error()
	c.State.PutShared(keyPushFailure, word)
	return node.Goto(failure), nil
}

// message is what a phone is asked. Its claims have AM's letters, and are all texts.
func (n pushSender) message(c *node.Context, who identity.Identity, phone factor.Device) (m factor.PushMessage, err error) {
	phone.RecoveryCodes = nil
	m = factor.PushMessage{User: who.Name, Device: phone, Until: c.Now.Add(n.timeout)}
	m.Text = strings.NewReplacer("{{user}}", who.Name, "{{issuer}}", phone.ExtraField(factor.FieldIssuer)).
		Replace(c.Localize(n.text, "Login attempt from {{user}} at {{issuer}}"))
	if m.Challenge, err = draw(c, 32, "a challenge"); err != nil {
		return m, err
	}
	payload := map[string]any{}
	for _, key := range n.payload {
		if c.State.Has(key) {
			payload[key] = c.State.Get(key)
		}
	}
	claims := map[string]string{
		"u": phone.ExtraField(factor.FieldMechanismID), "d": who.Name, "m": m.Text, "k": n.kind, "p": literal(payload),
		"c": base64.StdEncoding.EncodeToString(m.Challenge), "l": base64.StdEncoding.EncodeToString([]byte(balancerCookie(c))),
		"i": strconv.FormatInt(c.Now.UnixMilli(), 10), "t": strconv.Itoa(int(n.timeout / time.Second)),
	}
	if len(claims["p"]) > maxPayload {
		return m, errors.New("customPayload: the values exceed 3 KiB")
	}
	if n.context {
		claims["x"] = literal(contextOf(c))
	}
	if n.kind == "challenge" {
		numbers, err := drawNumbers(c)
		if err != nil {
			return m, err
		}
		m.Number = numbers[0]
		slices.Sort(numbers) // so its place tells nothing
		claims["n"] = strings.Join(numbers, ",")
	}
	m.SignedToken, err = phone.SignPushToken(claims)
	return m, err
}

// contextOf tells a phone's owner who is asking.
func contextOf(c *node.Context) map[string]any {
	agent := strings.Join(c.Request.Headers["User-Agent"], " ")
	told := map[string]any{"remoteIp": c.Request.ClientIP, "userAgent": strings.ToValidUTF8(agent[:min(len(agent), 256)], "")}
	profile, _ := collectedProfile(c) // there need be none
	if at, known := profile.Location(); known {
		told["location"] = map[string]any{"latitude": at.Latitude, "longitude": at.Longitude}
	}
	return told
}

// drawNumbers are three different ones of two digits.
func drawNumbers(c *node.Context) (numbers []string, err error) {
	for len(numbers) < 3 {
		drawn, err := draw(c, 1, "a number")
		if err != nil {
			return nil, err
		}
		if number := strconv.Itoa(10 + int(drawn[0])%90); drawn[0] < 180 && !slices.Contains(numbers, number) {
			numbers = append(numbers, number)
		}
	}
	return numbers, nil
}
