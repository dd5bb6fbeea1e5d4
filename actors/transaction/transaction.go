// Package transaction implements the state machine of PingAM's transactional authorization and
// backchannel authentication, in which a user approves one operation, such as a payment, by
// completing a journey.
//
// The package does no I/O. Package effect stores the transactions.
package transaction

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/google/uuid"

	"sojourn/cts/session"
	"sojourn/internal/realm"
)

// Lifetime is how long after its creation a transaction can be approved or queried, unless
// the node that creates it specifies another time.
const Lifetime = 10 * time.Minute

// Size limits for the fields of a Request.
const (
	MaxDataBytes       = 16 << 10
	maxNameBytes       = 255
	maxTrackingIDBytes = 36
)

// State is the progress of a transaction. The values are PingAM's.
type State string

// Transaction states. A transaction becomes InProgress when its first login starts. Completed is
// final.
const (
	Created    State = "CREATED"
	InProgress State = "IN_PROGRESS"
	Completed  State = "COMPLETED"
)

// Result is the decision on a transaction. The values are PingAM's.
type Result string

// Transaction results. The result is Unknown until the transaction is completed.
const (
	Unknown  Result = "UNKNOWN"
	Approved Result = "APPROVED"
	Denied   Result = "DENIED"
)

// Request describes an operation that an application wants a user to approve.
type Request struct {
	Tree string `json:"tree"`
	// Subject is the name of the user who must approve the transaction. If it is empty, the
	// approver is the user whose session is presented to the approval journey.
	Subject string `json:"subject,omitempty"`
	// Session, if set, is the only session from which the transaction can be approved.
	Session session.Handle `json:"session,omitempty"`
	// Data is an optional JSON object that is passed to the approval journey.
	Data json.RawMessage `json:"data,omitempty"`
	// DataIsState makes the approval login's shared state start with the values in Data. Only a
	// node sets it, because these values can influence how the login authenticates the user.
	DataIsState bool `json:"dataIsState,omitempty"`
	// Retry keeps the transaction open after a failed login, so that the user can try again.
	Retry bool `json:"retry,omitempty"`
	// TrackingID is an ID that the caller chooses to find the transaction in audit records.
	TrackingID string `json:"trackingId,omitempty"`
}

// Validate checks the fields of the request. The error message is safe to return to the client.
func (r Request) Validate() error {
	switch {
	case r.Tree == "" || len(r.Tree) > maxNameBytes:
		return errors.New("value: a journey name is required")
	case len(r.Subject) > maxNameBytes:
		return errors.New("subject: the name is too long")
	case len(r.Data) > MaxDataBytes:
		return fmt.Errorf("data: more than %d bytes", MaxDataBytes)
	case len(r.TrackingID) > maxTrackingIDBytes || strings.Trim(r.TrackingID, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-") != "":
		return fmt.Errorf("trackingId: up to %d letters, digits, hyphens and underscores", maxTrackingIDBytes)
	}
	if r.Session != "" {
		if _, err := r.Session.ID(); err != nil {
			return errors.New("session: a session handle is required")
		}
	}
	if r.Data != nil {
		var object map[string]any
		if json.Unmarshal(r.Data, &object) != nil || object == nil {
			return errors.New("data: must be an object")
		}
	}
	return nil
}

// Transaction is a Request together with its approval state. Its methods return an updated copy and
// do not modify the receiver.
type Transaction struct {
	Version int        `json:"v"`
	Realm   realm.Name `json:"realm"`
	Request Request    `json:"request"`
	State   State      `json:"state"`
	Result  Result     `json:"result"`
	// Account is the account ID of the user who must approve the transaction, as read at the time
	// Initiated, when the transaction was created. Both are empty if the request named no user, or
	// if release 0.1.0 created the transaction.
	Account   string    `json:"account,omitempty"`
	Initiated time.Time `json:"initiated,omitzero"`
	// Properties are the session properties that the approval journey set.
	Properties map[string]string `json:"properties,omitempty"`
	// Updates holds the data that Backchannel Notification nodes of the approval login have added.
	Updates map[string]any `json:"updates,omitempty"`
	// CompletedBy identifies the request that completed the transaction, so that a retry of that
	// request gets the same result.
	CompletedBy string `json:"by,omitempty"`
	// Resource is the hash of the resource for which a policy has demanded the transaction, if one has. ClosedBy
	// identifies the request that has used up the approval, or has dropped the transaction.
	Resource string `json:"resource,omitempty"`
	ClosedBy string `json:"closedBy,omitempty"`
}

const formatVersion = 1

// New returns a transaction in the state Created.
func New(r realm.Name, req Request) Transaction {
	return Transaction{Version: formatVersion, Realm: r, Request: req, State: Created, Result: Unknown}
}

// Encode returns the transaction as JSON, including its format version.
func (t Transaction) Encode() ([]byte, error) { return json.Marshal(t) }

// Decode parses the output of Encode. It rejects unknown format versions.
func Decode(raw []byte) (Transaction, error) {
	var t Transaction
	if err := json.Unmarshal(raw, &t); err != nil || t.Version != formatVersion {
		return Transaction{}, errors.New("not a transaction of a known version")
	}
	return t, nil
}

// Errors of an attempt to approve a transaction.
var (
	// ErrUnknown means that the transaction does not exist in the realm, has expired or is already
	// completed.
	ErrUnknown = errors.New("the transaction is unknown or has ended")
	// ErrWrongSession means that the transaction belongs to another session or another user.
	ErrWrongSession = errors.New("the transaction is for another session")
)

// Begin returns the transaction in the state InProgress, after checking that the caller may start
// an approval login for it. sess is the caller's session, or nil.
func (t Transaction) Begin(r realm.Name, sess *session.Session) (Transaction, error) {
	switch {
	case t.Realm != r || t.State == Completed:
		return t, ErrUnknown
	case !t.allowsSession(sess),
		t.Request.Subject != "" && sess != nil && !strings.EqualFold(sess.Principal.Username, t.Request.Subject):
		return t, ErrWrongSession
	}
	t.State = InProgress
	return t, nil
}

// allowsSession reports whether the transaction is bound to sess or to no session at all. It
// compares session IDs, because the handle of a client-side session contains more than the ID.
func (t Transaction) allowsSession(sess *session.Session) bool {
	if t.Request.Session == "" {
		return true
	}
	id, err := t.Request.Session.ID()
	return err == nil && sess != nil && sess.ID == id
}

// RequiredUser returns the name of the user who must authenticate to approve the transaction: the
// owner of sess, or else the request's subject. An empty name means that any user may approve.
func (t Transaction) RequiredUser(sess *session.Session) string {
	if sess != nil {
		return sess.Principal.Username
	}
	return t.Request.Subject
}

// Complete returns the transaction with the result of an approval login recorded. A failed login
// leaves the transaction open if Request.Retry is set.
//
// attemptID is an idempotency key that stays the same when a request is retried. If another attempt
// has already completed the transaction, nothing changes and ok is false.
func (t Transaction) Complete(approved bool, properties map[string]string, attemptID string) (_ Transaction, ok bool) {
	switch {
	case t.State == Completed:
		return t, t.CompletedBy == attemptID && approved == (t.Result == Approved)
	case approved:
		t.State, t.Result, t.Properties, t.CompletedBy = Completed, Approved, properties, attemptID
	case !t.Request.Retry:
		t.State, t.Result, t.CompletedBy = Completed, Denied, attemptID
	}
	return t, true
}

// ID is the random UUID by which clients refer to a transaction.
type ID uuid.UUID

func (id ID) String() string { return uuid.UUID(id).String() }

// NewID generates a random transaction ID.
func NewID(random io.Reader) (ID, error) {
	id, err := uuid.NewRandomFromReader(random)
	if err != nil {
		err = fmt.Errorf("generate a transaction ID: %w", err)
	}
	return ID(id), err
}

// StoreKey returns the key under which the transaction is stored. The key is a hash, so read access
// to the store does not reveal the ID.
func (id ID) StoreKey() [16]byte {
	sum := sha256.Sum256(append([]byte("sojourn transaction\x00"), id[:]...))
	return [16]byte(sum[:16])
}

// ParseID parses a transaction ID in canonical UUID form. It returns ErrUnknown for any other
// string.
func ParseID(s string) (ID, error) {
	id, err := uuid.Parse(s)
	if err != nil || id.String() != s {
		return ID{}, ErrUnknown
	}
	return ID(id), nil
}
