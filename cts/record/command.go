package record

import (
	"sojourn/internal/realm"
)

// Op is the opcode that identifies a command's type in the raft log.
type Op byte

// Opcodes of the commands. A number must never be reused.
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
	OpRevokeSessions Op = 18
	OpRevokeBefore   Op = 19
	OpRaiseLevel     Op = 20
	OpShortenCutoff  Op = 24
	OpApplyStaged    Op = 25
)

// Limits for one command. They are checked when a command is created, and again when it is decoded.
const (
	MaxTouches = 500 // maximum number of access times in a Touch command
	MaxExpire  = 500 // maximum number of expiry index entries in an Expire command
	MaxDelete  = 500 // maximum number of session IDs in a DeleteSessions command
	// MaxChangeResultBytes limits the size of the saved result of a change to a user. The result is
	// stored under the change's idempotency key, so that a retry gets the same result.
	MaxChangeResultBytes = 1 << 10
	// MaxRecordBytes is the maximum size of an encoded session or user.
	MaxRecordBytes = 256 << 10
	// MaxCommandBytes is the maximum size of one encoded command in the raft log. It allows for the
	// largest configuration document, plus 64 KiB for the document's realm, ID and other fields.
	MaxCommandBytes = realm.MaxDocumentBytes + 64<<10
	// ChunkSize is the approximate number of bytes of keys and values that one RestoreChunk command
	// carries. A backup is restored through the raft log in chunks of this size.
	ChunkSize = 256 << 10
)

// Command is one change to the store, as it is written to the raft log. The package documentation
// lists all commands.
type Command interface {
	op() Op
	// serialize encodes or decodes the command's payload, depending on the direction of c. It
	// returns the command with any decoded fields set.
	serialize(c *recordCodec) Command
	apply(a *applier) Result
}

// zeroCommand returns the zero value of the command type for op, or nil if op is unknown.
func zeroCommand(op Op) Command {
	commands := [...]Command{
		OpNoop:           Noop{},
		OpClusterID:      SetClusterID{},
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
		OpRevokeSessions: RevokeSessions{},
		OpRevokeBefore:   RevokeBefore{},
		OpRaiseLevel:     RaiseLevel{},
		OpShortenCutoff:  ShortenCutoff{},
		OpApplyStaged:    ApplyStaged{},
	}
	if int(op) >= len(commands) {
		return nil
	}
	return commands[op]
}
