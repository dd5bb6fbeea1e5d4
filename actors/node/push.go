package node

import (
	"fmt"

	"sojourn/internal/users/factor"
)

// Push is the effect that stores a push message, to which a phone can respond at any member. It
// also sends the message, unless the phone is to scan it from a QR code. A retried request sends
// the message of the first attempt again.
type Push struct{ Message factor.PushMessage }

// GoString prints the recipient, purpose and display text of the push message, and omits its
// secrets.
func (p Push) GoString() string {
	return fmt.Sprintf("node.Push{User:%q, Registers:%t, Text:%q}", p.Message.User, p.Message.IsRegistration, p.Message.Text)
}

// String prints the push message without its secrets, like GoString.
func (p Push) String() string { return p.GoString() }

// FindPush is the effect that reads a push message, with the phone's response if it has arrived.
// Only if Linearizable is set is the read guaranteed to see a response that another member has just
// stored.
type FindPush struct {
	ID           string
	Linearizable bool
}

// PushResult is the result of Push and FindPush. Message has no ID if it was not found. Endpoint is
// the URL to which phones respond. ErrorMessage explains why the message was not sent.
type PushResult struct {
	Message      factor.PushMessage
	Endpoint     string
	ErrorMessage string
}

func (Push) zeroResult() (zero PushResult)     { return zero }
func (FindPush) zeroResult() (zero PushResult) { return zero }
