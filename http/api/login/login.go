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

// Journeys runs logins. A failed login is reported as a Reply, not as an error; mapError lists the
// expected errors. The methods are safe for concurrent use and return early if ctx is canceled.
type Journeys interface {
	Start(ctx context.Context, r journey.StartRequest) (journey.Reply, error)
	Resume(ctx context.Context, r journey.ResumeRequest) (journey.Reply, error)
	// ResumeSuspended continues a suspended login. Each ID works only once; an unknown, used or
	// expired ID results in journey.ErrCannotResume.
	ResumeSuspended(ctx context.Context, r journey.ResumeSuspendedRequest) (journey.Reply, error)
}

// Transactions stores the transactions that users approve by completing a journey. Any error that
// package transaction does not define means that the store could not be reached.
type Transactions interface {
	Initiate(ctx context.Context, r realm.Name, req transaction.Request) (transaction.ID, error)
	Get(ctx context.Context, r realm.Name, id transaction.ID) (transaction.Transaction, error)
	// Begin starts the approval of a transaction, a single operation that the user must confirm by
	// completing a journey, and returns the name of that journey. sess is the user's current
	// session, or nil if there is none.
	Begin(ctx context.Context, r realm.Name, id transaction.ID, sess *session.Session) (tree string, t journey.Transaction, err error)
}

// Sealer encrypts and decrypts login state that is stored on the client. It returns the errors of
// clientside.Codec.
type Sealer interface {
	Seal(p clientside.Purpose, settings realm.ClientSide, c clientside.Content) (string, error)
	Open(p clientside.Purpose, sealed string) (clientside.Content, error)
}

// Config holds the dependencies of the login endpoints.
type Config struct {
	Journeys Journeys
	// SessionIgnoringCutoff finds journey.ResumeRequest.CutOffSession. It may be nil.
	SessionIgnoringCutoff func(context.Context, session.TokenID) (session.Session, error)
	// Transactions stores the operations that users must approve one by one by completing a journey
	// (PingAM's transactional authorization). If it is nil, that feature is disabled.
	Transactions Transactions
	// AuthorizeService checks that a request has an OAuth client's own access token with the scope,
	// and returns the client's ID. If it is nil, the back channel accepts no access tokens.
	AuthorizeService func(r *api.Request, scope string) (clientID string, err error)
	// RevokeObsoleteSetupLink is called with the token of each invitation before it is opened. It may be nil.
	RevokeObsoleteSetupLink func(ctx context.Context, settings *realm.Settings, r realm.Name, token string) error
	// Phones processes the responses of phones to push authentication messages.
	Phones Phones
	// AuthIDKeys returns the current keys for signing and verifying authIds. It is called for each
	// request and must return the same pointer while the keys are unchanged. A key that is too
	// short causes a panic.
	AuthIDKeys func() *wire.AuthIDKeys
	// EnsureKeysCurrent is called before an authId with an invalid signature is rejected as forged.
	// It returns an error if this member is cut off from the cluster, because the authId may then
	// be signed with a new key that the member lacks.
	EnsureKeysCurrent func(context.Context) error
	// Sealer encrypts login state for realms that store it on the client. If Sealer is nil, logins
	// in those realms get 503.
	Sealer Sealer
	// AdmitLogin is the admission control for new logins: if it returns false, the request gets 503
	// before any work is done. It is not called for logins in progress.
	AdmitLogin func(context.Context) bool
}

type handler struct {
	Config

	signers sync.Pool // holds *signer values
}

// Mount implements api.Module. It returns the authenticate and push endpoints.
func (c Config) Mount() (api.RouteTable, error) {
	if c.Journeys == nil || c.Phones == nil || c.AuthIDKeys == nil || c.EnsureKeysCurrent == nil || c.AdmitLogin == nil {
		return api.RouteTable{}, errors.New("login: Journeys, Phones, AuthIDKeys, EnsureKeysCurrent and AdmitLogin are required")
	}
	h := &handler{Config: c}
	routes := []api.Operation{{Method: http.MethodPost, Access: api.Anyone}}
	for name := range h.listBackChannelCalls() {
		routes = append(routes, api.Operation{Method: http.MethodPost, Path: "backchannel/" + name, Access: api.Admin})
	}
	return api.RouteTable{
		Endpoints: []api.Endpoint{
			{Name: "authenticate", Versions: []string{"1.2", "2.1"}, Style: api.LoginStyle, Serve: h.authenticate, Operations: routes},
			h.pushEndpoint(),
		},
		MapError: mapError,
	}, nil
}

// suspendedNotFoundMessage is PingAM's message for an unknown, used or expired suspendedId. Clients
// match the Java class name in it.
const suspendedNotFoundMessage = "org.forgerock.openam.auth.nodes.framework.token.SuspendedAuthSessionException: " +
	"Token not found. It may have expired."

// mapError converts errors from journeys, authIds and transactions to the HTTP errors that PingAM
// returns. It returns false for any other error.
func mapError(err error) (api.Error, bool) {
	var value *callback.ValueError
	for _, sentinel := range [...]error{
		journey.ErrNoTree, journey.ErrLevel, journey.ErrOtherUser, callback.ErrCount, callback.ErrType, wire.ErrSignature, transaction.ErrUnknown,
	} {
		if errors.Is(err, sentinel) {
			return api.BadRequest(sentinel.Error()), true
		}
	}
	switch {
	case errors.Is(err, journey.ErrGone), errors.Is(err, wire.ErrExpired):
		// The login has expired or no longer exists. Respond with PingAM's error code 110, as a
		// JSON string, which makes clients restart the login.
		timedOut := api.Error{Status: http.StatusUnauthorized, Message: journey.ErrGone.Error()}
		timedOut.Detail = []callback.Entry{{Name: "errorCode", Value: "110"}}
		return timedOut, true
	case errors.Is(err, journey.ErrCannotResume):
		return api.Error{Status: http.StatusUnauthorized, Message: suspendedNotFoundMessage}, true
	case errors.Is(err, callback.ErrInput):
		return api.Error{Status: http.StatusInternalServerError, Message: callback.ErrInput.Error()}, true
	case errors.As(err, &value):
		return api.BadRequest(value.Error()), true
	case errors.Is(err, wire.ErrNotJWT):
		return api.BadRequest(err.Error()), true
	case errors.Is(err, wire.ErrAuthIDSize):
		return errIndexValueTooLong, true
	case errors.Is(err, transaction.ErrWrongSession):
		return api.Error{Status: http.StatusUnauthorized, Message: transaction.ErrWrongSession.Error()}, true
	}
	return api.Error{}, false
}
