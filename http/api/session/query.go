package session

import (
	"context"

	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/filter"
	"sojourn/internal/realm"
)

// wanted says which sessions a query is for.
type wanted struct {
	of     session.Principal // without a name for all of the realm
	handle session.Handle    // empty for any
}

// query lists sessions, a page at a time and in no order that means
// anything: those of a user, _queryFilter=username eq "bjensen" and realm eq
// "/alpha", all of a realm, or the one of a sessionHandle. AM has the first of
// these alone. A session that is there all the while is on one page, whatever
// comes and goes meanwhile.
func (h *handler) query(r *api.Request) error {
	w, err := h.readWanted(r)
	if err != nil {
		return err
	}
	if !own(r, w.of) {
		if _, err := r.As(w.of, realm.Reader); err != nil {
			return err
		}
	}
	size, last, err := api.ReadPage(r, r.Settings.MaxSessionList)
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
	found, err := h.find(ctx, w, after, size+1)
	if err != nil {
		return err
	}
	cookie := ""
	if len(found) > size {
		found = found[:size]
		cookie = api.PageCookie(found[size-1].ID[:])
	}
	return r.Answer(wire.AppendPage(r.Buf[:0], len(found), cookie, func(b []byte, i int) []byte {
		shown := summary(found[i])
		shown.Handle = string(found[i].Handle())
		shown.Created, shown.Address = found[i].Created, found[i].Properties[session.PropertyHost]
		shown.Device = found[i].Properties[session.PropertyDevice]
		return wire.AppendSessionInfo(b, shown)
	}))
}

// own reports whether a request is about the sessions of who makes it. That takes no role, and so works
// also while a directory is away that knows of roles.
func own(r *api.Request, of session.Principal) bool {
	caller, err := r.Caller()
	return r.By != api.ByOperator && err == nil && api.IsOf(caller, of)
}

func (h *handler) readWanted(r *api.Request) (wanted, error) {
	w := wanted{of: session.Principal{Realm: r.Realm}}
	f, err := api.ReadFilter(r)
	if err != nil {
		return w, err
	}
	terms, ok := f.(filter.AllOf)
	if !ok && f != filter.Constant(true) {
		terms = filter.AllOf{f}
	}
	for _, part := range terms {
		term, ok := part.(*filter.Comparison)
		switch {
		case !ok:
			return w, api.BadRequest("Only the operators 'eq' and 'and' are supported in query filter")
		case term.Attribute != "username" && term.Attribute != "realm" && term.Attribute != "sessionHandle":
			return w, api.BadRequest(api.Shorten(term.Attribute) + " is not supported in query filter")
		case term.Op != "eq":
			return w, api.BadRequest("Only eq is supported in query filter")
		case term.Value == "":
			return w, api.BadRequest("The " + term.Attribute + " in the query filter must not be empty")
		case term.Attribute == "username":
			if w.of.Username, err = api.UserCalled(r.Context(), h.Users, r.Realm, term.Value); err != nil {
				return w, err
			}
		case term.Attribute == "sessionHandle":
			w.handle = session.Handle(term.Value)
		default:
			if w.of.Realm, err = realm.Parse(term.Value); err != nil {
				return w, api.InvalidRealm(term.Value)
			}
			if w.of.Realm, err = r.StoredRealm(w.of.Realm); err != nil {
				return w, err
			}
		}
	}
	return w, nil
}

func (h *handler) find(ctx context.Context, w wanted, after session.ID, limit int) ([]session.Session, error) {
	all := h.Store
	switch {
	case w.handle != "":
		one, err := all.ByHandle(ctx, w.handle)
		switch {
		case err != nil && !absent(err):
			return nil, err
		case err != nil, one.Principal.Realm != w.of.Realm, w.of.Username != "" && !api.IsOf(one, w.of):
			return nil, nil
		}
		return []session.Session{one}, nil
	case w.of.Username != "":
		return all.ListByUser(ctx, w.of.Realm, w.of.Username, after, limit)
	}
	return all.ListByRealm(ctx, w.of.Realm, after, limit)
}
