package record

import (
	"math"

	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Operation is a write as a caller of the store asks for it. What it comes to is decided where
// the leader is. Some commands are operations as they stand: DeleteSessions, Touch, PutToken,
// Deny, DenyUser and DeleteIdentity; the leader sets their time. The others are below.
type Operation interface {
	operation() byte
	// order passes the operation on its way into bytes, or out of them, and returns it with
	// what was read. It ends with a command, if it has one.
	order(f *form) Operation
}

// Numbers of operations, which are never used again. 6 is free.
const (
	opCreate         = 1
	opDelete         = 2
	opSetProperties  = 3
	opTouch          = 4
	opPutIdentity    = 5
	opUpdateIdentity = 7
	opDeleteIdentity = 8
	opPutDocument    = 9
	opDeleteDocument = 10
	opRemove         = 11
	opPromote        = 12
	opPutToken       = 13
	opDeny           = 14
	opDenyUser       = 15
	opCreateWithin   = 16 // a Create with a quota
	opWriteDocuments = 17
	opCreateRelease  = 18 // a Create that releases a permit, since protocol 9
)

// blankOperation is the operation of a number without what belongs to it, nil for one that is
// not known.
func blankOperation(number byte) Operation {
	all := [...]Operation{
		opCreate: Create{}, opCreateWithin: Create{}, opCreateRelease: Create{},
		opDelete:         DeleteSessions{},
		opSetProperties:  ChangeProperties{},
		opTouch:          Touch{},
		opPutIdentity:    StoreIdentity{},
		opUpdateIdentity: UpdateIdentity{},
		opDeleteIdentity: DeleteIdentity{},
		opPutDocument:    StoreDocument{},
		opDeleteDocument: RemoveDocument{},
		opWriteDocuments: WriteDocuments{},
		opRemove:         RemoveMember{},
		opPromote:        PromoteMember{},
		opPutToken:       PutToken{},
		opDeny:           Deny{},
		opDenyUser:       DenyUser{},
	}
	if int(number) >= len(all) {
		return nil
	}
	return all[number]
}

func (DeleteSessions) operation() byte { return opDelete }
func (Touch) operation() byte          { return opTouch }
func (PutToken) operation() byte       { return opPutToken }
func (Deny) operation() byte           { return opDeny }
func (DenyUser) operation() byte       { return opDenyUser }
func (DeleteIdentity) operation() byte { return opDeleteIdentity }

func (c DeleteSessions) order(f *form) Operation { return inside(f, c) }
func (c Touch) order(f *form) Operation          { return inside(f, c) }
func (c PutToken) order(f *form) Operation       { return inside(f, c) }
func (c Deny) order(f *form) Operation           { return inside(f, c) }
func (c DenyUser) order(f *form) Operation       { return inside(f, c) }
func (c DeleteIdentity) order(f *form) Operation { return inside(f, c) }

// inside passes a command as a whole, to the end of what has it.
func inside[C Command](f *form, c C) C {
	if f.IsEncoding() {
		f.command(c)
		return c
	}
	if f.Err() != nil {
		return c
	}
	var b []byte
	f.SerializeRest(&b)
	found, err := Decode(b)
	c, ok := found.(C)
	switch {
	case err != nil:
		f.Fail("%v", err)
	case !ok:
		f.Fail("unexpected command type %T", found)
	}
	return c
}

// contained passes a command with its length.
func contained[C Command](f *form, c *C) {
	if f.IsEncoding() {
		b, err := Append(nil, *c)
		if err != nil {
			f.Abort(err)
		}
		f.SerializePart(&b)
		return
	}
	var b []byte
	f.SerializePart(&b)
	one := read(b)
	if *c = inside(one, *c); one.Err() != nil {
		f.Fail("%v", one.Err())
	}
}

// Create stores a session in the place of another, if any, and within a quota,
// if that has a limit.
type Create struct {
	Session  session.Session
	Replaces *session.ID
	Quota    realm.Quota
	// Release is an identity.Settle to write in the same log entry. It is not possible with a quota.
	Release *UpdateIdentity
}

func (o Create) operation() byte {
	if o.Quota.Limit > 0 {
		return opCreateWithin
	}
	if o.Release != nil {
		return opCreateRelease
	}
	return opCreate
}

func (o Create) order(f *form) Operation {
	if f.Version == opCreateWithin {
		limit := uint64(o.Quota.Limit) //nolint:gosec // positive
		if f.Serialize(&limit); f.Err() == nil && (limit == 0 || limit > math.MaxInt32) {
			f.Fail("invalid quota %d", limit)
		}
		o.Quota.Limit = int(limit) //nolint:gosec // checked
		f.Serialize((*byte)(&o.Quota.Action))
	}
	if f.Version == opCreateRelease {
		o.Release = passRelease(f, o.Release)
	}
	put := inside(f, PutSession{Session: o.Session, Replaces: o.Replaces})
	o.Session, o.Replaces = put.Session, put.Replaces
	return o
}

// passRelease passes the release of the permit for a correct password.
func passRelease(f *form, given *UpdateIdentity) *UpdateIdentity {
	var release UpdateIdentity
	settle := identity.SettlePermit{Verdict: identity.Correct}
	if given != nil {
		release = *given
		settle, _ = release.Change.(identity.SettlePermit)
	}
	f.Serialize((*string)(&release.Realm), &release.Name, &settle.Place)
	f.SerializeBytes(settle.Journey[:])
	f.SerializeUint64(&settle.Run)
	release.Change = settle
	return &release
}

// ChangeProperties changes properties of a session; an empty value removes one.
type ChangeProperties struct {
	ID      session.ID
	Changes map[string]string
}

func (ChangeProperties) operation() byte { return opSetProperties }

func (o ChangeProperties) order(f *form) Operation {
	set := inside(f, SetProperties{ID: o.ID, Properties: o.Changes})
	return ChangeProperties{ID: set.ID, Changes: set.Properties}
}

// StoreIdentity stores an identity.
type StoreIdentity struct {
	Identity   identity.Identity
	CreateOnly bool
}

func (StoreIdentity) operation() byte { return opPutIdentity }

func (o StoreIdentity) order(f *form) Operation {
	f.Serialize(&o.CreateOnly)
	o.Identity = inside(f, PutIdentity{o.Identity}).Identity
	return o
}

// UpdateIdentity applies a change to an identity.
type UpdateIdentity struct {
	Realm  realm.Name
	Name   string
	Change identity.Change
}

func (UpdateIdentity) operation() byte { return opUpdateIdentity }

func (o UpdateIdentity) order(f *form) Operation {
	f.Serialize((*string)(&o.Realm), &o.Name)
	f.change(&o.Change)
	return o
}

// StoreDocument stores a document; its revision is not looked at.
type StoreDocument struct {
	Document     realm.Document
	Precondition realm.Precondition
}

func (StoreDocument) operation() byte { return opPutDocument }

func (o StoreDocument) order(f *form) Operation {
	f.precondition(&o.Precondition)
	o.Document = inside(f, unrevised(o.Document)).Document
	return o
}

// unrevised is the command for a document to which the leader gives a revision.
func unrevised(d realm.Document) PutDocument {
	d.Rev = "0"
	return PutDocument{d}
}

func (f *form) precondition(p *realm.Precondition) {
	f.Serialize(&p.IfNoneMatch, &p.IfMatch)
}

// RemoveDocument removes a document.
type RemoveDocument struct {
	Kind         realm.DocumentKind
	Realm        realm.Name
	ID           string
	Precondition realm.Precondition
}

func (RemoveDocument) operation() byte { return opDeleteDocument }

func (o RemoveDocument) order(f *form) Operation {
	f.precondition(&o.Precondition)
	gone := inside(f, DeleteDocument{Kind: o.Kind, Realm: o.Realm, ID: o.ID})
	o.Kind, o.Realm, o.ID = gone.Kind, gone.Realm, gone.ID
	return o
}

// WriteDocuments makes up to MaxWrites writes in one step.
type WriteDocuments struct{ Writes []realm.DocumentWrite }

func (WriteDocuments) operation() byte { return opWriteDocuments }

// Each write is the command that stores or removes the document.
func (o WriteDocuments) order(f *form) Operation {
	list(f, &o.Writes, MaxWrites, 3, func(w *realm.DocumentWrite) {
		var c Command = unrevised(w.Document)
		if w.Delete {
			c = DeleteDocument{Kind: w.Kind, Realm: w.Realm, ID: w.ID}
		}
		if contained(f, &c); f.IsEncoding() {
			return
		}
		switch c := c.(type) {
		case PutDocument:
			w.Document = c.Document
		case DeleteDocument:
			*w = realm.DocumentWrite{Document: realm.Document{Kind: c.Kind, Realm: c.Realm, ID: c.ID}, Delete: true}
		default:
			f.Fail("unexpected command type %T in a write", c)
		}
	})
	return o
}

// RemoveMember takes a member out of the cluster, PromoteMember makes one vote.
type (
	RemoveMember  struct{ Store string }
	PromoteMember struct{ Store string }
)

func (RemoveMember) operation() byte  { return opRemove }
func (PromoteMember) operation() byte { return opPromote }

func (o RemoveMember) order(f *form) Operation {
	f.Serialize(&o.Store)
	return o
}

func (o PromoteMember) order(f *form) Operation {
	f.Serialize(&o.Store)
	return o
}

// Idempotent reports whether an operation that was perhaps carried out may be
// asked for again: it does no more the second time.
func Idempotent(o Operation) bool {
	switch o := o.(type) {
	case Create:
		return o.Session.Journey != [16]byte{}
	case UpdateIdentity:
		_, once := o.Change.(identity.Once)
		return once
	case DeleteSessions, Touch, RemoveMember, PromoteMember, PutToken, Deny, DenyUser:
		return true
	default:
		return false
	}
}
