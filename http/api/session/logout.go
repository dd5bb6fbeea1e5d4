package session

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"sojourn/actors/account"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/service/users"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// clearSiteData is the Clear-Site-Data header sent at logout if addClearSiteDataHeader is enabled.
// PingAM also lists "cookies", which is omitted because it would delete the cookies of all
// applications in the domain.
const clearSiteData = `"cache", "storage", "executionContexts"`

// tokenExpiredBody is the response to a logout that finds no session.
const tokenExpiredBody = `{"result":"Token has expired"}`

// logout ends the session that the request names. If that is the caller's own session, it also ends
// the sessions of all other session cookies in the request, since a browser can hold several.
// Logging out of a session that has already ended is not an error.
func (h *handler) logout(r *api.Request) error {
	bodyToken, err := readBodyToken(r)
	if err != nil {
		return err
	}
	token, isOwn, err := resolveTargetToken(r, bodyToken)
	if token == "" && r.HasPersistentCookie() { // no session, but a remember-me cookie could log the user in again
		if err := h.Store.Logout(r.AuditContext(r.Context()), session.Credentials{PersistentCookies: r.PersistentCookies()}); err != nil {
			return err
		}
		r.ClearCookies()
		return r.WriteOK(append(r.Buf[:0], tokenExpiredBody...))
	}
	if err != nil {
		return err
	}
	held, err := collectCredentials(r, token, isOwn)
	if err != nil {
		return err
	}
	result := tokenExpiredBody
	if len(held.Sessions) > 0 {
		r.CallerID = held.Sessions[0].Principal.UniversalID // holding a token is enough to end its session
		result = buildLogoutBody(held.Sessions[0])
	}
	if err := h.Store.Logout(r.AuditContext(r.Context()), held); err != nil {
		return err
	}
	if isOwn {
		r.ClearCookies()
		if r.Settings.ClearsSiteData {
			r.Writer.Header()["Clear-Site-Data"] = []string{clearSiteData}
		}
	}
	return r.WriteOK(append(r.Buf[:0], result...))
}

// buildLogoutBody returns the response to a successful logout, with the fields that a Set Logout
// Details node stored in the session.
func buildLogoutBody(ended session.Session) string {
	b := []byte(`{"result":"Successfully logged out"`)
	for _, property := range slices.Sorted(maps.Keys(ended.Properties)) {
		if name, ok := strings.CutPrefix(property, session.PropertyLogoutPrefix); ok && name != "result" {
			b = append(wire.AppendString(append(b, ','), name), ':')
			b = wire.AppendValue(b, wire.JSONOrText(ended.Properties[property]))
		}
	}
	return string(append(b, '}'))
}

// collectCredentials returns what the logout of token ends. The caller's own remember-me cookies are
// revoked too, in case they have been copied.
func collectCredentials(r *api.Request, token session.TokenID, isOwn bool) (held session.Credentials, err error) {
	tokens := []session.TokenID{token}
	if _, source := r.Token(); isOwn && source == api.InCookie {
		tokens = append(tokens, r.CookieTokens()...)
	}
	if isOwn {
		held.PersistentCookies = r.PersistentCookies()
	}
	for i, presented := range tokens {
		if slices.Contains(tokens[:i], presented) {
			continue
		}
		switch found, err := r.UserOrAgentSession(presented); {
		case err == nil:
			held.Sessions = append(held.Sessions, found)
		case isNotFound(err):
			held.InvalidTokens = append(held.InvalidTokens, presented)
		default:
			return held, err
		}
	}
	return held, nil
}

const maxHandles = 500

// logoutByHandle ends the sessions whose handles (identifiers that cannot be used to authenticate)
// are in the request body. The response shows for each handle whether its session is now gone. A
// store error fails the request only if no session is known to be gone.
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
	targets := make([]session.Handle, len(handles))
	for i, handle := range handles {
		targets[i] = session.Handle(handle)
	}
	reason, err := h.authorizeLogout(r, targets)
	if err != nil {
		return err
	}
	ended, err := h.Store.EndByHandle(r.AuditContext(r.Context()), newCause(r, reason), targets...)
	if err != nil && !slices.Contains(ended, true) {
		return err
	}
	b := append(r.Buf[:0], `{"result":{`...)
	seen := make(map[string]struct{}, len(handles))
	for i, handle := range handles {
		if _, duplicate := seen[handle]; duplicate {
			continue
		}
		if len(seen) > 0 {
			b = append(b, ',')
		}
		seen[handle] = struct{}{}
		b = strconv.AppendBool(append(wire.AppendString(b, handle), ':'), ended[i])
	}
	return r.WriteOK(append(b, `}}`...))
}

// authorizeLogout checks that the caller may end the sessions with the given handles, and returns
// the reason to record. Administrators may end any session, support staff those of users without a
// role, and other users only their own. Unknown handles are ignored. The handle of a client-side
// session does not reveal its owner, so only that session itself or a top-level administrator may
// end it.
func (h *handler) authorizeLogout(r *api.Request, handles []session.Handle) (session.EndReason, error) {
	_, roleErr := r.AuthorizeOnUser(session.Principal{Realm: realm.Root}, realm.Administrator) // a refusal matters only for other client-side sessions
	if roleErr == nil {
		return session.Destroyed, nil
	}
	caller, err := r.CallerSession()
	if err != nil && !r.IsAutomated() {
		return 0, err
	}
	reason := session.Logout
	for _, handle := range handles {
		if handle == caller.Handle() {
			continue
		}
		if _, isClientSide := handle.Revocation(); isClientSide {
			return 0, roleErr
		}
		found, err := h.Store.ByHandle(r.Context(), handle)
		switch {
		case isNotFound(err):
		case err != nil:
			return 0, err
		case r.IsAutomated() || !realm.IsSameUser(caller.Principal.UniversalID, found.Principal.UniversalID):
			if _, err := r.AuthorizeOnUser(found.Principal, realm.Support); err != nil {
				return 0, err
			}
			reason = session.Destroyed
		}
	}
	return reason, nil
}

// logoutByUser ends all sessions of a user in the request's realm. Users may log themselves out;
// logging out another user requires at least the support role.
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
	if username, err = users.ResolveName(r.Context(), h.Users.Identity, r.Realm, username); err != nil {
		return err
	}
	user := session.Principal{Realm: r.Realm, Username: username}
	reason := session.Logout
	if !isCaller(r, user) {
		if _, err := r.AuthorizeOnUser(user, realm.Support); err != nil {
			return err
		}
		reason = session.Destroyed
	}
	actor := account.Actor{Cause: newCause(r, reason), Transaction: r.TransactionID()}
	if err := h.RevokeAll(r.AuditContext(r.Context()), r.Realm, username, actor); err != nil {
		return err
	}
	return r.WriteOK(append(r.Buf[:0], `{"result":true}`...))
}
