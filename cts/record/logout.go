package record

import (
	"sojourn/cts/session"
	"sojourn/cts/token"
)

// Logout is the operation that ends sessions and revokes OAuth grants in one raft entry, together with
// their notifications. Unlike a Transaction it has no preconditions, so it takes no locks and is retried
// after a change of leader. Its result is that of DeleteSessions.
type Logout struct {
	Reason     session.EndReason
	ServerSide []session.ID
	// ClientSide lists client-side sessions and remember-me cookies.
	ClientSide []session.Revocation
	Grants     []RevokeBefore
	// Notifications queue webhooks and logout tokens, and delete the applications' sessions. A write that
	// loses its compare-and-set is a duplicate.
	Notifications []token.Put
}

func (Logout) operationCode() byte { return opLogout }

func (o Logout) serializeOperation(c *recordCodec) Operation {
	c.serializeReason(&o.Reason)
	serializeList(c, &o.ServerSide, MaxDelete, len(session.ID{}), func(id *session.ID) { c.SerializeBytes(id[:]) })
	c.serializeRevocations(&o.ClientSide)
	serializeList(c, &o.Grants, maxWrites, 3, func(cmd *RevokeBefore) { serializePrefixedCommand(c, cmd) })
	c.serializePuts(&o.Notifications)
	return o
}
