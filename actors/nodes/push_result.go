package nodes

import (
	"fmt"
	"slices"
	"strings"

	"sojourn/actors/account"
	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// Outcomes of a Push Result Verifier.
const (
	pushApproved tree.Outcome = "TRUE"
	pushDenied   tree.Outcome = "FALSE"
	pushExpired  tree.Outcome = "EXPIRED"
	pushWaiting  tree.Outcome = "WAITING"
)

// pushResult looks whether the phone has answered. An answer is good for the journey that has asked, once.
type pushResult struct{}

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
			c.Inputs(node.KeyUsername, keyPush)
			c.Outcomes(pushApproved, pushDenied, pushExpired, pushWaiting)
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

func (pushResult) Process(c *node.Context) (node.Action, error) {
	id := c.State.GetString(keyPush)
	if id == "" {
		return nil, fmt.Errorf("%w: %s", node.ErrMissingInput, keyPush)
	}
	m, waits := answerTo(c, id)
	if waits {
		return node.Goto(pushWaiting), nil
	}
	c.State.Remove(keyPush)
	c.State.Remove(keyPushNumber)
	switch {
	case m.ResponseHash == "":
		return node.Goto(pushExpired), nil
	case !m.Approved || m.IsRegistration:
		return node.Goto(pushDenied), nil
	}
	found := node.Do(c, node.Lookup{User: c.User()})
	if !identity.SameName(found.Identity.Name, m.User) || !slices.ContainsFunc(factor.Devices(found.Identity, factor.Push), m.Device.Replaces) {
		c.Reason = "the approving phone is not registered to the user"
		return node.Goto(pushDenied), nil
	}
	identify(c, found.Identity, found.UniversalID)
	c.Verified(found.Identity.Name, account.Push)
	c.State.PutShared(keyPushContent, m.ResponseClaims)
	c.Ending.AddNodeType("AuthenticatorPush")
	return node.Goto(pushApproved), noteUse(c, found.Identity, factor.Push, m.Device)
}

// pushWait is a Polling Wait that shows the number to choose at the phone. Who comes early after the phone has
// answered need not wait on.
type pushWait struct {
	pollingWait

	numberText map[string]string
}

func pushWaitType() node.Type {
	return node.Type{
		Name:  "PushWaitNode",
		Title: "Push Wait Node",
		Help:  describePushWait(),
		New: func(c *node.Config) (node.Node, error) {
			n := pushWait{pollingWait: pollingWait{exitable: true}}
			n.seconds = c.Int("secondsToWait", "Seconds To Wait", node.Default(5))
			n.waitText = c.StringMap("waitingMessage", "Waiting Message")
			n.numberText = c.StringMap("challengeMessage", "Push Challenge Message")
			n.exitText = c.StringMap("exitMessage", "Exit Message")
			c.Inputs(string(c.ID)+waitEnd, string(c.ID)+waitEarly, keyPush, keyPushNumber)
			c.Outcomes(waitDone, waitExited)
			return n, nil
		},
	}
}

func describePushWait() node.Help {
	return node.Help{
		Category: node.CategoryMFA,
		Purpose: "Makes the client wait for the response to a push notification. " +
			"If the push notification uses number matching, the login page shows the number that the user must select in the app.",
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

func (n pushWait) Process(c *node.Context) (node.Action, error) {
	action, err := n.pollingWait.Process(c)
	ask, asks := action.(node.Ask)
	if !asks {
		return action, err
	}
	if id := c.State.GetString(keyPush); c.Answers != nil && id != "" && node.Do(c, node.FindPush{ID: id, Last: true}).Message.ResponseHash != "" {
		return n.leave(c, waitDone), nil
	}
	if number := c.State.GetString(keyPushNumber); number != "" {
		text := strings.ReplaceAll(c.Localize(n.numberText, "Choose this number in the app on your phone"), "{{challenge}}", number)
		ask.Callbacks = []callback.Callback{n.waiting(text), callback.NewHiddenValue("pushChallengeNumber", number), ask.Callbacks[1]}
	}
	return ask, nil
}
