package journey

import (
	"cmp"
	"time"

	"sojourn/cts/session"
)

// A session says when its user last showed who they are (session.Proved). Who has a session
// already, or a persistent cookie, can come to the end of many trees without showing anything:
// the new session then has the old time. It stands among the properties that nodes leave for
// the session, and is empty there once something was shown.

// proved notes that the user has shown who they are.
func (r *run) proved() {
	if _, lent := r.s.Ending.Properties[session.PropertyAuthTime]; lent {
		r.s.Ending.SetProperty(session.PropertyAuthTime, "")
	}
}

// lent notes that the browser alone may say who the user is, who showed that at a time before
// the journey.
func (r *run) lent(at string) {
	if _, known := r.s.Ending.Properties[session.PropertyAuthTime]; !known {
		r.s.Ending.SetProperty(session.PropertyAuthTime, at)
	}
}

// lentBySession is lent for who is signed in.
func (r *run) lentBySession() {
	if own := r.request.Session; own != nil {
		r.lent(sessionProvedAt(own))
	}
}

// sessionProvedAt returns when the user of a session last authenticated. properties may be nil.
func sessionProvedAt(properties map[string]string) string {
	return cmp.Or(properties[session.PropertyAuthTime], properties["authInstant"], never())
}

// never is the time at which somebody has shown who they are whom a persistent cookie let in.
func never() string { return time.Unix(0, 0).UTC().Format(time.RFC3339) }
