package journeytest

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"net/url"

	"sojourn/actors/callback"
	"sojourn/http/client"
	"sojourn/http/wire"
)

// remoteDriver is a driver that runs a login against a server, through the REST API.
type remoteDriver struct {
	client   *client.Client
	realm    string
	testCase *Case
	step     wire.Step
}

// start starts the test case's journey on the server and returns the first reply. It returns
// errUnsupportedRemotely if the case needs a user who is already signed in.
func (d *remoteDriver) start(ctx context.Context) (reply, error) {
	if d.testCase.signedInUser != "" {
		return reply{}, errUnsupportedRemotely
	}
	query := url.Values{}
	maps.Copy(query, toStringLists(d.testCase.parameters))
	return d.replyConverter(ctx)(d.client.Start(ctx, client.Journey{Realm: d.realm, Tree: d.testCase.journey, Query: query}))
}

// answer fills the answers into the current callbacks, submits them to the server and returns its
// reply.
func (d *remoteDriver) answer(ctx context.Context, answers []callback.Answer) (reply, error) {
	for i, a := range answers {
		for j := range d.step.Callbacks[i].Input {
			d.step.Callbacks[i].Input[j].Value = a.Values[j]
		}
	}
	return d.replyConverter(ctx)(d.client.Next(ctx, d.realm, d.step))
}

// replyConverter returns a function that converts a server's authentication response to a reply.
// After a successful login, the function logs the new session out.
func (d *remoteDriver) replyConverter(ctx context.Context) func(wire.Reply, error) (reply, error) {
	return func(resp wire.Reply, err error) (reply, error) {
		apiErr, ok := errors.AsType[*client.Error](err)
		switch {
		case ok && apiErr.Status == http.StatusUnauthorized:
			return reply{result: resultFailure, message: apiErr.Message, causeUnknown: true}, nil
		case err != nil:
			return reply{}, err
		case resp.Success != nil:
			if resp.Success.TokenID != "" {
				_, err = d.client.Logout(ctx, resp.Success.TokenID)
			}
			return reply{result: resultSuccess}, err
		}
		d.step = *resp.Step
		isSuspended := len(d.step.Callbacks) == 1 && d.step.Callbacks[0].Type == callback.SuspendedText
		return reply{callbacks: d.step.Callbacks, header: d.step.Header, suspended: isSuspended}, nil
	}
}

func (*remoteDriver) resume(context.Context, bool) (reply, error) {
	return reply{}, errUnsupportedRemotely
}
func (*remoteDriver) stateValue(string) (any, error) { return nil, errUnsupportedRemotely }
func (*remoteDriver) deviceAnswer(string, []callback.Callback) (string, error) {
	return "", errUnsupportedRemotely
}
func (*remoteDriver) checkSideEffects(reply) []string { return nil }

func (*remoteDriver) runOutOfBandAction(context.Context, *step, []callback.Callback) (string, error) {
	return "", errUnsupportedRemotely
}
