package logout

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/internal/codec"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// AppSession records that an OAuth client got an ID token, and may therefore have a session of its
// own. It outlives the Sojourn session, as the application's session does.
type AppSession struct {
	Realm    realm.Name
	Username string
	// Session is the OIDC session ID, which a session upgrade preserves.
	Session session.ID
	// Client is the client ID. ClientCreated distinguishes the client from a later one with that ID.
	Client        string
	ClientCreated time.Time
	// Issuer and Subject are the ID token's iss and sub claims. They cannot be derived later, because
	// a realm has several issuer URLs and a script may set the subject.
	Issuer, Subject string
}

func (a *AppSession) serialize(c *codec.Codec) {
	c.Serialize((*string)(&a.Realm), &a.Username, &a.Client, &a.ClientCreated, &a.Issuer, &a.Subject)
	c.SerializeBytes(a.Session[:])
}

// belongsTo reports whether the application session is one of the given user.
func (a *AppSession) belongsTo(r realm.Name, username string) bool {
	return a.Realm == r && identity.Key(a.Username) == identity.Key(username)
}

// findClient returns the OAuth client that the application session belongs to, or nil if it is not in
// the map clients.
func (a *AppSession) findClient(clients map[string]*realm.Client) *realm.Client {
	if c := clients[a.Client]; c != nil && c.Created.Equal(a.ClientCreated) {
		return c
	}
	return nil
}

// Notification is a back-channel logout message that must be delivered to an application.
type Notification struct {
	AppSession
	Reason  session.EndReason
	EndedAt time.Time
	// Attempts is the number of failed attempts, and Error describes the last failure.
	Attempts int
	Error    string
	// NextAttempt is zero before the first attempt, and after the notification has been abandoned.
	NextAttempt time.Time
}

func (n *Notification) serialize(c *codec.Codec) {
	n.AppSession.serialize(c)
	c.Serialize((*byte)(&n.Reason), &n.EndedAt, &n.Attempts, &n.Error, &n.NextAttempt)
}

// owner holds the user and the OIDC session ID of a client-side session. They are needed to find the
// session's AppSessions, and the session's handle does not contain them.
type owner struct {
	realm    realm.Name
	username string
	sid      session.ID
}

func (o *owner) serialize(c *codec.Codec) {
	c.Serialize((*string)(&o.realm), &o.username)
	c.SerializeBytes(o.sid[:])
}

// record is the body of a stored token.
type record interface{ serialize(*codec.Codec) }

const recordVersion = 1

var errMalformed = errors.New("malformed back-channel logout record")

func encode(r record) token.Body {
	c := codec.NewEncoder([]byte{recordVersion}, errMalformed)
	r.serialize(&c)
	return c.Bytes()
}

// decode reads body into r. It returns false for the empty body of a deleted record, and for a
// version that this release does not know.
func decode(body token.Body, r record) bool {
	if len(body) == 0 || body[0] != recordVersion {
		return false
	}
	c := codec.NewDecoder(body[1:], errMalformed)
	r.serialize(&c)
	return c.Finish() == nil
}

// Token IDs start with hashes, so that a prefix scan finds related records. Hashes this short can
// collide, so readers also compare the records' fields.
//
//	AppSession      user (6)   | OIDC session (6)    | random (4)
//	PendingLogout   client (8) | AppSession's ID (8)
//	FailedLogout    client (8) | inverted time (4)   | AppSession's ID (4)

func hashPrefix(length int, data string) []byte {
	sum := sha256.Sum256([]byte(data))
	return sum[:length]
}

func userPrefix(r realm.Name, username string) []byte {
	return hashPrefix(6, string(r)+"\x00"+identity.Key(username))
}

func sessionPrefix(r realm.Name, username string, sid session.ID) []byte {
	return slices.Concat(userPrefix(r, username), hashPrefix(6, string(sid[:])))
}

func clientPrefix(r realm.Name, clientID string) []byte {
	return hashPrefix(8, string(r)+"\x00"+clientID)
}

// pendingID returns the ID of the notification for the AppSession that is stored under appID. Members
// that end the same application session therefore create only one notification.
func pendingID(app *AppSession, appID token.ID) token.ID {
	return token.ID(slices.Concat(clientPrefix(app.Realm, app.Client), hashPrefix(8, string(appID[:]))))
}

// failedID returns the ID under which the pending notification n is stored once it is abandoned. A
// client's abandoned notifications sort from newest to oldest.
func failedID(n *Notification, pending token.ID) token.ID {
	age := binary.BigEndian.AppendUint32(nil, ^uint32(n.EndedAt.Unix())) //nolint:gosec // overflows in 2106, and only affects the order
	if bytes.Equal(pending[8:12], age) {                                 // an operator has retried the notification under this ID
		return pending
	}
	return token.ID(slices.Concat(pending[:8], age, pending[8:12]))
}
