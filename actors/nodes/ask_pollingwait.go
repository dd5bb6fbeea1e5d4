package nodes

import (
	"strconv"
	"strings"

	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/tree"
)

// Outcomes of a Polling Wait.
const (
	waitDone   tree.Outcome = "DONE"
	waitExited tree.Outcome = "EXITED"
	waitSpam   tree.Outcome = "SPAM"
)

// notPressed is the index that a client leaves when nobody pressed the exit
// button.
const notPressed = 100

// pollingWait makes the client wait and submit again. Submitting too early
// repeats the wait; more often than tolerated, it counts as spam.
type pollingWait struct {
	seconds            int
	spam, exitable     bool
	tolerance          int
	waitText, exitText map[string]string
}

func pollingWaitType() node.Type {
	return node.Type{
		Name:  "PollingWaitNode",
		Title: "Polling Wait Node",
		Help:  describePollingWait(),
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(string(c.ID)+waitEnd, string(c.ID)+waitEarly)
			n := pollingWait{
				seconds:   c.Int("secondsToWait", "Seconds To Wait", node.Default(8)),
				spam:      c.Bool("spamDetectionEnabled", "Enable Spam Detection"),
				tolerance: c.Int("spamDetectionTolerance", "Spam Tolerance", node.Default(3)),
				waitText:  c.StringMap("waitingMessage", "Waiting Message"),
				exitable:  c.Bool("exitable", "Exitable"),
				exitText:  c.StringMap("exitMessage", "Exit Message"),
			}
			c.Outcomes(waitDone)
			if n.exitable {
				c.Outcomes(waitExited)
			}
			if n.spam {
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

// Suffixes to the node's id: when the wait is over, in milliseconds since
// 1970, and how often the client came too early.
const (
	waitEnd   = ".end_time"
	waitEarly = ".spam_count"
)

func (n pollingWait) Process(c *node.Context) (node.Action, error) {
	end, early := string(c.ID)+waitEnd, string(c.ID)+waitEarly
	if n.exitable && len(c.Answers) > 0 {
		pressed, err := c.Answer(len(c.Asked) - 1).Int(0)
		if err != nil {
			return nil, err
		}
		if pressed == 0 {
			return n.leave(c, waitExited), nil
		}
	}
	now := float64(c.Now.UnixMilli())
	switch waiting := c.State.Has(end); {
	case !waiting:
		c.State.PutShared(end, now+1000*float64(n.seconds))
		c.State.PutShared(early, 0)
	case n.spam && int(c.State.GetNumber(early)) > n.tolerance:
		return n.leave(c, waitSpam), nil
	case now > c.State.GetNumber(end):
		return n.leave(c, waitDone), nil
	default:
		c.State.PutShared(early, int(c.State.GetNumber(early))+1)
	}
	return n.ask(c), nil
}

func (n pollingWait) leave(c *node.Context, outcome tree.Outcome) node.Action {
	c.State.Remove(string(c.ID) + waitEnd)
	c.State.Remove(string(c.ID) + waitEarly)
	return node.Goto(outcome)
}

const waitingText = "Waiting for response..."

func (n pollingWait) waiting(text string) callback.Callback {
	return callback.NewPollingWait(int64(n.seconds)*1000, strings.ReplaceAll(text, "{{time}}", strconv.Itoa(n.seconds)))
}

func (n pollingWait) ask(c *node.Context) node.Action {
	callbacks := []callback.Callback{n.waiting(c.Localize(n.waitText, waitingText))}
	if n.exitable {
		options := []string{c.Localize(n.exitText, "Cancel")}
		callbacks = append(callbacks, callback.NewConfirmation(callback.Information, options, 0, notPressed))
	}
	return node.Ask{Callbacks: callbacks}
}
