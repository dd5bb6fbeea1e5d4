package session

import (
	"context"
	"errors"

	"sojourn/actors/account"
	"sojourn/cts/session"
	"sojourn/cts/sessions"
	"sojourn/http/api"
	"sojourn/internal/realm"
)

// Store ends, updates and lists sessions. The error session.ErrNotFound means that a session
// definitely does not exist, and *unavailable.Error that the outcome is unknown. Methods that end
// sessions return only after no member accepts those sessions anymore.
type Store interface {
	// Session looks up the session that a token belongs to. It returns an error if the token has no
	// valid session.
	Session(ctx context.Context, token session.TokenID) (session.Session, error)
	// Logout atomically ends everything that a client holds.
	Logout(ctx context.Context, held session.Credentials) error
	// EndByHandle ends sessions by handle and reports for each handle whether its session is now
	// gone. A malformed handle counts as gone. After an error, some sessions may have ended.
	EndByHandle(ctx context.Context, cause session.Cause, handles ...session.Handle) ([]bool, error)
	// SetProperties updates the given properties and returns the updated session. An empty value
	// removes a property. callerID identifies the caller in the audit log.
	SetProperties(ctx context.Context, sess session.Session, changes map[string]string, callerID string) (session.Session, error)
	// ListByUser returns a page of up to limit server-side sessions of a user, ordered by ID. The
	// argument after is the last ID of the previous page. ListByRealm does the same for a whole
	// realm. Client-side sessions, which live in their tokens, are never listed or found by
	// ByHandle.
	ListByUser(ctx context.Context, r realm.Name, username string, after session.ID, limit int) ([]session.Session, error)
	ListByRealm(ctx context.Context, r realm.Name, after session.ID, limit int) ([]session.Session, error)
	ByHandle(ctx context.Context, handle session.Handle) (session.Session, error)
}

// Config holds the dependencies of the sessions endpoint. All fields are required.
type Config struct {
	Store Store
	Users api.Users
	// RevokeAll ends all sessions of a user and revokes the user's other tokens (see
	// account.Editor).
	RevokeAll func(ctx context.Context, r realm.Name, name string, by account.Actor) error
	// Changes is the feed of events for sessions that end or change.
	Changes *sessions.Feed
	// Ready returns an error if this member may be missing events about ended or changed sessions.
	// Notification streams are then closed, so that subscribers do not rely on incomplete events.
	Ready func() error
	// BeginStream turns a request into a long-lived stream. The returned context ends when the
	// client disconnects or the server stops. It fails if too many streams are open; preferred
	// callers (the operator and users with a role) can use reserved slots.
	BeginStream func(ctx context.Context, preferred bool) (context.Context, error)
}

type handler struct {
	Config

	streamLimiter streamLimiter
}

// maxBodyBytes limits the body size of requests to the sessions endpoint.
const maxBodyBytes = 64 << 10

// Mount implements api.Module. It returns the sessions endpoint, whose actions take the session
// token from the body, the path, the tokenId parameter or the caller's own credentials.
func (c Config) Mount() (api.RouteTable, error) {
	if c.Store == nil || c.Users == nil || c.RevokeAll == nil || c.Changes == nil || c.Ready == nil || c.BeginStream == nil {
		return api.RouteTable{}, errors.New("session: every field is required")
	}
	h := &handler{Config: c}
	operations := []api.Operation{
		{Method: "POST", Action: "validate", Access: api.TokenHolder, Run: validateSession},
		{Method: "POST", Action: "getSessionInfo", Access: api.TokenHolder, Run: sessionInfoHandler(false)},
		{Method: "POST", Action: "getSessionInfoAndResetIdleTime", Access: api.TokenHolder, Run: sessionInfoHandler(true)},
		{Method: "POST", Action: "refresh", Access: api.TokenHolder, Run: refreshSession},
		{Method: "POST", Action: "logout", Access: api.TokenHolder, Run: h.logout},
		{Method: "POST", Action: "logoutByHandle", Access: api.AnySession, Run: h.logoutByHandle},
		{Method: "POST", Action: "logoutByUser", Access: api.AnySession, Run: h.logoutByUser},
		{Method: "POST", Action: "getSessionProperties", Access: api.TokenHolder, Run: getProperties},
		{Method: "POST", Action: "updateSessionProperties", Access: api.TokenHolder, Run: h.updateProperties},
		{Method: "GET", Access: api.AnySession, Run: h.listSessions},
		{Method: "GET", Path: "notifications", Access: api.AnySession, Run: h.streamNotifications},
	}
	// Add the actions of the sessions endpoint that exist only in version 1 of PingAM's API.
	for _, o := range []api.Operation{
		{Action: "isActive", Run: checkActive},
		{Action: "getIdle", Run: numericHandler("idletime", idleSeconds)},
		{Action: "getMaxIdle", Run: numericHandler("maxidletime", maxIdleMinutes)},
		{Action: "getMaxSessionTime", Run: numericHandler("maxsessiontime", maxSessionMinutes)},
		{Action: "getTimeLeft", Run: numericHandler("maxtime", remainingSeconds)},
		{Action: "getMaxTime", Run: numericHandler("maxtime", remainingSeconds)},
		{Action: "getProperty", Run: getNamedProperties},
		{Action: "setProperty", Run: h.setProperties},
		{Action: "deleteProperty", Run: h.deleteProperties},
		{Action: "getPropertyNames", Run: getPropertyNames},
	} {
		o.Method, o.Access, o.Major = "POST", api.TokenHolder, 1
		operations = append(operations, o)
	}
	for _, o := range operations {
		if o.Access == api.TokenHolder {
			o.Path = "{tokenId}"
			operations = append(operations, o)
		}
	}
	return api.RouteTable{
		Endpoints: []api.Endpoint{{
			Name: "sessions", Versions: []string{"1.2", "2.1", "3.1", "4.0", "5.1"}, MaxBody: maxBodyBytes, Style: api.ActionStyle, Operations: operations,
		}},
		MapError: mapError,
	}, nil
}

func mapError(err error) (api.Error, bool) {
	return api.BadRequest("A client-side session cannot be changed"), errors.Is(err, session.ErrClientSide)
}

// newCause returns the audit information for ending a session: the reason and the request's caller.
func newCause(r *api.Request, reason session.EndReason) session.Cause {
	return session.Cause{Reason: reason, By: r.CallerID}
}

// isNotFound reports whether err means that the session definitely does not exist.
func isNotFound(err error) bool { return errors.Is(err, session.ErrNotFound) }
