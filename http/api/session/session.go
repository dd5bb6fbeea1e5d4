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

// Store ends, changes and lists sessions. As everywhere, session.ErrNotFound is
// certain absence and *unavailable.Error means that nothing is known. What
// ends sessions returns when no member calls any of them valid any more.
type Store interface {
	// Session is that of api.Sessions.
	Session(ctx context.Context, token session.TokenID) (session.Session, error)
	// End ends sessions and tells which of them were there.
	End(ctx context.Context, why session.Cause, all ...session.Session) ([]bool, error)
	// EndByHandle tells of each handle whether it names no valid session any
	// more; a text that is no handle names none. After an error some may have
	// ended.
	EndByHandle(ctx context.Context, why session.Cause, handles ...session.Handle) ([]bool, error)
	// EndByToken ends the session of a token that is over as far as this member
	// knows: another may know better.
	EndByToken(ctx context.Context, why session.Cause, token session.TokenID) error
	// Forget ends the persistent cookie that a text is, if it is one.
	RevokePersistentCookie(ctx context.Context, text string) error
	// SetProperties changes the named properties, an empty value removes one,
	// and returns the session as it is then. by is the Cause's.
	SetProperties(ctx context.Context, x session.Session, changes map[string]string, by string) (session.Session, error)
	// SessionsOf lists at most limit sessions of a user, Sessions of a realm, in
	// the order of their ids and from the first one after after. Client-side
	// sessions are not in it, and ByHandle finds none.
	ListByUser(ctx context.Context, r realm.Name, username string, after session.ID, limit int) ([]session.Session, error)
	ListByRealm(ctx context.Context, r realm.Name, after session.ID, limit int) ([]session.Session, error)
	ByHandle(ctx context.Context, handle session.Handle) (session.Session, error)
}

// Config is what calls on sessions need. Every field is required.
type Config struct {
	Store Store
	Users api.Users
	// RevokeAll ends all sessions of a user, and revokes the rest: see account.Editor.
	RevokeAll func(ctx context.Context, r realm.Name, name string, by account.Actor) error
	// Changes tells of sessions that end or change.
	Changes *sessions.Feed
	// Ready is nil as long as this member may know of what happens.
	Ready func() error
	// Stream makes the answer to a request one that lasts: it returns the context
	// of that answer, which ends when the client leaves or the server stops, or an
	// error when too many last; preferred are the operator and who has a role.
	Stream func(ctx context.Context, preferred bool) (context.Context, error)
}

type handler struct {
	Config

	listeners listeners
}

// maxBody bounds the body of a session call, in bytes.
const maxBody = 64 << 10

// Mount serves sessions (am-contract section 4.1). The token that a call is about
// may stand in the body, the tokenId parameter, the path, or be the caller's own.
func (c Config) Mount() (api.Table, error) {
	if c.Store == nil || c.Users == nil || c.RevokeAll == nil || c.Changes == nil || c.Ready == nil || c.Stream == nil {
		return api.Table{}, errors.New("session: every field is required")
	}
	h := &handler{Config: c}
	operations := []api.Operation{
		{Method: "POST", Action: "validate", Access: api.Holder, Run: validate},
		{Method: "POST", Action: "getSessionInfo", Access: api.Holder, Run: info(false)},
		{Method: "POST", Action: "getSessionInfoAndResetIdleTime", Access: api.Holder, Run: info(true)},
		{Method: "POST", Action: "refresh", Access: api.Holder, Run: refresh},
		{Method: "POST", Action: "logout", Access: api.Holder, Run: h.logout},
		{Method: "POST", Action: "logoutByHandle", Access: api.Caller, Run: h.logoutByHandle},
		{Method: "POST", Action: "logoutByUser", Access: api.Caller, Run: h.logoutByUser},
		{Method: "POST", Action: "getSessionProperties", Access: api.Holder, Run: properties},
		{Method: "POST", Action: "updateSessionProperties", Access: api.Holder, Run: h.updateProperties},
		{Method: "GET", Access: api.Caller, Run: h.query},
		{Method: "GET", Path: "notifications", Access: api.Caller, Run: h.notifications},
	}
	// Version 1 has calls of its own, and may name the token in the path.
	for _, o := range []api.Operation{
		{Action: "isActive", Run: isActive},
		{Action: "getIdle", Run: number("idletime", idle)},
		{Action: "getMaxIdle", Run: number("maxidletime", maxIdle)},
		{Action: "getMaxSessionTime", Run: number("maxsessiontime", maxSession)},
		{Action: "getTimeLeft", Run: number("maxtime", left)},
		{Action: "getMaxTime", Run: number("maxtime", left)},
		{Action: "getProperty", Run: namedProperties},
		{Action: "setProperty", Run: h.setProperties},
		{Action: "deleteProperty", Run: h.deleteProperties},
		{Action: "getPropertyNames", Run: propertyNames},
	} {
		o.Method, o.Access, o.Major = "POST", api.Holder, 1
		operations = append(operations, o)
	}
	for _, o := range operations {
		if o.Access == api.Holder {
			o.Path = "{tokenId}"
			operations = append(operations, o)
		}
	}
	return api.Table{
		Endpoints: []api.Endpoint{{
			Name: "sessions", Versions: []string{"1.2", "2.1", "3.1", "4.0", "5.1"}, MaxBody: maxBody, Form: api.Calls, Operations: operations,
		}},
		Explain: explain,
	}, nil
}

func explain(err error) (api.Error, bool) {
	return api.BadRequest("A client-side session cannot be changed"), errors.Is(err, session.ErrClientSide)
}

// cause is why a session ends, by whom was let in.
func cause(r *api.Request, why session.EndReason) session.Cause {
	return session.Cause{Reason: why, By: r.By}
}

// absent reports whether err says for certain that there is no such session.
func absent(err error) bool { return errors.Is(err, session.ErrNotFound) }
