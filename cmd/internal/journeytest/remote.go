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

// remote runs a journey at a server.
type remote struct {
	client *client.Client
	realm  string
	kase   *Case
	step   wire.Step
}

func (r *remote) start(ctx context.Context) (reply, error) {
	if r.kase.signedIn != "" {
		return reply{}, errUnseen
	}
	query := url.Values{}
	maps.Copy(query, lists(r.kase.parameters))
	return r.read(ctx)(r.client.Start(ctx, client.Journey{Realm: r.realm, Tree: r.kase.journey, Query: query}))
}

func (r *remote) answer(ctx context.Context, answers []callback.Answer) (reply, error) {
	for i, a := range answers {
		for j := range r.step.Callbacks[i].Input {
			r.step.Callbacks[i].Input[j].Value = a.Values[j]
		}
	}
	return r.read(ctx)(r.client.Next(ctx, r.realm, r.step))
}

// read makes a reply of what a server says. The session of a success is ended.
func (r *remote) read(ctx context.Context) func(wire.Reply, error) (reply, error) {
	return func(got wire.Reply, err error) (reply, error) {
		refused, ok := errors.AsType[*client.Error](err)
		switch {
		case ok && refused.Status == http.StatusUnauthorized:
			return reply{ended: failure, message: refused.Message, blind: true}, nil
		case err != nil:
			return reply{}, err
		case got.Success != nil:
			if got.Success.TokenID != "" {
				_, err = r.client.Logout(ctx, got.Success.TokenID)
			}
			return reply{ended: success}, err
		}
		r.step = *got.Step
		waits := len(r.step.Callbacks) == 1 && r.step.Callbacks[0].Type == callback.SuspendedText
		return reply{asked: r.step.Callbacks, header: r.step.Header, suspended: waits}, nil
	}
}

func (*remote) resume(context.Context, bool) (reply, error)     { return reply{}, errUnseen }
func (*remote) state(string) (any, error)                       { return nil, errUnseen }
func (*remote) use(string, []callback.Callback) (string, error) { return "", errUnseen }
func (*remote) check(reply) []string                            { return nil }

func (*remote) meanwhile(context.Context, *step, []callback.Callback) (string, error) {
	return "", errUnseen
}
