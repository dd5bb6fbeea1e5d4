package transaction

import (
	"crypto/sha256"
	"encoding/hex"
	"time"

	"sojourn/cts/session"
)

// PolicyLifetime is how long a transaction that a policy demands can be approved and used.
const PolicyLifetime = 3 * time.Minute

// ForResource returns the transaction with which a session approves one access to a resource through a journey.
func ForResource(sess *session.Session, journey, resource string) Transaction {
	t := New(sess.Principal.Realm, Request{Tree: journey, Session: sess.Handle()})
	t.Resource = digest(resource)
	return t
}

func digest(resource string) string {
	sum := sha256.Sum256([]byte(resource))
	return hex.EncodeToString(sum[:])
}

// Approves reports whether the session has approved an access to exactly this resource, and has not used it yet.
func (t Transaction) Approves(sess *session.Session, resource string) bool {
	return t.Result == Approved && t.ClosedBy == "" && t.Resource == digest(resource) && t.Realm == sess.Principal.Realm && t.allowsSession(sess)
}

// Close returns the transaction in a state in which it can be neither approved nor used. by identifies the request.
func (t Transaction) Close(by string) Transaction {
	t.State = Completed
	t.ClosedBy = by
	return t
}
