package record

import (
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/cts/session"
	"sojourn/internal/realm"
)

// FinalReply is the last reply of a finished login, retained for a client that retries. It omits
// the session and consists of few small objects, because under load these values make up most of
// the garbage collector's work.
type FinalReply struct {
	Success, NoSession, Lockout, Transaction bool

	URL, Message string
	Details      map[string]string // extra fields for the response; usually nil
	Cookies      []node.Cookie     // usually nil; a failure's reason is encoded as one of the cookies
	Token        session.TokenID
	// Replaced is a session that must be revoked before this reply is sent, or empty if there is
	// none. Normally it is the user's old session, which a session upgrade replaces. If the session
	// quota rejected the login, it is the login's own session, which an attempt on another member
	// may have created.
	Replaced session.Handle
}

// ToReply rebuilds the finished login's last reply, to send it to a client that retries.
func (r *FinalReply) ToReply(realmName realm.Name) journey.Reply {
	reason, cookies := node.ExtractReason(r.Cookies)
	return journey.Reply{Realm: realmName, Token: r.Token, Done: &journey.Done{
		Success: r.Success, NoSession: r.NoSession, Lockout: r.Lockout, Transaction: r.Transaction,
		URL: r.URL, Message: r.Message, Details: r.Details, Cookies: cookies, Because: reason,
	}}
}
