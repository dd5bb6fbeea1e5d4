package record

import (
	"sojourn/internal/realm"
)

// Op is a command's kind in the log.
type Op byte

// Ops. Numbers are never used again.
const (
	OpNoop           Op = 1
	OpClusterID      Op = 2
	OpPutSession     Op = 3
	OpDeleteSessions Op = 4
	OpTouch          Op = 5
	OpExpire         Op = 6
	OpSetProperties  Op = 7
	OpPutIdentity    Op = 8
	OpDeleteIdentity Op = 9
	OpPutDocument    Op = 10
	OpDeleteDocument Op = 11
	OpWipe           Op = 12
	OpRestoreChunk   Op = 13
	OpRestoreDone    Op = 14
	OpChangeIdentity Op = 15
	OpCreateSession  Op = 16
	OpPutToken       Op = 17
	OpDeny           Op = 18
	OpDenyUser       Op = 19
)

// Limits of one command, checked where commands are made and again where they
// are decoded.
const (
	MaxTouches = 500 // accesses in a Touch
	MaxExpire  = 500 // entries in an Expire
	MaxDelete  = 500 // ids in a DeleteSessions
	// MaxKept bounds what is remembered of a change, in bytes.
	MaxKept = 1 << 10
	// MaxRecord bounds an encoded session or identity, in bytes.
	MaxRecord = 256 << 10
	// MaxCommand bounds an encoded command: the largest document, its names
	// and some room.
	MaxCommand = realm.MaxDocumentBytes + 64<<10
	// ChunkSize is about how many bytes of keys and values a RestoreChunk
	// carries.
	ChunkSize = 256 << 10
)

// Command is one change to the store: one of the types below.
type Command interface {
	op() Op
	// pass passes the payload on its way into bytes, or out of them, and returns the command
	// with what was read.
	pass(f *form) Command
	apply(a *applier) Result
}

// blank is the command of an op without its payload, nil for one that is not known.
func blank(op Op) Command {
	all := [...]Command{
		OpNoop:           Noop{},
		OpClusterID:      ClusterID{},
		OpPutSession:     PutSession{},
		OpDeleteSessions: DeleteSessions{},
		OpTouch:          Touch{},
		OpExpire:         Expire{},
		OpSetProperties:  SetProperties{},
		OpPutIdentity:    PutIdentity{},
		OpDeleteIdentity: DeleteIdentity{},
		OpPutDocument:    PutDocument{},
		OpDeleteDocument: DeleteDocument{},
		OpWipe:           Wipe{},
		OpRestoreChunk:   RestoreChunk{},
		OpRestoreDone:    RestoreDone{},
		OpChangeIdentity: ChangeIdentity{},
		OpCreateSession:  CreateSession{},
		OpPutToken:       PutToken{},
		OpDeny:           Deny{},
		OpDenyUser:       DenyUser{},
	}
	if int(op) >= len(all) {
		return nil
	}
	return all[op]
}
