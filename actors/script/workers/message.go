package workers

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"
	"strings"
)

// message is one unit of the protocol between a member and a worker process.
type message struct {
	kind   messageKind
	fields []string
}

type messageKind byte

const (
	msgReady       messageKind = iota + 1 // from the worker: it has started; an optional field is a sandbox warning
	msgJob                                // to the worker: a script's source code, input and random seed
	msgHostCall                           // from the worker: a host call's operation and arguments
	msgHostResult                         // to the worker: the result of a host call
	msgAbort                              // to the worker, instead of msgHostResult: abort the script without a reply
	msgResult                             // from the worker: the script's output
	msgScriptError                        // from the worker: the library, line, column and message of a script error
)

// conn sends and receives messages over the pipes between a member and a worker.
type conn struct {
	in  *bufio.Reader
	out *bufio.Writer
}

func newConn(in io.Reader, out io.Writer) *conn {
	return &conn{in: bufio.NewReaderSize(in, 1<<16), out: bufio.NewWriterSize(out, 1<<16)}
}

// send writes and flushes one message: its kind, the number of fields, each field's length, and
// then the fields.
func (c *conn) send(k messageKind, fields ...string) error {
	header := binary.AppendUvarint([]byte{byte(k)}, uint64(len(fields)))
	for _, field := range fields {
		header = binary.AppendUvarint(header, uint64(len(field)))
	}
	// bufio.Writer remembers write errors, and Flush returns them.
	_, _ = c.out.Write(header)
	for _, field := range fields {
		_, _ = c.out.WriteString(field)
	}
	return c.out.Flush()
}

// Size limits of a message. A script does not have enough memory to produce a larger one.
const (
	maxMessageFields = 4
	maxFieldBytes    = 64 << 20
)

var errMessageTooLong = errors.New("a message is too long")

// receive reads the next message. It returns errMessageTooLong if the message exceeds the size
// limits.
func (c *conn) receive() (message, error) {
	k, err := c.in.ReadByte()
	if err != nil {
		return message{}, err
	}
	count, err := binary.ReadUvarint(c.in)
	if err != nil {
		return message{}, err
	}
	if count > maxMessageFields {
		return message{}, errMessageTooLong
	}
	sizes := make([]uint64, count)
	for i := range sizes {
		if sizes[i], err = binary.ReadUvarint(c.in); err != nil {
			return message{}, err
		}
		if sizes[i] > maxFieldBytes {
			return message{}, errMessageTooLong
		}
	}
	m := message{kind: messageKind(k), fields: make([]string, count)}
	for i, size := range sizes {
		var field strings.Builder                                      // grows as data arrives, so a false length allocates nothing
		if _, err := io.CopyN(&field, c.in, int64(size)); err != nil { //nolint:gosec // size is at most maxFieldBytes
			return message{}, err
		}
		m.fields[i] = field.String()
	}
	return m, nil
}
