package nodes

import (
	"fmt"
	"slices"
	"strings"

	"sojourn/actors/account"
	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/actors/tree"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// Outcomes of the Push Result Verifier node.
const (
	pushApproved tree.Outcome = "TRUE"
	pushDenied   tree.Outcome = "FALSE"
	pushExpired  tree.Outcome = "EXPIRED"
	pushWaiting  tree.Outcome = "WAITING"
)

// pushResult is the node that checks whether the phone has responded to the push notification. A
// response can be used once, and only by the login that sent the notification.
type pushResult struct{}

// pushResultType returns the Push Result Verifier node type, which checks whether the user has
// approved the login's push notification.
func pushResultType() node.Type {
	return node.Type{
		Name:  "PushResultVerifierNode",
		Title: "Push Result Verifier Node",
		Help:  describePushResult(),
		Refusals: node.Refusals{
			pushDenied:  {Reason: node.NoApproval, Text: "the user denied the push notification, or chose the wrong number"},
			pushExpired: {Reason: node.NoApproval, Text: "the push notification was not answered in time"},
		},
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(node.KeyUsername, node.KeyPushMessageID)
			c.Outcomes(pushApproved, pushDenied, pushExpired, pushWaiting)
			c.On(pushApproved, fact.Proves(fact.Push), fact.Identifies)
			return pushResult{}, nil
		},
	}
}

func describePushResult() node.Help {
	return node.Help{
		Category: node.CategoryMFA,
		Purpose:  "Checks whether the user has responded to the push notification from Push Sender.",
		Outcomes: map[string]string{
			"TRUE":    "The user approved the login.",
			"FALSE":   "The user denied the login, or chose the wrong number.",
			"EXPIRED": "The user did not respond in time.",
			"WAITING": "The user has not responded yet. Connect this outcome to a Push Wait Node.",
		},
		Example: []string{"then: {TRUE: Next, WAITING: Wait, else: failure}"},
	}
}

// Process checks the phone's response to the login's push notification. It takes the outcome TRUE
// if the user's registered phone approved, FALSE for any other response, WAITING if there is no
// response yet, and EXPIRED if none came in time.
func (pushResult) Process(c *node.Context) (node.Action, error) {
	id := c.State.GetString(node.KeyPushMessageID)
	if id == "" {
		return nil, fmt.Errorf("%w: %s", node.ErrMissingInput, node.KeyPushMessageID)
	}
	msg, pending := pollPushResponse(c, id)
	if pending {
		return node.Goto(pushWaiting), nil
	}
	c.State.Remove(node.KeyPushMessageID)
	c.State.Remove(keyPushNumber)
	switch {
	case msg.ResponseHash == "":
		return node.Goto(pushExpired), nil
	case !msg.Approved || msg.IsRegistration:
		return node.Goto(pushDenied), nil
	}
	found := node.Do(c, node.Lookup{User: c.User()})
	if !identity.SameName(found.Identity.Name, msg.User) || !slices.ContainsFunc(factor.Devices(found.Identity, factor.Push), msg.Device.Replaces) {
		c.Reason = "the approving phone is not registered to the user"
		return node.Goto(pushDenied), nil
	}
	setIdentifiedUser(c, found.Identity, found.UniversalID)
	c.VerifiedDevice(found.Identity.Name, account.Push, msg.Device.Tag())
	c.State.PutShared(keyPushContent, msg.ResponseClaims)
	c.Ending.AddNodeType("AuthenticatorPush")
	return node.Goto(pushApproved), recordDeviceUse(c, found.Identity, factor.Push, msg.Device)
}

// pushWait is a Polling Wait node that also shows the number to select on the phone (number
// matching). A client that polls early continues at once if the phone has already responded.
type pushWait struct {
	pollingWait

	challengeMessage map[string]string
}

// pushWaitType returns the Push Wait node type, which makes the client wait for the phone's
// response to a push notification.
func pushWaitType() node.Type {
	return node.Type{
		Name:  "PushWaitNode",
		Title: "Push Wait Node",
		Help:  describePushWait(),
		Inert: true,
		New: func(c *node.Config) (node.Node, error) {
			n := pushWait{pollingWait: pollingWait{exitable: true}}
			n.seconds = c.Int("secondsToWait", "Seconds To Wait", node.Default(5))
			n.waitMessage = c.StringMap("waitingMessage", "Waiting Message")
			n.challengeMessage = c.StringMap("challengeMessage", "Push Challenge Message")
			n.exitLabel = c.StringMap("exitMessage", "Exit Message")
			c.Inputs(string(c.ID)+waitEndSuffix, string(c.ID)+earlyCountSuffix, node.KeyPushMessageID, keyPushNumber)
			c.Outcomes(waitDone, waitExited)
			return n, nil
		},
	}
}

func describePushWait() node.Help {
	return node.Help{
		Category: node.CategoryMFA,
		Purpose: "Makes the client wait for the response to a push notification. " +
			"With number matching, the login page shows the number that the user must select in the app.",
		Attributes: map[string]string{
			"secondsToWait":    "How long to wait before the next check, in seconds.",
			"waitingMessage":   "The message shown while waiting, by locale. `{{time}}` is replaced with `secondsToWait`.",
			"challengeMessage": "The message shown for number matching, by locale. `{{challenge}}` is replaced with the number.",
			"exitMessage":      "The label of the cancel button, by locale.",
		},
		Outcomes: map[string]string{
			"DONE":   "The waiting time has passed, or the phone has responded. Connect this outcome to a Push Result Verifier Node.",
			"EXITED": "The user pressed the cancel button.",
		},
	}
}

// Process makes the client wait for the response to a push notification, and shows the number to
// select on the phone, if any. It takes the outcome DONE when the waiting time has passed or the
// phone has responded, and EXITED if the user cancels.
func (n pushWait) Process(c *node.Context) (node.Action, error) {
	action, err := n.pollingWait.Process(c)
	prompt, isPrompt := action.(node.Ask)
	if !isPrompt {
		return action, err
	}
	if id := c.State.GetString(node.KeyPushMessageID); c.Answers != nil && id != "" && node.Do(c, node.FindPush{ID: id, Linearizable: true}).Message.ResponseHash != "" {
		return n.finishWait(c, waitDone), nil
	}
	if number := c.State.GetString(keyPushNumber); number != "" {
		message := strings.ReplaceAll(c.Localize(n.challengeMessage, "Choose this number in the app on your phone"), "{{challenge}}", number)
		prompt.Callbacks = []callback.Callback{n.newWaitCallback(message), callback.NewHiddenValue("pushChallengeNumber", number), prompt.Callbacks[1]}
	}
	return prompt, nil
}
