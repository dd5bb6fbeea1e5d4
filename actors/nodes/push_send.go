package nodes

import (
	"encoding/base64"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/actors/tree"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// State keys that the push nodes share with each other and with scripts.
const (
	keyPushNumber      = "pushNumberChallengeKey"
	keyPushMechanismID = "pushMechanismUid"
	keyPushContent     = "pushContent"
	keyPushFailure     = "PushAuthFailureReason"
)

// Outcomes of the Push Sender node.
const (
	pushSent          tree.Outcome = "SENT"
	pushNotRegistered tree.Outcome = "NOT_REGISTERED"
	pushSkipped       tree.Outcome = "SKIPPED"
)

// maxPushPayloadBytes limits the login state values included in a push notification. Apple's and
// Google's push services accept 4 KiB per message in total.
const maxPushPayloadBytes = 3 << 10

// pushSender is the node that sends a push notification asking the user to approve the login. An
// unknown user gets the same outcome as a user without a phone.
type pushSender struct {
	timeout                                   time.Duration
	userMessage                               map[string]string
	mandatory, includeContext, captureFailure bool
	payloadKeys                               []string
	pushType                                  string
}

// pushSenderType returns the Push Sender node type, which sends a push notification that asks the
// user to approve the login.
func pushSenderType() node.Type {
	return node.Type{
		Name:     "PushAuthenticationSenderNode",
		Title:    "Push Sender",
		Help:     describePushSender(),
		Refusals: node.Refusals{pushNotRegistered: {Text: "the user has no phone registered for push notifications"}},
		New: func(c *node.Config) (node.Node, error) {
			n := pushSender{
				timeout:        time.Duration(min(c.Int("messageTimeout", "Message Timeout", node.Default(120_000), node.AtLeast(1)), int(maxPushTimeout/time.Millisecond))) * time.Millisecond,
				userMessage:    c.StringMap("userMessage", "User Message"),
				mandatory:      c.Bool("mandatory", "Remove 'skip' option"),
				includeContext: c.Bool("contextInfo", "Share Context info"),
				payloadKeys:    c.StringList("customPayload", "Custom Payload Attributes"),
				pushType:       strings.ToLower(c.String("pushType", "Push Type", node.Default("DEFAULT"), node.OneOf("DEFAULT", "CHALLENGE", "BIOMETRIC"))),
				captureFailure: c.Bool("captureFailure", "Capture failure"),
			}
			c.Inputs(append([]string{node.KeyUsername, node.KeyPushMessageID, keyDeviceProfile}, n.payloadKeys...)...)
			if c.Outcomes(pushSent, pushNotRegistered); !n.mandatory {
				c.Outcomes(pushSkipped)
			}
			if n.captureFailure {
				c.Outcomes(outcomeFailureUpper)
			}
			c.On(pushSent, fact.Has(fact.Push))
			c.On(pushNotRegistered, fact.Lacks(fact.Push))
			return n, nil
		},
	}
}

func describePushSender() node.Help {
	return node.Help{
		Category: node.CategoryMFA,
		Purpose: "Sends a push notification that asks the user to approve the login. " +
			"It is delivered through the realm's webhook named `push`. " +
			"Follow this node with a Push Wait Node and a Push Result Verifier Node.",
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

// Process sends a push notification that asks the user to approve the login, and takes the outcome
// SENT. It takes NOT_REGISTERED if the user has no phone, and SKIPPED if push is optional and the
// user has opted out.
func (n pushSender) Process(c *node.Context) (node.Action, error) {
	switch {
	case c.User() == "":
		return n.handleError(c, "MISSING_USERNAME", errNoUser)
	case c.State.Has(node.KeyPushMessageID):
		return n.handleError(c, "SENDER_ALREADY_USED", errors.New("an earlier push notification is still pending: add a Push Result Verifier Node before sending another"))
	}
	user := node.Do(c, node.Lookup{User: c.User()}).Identity
	phones, err := readDevices(user, factor.Push)
	switch {
	case err != nil:
		return nil, err
	case !n.mandatory && firstAttributeValue(user, factor.Push.ChoiceAttribute()) == factor.Declined:
		return node.Goto(pushSkipped), nil
	case len(phones) == 0:
		c.State.PutShared(keyMFAMethod, "push")
		return node.Goto(pushNotRegistered), nil
	}
	msg, err := n.buildMessage(c, user, phones[0])
	if err != nil {
		return n.handleError(c, "TRANSMISSION_FAILURE", err)
	}
	pushed := node.Do(c, node.Push{Message: msg})
	if msg = pushed.Message; pushed.ErrorMessage != "" || msg.ID == "" {
		return n.handleError(c, "TRANSMISSION_FAILURE", errors.New("cannot send the push notification: "+pushed.ErrorMessage))
	}
	c.State.PutShared(node.KeyPushMessageID, msg.ID)
	c.State.PutShared(keyPushMechanismID, msg.Device.ExtraField(factor.FieldMechanismID))
	if c.State.Remove(keyPushNumber); msg.Number != "" {
		c.State.PutShared(keyPushNumber, msg.Number)
	}
	return node.Goto(pushSent), nil
}

// handleError handles a failure to send the push notification. By default it returns err, which
// ends the login. If n.captureFailure is set, it saves reasonCode in shared state and takes the
// outcome FAILURE.
func (n pushSender) handleError(c *node.Context, reasonCode string, err error) (node.Action, error) {
	if !n.captureFailure {
		return nil, err
	}
	c.Reason = err.Error()
	c.State.PutShared(keyPushFailure, reasonCode)
	return node.Goto(outcomeFailureUpper), nil
}

// buildMessage returns the signed push message that asks the user to approve the login on phone.
// Its claims use PingAM's one-letter names, and all their values are strings.
func (n pushSender) buildMessage(c *node.Context, user identity.Identity, phone factor.Device) (msg factor.PushMessage, err error) {
	phone.RecoveryCodes = nil
	msg = factor.PushMessage{User: user.Name, Device: phone, Until: c.Now.Add(n.timeout)}
	msg.Text = strings.NewReplacer("{{user}}", user.Name, "{{issuer}}", phone.ExtraField(factor.FieldIssuer)).
		Replace(c.Localize(n.userMessage, "Login attempt from {{user}} at {{issuer}}"))
	if msg.Challenge, err = randomBytes(c, 32, "a challenge"); err != nil {
		return msg, err
	}
	payload := map[string]any{}
	for _, key := range n.payloadKeys {
		if c.State.Has(key) {
			payload[key] = c.State.Get(key)
		}
	}
	claims := map[string]string{
		"u": phone.ExtraField(factor.FieldMechanismID), "d": user.Name, "m": msg.Text, "k": n.pushType, "p": jsonLiteral(payload),
		"c": base64.StdEncoding.EncodeToString(msg.Challenge), "l": base64.StdEncoding.EncodeToString([]byte(loadBalancerCookie(c))),
		"i": strconv.FormatInt(c.Now.UnixMilli(), 10), "t": strconv.Itoa(int(n.timeout / time.Second)),
	}
	if len(claims["p"]) > maxPushPayloadBytes {
		return msg, errors.New("customPayload: the values exceed 3 KiB")
	}
	if n.includeContext {
		claims["x"] = jsonLiteral(pushContextInfo(c))
	}
	if n.pushType == "challenge" {
		numbers, err := randomChallengeNumbers(c)
		if err != nil {
			return msg, err
		}
		msg.Number = numbers[0]
		slices.Sort(numbers) // sort the numbers so that the position does not reveal the correct one
		claims["n"] = strings.Join(numbers, ",")
	}
	msg.SignedToken, err = phone.SignPushToken(claims)
	return msg, err
}

// pushContextInfo returns the client IP, user agent and any collected location, so that the phone
// can show where the login attempt comes from.
func pushContextInfo(c *node.Context) map[string]any {
	userAgent := strings.Join(c.Request.Headers["User-Agent"], " ")
	info := map[string]any{"remoteIp": c.Request.ClientIP, "userAgent": strings.ToValidUTF8(userAgent[:min(len(userAgent), 256)], "")}
	profile, _ := collectedDeviceProfile(c) // the device profile is optional here
	if location, ok := profile.Location(); ok {
		info["location"] = map[string]any{"latitude": location.Latitude, "longitude": location.Longitude}
	}
	return info
}

// randomChallengeNumbers returns three distinct random two-digit numbers, for number matching in a
// push notification.
func randomChallengeNumbers(c *node.Context) (numbers []string, err error) {
	for len(numbers) < 3 {
		random, err := randomBytes(c, 1, "a number")
		if err != nil {
			return nil, err
		}
		if number := strconv.Itoa(10 + int(random[0])%90); random[0] < 180 && !slices.Contains(numbers, number) {
			numbers = append(numbers, number)
		}
	}
	return numbers, nil
}
