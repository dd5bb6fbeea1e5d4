package record

import (
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/cts/session"
	"sojourn/internal/realm"
)

// End is what is kept of a journey's last reply for a client that did not get
// it: what an answer says, without the session that it speaks of. Under load
// these are most of what the collector has to look at, so that they are few and
// small objects.
type End struct {
	Success, NoSession, Lockout, Transaction bool

	URL, Message string
	Details      map[string]string // nil for most
	Cookies      []node.Cookie     // nil for most; with the reason of a failure
	Token        session.TokenID
	// Replaced is the session that has to end before the reply is given; empty
	// for none, and where the token store has seen to it. Of a login that a quota
	// has denied it is its own: another member may have found room.
	Replaced session.Handle
}

// Reply is the last reply again.
func (e *End) Reply(r realm.Name) journey.Reply {
	because, cookies := node.ExtractReason(e.Cookies)
	return journey.Reply{Realm: r, Token: e.Token, Done: &journey.Done{
		Success: e.Success, NoSession: e.NoSession, Lockout: e.Lockout, Transaction: e.Transaction,
		URL: e.URL, Message: e.Message, Details: e.Details, Cookies: cookies, Because: because,
	}}
}
