package journey

import (
	"cmp"
	"time"

	"sojourn/cts/session"
)

// Each session records when its user last authenticated. With an existing session or a remember-me
// cookie, a user can complete many trees without authenticating, so the new session must inherit
// the old time. During the login, the inherited time is stored among the pending session
// properties. It is set to "" once the user authenticates.

// markAuthenticatedNow records that the user has authenticated during this login, by clearing any
// inherited authentication time.
func (e *executor) markAuthenticatedNow() {
	if _, inherited := e.state.Ending.Properties[session.PropertyAuthTime]; inherited {
		e.state.Ending.SetProperty(session.PropertyAuthTime, "")
	}
}

// inheritAuthTime records that the login may rely on an earlier authentication, at authTime,
// through a session or cookie. It does nothing if a time was already inherited or cleared.
func (e *executor) inheritAuthTime(authTime string) {
	if _, known := e.state.Ending.Properties[session.PropertyAuthTime]; !known {
		e.state.Ending.SetProperty(session.PropertyAuthTime, authTime)
	}
}

// inheritSessionAuthTime makes the login inherit the authentication time of the request's session,
// if there is one.
func (e *executor) inheritSessionAuthTime() {
	if sessionProperties := e.request.Session; sessionProperties != nil {
		e.inheritAuthTime(sessionAuthTime(sessionProperties))
	}
}

// sessionAuthTime returns when the user of a session last authenticated, in RFC 3339 format.
// properties may be nil.
func sessionAuthTime(properties map[string]string) string {
	return cmp.Or(properties[session.PropertyAuthTime], properties["authInstant"], epochAuthTime())
}

// epochAuthTime returns the Unix epoch in RFC 3339 format. It is the authentication time of a login
// by remember-me cookie, which must never count as recent.
func epochAuthTime() string { return time.Unix(0, 0).UTC().Format(time.RFC3339) }
