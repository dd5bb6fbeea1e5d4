package nodes

import (
	"strconv"
	"strings"

	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/tree"
)

// Outcomes of the Polling Wait node.
const (
	waitDone   tree.Outcome = "DONE"
	waitExited tree.Outcome = "EXITED"
	waitSpam   tree.Outcome = "SPAM"
)

// exitNotPressed is the default answer of the exit button's callback. A client returns it unchanged
// if the user did not press the button.
const exitNotPressed = 100

// pollingWait is the node that makes the client wait and then submit again. A client that submits
// too early must wait again, and too many early submissions count as spam.
type pollingWait struct {
	seconds                int
	detectSpam, exitable   bool
	spamTolerance          int
	waitMessage, exitLabel map[string]string
}

// pollingWaitType returns the Polling Wait node type, which makes the client wait and then submit
// again, for example to poll for an external event.
func pollingWaitType() node.Type {
	return node.Type{
		Name:  "PollingWaitNode",
		Title: "Polling Wait Node",
		Help:  describePollingWait(),
		Inert: true,
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(string(c.ID)+waitEndSuffix, string(c.ID)+earlyCountSuffix)
			n := pollingWait{
				seconds:       c.Int("secondsToWait", "Seconds To Wait", node.Default(8)),
				detectSpam:    c.Bool("spamDetectionEnabled", "Enable Spam Detection"),
				spamTolerance: c.Int("spamDetectionTolerance", "Spam Tolerance", node.Default(3)),
				waitMessage:   c.StringMap("waitingMessage", "Waiting Message"),
				exitable:      c.Bool("exitable", "Exitable"),
				exitLabel:     c.StringMap("exitMessage", "Exit Message"),
			}
			c.Outcomes(waitDone)
			if n.exitable {
				c.Outcomes(waitExited)
			}
			if n.detectSpam {
				c.Outcomes(waitSpam)
			}
			return n, nil
		},
	}
}

func describePollingWait() node.Help {
	return node.Help{
		Category: node.CategoryInput,
		Purpose:  "Makes the client wait and then submit again, for example to poll for an external event.",
		Attributes: map[string]string{
			"secondsToWait":          "How long to wait, in seconds.",
			"spamDetectionEnabled":   "Adds the outcome `SPAM` for clients that submit too early too often.",
			"spamDetectionTolerance": "The number of early submissions that are tolerated.",
			"waitingMessage":         "The message shown while waiting, by locale. `{{time}}` is replaced with `secondsToWait`.",
			"exitable":               "Shows a button that cancels the wait, and adds the outcome `EXITED`.",
			"exitMessage":            "The label of the cancel button, by locale.",
		},
		Outcomes: map[string]string{
			"DONE":   "The waiting time has passed.",
			"EXITED": "The user pressed the cancel button. Requires `exitable`.",
			"SPAM":   "The client submitted too early too often. Requires `spamDetectionEnabled`.",
		},
	}
}

// Suffixes that are appended to the node ID to form state keys: for the end of the wait in Unix
// milliseconds, and for the number of early submissions.
const (
	waitEndSuffix    = ".end_time"
	earlyCountSuffix = ".spam_count"
)

// Process makes the client wait and poll, and takes the outcome DONE once the waiting time has
// passed. If so configured, it takes EXITED when the user cancels, and SPAM when the client polls
// too early too often.
func (n pollingWait) Process(c *node.Context) (node.Action, error) {
	endKey, earlyCountKey := string(c.ID)+waitEndSuffix, string(c.ID)+earlyCountSuffix
	if n.exitable && len(c.Answers) > 0 {
		pressed, err := c.Answer(len(c.Asked) - 1).Int(0)
		if err != nil {
			return nil, err
		}
		if pressed == 0 {
			return n.finishWait(c, waitExited), nil
		}
	}
	now := float64(c.Now.UnixMilli())
	switch waiting := c.State.Has(endKey); {
	case !waiting:
		c.State.PutShared(endKey, now+1000*float64(n.seconds))
		c.State.PutShared(earlyCountKey, 0)
	case n.detectSpam && int(c.State.GetNumber(earlyCountKey)) > n.spamTolerance:
		return n.finishWait(c, waitSpam), nil
	case now > c.State.GetNumber(endKey):
		return n.finishWait(c, waitDone), nil
	default:
		c.State.PutShared(earlyCountKey, int(c.State.GetNumber(earlyCountKey))+1)
	}
	return n.buildPrompt(c), nil
}

// finishWait removes the node's deadline and early-submission count from the login state, and
// returns outcome.
func (n pollingWait) finishWait(c *node.Context, outcome tree.Outcome) node.Action {
	c.State.Remove(string(c.ID) + waitEndSuffix)
	c.State.Remove(string(c.ID) + earlyCountSuffix)
	return node.Goto(outcome)
}

const defaultWaitMessage = "Waiting for response..."

func (n pollingWait) newWaitCallback(message string) callback.Callback {
	return callback.NewPollingWait(int64(n.seconds)*1000, strings.ReplaceAll(message, "{{time}}", strconv.Itoa(n.seconds)))
}

// buildPrompt returns the callback that makes the client wait, followed by a cancel button if the
// node is exitable.
func (n pollingWait) buildPrompt(c *node.Context) node.Action {
	callbacks := []callback.Callback{n.newWaitCallback(c.Localize(n.waitMessage, defaultWaitMessage))}
	if n.exitable {
		options := []string{c.Localize(n.exitLabel, "Cancel")}
		callbacks = append(callbacks, callback.NewConfirmation(callback.Information, options, 0, exitNotPressed))
	}
	return node.Ask{Callbacks: callbacks}
}
