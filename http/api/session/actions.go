package session

import (
	"errors"
	"slices"
	"time"

	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// errNoToken is PingAM's error for a session request that has no token.
var errNoToken = api.BadRequest("iPlanetDirectoryCookie not set on request")

// errClientSideRefresh rejects a refresh of a client-side session, whose idle time the server does
// not track.
var errClientSideRefresh = api.BadRequest("A client-side session cannot be refreshed")

// errTargetNotFound means that an administrator or agent requested another session that does not
// exist. Each action maps it to a different response.
var errTargetNotFound = errors.New("the named session is gone")

// readBodyToken returns the tokenId field of the request body, or "" if there is none.
func readBodyToken(r *api.Request) (session.TokenID, error) {
	body, err := r.Body()
	if err != nil {
		return "", err
	}
	token, err := wire.NamedToken(body)
	return session.TokenID(token), err
}

// targetSession returns the session that a session action operates on, after checking that the
// caller may access it. It reads the optional tokenId from the request body, so it suits only
// actions that need nothing else from the body.
func targetSession(r *api.Request) (session.Session, error) {
	bodyToken, err := readBodyToken(r)
	if err != nil {
		return session.Session{}, err
	}
	return authorizeTarget(r, bodyToken)
}

// resolveTargetToken returns the token of the session that a session action operates on. It takes
// the first that is present of bodyToken, the token in the URL path, the tokenId parameter and the
// caller's own token. isOwn is false if the caller authenticates with a different session token.
func resolveTargetToken(r *api.Request, bodyToken session.TokenID) (token session.TokenID, isOwn bool, err error) {
	if bodyToken == "" && len(r.Path) > 0 {
		bodyToken = session.TokenID(r.Path[0])
	}
	if bodyToken == "" {
		bodyToken = session.TokenID(r.Query.Get("tokenId"))
	}
	callerToken, source := r.Token()
	switch {
	case bodyToken == "" && source == api.NoToken:
		return "", false, errNoToken
	case bodyToken == "":
		return callerToken, true, nil
	}
	return bodyToken, source == api.NoToken || callerToken == bodyToken || source == api.InCookie && slices.Contains(r.CookieTokens(), bodyToken), nil
}

// authorizeTarget returns the session that a session action operates on, after checking that the
// caller may access it. Users may access their own sessions. The operator, administrators and
// the realm's agents may access others, but the reader and support roles may not, because
// a token would let them impersonate the user. A caller without a valid session is treated as the
// owner of the token. A missing session results in session.ErrNotFound for its owner, and in
// errTargetNotFound for a privileged caller.
func authorizeTarget(r *api.Request, bodyToken session.TokenID) (session.Session, error) {
	token, isOwn, err := resolveTargetToken(r, bodyToken)
	if err != nil {
		return session.Session{}, err
	}
	found, err := r.UserOrAgentSession(token)
	if err != nil && !isNotFound(err) {
		return session.Session{}, err
	}
	notFound := err != nil
	operator, err := r.IsOperator()
	if err != nil {
		return session.Session{}, err
	}
	if isOwn && !operator {
		if notFound {
			return session.Session{}, session.ErrNotFound
		}
		r.CallerID = found.Principal.UniversalID
		return found, nil
	}
	r.CallerID = api.OperatorID
	privileged := operator
	var caller session.Session
	if !operator {
		caller, err = r.UserOrAgentCaller()
		switch {
		case isNotFound(err) && notFound:
			return session.Session{}, session.ErrNotFound
		case isNotFound(err):
			r.CallerID = found.Principal.UniversalID
			return found, nil
		case err != nil:
			return session.Session{}, err
		}
		targetRealm := found.Principal.Realm
		if notFound {
			targetRealm = r.Realm
		}
		if privileged, err = r.HasRole(caller, realm.Administrator, targetRealm); err != nil {
			return session.Session{}, err
		}
		privileged = privileged || caller.IsAgentOf(targetRealm)
		r.CallerID = caller.Principal.UniversalID
	}
	switch {
	case privileged && notFound:
		return session.Session{}, errTargetNotFound
	case notFound:
		return session.Session{}, api.ErrForbidden
	case privileged, realm.IsSameUser(caller.Principal.UniversalID, found.Principal.UniversalID):
		return found, nil
	}
	return session.Session{}, api.ErrForbidden
}

// validateSession responds with whether a session token is valid. Protected applications call it
// for each of their requests, so it does only one lookup.
func validateSession(r *api.Request) error {
	bodyToken, err := readBodyToken(r)
	if err != nil {
		return err
	}
	token, _, err := resolveTargetToken(r, bodyToken)
	if err != nil {
		return err
	}
	found, err := r.UserOrAgentSession(token)
	switch {
	case isNotFound(err):
		return r.WriteOK(wire.AppendValidation(r.Buf[:0], wire.Validation{}))
	case err != nil:
		return err
	}
	if r.Query == "_action=validate" || r.Query.Get("refresh") != "false" {
		r.Touch(found)
	}
	v := wire.Validation{Valid: true, UID: found.Principal.Username, Realm: string(found.Principal.Realm)}
	if r.Major != 1 {
		v.SessionUID = found.Property(session.PropertyContextID)
	}
	return r.WriteOK(wire.AppendValidation(r.Buf[:0], v))
}

func writeInvalid(r *api.Request) error { return r.WriteOK(append(r.Buf[:0], wire.Invalid...)) }

// sessionInfoHandler returns a handler that responds with a session's details. If touch is set, the
// handler first resets the session's idle timeout.
func sessionInfoHandler(touch bool) func(*api.Request) error {
	return func(r *api.Request) error {
		found, err := targetSession(r)
		switch {
		case errors.Is(err, errTargetNotFound):
			return writeInvalid(r)
		case err != nil:
			return err
		}
		if touch && !found.ClientSide { // the server does not track the idle time of client-side sessions
			found = found.WithLastAccess(r.Now)
			r.Touch(found)
		}
		resp, err := versionedSessionInfo(r, found)
		if err != nil {
			return err
		}
		return r.WriteOK(wire.AppendSessionInfo(r.Buf[:0], resp))
	}
}

// versionedSessionInfo returns a session's details for the negotiated API version. Versions from
// 4.0 include the session's properties, and older versions include its handle.
func versionedSessionInfo(r *api.Request, s session.Session) (wire.SessionInfo, error) {
	info := baseSessionInfo(s)
	if r.Major < 4 {
		info.Handle = string(s.Handle())
		return info, nil
	}
	var err error
	info.Properties, err = visibleProperties(r, s)
	return info, err
}

// baseSessionInfo returns the session details that all API versions include.
func baseSessionInfo(s session.Session) wire.SessionInfo {
	return wire.SessionInfo{
		Username:                 s.Principal.Username,
		UniversalID:              s.Principal.UniversalID,
		Realm:                    string(s.Principal.Realm),
		LatestAccessTime:         s.LastAccess,
		MaxIdleExpirationTime:    s.IdleExpires(),
		MaxSessionExpirationTime: s.MaxExpires(),
	}
}

// refreshSession resets a session's idle timeout and responds with its remaining lifetime. It
// returns 400 for a client-side session.
func refreshSession(r *api.Request) error {
	found, err := targetSession(r)
	switch {
	case errors.Is(err, errTargetNotFound), isNotFound(err):
		return writeInvalid(r)
	case err != nil:
		return err
	}
	if found.ClientSide {
		return errClientSideRefresh
	}
	found = found.WithLastAccess(r.Now)
	r.Touch(found)
	return api.WriteJSON(r, wire.Refreshed{
		UID:            found.Principal.Username,
		Realm:          string(found.Principal.Realm),
		IdleTime:       idleSeconds(found, r.Now),
		MaxIdleTime:    maxIdleMinutes(found, r.Now),
		MaxSessionTime: maxSessionMinutes(found, r.Now),
		MaxTime:        remainingSeconds(found, r.Now),
	})
}

// checkActive responds with whether a session is valid. With refresh=true, it also resets the
// session's idle timeout.
func checkActive(r *api.Request) error {
	found, err := targetSession(r)
	switch {
	case isNotFound(err), errors.Is(err, errTargetNotFound):
		return r.WriteOK(append(r.Buf[:0], `{"active":false}`...))
	case err != nil:
		return err
	}
	if r.Query.Get("refresh") == "true" {
		r.Touch(found)
	}
	return r.WriteOK(append(r.Buf[:0], `{"active":true}`...))
}

// numericHandler returns a handler that responds with one number computed from a session, as the
// JSON field key. The number is -1 if the session does not exist.
func numericHandler(key string, valueOf func(session.Session, time.Time) int64) func(*api.Request) error {
	return func(r *api.Request) error {
		n := int64(-1)
		found, err := targetSession(r)
		switch {
		case err == nil:
			n = valueOf(found, r.Now)
		case !isNotFound(err) && !errors.Is(err, errTargetNotFound):
			return err
		}
		return r.WriteOK(append(wire.AppendValue(append(r.Buf[:0], `{"`+key+`":`...), float64(n)), '}'))
	}
}

// idleSeconds returns the number of seconds since the session was last used.

func idleSeconds(s session.Session, now time.Time) int64  { return wholeSeconds(now.Sub(s.LastAccess)) }
func maxIdleMinutes(s session.Session, _ time.Time) int64 { return limitMinutes(s.Policy.MaxIdle) }
func maxSessionMinutes(s session.Session, _ time.Time) int64 {
	return limitMinutes(s.Policy.MaxSession)
}

// remainingSeconds returns the number of seconds until the session reaches its maximum lifetime, or
// noLimit if it has none.
func remainingSeconds(s session.Session, now time.Time) int64 {
	end := s.MaxExpires()
	if end.IsZero() {
		return noLimit
	}
	return wholeSeconds(end.Sub(now))
}

func wholeSeconds(d time.Duration) int64 { return int64(max(d, 0) / time.Second) }

// limitMinutes converts a timeout to whole minutes as PingAM reports them, rounding up. It returns
// noLimit for a zero or unlimited timeout.
func limitMinutes(d time.Duration) int64 {
	if d == 0 || d >= realm.Forever {
		return noLimit
	}
	return int64((d + time.Minute - 1) / time.Minute)
}

// noLimit represents an unlimited timeout. It is the largest Java int, the type that PingAM uses.
const noLimit = 1<<31 - 1
