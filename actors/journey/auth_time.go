package journey

import (
	"cmp"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/cts/session"
)

// A session records when its user last authenticated, for the claim auth_time and the parameter max_age of
// OpenID Connect. Unlike the times in Evidence, this one also covers a check by a script, so it never
// authorizes a change of the account.

// unknownAuthTime is the authentication time of a login that must never count as recent.
const unknownAuthTime = "1970-01-01T00:00:00Z"

// noteAuthTime stores inheritedAuthTime among the pending session properties, once the login may rely on a
// session or a remember-me cookie. Without the property, a client could renew its authentication time by
// omitting the session from the last request. Its value is for members of release 0.4.0, which take it as the
// age of a login that they continue.
func (e *executor) noteAuthTime() {
	if e.mayInheritAuthTime() {
		user := cmp.Or(e.state.User(), e.request.Session[node.PropertyUser])
		e.state.Ending.SetProperty(session.PropertyAuthTime, e.inheritedAuthTime(user))
	}
}

func (e *executor) mayInheritAuthTime() bool {
	_, noted := e.state.Ending.Properties[session.PropertyAuthTime]
	return noted || e.request.Session != nil || e.state.Login.Methods.Has(account.RememberMe)
}

// inheritedAuthTime returns the time of the earlier authentication on which the login relies, in RFC 3339
// format. It returns "" if the named user has authenticated in this login.
func (e *executor) inheritedAuthTime(name string) string {
	switch {
	case !e.state.evidenceFor(name).Methods.Latest().IsZero():
		return ""
	case hasSession(&e.request, name):
		return cmp.Or(e.request.Session[session.PropertyAuthTime], e.request.Session["authInstant"], unknownAuthTime)
	case e.mayInheritAuthTime():
		return unknownAuthTime
	}
	return ""
}
