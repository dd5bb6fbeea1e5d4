package journeytest

import (
	"context"
	"errors"

	"sojourn/actors/callback"
)

// driver runs one login for a test case, either in this process or against a server.
type driver interface {
	start(ctx context.Context) (reply, error)
	answer(ctx context.Context, answers []callback.Answer) (reply, error)
	resume(ctx context.Context, inOtherBrowser bool) (reply, error)
	// stateValue returns the value of key in the login's node state.
	stateValue(key string) (any, error)
	// deviceAnswer simulates the user's authenticator app or passkey, as selected by device, and
	// returns the value that the device would submit in response to the callbacks.
	deviceAnswer(device string, callbacks []callback.Callback) (string, error)
	// runOutOfBandAction simulates what the user does outside the login page in test step s:
	// signing in at an identity provider, or using a push authenticator app. If the action is not
	// possible, mismatch explains why.
	runOutOfBandAction(ctx context.Context, s *step, callbacks []callback.Callback) (mismatch string, err error)
	// checkSideEffects compares what a client cannot see, such as emails, stored users and session
	// properties, with the test case's expectations.
	checkSideEffects(end reply) (failures []string)
}

// errUnsupportedRemotely is returned if a test case needs a feature that is not available against a
// real server.
var errUnsupportedRemotely = errors.New("not available when testing against a server")

// reply is the state of a login after a step: waiting for answers, suspended or ended.
type reply struct {
	callbacks []callback.Callback
	header    string
	suspended bool
	// result is resultSuccess or resultFailure once the login under test has ended, and message is
	// the failure message that the user sees. cause is the error that aborted the journey, if any.
	// causeUnknown is true if the login failed on a remote server, which does not reveal such
	// errors.
	result, message string
	cause           error
	causeUnknown    bool
	sessionProperty func(property string) string
}
