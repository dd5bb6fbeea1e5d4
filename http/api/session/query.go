package session

import (
	"context"

	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/service/users"
	"sojourn/http/wire"
	"sojourn/internal/filter"
	"sojourn/internal/realm"
)

// sessionFilter selects the sessions that a query returns.
type sessionFilter struct {
	user   session.Principal // an empty username matches all users of the realm
	handle session.Handle    // an empty handle matches any session
}

// listSessions responds with one page of the sessions that match _queryFilter: those of a user
// (username eq "bjensen" and realm eq "/alpha"), those of a realm, or the session with a
// sessionHandle. PingAM supports only the first form. Pages are ordered by session ID, so
// concurrent logins and logouts do not shift them.
func (h *handler) listSessions(r *api.Request) error {
	criteria, err := h.parseSessionFilter(r)
	if err != nil {
		return err
	}
	if !isCaller(r, criteria.user) {
		if _, err := r.AuthorizeOnUser(criteria.user, realm.Reader); err != nil {
			return err
		}
	}
	size, last, err := api.ParsePaging(r, r.Settings.MaxSessionList)
	if err != nil {
		return err
	}
	var after session.ID
	if len(last) > 0 && len(last) != len(after) {
		return api.ErrPageCookie
	}
	copy(after[:], last)
	ctx := r.Context()
	if d := r.Settings.SessionListTimeout; d > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, d)
		defer cancel()
	}
	found, err := h.findSessions(ctx, criteria, after, size+1)
	if err != nil {
		return err
	}
	cookie := ""
	if len(found) > size {
		found = found[:size]
		cookie = api.PageCookie(found[size-1].ID[:])
	}
	return r.WriteOK(wire.AppendPage(r.Buf[:0], len(found), cookie, func(b []byte, i int) []byte {
		info := baseSessionInfo(found[i])
		info.Handle = string(found[i].Handle())
		info.Created, info.Address = found[i].Created, found[i].Properties[session.PropertyHost]
		info.Device = found[i].Properties[session.PropertyDevice]
		return wire.AppendSessionInfo(b, info)
	}))
}

// isCaller reports whether user is the user who sent the request. It does not look up roles, so
// users can manage their own sessions even while the LDAP directory is unavailable.
func isCaller(r *api.Request, user session.Principal) bool {
	caller, err := r.CallerSession()
	return r.CallerID != api.OperatorID && err == nil && api.IsSessionOf(caller, user)
}

// parseSessionFilter parses the _queryFilter of a session query. It accepts only "eq" comparisons
// of username, realm and sessionHandle, joined by "and".
func (h *handler) parseSessionFilter(r *api.Request) (sessionFilter, error) {
	criteria := sessionFilter{user: session.Principal{Realm: r.Realm}}
	f, err := api.ParseQueryFilter(r)
	if err != nil {
		return criteria, err
	}
	terms, ok := f.(filter.AllOf)
	if !ok && f != filter.Constant(true) {
		terms = filter.AllOf{f}
	}
	for _, part := range terms {
		term, ok := part.(*filter.Comparison)
		switch {
		case !ok:
			return criteria, api.BadRequest("Only the operators 'eq' and 'and' are supported in query filter")
		case term.Attribute != "username" && term.Attribute != "realm" && term.Attribute != "sessionHandle":
			return criteria, api.BadRequest(api.Shorten(term.Attribute) + " is not supported in query filter")
		case term.Op != "eq":
			return criteria, api.BadRequest("Only eq is supported in query filter")
		case term.Value == "":
			return criteria, api.BadRequest("The " + term.Attribute + " in the query filter must not be empty")
		case term.Attribute == "username":
			if criteria.user.Username, err = users.ResolveName(r.Context(), h.Users.Identity, r.Realm, term.Value); err != nil {
				return criteria, err
			}
		case term.Attribute == "sessionHandle":
			criteria.handle = session.Handle(term.Value)
		default:
			if criteria.user.Realm, err = realm.Parse(term.Value); err != nil {
				return criteria, api.InvalidRealm(term.Value)
			}
			if criteria.user.Realm, err = r.CanonicalRealm(criteria.user.Realm); err != nil {
				return criteria, err
			}
		}
	}
	return criteria, nil
}

// findSessions returns up to limit sessions that match the criteria, starting after the given
// session ID.
func (h *handler) findSessions(ctx context.Context, criteria sessionFilter, after session.ID, limit int) ([]session.Session, error) {
	store := h.Store
	switch {
	case criteria.handle != "":
		sess, err := store.ByHandle(ctx, criteria.handle)
		switch {
		case err != nil && !isNotFound(err):
			return nil, err
		case err != nil, sess.Principal.Realm != criteria.user.Realm, criteria.user.Username != "" && !api.IsSessionOf(sess, criteria.user):
			return nil, nil
		}
		return []session.Session{sess}, nil
	case criteria.user.Username != "":
		return h.findUserSessions(ctx, criteria.user, after, limit)
	}
	return store.ListByRealm(ctx, criteria.user.Realm, after, limit)
}

// findUserSessions is findSessions for one user, who may be named by any login name that an LDAP
// directory accepts. While the directory is unavailable, only the username finds the sessions.
func (h *handler) findUserSessions(ctx context.Context, user session.Principal, after session.ID, limit int) ([]session.Session, error) {
	found, err := h.Store.ListByUser(ctx, user.Realm, user.Username, after, limit)
	if err != nil || len(found) > 0 {
		return found, err
	}
	if name, err := api.FindAccountName(ctx, h.Users, user.Realm, user.Username); err == nil && name != user.Username {
		return h.Store.ListByUser(ctx, user.Realm, name, after, limit)
	}
	return found, nil
}
