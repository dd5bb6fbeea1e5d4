package node

import (
	"fmt"

	"sojourn/internal/users/factor"
)

// Push keeps a message for a phone to answer, at any member, and has it sent unless the phone is to read it off a code. A
// step that is run again gets the message of its first run, and sends that again.
type Push struct{ Message factor.PushMessage }

// GoString says whom it is for: the rest is secret.
func (p Push) GoString() string {
	return fmt.Sprintf("node.Push{User:%q, Registers:%t, Text:%q}", p.Message.User, p.Message.IsRegistration, p.Message.Text)
}

// String is GoString.
func (p Push) String() string { return p.GoString() }

// FindPush reads a message, with the phone's answer if that has come. Only a Last look is sure to see one that another
// member has just taken.
type FindPush struct {
	ID   string
	Last bool
}

// Pushed is a message as it is kept: one without an ID where there is none. Endpoint is where phones answer. Fault says why
// it was not sent.
type Pushed struct {
	Message  factor.PushMessage
	Endpoint string
	Fault    string
}

func (Push) nothing() (n Pushed)     { return n }
func (FindPush) nothing() (n Pushed) { return n }
