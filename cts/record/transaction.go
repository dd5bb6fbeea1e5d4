package record

import (
	"errors"
	"time"

	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Transaction is the operation that commits writes of users, documents, sessions and tokens in one
// raft entry. If a precondition or a unique key fails, it writes nothing. The result describes the
// first user and the first document, and Found lists which documents existed.
type Transaction struct {
	// Users must not share a name with each other, or a unique value from which they are not exempt.
	Users     []identity.Write
	Documents []realm.ConditionalWrite
	Cutoffs   []UserCutoff // of different users
	// Attached and Jobs follow from the other writes, as a history entry or an email does. They have
	// no preconditions, and do not stop a deletion on a nearly full disk.
	Attached []realm.DocumentWrite
	Jobs     []token.Put
	// AllowSharedAliases lets two realms have one alias, which then selects neither.
	AllowSharedAliases bool
	// StartsDeletion lets a nearly full disk accept Documents, which only mark something as being deleted.
	StartsDeletion bool
	// IsIndivisible refuses the transaction with ErrNeedsSteps, instead of writing it in several steps before the
	// feature level has risen. It is not sent to the leader.
	IsIndivisible bool
}

// ErrNeedsSteps means that an indivisible transaction was not written.
var ErrNeedsSteps = errors.New("the transaction would take several steps")

// UserCutoff revokes all of a user's server-side sessions except Keep. Unless Until is zero, it also
// revokes what clients hold, as a RevokeBefore command with these times does. If Keep is not a stored
// session, it gets a Renewal.
type UserCutoff struct {
	Realm         realm.Name
	Username      string
	Keep          session.ID
	Before, Until time.Time
	// IsExtension only moves the cutoff of what clients hold. The transaction must have only such parts.
	IsExtension bool
}

// ShortForm is an operation that stands for a Transaction. Leaders of release 0.4.0 understand the
// short forms, but no Transaction.
type ShortForm interface {
	Operation
	Transaction() Transaction
}

// Transaction implements ShortForm, so that both can be passed as one.
func (tx Transaction) Transaction() Transaction { return tx }

// Transaction implements ShortForm. The callers of this form generate the account ID, or have
// checked it.
func (o StoreIdentity) Transaction() Transaction {
	w := identity.Write{Realm: o.Identity.Realm, Name: o.Identity.Name, Record: &o.Identity, IfAbsent: o.CreateOnly, Exempt: identity.UniqueID}
	if o.AllowDuplicateEmail {
		w.Exempt |= identity.UniqueEmail | identity.UniqueLinks
	}
	return Transaction{Users: []identity.Write{w}}
}

// Transaction implements ShortForm.
func (o UpdateIdentity) Transaction() Transaction {
	return Transaction{Users: []identity.Write{{Realm: o.Realm, Name: o.Name, Change: o.Change}}}
}

// Transaction implements ShortForm.
func (cmd DeleteIdentity) Transaction() Transaction {
	return Transaction{Users: []identity.Write{{Realm: cmd.Realm, Name: cmd.Name}}}
}

// Transaction implements ShortForm.
func (o StoreDocument) Transaction() Transaction {
	w := realm.ConditionalWrite{DocumentWrite: realm.DocumentWrite{Document: o.Document}, Precondition: o.Precondition}
	return Transaction{Documents: []realm.ConditionalWrite{w}, Attached: o.Attached}
}

// Transaction implements ShortForm.
func (o RemoveDocument) Transaction() Transaction {
	deletion := realm.DocumentWrite{Document: realm.Document{Kind: o.Kind, Realm: o.Realm, ID: o.ID}, Delete: true}
	w := realm.ConditionalWrite{DocumentWrite: deletion, Precondition: realm.Precondition{IfMatch: o.Precondition.IfMatch}, MustExist: true}
	return Transaction{Documents: []realm.ConditionalWrite{w}, Attached: o.Attached}
}

// Transaction implements ShortForm. It allows shared aliases, because a realms directory moves an
// alias from one realm to another in two batches.
func (o WriteDocuments) Transaction() Transaction {
	tx := Transaction{Documents: make([]realm.ConditionalWrite, len(o.Writes)), AllowSharedAliases: true}
	for i, w := range o.Writes {
		tx.Documents[i].DocumentWrite = w
	}
	return tx
}

func (Transaction) operationCode() byte { return opTransaction }

func (tx Transaction) serializeOperation(c *recordCodec) Operation {
	c.Serialize(&tx.AllowSharedAliases, &tx.StartsDeletion)
	serializeList(c, &tx.Users, maxWrites, 7, c.serializeUserWrite)
	serializeList(c, &tx.Documents, maxWrites, 7, func(w *realm.ConditionalWrite) {
		c.serializeWrite(&w.DocumentWrite)
		c.serializePrecondition(&w.Precondition)
		c.Serialize(&w.MustExist, &w.CheckOnly)
	})
	serializeList(c, &tx.Cutoffs, maxWrites, 7, func(cutoff *UserCutoff) {
		c.Serialize((*string)(&cutoff.Realm), &cutoff.Username)
		c.SerializeBytes(cutoff.Keep[:])
		c.serializeTime(&cutoff.Before)
		c.serializeTime(&cutoff.Until)
		c.Serialize(&cutoff.IsExtension)
	})
	c.serializeWrites(&tx.Attached)
	c.serializePuts(&tx.Jobs)
	return tx
}

func (c *recordCodec) serializePuts(puts *[]token.Put) {
	serializeList(c, puts, maxWrites, 3, func(put *token.Put) {
		cmd := PutToken{Put: *put}
		if serializePrefixedCommand(c, &cmd); !c.IsEncoding() {
			*put = cmd.Put
		}
	})
}

func (c *recordCodec) serializeUserWrite(w *identity.Write) {
	c.Serialize((*string)(&w.Realm), &w.Name, &w.IfAbsent, (*byte)(&w.Exempt))
	serializeOptional(c, &w.Record, c.serializeIdentityCommand)
	c.serializeOptionalChange(&w.Change)
	var condition identity.Change
	if w.IfUnchanged != nil {
		condition = *w.IfUnchanged
	}
	if c.serializeOptionalChange(&condition); c.IsEncoding() || condition == nil {
		return
	}
	if decoded, ok := condition.(identity.CompareAndSet); ok {
		w.IfUnchanged = &decoded
	} else {
		c.Fail("a condition of type %T", condition)
	}
}

// serializeOptionalChange encodes or decodes a change with a length prefix. The length 0 stands for
// nil.
func (c *recordCodec) serializeOptionalChange(change *identity.Change) {
	var b []byte
	if c.IsEncoding() && *change != nil {
		inner, value := newEncoder(nil), *change
		if inner.serializeChange(&value); inner.Err() != nil {
			c.Abort(inner.Err())
		}
		b = inner.Bytes()
	}
	if c.SerializePart(&b); c.IsEncoding() || len(b) == 0 {
		return
	}
	inner := newDecoder(b)
	if inner.serializeChange(change); inner.Err() != nil {
		c.Fail("%v", inner.Err())
	}
}
