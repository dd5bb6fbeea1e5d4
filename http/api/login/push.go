package login

import (
	"context"
	"encoding/json"
	"errors"

	"sojourn/http/api"
	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
)

// Phones processes the messages that phones send for push authentication. The errors
// factor.ErrNoPendingPush and factor.ErrWrongNumber reject a message; any other error means that
// the outcome is unknown.
type Phones interface {
	HandleResponse(ctx context.Context, r realm.Name, isRegistration bool, messageID, token string) error
	UpdateDeviceToken(ctx context.Context, r realm.Name, user, mechanism, token string) error
}

// pushMessage is the request body that a phone sends. The phone has no session and authenticates
// with the JWT in Token.
type pushMessage struct {
	MessageID string `json:"messageId"`
	User      string `json:"username"`
	Mechanism string `json:"mechanismUid"`
	Token     string `json:"jwt"`
}

// pushEndpoint returns the endpoint at which phones register and respond to push notifications. Its
// path, push/sns/message, refers to Amazon SNS because phones enrolled with PingAM have stored that
// path.
func (h *handler) pushEndpoint() api.Endpoint {
	newOperation := func(action string, handle func(*api.Request, pushMessage) error) api.Operation {
		return api.Operation{Method: "POST", Path: "sns/message", Action: action, Access: api.Anyone, Run: func(r *api.Request) error {
			body, err := r.Body()
			if err != nil {
				return err
			}
			var msg pushMessage
			if json.Unmarshal(body, &msg) != nil {
				return api.ErrNotJSON
			}
			switch err := handle(r, msg); {
			case errors.Is(err, factor.ErrNoPendingPush), errors.Is(err, factor.ErrWrongNumber):
				return api.BadRequest(err.Error())
			case err != nil:
				return err
			}
			return r.WriteOK(append(r.Buf[:0], `{}`...))
		}}
	}
	responseHandler := func(isRegistration bool) func(*api.Request, pushMessage) error {
		return func(r *api.Request, msg pushMessage) error {
			return h.Phones.HandleResponse(r.Context(), r.Realm, isRegistration, msg.MessageID, msg.Token)
		}
	}
	return api.Endpoint{Name: "push", Versions: []string{"1.0"}, Style: api.ActionStyle, MaxBody: 2 * factor.MaxTokenBytes, Operations: []api.Operation{
		newOperation("register", responseHandler(true)),
		newOperation("authenticate", responseHandler(false)),
		newOperation("refresh", func(r *api.Request, msg pushMessage) error {
			return h.Phones.UpdateDeviceToken(r.Context(), r.Realm, msg.User, msg.Mechanism, msg.Token)
		}),
	}}
}
