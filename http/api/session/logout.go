package session

import (
	"errors"
	"slices"
	"strconv"

	"sojourn/actors/account"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// clearSiteData is what browsers are told at a logout (addClearSiteDataHeader). AM names
// "cookies" as well, which would take those of all applications in the domain.
const clearSiteData = `"cache", "storage", "executionContexts"`

// expired is the answer to a logout that finds no session.
const expired = `{"result":"Token has expired"}`

// logout ends the session that the request names, and where that is the client's own,
// those of all its cookies: a browser may hold several of one name. To end one that is
// gone already is no error: the client wanted it gone.
func (h *handler) logout(r *api.Request) error {
	named, err := readNamed(r)
	if err != nil {
		return err
	}
	token, own, err := means(r, named)
	if token == "" && r.Remembered() { // the session is over, and is not to begin again by itself
		if err := h.forget(r); err != nil {
			return err
		}
		return r.Answer(append(r.Buf[:0], expired...))
	}
	if err != nil {
		return err
	}
	was, err := h.endOf(r, token)
	if _, from := r.Token(); own && from == api.InCookie {
		for _, other := range r.CookieTokens() {
			if other == token {
				continue
			}
			alive, fault := h.endOf(r, other)
			was, err = was || alive, errors.Join(err, fault)
		}
	}
	if err != nil {
		return err
	}
	result := expired
	if was {
		result = `{"result":"Successfully logged out"}`
	}
	if own {
		if err := h.forget(r); err != nil {
			return err
		}
		if r.Settings.ClearsSiteData {
			r.Writer.Header()["Clear-Site-Data"] = []string{clearSiteData}
		}
	}
	return r.Answer(append(r.Buf[:0], result...))
}

// forget takes the browser's cookies away. Those by which it would be let in again end as
// well: somebody may have copied them.
func (h *handler) forget(r *api.Request) error {
	for _, text := range r.PersistentCookies() {
		if err := h.Store.RevokePersistentCookie(r.Acting(r.Context()), text); err != nil {
			return err
		}
	}
	r.ClearCookies()
	return nil
}

// endOf ends the session that a token opens, and reports whether it was there.
func (h *handler) endOf(r *api.Request, token session.TokenID) (was bool, err error) {
	found, err := r.Session(token)
	switch {
	case err == nil:
		r.By = found.Principal.UniversalID // whoever holds a token may end its session
		_, err = h.Store.End(r.Acting(r.Context()), cause(r, session.Logout), found)
		return true, err
	case absent(err):
		return false, h.Store.EndByToken(r.Acting(r.Context()), cause(r, session.Logout), token)
	}
	return false, err
}

const maxHandles = 500

// logoutByHandle ends sessions by their handles and tells of each whether it
// names no session any more. When nothing is known of any, that is the answer.
func (h *handler) logoutByHandle(r *api.Request) error {
	body, err := r.Body()
	if err != nil {
		return err
	}
	handles, err := wire.SessionHandles(body)
	switch {
	case err != nil:
		return err
	case handles == nil:
		return api.BadRequest("The sessionHandles array is missing")
	case len(handles) > maxHandles:
		return api.BadRequest("Too many session handles: split them into several requests")
	}
	named := make([]session.Handle, len(handles))
	for i, handle := range handles {
		named[i] = session.Handle(handle)
	}
	reason, err := h.mayEnd(r, named)
	if err != nil {
		return err
	}
	gone, err := h.Store.EndByHandle(r.Acting(r.Context()), cause(r, reason), named...)
	if err != nil && !slices.Contains(gone, true) {
		return err
	}
	b := append(r.Buf[:0], `{"result":{`...)
	told := make(map[string]struct{}, len(handles))
	for i, handle := range handles {
		if _, twice := told[handle]; twice {
			continue
		}
		if len(told) > 0 {
			b = append(b, ',')
		}
		told[handle] = struct{}{}
		b = strconv.AppendBool(append(wire.AppendString(b, handle), ':'), gone[i])
	}
	return r.Answer(append(b, `}}`...))
}

// mayEnd lets administrators end all sessions, support those of users without a role, and everybody
// else their own. One that is not there any more is nobody's; one that its holder keeps only the
// holder knows, so only administrators of all realms end it.
func (h *handler) mayEnd(r *api.Request, named []session.Handle) (session.EndReason, error) {
	operator, err := r.Operator()
	if operator || err != nil {
		return session.Destroyed, err
	}
	caller, err := r.Caller()
	if err != nil {
		return 0, err
	}
	all, unknown := r.Holds(caller, realm.Administrator, realm.Root) // which nobody needs for the own ones
	if all {
		return session.Destroyed, nil
	}
	reason := session.Logout
	for _, handle := range named {
		if handle == caller.Handle() {
			continue
		}
		if _, holders := handle.Revocation(); holders {
			if unknown != nil {
				return 0, unknown
			}
			return 0, api.Lacks(realm.Administrator, realm.Root)
		}
		found, err := h.Store.ByHandle(r.Context(), handle)
		switch {
		case absent(err):
		case err != nil:
			return 0, err
		case !realm.IsSameUser(caller.Principal.UniversalID, found.Principal.UniversalID):
			if _, err := r.As(found.Principal, realm.Support); err != nil {
				return 0, err
			}
			reason = session.Destroyed
		}
	}
	return reason, nil
}

// logoutByUser ends all sessions of a user of the realm: of oneself for everybody, else of whom the
// caller may help.
func (h *handler) logoutByUser(r *api.Request) error {
	body, err := r.Body()
	if err != nil {
		return err
	}
	username, err := wire.Member(body, "username")
	if err != nil {
		return err
	}
	if username == "" {
		return api.BadRequest("The username is missing")
	}
	if username, err = api.UserCalled(r.Context(), h.Users, r.Realm, username); err != nil {
		return err
	}
	who := session.Principal{Realm: r.Realm, Username: username}
	reason := session.Logout
	if !own(r, who) {
		if _, err := r.As(who, realm.Support); err != nil {
			return err
		}
		reason = session.Destroyed
	}
	by := account.Actor{Cause: cause(r, reason), Transaction: r.TransactionID()}
	if err := h.RevokeAll(r.Acting(r.Context()), r.Realm, username, by); err != nil {
		return err
	}
	return r.Answer(append(r.Buf[:0], `{"result":true}`...))
}
