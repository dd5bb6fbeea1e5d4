package record

import (
	"errors"
	"fmt"
)

const (
	entryVersion   = 1
	commandVersion = 1
	// deleteWithReasonVersion is the format version of a DeleteSessions command that records why
	// the sessions ended. Logouts use the earlier version, which has no field for the reason.
	deleteWithReasonVersion = 2
	// entryHeaderLen is the size of a log entry's header in bytes: the format version and the raft
	// term.
	entryHeaderLen = 1 + 8
)

// Entry is the payload of one raft log entry: a batch of encoded commands.
type Entry struct {
	// Term is the raft term in which the leader prepared the commands. It acts as a fencing token:
	// the data that the leader read is current only during that term, so an entry that is appended
	// in another term has no effect.
	Term uint64
	// Commands holds the entry's commands, each encoded by AppendCommand.
	Commands [][]byte
}

// ErrTooLarge means that a value exceeds one of the store's size limits.
var ErrTooLarge = errors.New("too large for the store")

// NewTooLargeError returns an error that wraps ErrTooLarge. Its message gives the kind of value
// (what), and its size and limit in bytes.
func NewTooLargeError(what string, size, limit int) error {
	return fmt.Errorf("%s of %d bytes is %w: the maximum is %d", what, size, ErrTooLarge, limit)
}

// MaxNameBytes is the maximum length of a name that CheckNameLength accepts. The key encoding
// itself allows longer names.
const MaxNameBytes = 1 << 10

// CheckNameLength returns an ErrTooLarge error if value is too long to be part of a database key.
// what describes the value in the error message.
func CheckNameLength(what, value string) error {
	if len(value) <= MaxNameBytes {
		return nil
	}
	return NewTooLargeError(what, len(value), MaxNameBytes)
}

// AppendCommand appends the encoding of cmd to b. It returns ErrTooLarge if the command exceeds a
// size limit.
func AppendCommand(b []byte, cmd Command) ([]byte, error) {
	c := newEncoder(b)
	c.encodeCommand(cmd)
	encoded, err := c.Bytes(), c.Err()
	if err != nil {
		return b, err
	}
	return encoded, nil
}

// encodeCommand writes a command's opcode (1 byte), format version (1 byte) and payload.
func (c *recordCodec) encodeCommand(cmd Command) {
	start, op := len(c.Bytes()), byte(cmd.op())
	c.Version = encodingVersion(cmd)
	c.Serialize(&op, &c.Version)
	cmd.serialize(c)
	c.checkSize("a command", start, MaxCommandBytes)
}

// encodingVersion returns the oldest format version that can represent cmd.
func encodingVersion(cmd Command) byte {
	if del, ok := cmd.(DeleteSessions); ok && del.hasExplicitReason() {
		return deleteWithReasonVersion
	}
	return commandVersion
}

// AppendEntry appends the encoding of a raft log entry to b.
func AppendEntry(b []byte, e Entry) []byte {
	c := newEncoder(append(b, entryVersion))
	c.SerializeUint64(&e.Term)
	for _, cmd := range e.Commands {
		c.SerializePart(&cmd)
	}
	return c.Bytes()
}

// DecodeEntry decodes a raft log entry. The returned commands are subslices of data, not copies.
func DecodeEntry(data []byte) (Entry, error) {
	if len(data) < entryHeaderLen {
		return Entry{}, malformedf("log entry of %d bytes", len(data))
	}
	if err := CheckVersion("a log entry", data[0], entryVersion); err != nil {
		return Entry{}, err
	}
	c, e := newDecoder(data[1:]), Entry{}
	c.SerializeUint64(&e.Term)
	for len(c.Bytes()) > 0 {
		var cmd []byte
		c.SerializePart(&cmd)
		e.Commands = append(e.Commands, cmd)
	}
	return e, c.Finish()
}

// DecodeCommand decodes a command that AppendCommand encoded. The result does not alias data,
// unless it is a RestoreChunk.
func DecodeCommand(data []byte) (Command, error) {
	c, op := newDecoder(data), Op(0)
	if c.Serialize((*byte)(&op), &c.Version); c.Err() != nil {
		return nil, c.Err()
	}
	newest := byte(commandVersion)
	if op == OpDeleteSessions {
		newest = deleteWithReasonVersion
	}
	if c.Version < 1 || c.Version > newest {
		return nil, CheckVersion(fmt.Sprintf("command %d", op), c.Version, newest)
	}
	cmd := zeroCommand(op)
	if cmd == nil {
		return nil, &VersionError{What: fmt.Sprintf("command %d", op), Version: int(c.Version)}
	}
	cmd = cmd.serialize(c)
	if err := c.Finish(); err != nil {
		return nil, fmt.Errorf("command %d: %w", op, err)
	}
	return cmd, nil
}
