package journeytest

import (
	"context"
	"errors"

	"sojourn/actors/callback"
)

// player is where a journey runs: in this process or at a server.
type player interface {
	start(ctx context.Context) (reply, error)
	answer(ctx context.Context, answers []callback.Answer) (reply, error)
	resume(ctx context.Context, elsewhere bool) (reply, error)
	// state is what the journey's state has under a key.
	state(key string) (any, error)
	// use is what a device of the user answers to a page.
	use(device string, asked []callback.Callback) (string, error)
	// meanwhile does what a step says of a provider or a phone. text says why that cannot be.
	meanwhile(ctx context.Context, s *step, asked []callback.Callback) (text string, err error)
	// check compares all that a client does not see with what the case says.
	check(end reply) (faults []string)
}

// errUnseen says that a case needs what a server does not tell.
var errUnseen = errors.New("not available when testing against a server")

// reply is what a journey has come to.
type reply struct {
	asked     []callback.Callback
	header    string
	suspended bool
	// ended says how, when the journey is over, and message what a failure tells. cause
	// is for who wrote the journey: an error has ended it, and no outcome. A server does not
	// tell one from the other: such a reply is blind.
	ended, message string
	cause          error
	blind          bool
	session        func(property string) string
}
