package record

import (
	"math"

	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Operation is a write as a caller of the store requests it. The leader evaluates the operation and
// turns it into raft commands. Some commands also serve as operations: DeleteSessions, Touch,
// PutToken, RevokeSessions, RevokeBefore, ShortenCutoff and DeleteIdentity. The leader sets their
// timestamps.
type Operation interface {
	operationCode() byte
	// serializeOperation encodes or decodes the operation, depending on the direction of c, and
	// returns it with any decoded fields set. An embedded command is always the last part of the
	// encoding.
	serializeOperation(c *recordCodec) Operation
}

// Operation codes on the wire. A code must never be reused. Code 6 is unassigned.
const (
	opCreate             = 1
	opDelete             = 2
	opSetProperties      = 3
	opTouch              = 4
	opPutIdentity        = 5
	opUpdateIdentity     = 7
	opDeleteIdentity     = 8
	opPutDocument        = 9
	opDeleteDocument     = 10
	opRemoveMember       = 11
	opPromoteMember      = 12
	opPutToken           = 13
	opRevokeSessions     = 14
	opRevokeBefore       = 15
	opCreateWithQuota    = 16 // a Create operation that enforces a session quota
	opWriteDocuments     = 17
	opCreateWithRelease  = 18 // a Create that also releases a reserved password attempt
	opRestoreIdentity    = 19 // a StoreIdentity that allows duplicate email addresses
	opPutDocumentWith    = 20 // a StoreDocument with attached writes
	opDeleteDocumentWith = 21 // a RemoveDocument with attached writes
	opTransaction        = 25 // needs placement.FeatureTransactions
	opShortenCutoff      = 26 // needs placement.FeatureTransactions
	opStagedWrite        = 27 // needs placement.FeatureTransactions
	opLogout             = 28 // needs placement.FeatureTransactions
)

// zeroOperation returns the zero value of the operation type for code, or nil if code is unknown.
func zeroOperation(code byte) Operation {
	operations := [...]Operation{
		opCreate: Create{}, opCreateWithQuota: Create{}, opCreateWithRelease: Create{},
		opDelete:          DeleteSessions{},
		opSetProperties:   ChangeProperties{},
		opTouch:           Touch{},
		opPutIdentity:     StoreIdentity{},
		opRestoreIdentity: StoreIdentity{},
		opUpdateIdentity:  UpdateIdentity{},
		opDeleteIdentity:  DeleteIdentity{},
		opPutDocument:     StoreDocument{}, opPutDocumentWith: StoreDocument{},
		opDeleteDocument: RemoveDocument{}, opDeleteDocumentWith: RemoveDocument{},
		opWriteDocuments: WriteDocuments{},
		opRemoveMember:   RemoveMember{},
		opPromoteMember:  PromoteMember{},
		opPutToken:       PutToken{},
		opRevokeSessions: RevokeSessions{},
		opRevokeBefore:   RevokeBefore{},
		opTransaction:    Transaction{},
		opShortenCutoff:  ShortenCutoff{},
		opStagedWrite:    StagedWrite{},
		opLogout:         Logout{},
	}
	if int(code) >= len(operations) {
		return nil
	}
	return operations[code]
}

func (DeleteSessions) operationCode() byte { return opDelete }
func (Touch) operationCode() byte          { return opTouch }
func (PutToken) operationCode() byte       { return opPutToken }
func (RevokeSessions) operationCode() byte { return opRevokeSessions }
func (RevokeBefore) operationCode() byte   { return opRevokeBefore }
func (ShortenCutoff) operationCode() byte  { return opShortenCutoff }
func (DeleteIdentity) operationCode() byte { return opDeleteIdentity }

func (cmd DeleteSessions) serializeOperation(c *recordCodec) Operation {
	return serializeTrailingCommand(c, cmd)
}

func (cmd Touch) serializeOperation(c *recordCodec) Operation {
	return serializeTrailingCommand(c, cmd)
}

func (cmd PutToken) serializeOperation(c *recordCodec) Operation {
	return serializeTrailingCommand(c, cmd)
}

func (cmd RevokeSessions) serializeOperation(c *recordCodec) Operation {
	return serializeTrailingCommand(c, cmd)
}

func (cmd RevokeBefore) serializeOperation(c *recordCodec) Operation {
	return serializeTrailingCommand(c, cmd)
}

func (cmd ShortenCutoff) serializeOperation(c *recordCodec) Operation {
	return serializeTrailingCommand(c, cmd)
}

func (cmd DeleteIdentity) serializeOperation(c *recordCodec) Operation {
	return serializeTrailingCommand(c, cmd)
}

// serializeTrailingCommand encodes or decodes a command without a length prefix, so the command
// must be the last item in the data. It returns the decoded command, or cmd when encoding.
func serializeTrailingCommand[C Command](c *recordCodec, cmd C) C {
	if c.IsEncoding() {
		c.encodeCommand(cmd)
		return cmd
	}
	if c.Err() != nil {
		return cmd
	}
	var b []byte
	c.SerializeRest(&b)
	decoded, err := DecodeCommand(b)
	cmd, ok := decoded.(C)
	switch {
	case err != nil:
		c.Fail("%v", err)
	case !ok:
		c.Fail("unexpected command type %T", decoded)
	}
	return cmd
}

// serializePrefixedCommand encodes or decodes a command with a length prefix, so that other data
// can follow it.
func serializePrefixedCommand[C Command](c *recordCodec, cmd *C) {
	if c.IsEncoding() {
		b, err := AppendCommand(nil, *cmd)
		if err != nil {
			c.Abort(err)
		}
		c.SerializePart(&b)
		return
	}
	var b []byte
	c.SerializePart(&b)
	inner := newDecoder(b)
	if *cmd = serializeTrailingCommand(inner, *cmd); inner.Err() != nil {
		c.Fail("%v", inner.Err())
	}
}

// Create is the operation that stores a new session. It also ends the session in Replaces, if set,
// and enforces Quota, if that has a limit.
type Create struct {
	Session  session.Session
	Replaces *session.ID
	Quota    realm.Quota
	// Release, if set, updates the user's account lockout state to record that this login's
	// password was correct. The update is written in the same raft log entry as the new session. It
	// cannot be combined with a session quota.
	Release *UpdateIdentity
}

// operationCode returns the code that identifies this session creation on the wire. The code
// differs if the operation has a session quota, or also updates the user's lockout state.
func (o Create) operationCode() byte {
	if o.Quota.Limit > 0 {
		return opCreateWithQuota
	}
	if o.Release != nil {
		return opCreateWithRelease
	}
	return opCreate
}

// serializeOperation encodes or decodes the operation that creates a session, depending on the
// direction of the codec c. The operation code in c.Version determines whether a session quota or
// an account lockout update is included. It returns the operation with any decoded fields set.
func (o Create) serializeOperation(c *recordCodec) Operation {
	if c.Version == opCreateWithQuota {
		limit := uint64(o.Quota.Limit) //nolint:gosec // the limit is positive when encoding
		if c.Serialize(&limit); c.Err() == nil && (limit == 0 || limit > math.MaxInt32) {
			c.Fail("invalid quota %d", limit)
		}
		o.Quota.Limit = int(limit) //nolint:gosec // the range was checked above
		c.Serialize((*byte)(&o.Quota.Action))
	}
	if c.Version == opCreateWithRelease {
		o.Release = serializePermitRelease(c, o.Release)
	}
	put := serializeTrailingCommand(c, PutSession{Session: o.Session, Replaces: o.Replaces})
	o.Session, o.Replaces = put.Session, put.Replaces
	return o
}

// serializePermitRelease encodes or decodes the user update that accompanies a new session. The
// update records, for account lockout, that the login's pending password attempt succeeded. update
// is nil when decoding.
func serializePermitRelease(c *recordCodec, update *UpdateIdentity) *UpdateIdentity {
	var release UpdateIdentity
	settle := identity.SettlePermit{Outcome: identity.Correct}
	if update != nil {
		release = *update
		settle, _ = release.Change.(identity.SettlePermit)
	}
	c.Serialize((*string)(&release.Realm), &release.Name, &settle.ClientAddress)
	c.SerializeBytes(settle.Journey[:])
	c.SerializeUint64(&settle.CheckID)
	release.Change = settle
	return &release
}

// ChangeProperties is the operation that sets some properties of a session. An empty value removes
// a property.
type ChangeProperties struct {
	ID      session.ID
	Changes map[string]string
}

func (ChangeProperties) operationCode() byte { return opSetProperties }

func (o ChangeProperties) serializeOperation(c *recordCodec) Operation {
	set := serializeTrailingCommand(c, SetProperties{ID: o.ID, Properties: o.Changes})
	return ChangeProperties{ID: set.ID, Changes: set.Properties}
}

// StoreIdentity is the operation that creates or replaces a user record. With CreateOnly, it fails
// if the user exists.
type StoreIdentity struct {
	Identity   identity.Identity
	CreateOnly bool
	// AllowDuplicateEmail stores the user even if the realm requires unique email addresses.
	AllowDuplicateEmail bool
}

func (o StoreIdentity) operationCode() byte {
	if o.AllowDuplicateEmail {
		return opRestoreIdentity
	}
	return opPutIdentity
}

func (o StoreIdentity) serializeOperation(c *recordCodec) Operation {
	o.AllowDuplicateEmail = c.Version == opRestoreIdentity
	c.Serialize(&o.CreateOnly)
	o.Identity = serializeTrailingCommand(c, PutIdentity{o.Identity}).Identity
	return o
}

// UpdateIdentity is the operation that applies one change to a stored user record.
type UpdateIdentity struct {
	Realm  realm.Name
	Name   string
	Change identity.Change
}

func (UpdateIdentity) operationCode() byte { return opUpdateIdentity }

func (o UpdateIdentity) serializeOperation(c *recordCodec) Operation {
	c.Serialize((*string)(&o.Realm), &o.Name)
	c.serializeChange(&o.Change)
	return o
}

// StoreDocument is the operation that stores a configuration document if Precondition holds. The
// leader assigns the revision and ignores Document.Rev.
type StoreDocument struct {
	Document     realm.Document
	Precondition realm.Precondition
	// Attached are committed together with the operation, and only if it succeeds.
	Attached []realm.DocumentWrite
}

func (o StoreDocument) operationCode() byte {
	if len(o.Attached) > 0 {
		return opPutDocumentWith
	}
	return opPutDocument
}

func (o StoreDocument) serializeOperation(c *recordCodec) Operation {
	if c.Version == opPutDocumentWith {
		c.serializeWrites(&o.Attached)
	}
	c.serializePrecondition(&o.Precondition)
	o.Document = serializeTrailingCommand(c, putWithoutRevision(o.Document)).Document
	return o
}

// putWithoutRevision returns a PutDocument command with the placeholder revision "0". The leader
// assigns the real revision.
func putWithoutRevision(doc realm.Document) PutDocument {
	doc.Rev = "0"
	return PutDocument{doc}
}

func (c *recordCodec) serializePrecondition(p *realm.Precondition) {
	c.Serialize(&p.IfNoneMatch, &p.IfMatch)
}

// RemoveDocument is the operation that deletes a configuration document if Precondition holds.
type RemoveDocument struct {
	Kind         realm.DocumentKind
	Realm        realm.Name
	ID           string
	Precondition realm.Precondition
	// Attached are committed together with the operation, and only if it succeeds.
	Attached []realm.DocumentWrite
}

func (o RemoveDocument) operationCode() byte {
	if len(o.Attached) > 0 {
		return opDeleteDocumentWith
	}
	return opDeleteDocument
}

// serializeOperation encodes or decodes the operation that deletes a configuration document,
// depending on the direction of the codec c. It returns the operation with any decoded fields set.
func (o RemoveDocument) serializeOperation(c *recordCodec) Operation {
	if c.Version == opDeleteDocumentWith {
		c.serializeWrites(&o.Attached)
	}
	c.serializePrecondition(&o.Precondition)
	del := serializeTrailingCommand(c, DeleteDocument{Kind: o.Kind, Realm: o.Realm, ID: o.ID})
	o.Kind, o.Realm, o.ID = del.Kind, del.Realm, del.ID
	return o
}

// WriteDocuments is the operation that atomically stores or deletes configuration documents.
type WriteDocuments struct{ Writes []realm.DocumentWrite }

func (WriteDocuments) operationCode() byte { return opWriteDocuments }

func (o WriteDocuments) serializeOperation(c *recordCodec) Operation {
	c.serializeWrites(&o.Writes)
	return o
}

func (c *recordCodec) serializeWrites(writes *[]realm.DocumentWrite) {
	serializeList(c, writes, maxWrites, 3, c.serializeWrite)
}

// serializeWrite encodes or decodes a write as a PutDocument or DeleteDocument command.
func (c *recordCodec) serializeWrite(w *realm.DocumentWrite) {
	var cmd Command = putWithoutRevision(w.Document)
	if w.Delete {
		cmd = DeleteDocument{Kind: w.Kind, Realm: w.Realm, ID: w.ID}
	}
	if serializePrefixedCommand(c, &cmd); c.IsEncoding() {
		return
	}
	switch cmd := cmd.(type) {
	case PutDocument:
		w.Document = cmd.Document
	case DeleteDocument:
		*w = realm.DocumentWrite{Document: realm.Document{Kind: cmd.Kind, Realm: cmd.Realm, ID: cmd.ID}, Delete: true}
	default:
		c.Fail("unexpected command type %T in a write", cmd)
	}
}

// RemoveMember is the operation that removes a member from the raft cluster. PromoteMember is the
// operation that makes a member a voter.
type (
	RemoveMember  struct{ Store string }
	PromoteMember struct{ Store string }
)

func (RemoveMember) operationCode() byte  { return opRemoveMember }
func (PromoteMember) operationCode() byte { return opPromoteMember }

func (o RemoveMember) serializeOperation(c *recordCodec) Operation {
	c.Serialize(&o.Store)
	return o
}

func (o PromoteMember) serializeOperation(c *recordCodec) Operation {
	c.Serialize(&o.Store)
	return o
}

// IsIdempotent reports whether repeating o has no further effect, so that it is safe to retry after
// an unknown outcome.
func IsIdempotent(o Operation) bool {
	switch o := o.(type) {
	case Create:
		return o.Session.Journey != [16]byte{}
	case UpdateIdentity:
		_, once := o.Change.(identity.Once)
		return once
	case Transaction:
		return len(o.Cutoffs) > 0 && o.Cutoffs[0].IsExtension
	case DeleteSessions, Touch, RemoveMember, PromoteMember, PutToken, RevokeSessions, RevokeBefore, ShortenCutoff, Logout:
		return true
	default:
		return false
	}
}
