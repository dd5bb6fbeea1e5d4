package login

import (
	"context"
	"errors"
	"net/http"
	"sync"

	"sojourn/actors/callback"
	"sojourn/actors/journey"
	"sojourn/actors/transaction"
	"sojourn/cts/clientside"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// Journeys runs journeys. A failed login is a Reply, not an error; errors are
// those of package journey, or what explain knows. The methods may be called
// concurrently and end early when ctx does.
type Journeys interface {
	Start(ctx context.Context, r journey.StartRequest) (journey.Reply, error)
	Resume(ctx context.Context, r journey.ResumeRequest) (journey.Reply, error)
	// ResumeSuspended goes on with a suspended journey, once. It is
	// journey.ErrSuspended for an id that is not known, was used or has expired.
	ResumeSuspended(ctx context.Context, r journey.ResumeSuspendedRequest) (journey.Reply, error)
}

// Transactions are what users authorise by journeys. Its errors are those of
// package transaction, or mean that nothing is known.
type Transactions interface {
	Initiate(ctx context.Context, r realm.Name, q transaction.Request) (transaction.ID, error)
	Get(ctx context.Context, r realm.Name, id transaction.ID) (transaction.Transaction, error)
	// Begin says which tree a transaction wants run for somebody with a session,
	// nil for none.
	Begin(ctx context.Context, r realm.Name, id transaction.ID, x *session.Session) (tree string, t journey.Transaction, err error)
}

// Sealer seals what clients carry of their journeys, and opens it again; its
// errors are those of clientside.Codec.
type Sealer interface {
	Seal(p clientside.Purpose, how realm.ClientSide, c clientside.Content) (string, error)
	Open(p clientside.Purpose, text string) (clientside.Content, error)
}

// Config is what logins need.
type Config struct {
	Journeys Journeys
	// Transactions may be nil: then there are none.
	Transactions Transactions
	// Phones answer what journeys ask them.
	Phones Phones
	// AuthIDs are the keys that sign and verify the authId. It is asked for each
	// request that has one: the same pointer means the same keys. One that is
	// too short makes a request panic.
	AuthIDs func() *wire.AuthIDKeys
	// Current is nil when this member is not cut off from the others, and may
	// say of an authId that no key has signed it.
	Current func(context.Context) error
	// Sealer seals the journeys of realms whose clients carry them. Without one
	// they are answered as unavailable.
	Sealer Sealer
	// Begins says whether a request may begin a journey, or be answered 503: it is
	// asked before anything is done for it. Journeys that are begun are not asked
	// about.
	Begins func(context.Context) bool
}

type handler struct {
	Config

	signers sync.Pool // of *signer
}

// Mount serves authenticate, and push.
func (c Config) Mount() (api.Table, error) {
	if c.Journeys == nil || c.Phones == nil || c.AuthIDs == nil || c.Current == nil || c.Begins == nil {
		return api.Table{}, errors.New("login: Journeys, Phones, AuthIDs, Current and Begins are required")
	}
	h := &handler{Config: c}
	routes := []api.Operation{{Method: http.MethodPost, Access: api.Anyone}}
	for name := range h.listBackChannelCalls() {
		routes = append(routes, api.Operation{Method: http.MethodPost, Path: "backchannel/" + name, Access: api.Admin})
	}
	return api.Table{
		Endpoints: []api.Endpoint{
			{Name: "authenticate", Versions: []string{"1.2", "2.1"}, Form: api.Login, Serve: h.authenticate, Operations: routes},
			h.push(),
		},
		Explain: explain,
	}, nil
}

// suspendedGone is AM's answer to an id of a suspended journey that is unknown,
// used or expired: clients look for the class name.
const suspendedGone = "org.forgerock.openam.auth.nodes.framework.token.SuspendedAuthSessionException: " +
	"Token not found. It may have expired."

// explain says what clients are told of the errors of journeys, authIds and
// transactions (am-contract section 1.7).
func explain(err error) (api.Error, bool) {
	var value *callback.ValueError
	for _, plain := range [...]error{
		journey.ErrNoTree, journey.ErrLevel, journey.ErrOtherUser, callback.ErrCount, callback.ErrType, wire.ErrSignature, transaction.ErrUnknown,
	} {
		if errors.Is(err, plain) {
			return api.BadRequest(plain.Error()), true
		}
	}
	switch {
	case errors.Is(err, journey.ErrGone), errors.Is(err, wire.ErrExpired):
		// AM's error 110, on which clients start the journey again. The number
		// travels as a string.
		timedOut := api.Error{Status: http.StatusUnauthorized, Message: journey.ErrGone.Error()}
		timedOut.Detail = []callback.Entry{{Name: "errorCode", Value: "110"}}
		return timedOut, true
	case errors.Is(err, journey.ErrCannotResume):
		return api.Error{Status: http.StatusUnauthorized, Message: suspendedGone}, true
	case errors.Is(err, callback.ErrInput):
		return api.Error{Status: http.StatusInternalServerError, Message: callback.ErrInput.Error()}, true
	case errors.As(err, &value):
		return api.BadRequest(value.Error()), true
	case errors.Is(err, wire.ErrNotJWT):
		return api.BadRequest(err.Error()), true
	case errors.Is(err, wire.ErrAuthIDSize):
		return errIndexValue, true
	case errors.Is(err, transaction.ErrWrongSession):
		return api.Error{Status: http.StatusUnauthorized, Message: transaction.ErrWrongSession.Error()}, true
	}
	return api.Error{}, false
}
