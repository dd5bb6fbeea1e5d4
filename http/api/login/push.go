package login

import (
	"context"
	"encoding/json"
	"errors"

	"sojourn/http/api"
	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
)

// Phones takes what phones say. factor.ErrNotAsked and factor.ErrNumber refuse it; with any other error nothing is known.
type Phones interface {
	HandleResponse(ctx context.Context, r realm.Name, registers bool, messageID, token string) error
	UpdateDeviceToken(ctx context.Context, r realm.Name, user, mechanism, token string) error
}

// phoneCall is what a phone sends. It has no session: its token says who it is.
type phoneCall struct {
	MessageID string `json:"messageId"`
	User      string `json:"username"`
	Mechanism string `json:"mechanismUid"`
	Token     string `json:"jwt"`
}

// push is where phones answer. Its path names Amazon's service, as in AM: phones that come from there have it.
func (h *handler) push() api.Endpoint {
	on := func(action string, do func(*api.Request, phoneCall) error) api.Operation {
		return api.Operation{Method: "POST", Path: "sns/message", Action: action, Access: api.Anyone, Run: func(r *api.Request) error {
			body, err := r.Body()
			if err != nil {
				return err
			}
			var call phoneCall
			if json.Unmarshal(body, &call) != nil {
				return api.ErrNotJSON
			}
			switch err := do(r, call); {
			case errors.Is(err, factor.ErrNoPendingPush), errors.Is(err, factor.ErrWrongNumber):
				return api.BadRequest(err.Error())
			case err != nil:
				return err
			}
			return r.Answer(append(r.Buf[:0], `{}`...))
		}}
	}
	answers := func(registers bool) func(*api.Request, phoneCall) error {
		return func(r *api.Request, call phoneCall) error {
			return h.Phones.HandleResponse(r.Context(), r.Realm, registers, call.MessageID, call.Token)
		}
	}
	return api.Endpoint{Name: "push", Versions: []string{"1.0"}, Form: api.Calls, MaxBody: 2 * factor.MaxTokenBytes, Operations: []api.Operation{
		on("register", answers(true)),
		on("authenticate", answers(false)),
		on("refresh", func(r *api.Request, call phoneCall) error {
			return h.Phones.UpdateDeviceToken(r.Context(), r.Realm, call.User, call.Mechanism, call.Token)
		}),
	}}
}
