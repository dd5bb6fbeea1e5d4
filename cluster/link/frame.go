package link

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

// MaxBody is the maximum size of a request or response body, in bytes.
const MaxBody = 4 << 20

const (
	frameHeaderSize        = 18 // in bytes, including the length field
	frameHeaderAfterLength = frameHeaderSize - 4
)

type frameKind byte

const (
	frameRequest  frameKind = 1
	frameResponse frameKind = 2
	frameError    frameKind = 3
	frameRefusal  frameKind = 4
	framePing     frameKind = 5
	framePong     frameKind = 6
)

// These codes give the reason why a request was refused. They are sent in the sub byte of a
// frameRefusal.
const (
	refusedNoHandler byte = 1
	refusedBusy      byte = 2
	refusedClosing   byte = 3
)

var errFrame = errors.New("malformed frame")

// frame is one message on an RPC connection. The package comment gives the wire format.
type frame struct {
	id   uint64
	kind frameKind
	sub  byte
	arg  uint32
	body []byte
}

// append appends the frame's wire format, a header followed by the body, to b.
func (f frame) append(b []byte) []byte {
	b = binary.BigEndian.AppendUint32(b, uint32(frameHeaderAfterLength+len(f.body))) //nolint:gosec // callers have checked the length against MaxBody
	b = binary.BigEndian.AppendUint64(b, f.id)
	b = append(b, byte(f.kind), f.sub)
	b = binary.BigEndian.AppendUint32(b, f.arg)
	return append(b, f.body...)
}

// readFrame reads the next frame into a newly allocated body, using header as scratch space. It
// returns io.EOF if the stream ends cleanly between frames.
func readFrame(r io.Reader, header *[frameHeaderSize]byte) (frame, error) {
	if _, err := io.ReadFull(r, header[:]); err != nil {
		return frame{}, err
	}
	n := binary.BigEndian.Uint32(header[:])
	if n < frameHeaderAfterLength || n > frameHeaderAfterLength+MaxBody {
		return frame{}, fmt.Errorf("%w: length %d", errFrame, n)
	}
	f := frame{
		id:   binary.BigEndian.Uint64(header[4:]),
		kind: frameKind(header[12]),
		sub:  header[13],
		arg:  binary.BigEndian.Uint32(header[14:]),
	}
	if f.kind < frameRequest || f.kind > framePong {
		return frame{}, fmt.Errorf("%w: kind %d", errFrame, f.kind)
	}
	if n -= frameHeaderAfterLength; n > 0 {
		f.body = make([]byte, n)
		if _, err := io.ReadFull(r, f.body); err != nil {
			if errors.Is(err, io.EOF) {
				err = io.ErrUnexpectedEOF
			}
			return frame{}, err
		}
	}
	return f, nil
}
