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

// errNoToken is AM's answer to a session call without any token.
var errNoToken = api.BadRequest("iPlanetDirectoryCookie not set on request")

// errNotRefreshed is of a session that nobody but its holder keeps.
var errNotRefreshed = api.BadRequest("A client-side session cannot be refreshed")

// errOtherGone says that an administrator asked about a token, not its own,
// that opens nothing. Each call has its own answer to that.
var errOtherGone = errors.New("the named session is gone")

func readNamed(r *api.Request) (session.TokenID, error) {
	body, err := r.Body()
	if err != nil {
		return "", err
	}
	token, err := wire.NamedToken(body)
	return session.TokenID(token), err
}

// asked is the subject of a call whose body may name a token and nothing else.
func asked(r *api.Request) (session.Session, error) {
	named, err := readNamed(r)
	if err != nil {
		return session.Session{}, err
	}
	return subject(r, named)
}

// means completes the token that a body names (empty for none): from the path,
// the tokenId parameter, or the caller's own.
func means(r *api.Request, named session.TokenID) (token session.TokenID, own bool, err error) {
	if named == "" && len(r.Path) > 0 {
		named = session.TokenID(r.Path[0])
	}
	if named == "" {
		named = session.TokenID(r.Query.Get("tokenId"))
	}
	carried, from := r.Token()
	switch {
	case named == "" && from == api.Nowhere:
		return "", false, errNoToken
	case named == "":
		return carried, true, nil
	}
	return named, from == api.Nowhere || carried == named || from == api.InCookie && slices.Contains(r.CookieTokens(), named), nil
}

// subject finds the session that a call is about and checks that the caller
// may use it: its own, any for an administrator. A token that is presented
// without a valid session beside it is its own credential, and so is one that an agent
// presents: it asks for those who have logged in at its applications. The other roles give nothing
// here: they know sessions by their handles, and a token would let them be its user.
//
// The error is session.ErrNotFound when the caller's own session is gone,
// errOtherGone when it is another's.
func subject(r *api.Request, named session.TokenID) (session.Session, error) {
	token, own, err := means(r, named)
	if err != nil {
		return session.Session{}, err
	}
	found, err := r.Session(token)
	if err != nil && !absent(err) {
		return session.Session{}, err
	}
	gone := err != nil
	operator, err := r.Operator()
	if err != nil {
		return session.Session{}, err
	}
	if own && !operator {
		if gone {
			return session.Session{}, session.ErrNotFound
		}
		r.By = found.Principal.UniversalID
		return found, nil
	}
	r.By = api.ByOperator
	admin := operator
	var caller session.Session
	if !operator {
		caller, err = r.Caller()
		switch {
		case absent(err) && gone:
			return session.Session{}, session.ErrNotFound
		case absent(err):
			r.By = found.Principal.UniversalID
			return found, nil
		case err != nil:
			return session.Session{}, err
		}
		about := found.Principal.Realm
		if gone {
			about = r.Realm
		}
		if admin, err = r.Holds(caller, realm.Administrator, about); err != nil {
			return session.Session{}, err
		}
		admin = admin || caller.Property(session.PropertyAgent) != ""
		r.By = caller.Principal.UniversalID
	}
	switch {
	case admin && gone:
		return session.Session{}, errOtherGone
	case gone:
		return session.Session{}, api.ErrForbidden
	case admin, realm.IsSameUser(caller.Principal.UniversalID, found.Principal.UniversalID):
		return found, nil
	}
	return session.Session{}, api.ErrForbidden
}

// validate is the call that everything behind the login makes for each of its
// own requests: one look-up and one answer, nothing else.
func validate(r *api.Request) error {
	named, err := readNamed(r)
	if err != nil {
		return err
	}
	token, _, err := means(r, named)
	if err != nil {
		return err
	}
	found, err := r.Session(token)
	switch {
	case absent(err):
		return r.Answer(wire.AppendValidation(r.Buf[:0], wire.Validation{}))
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
	return r.Answer(wire.AppendValidation(r.Buf[:0], v))
}

func invalid(r *api.Request) error { return r.Answer(append(r.Buf[:0], wire.Invalid...)) }

// info tells what a session says, and touches it first if it is to.
func info(touch bool) func(*api.Request) error {
	return func(r *api.Request) error {
		found, err := asked(r)
		switch {
		case errors.Is(err, errOtherGone):
			return invalid(r)
		case err != nil:
			return err
		}
		if touch && !found.ClientSide { // nobody notes its accesses
			found = found.WithLastAccess(r.Now)
			r.Touch(found)
		}
		shown, err := describe(r, found)
		if err != nil {
			return err
		}
		return r.Answer(wire.AppendSessionInfo(r.Buf[:0], shown))
	}
}

// describe shows a session as the version asked for does: with properties from
// 4.0 on, with its handle before.
func describe(r *api.Request, s session.Session) (wire.SessionInfo, error) {
	info := summary(s)
	if r.Major < 4 {
		info.Handle = string(s.Handle())
		return info, nil
	}
	var err error
	info.Properties, err = listed(r, s)
	return info, err
}

// summary is what every version shows of a session.
func summary(s session.Session) wire.SessionInfo {
	return wire.SessionInfo{
		Username:                 s.Principal.Username,
		UniversalID:              s.Principal.UniversalID,
		Realm:                    string(s.Principal.Realm),
		LatestAccessTime:         s.LastAccess,
		MaxIdleExpirationTime:    s.IdleExpires(),
		MaxSessionExpirationTime: s.MaxExpires(),
	}
}

func refresh(r *api.Request) error {
	found, err := asked(r)
	switch {
	case errors.Is(err, errOtherGone), absent(err):
		return invalid(r)
	case err != nil:
		return err
	}
	if found.ClientSide {
		return errNotRefreshed
	}
	found = found.WithLastAccess(r.Now)
	r.Touch(found)
	return api.AnswerJSON(r, wire.Refreshed{
		UID:            found.Principal.Username,
		Realm:          string(found.Principal.Realm),
		IdleTime:       idle(found, r.Now),
		MaxIdleTime:    maxIdle(found, r.Now),
		MaxSessionTime: maxSession(found, r.Now),
		MaxTime:        left(found, r.Now),
	})
}

// isActive reports whether a session lives; refresh=true also resets its idle
// time.
func isActive(r *api.Request) error {
	found, err := asked(r)
	switch {
	case absent(err), errors.Is(err, errOtherGone):
		return r.Answer(append(r.Buf[:0], `{"active":false}`...))
	case err != nil:
		return err
	}
	if r.Query.Get("refresh") == "true" {
		r.Touch(found)
	}
	return r.Answer(append(r.Buf[:0], `{"active":true}`...))
}

// number tells a number of a session, and -1 of a token that opens nothing.
func number(key string, of func(session.Session, time.Time) int64) func(*api.Request) error {
	return func(r *api.Request) error {
		n := int64(-1)
		found, err := asked(r)
		switch {
		case err == nil:
			n = of(found, r.Now)
		case !absent(err) && !errors.Is(err, errOtherGone):
			return err
		}
		return r.Answer(append(wire.AppendValue(append(r.Buf[:0], `{"`+key+`":`...), float64(n)), '}'))
	}
}

// The numbers of a session: how many seconds it was idle and can still live, and
// how many minutes it may be idle and live at all.

func idle(s session.Session, now time.Time) int64     { return seconds(now.Sub(s.LastAccess)) }
func maxIdle(s session.Session, _ time.Time) int64    { return minutes(s.Policy.MaxIdle) }
func maxSession(s session.Session, _ time.Time) int64 { return minutes(s.Policy.MaxSession) }

func left(s session.Session, now time.Time) int64 {
	end := s.MaxExpires()
	if end.IsZero() {
		return noLimit
	}
	return seconds(end.Sub(now))
}

func seconds(d time.Duration) int64 { return int64(max(d, 0) / time.Second) }

// minutes rounds up, as AM counts whole ones.
func minutes(d time.Duration) int64 {
	if d == 0 || d >= realm.Forever {
		return noLimit
	}
	return int64((d + time.Minute - 1) / time.Minute)
}

// noLimit stands for a limit that does not exist: the largest of AM's integers.
const noLimit = 1<<31 - 1
