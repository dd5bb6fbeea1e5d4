package record

import (
	"errors"
	"fmt"
)

const (
	entryVersion   = 1
	commandVersion = 1
	// reasonVersion is that of a DeleteSessions for another reason than a logout.
	reasonVersion = 2
	// entryHeader is what an entry has before its first command.
	entryHeader = 1 + 8
)

// Entry is what one log entry carries.
type Entry struct {
	// Term in which the commands were decided. What a leader read to decide
	// them can only be relied on while it leads: in the log of another term the
	// whole entry changes nothing.
	Term uint64
	// Commands as Append wrote them.
	Commands [][]byte
}

// ErrTooLarge says that a value is larger than the store takes.
var ErrTooLarge = errors.New("too large for the store")

// TooLarge is an ErrTooLarge that says what it is that has too many bytes.
func TooLarge(what string, size, most int) error {
	return fmt.Errorf("%s of %d bytes is %w: the maximum is %d", what, size, ErrTooLarge, most)
}

// LongestName is what CheckName takes, in bytes. Keys have room for more.
const LongestName = 1 << 10

// CheckName is nil when value, which is what, may become part of a key.
func CheckName(what, value string) error {
	if len(value) <= LongestName {
		return nil
	}
	return TooLarge(what, len(value), LongestName)
}

// Append writes a command, or fails with ErrTooLarge.
func Append(b []byte, c Command) ([]byte, error) {
	f := write(b)
	f.command(c)
	all, err := f.Bytes(), f.Err()
	if err != nil {
		return b, err
	}
	return all, nil
}

// command writes op (1), version (1) and payload.
func (f *form) command(c Command) {
	start, op := len(f.Bytes()), byte(c.op())
	f.Version = versionOf(c)
	f.Serialize(&op, &f.Version)
	c.pass(f)
	f.bound("a command", start, MaxCommand)
}

func versionOf(c Command) byte {
	if d, ok := c.(DeleteSessions); ok && d.reasoned() {
		return reasonVersion
	}
	return commandVersion
}

// AppendEntry writes an entry.
func AppendEntry(b []byte, e Entry) []byte {
	f := write(append(b, entryVersion))
	f.SerializeUint64(&e.Term)
	for _, c := range e.Commands {
		f.SerializePart(&c)
	}
	return f.Bytes()
}

// DecodeEntry reads an entry. Its commands are parts of data.
func DecodeEntry(data []byte) (Entry, error) {
	if len(data) < entryHeader {
		return Entry{}, malformed("log entry of %d bytes", len(data))
	}
	if err := CheckVersion("a log entry", data[0], entryVersion); err != nil {
		return Entry{}, err
	}
	f, e := read(data[1:]), Entry{}
	f.SerializeUint64(&e.Term)
	for len(f.Bytes()) > 0 {
		var c []byte
		f.SerializePart(&c)
		e.Commands = append(e.Commands, c)
	}
	return e, f.Finish()
}

// Decode reads a command. It keeps no reference to data, except in
// RestoreChunk.
func Decode(data []byte) (Command, error) {
	f, op := read(data), Op(0)
	if f.Serialize((*byte)(&op), &f.Version); f.Err() != nil {
		return nil, f.Err()
	}
	newest := byte(commandVersion)
	if op == OpDeleteSessions {
		newest = reasonVersion
	}
	if f.Version < 1 || f.Version > newest {
		return nil, CheckVersion(fmt.Sprintf("command %d", op), f.Version, newest)
	}
	c := blank(op)
	if c == nil {
		return nil, &VersionError{What: fmt.Sprintf("command %d", op), Version: int(f.Version)}
	}
	c = c.pass(f)
	if err := f.Finish(); err != nil {
		return nil, fmt.Errorf("command %d: %w", op, err)
	}
	return c, nil
}
