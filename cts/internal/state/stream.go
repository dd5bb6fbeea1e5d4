package state

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"io"

	"sojourn/cts/internal/disk"
	"sojourn/cts/record"
)

const (
	magic     = "sojourn\x00"
	version   = 1
	headerLen = len(magic) + 2 + 3*8 + 4
	maxConfig = 1 << 20
	maxFrame  = record.MaxCommand + record.ChunkSize + disk.SealOverhead
	last      = 1 << 31
)

// ErrFormat says that a stream is not what was written: cut short, changed,
// sealed under another key, or something else altogether.
var ErrFormat = errors.New("invalid or incomplete backup")

// ErrKey is the ErrFormat of a stream that its key does not open.
var ErrKey error = keyError{}

type keyError struct{}

func (keyError) Error() string {
	return "it was created with a different cluster secret (pass that secret with --old-secret FILE), or its header is damaged"
}
func (keyError) Unwrap() error { return ErrFormat }

func malformed(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrFormat, fmt.Sprintf(format, args...))
}

// A stream is the form of a whole store outside of it: a backup, or a snapshot on its way to
// another member.
//
//	magic "sojourn\x00" | version 1 | sealed (0 or 1) | index (8) | term (8) |
//	config index (8) | config length (4) | config |
//	{ length (4) | frame }... | length with the top bit set (4) | last frame | SHA-256 of all before (32)
//
// A frame holds pairs of key and value, each with its length (uvarint) before
// it; the last frame holds the count and sum of all pairs (8 + 8). Sealed frames
// are bound to the header and their number, so that none can be left out,
// moved, or taken from another file.

// StreamHeader says which state of the store a stream holds.
type StreamHeader struct {
	Index, Term uint64
	// Config is the configuration as raft encodes it; in a backup what Backup was told to note,
	// which earlier releases pass over.
	ConfigIndex uint64
	Config      []byte
}

func (h StreamHeader) append(b []byte, sealed bool) []byte {
	b = append(b, magic...)
	b = append(b, version, 0)
	if sealed {
		b[len(b)-1] = 1
	}
	b = binary.BigEndian.AppendUint64(b, h.Index)
	b = binary.BigEndian.AppendUint64(b, h.Term)
	b = binary.BigEndian.AppendUint64(b, h.ConfigIndex)
	b = binary.BigEndian.AppendUint32(b, uint32(len(h.Config))) //nolint:gosec // a configuration is small
	return append(b, h.Config...)
}

// StreamWriter writes one stream.
type StreamWriter struct {
	to     *bufio.Writer
	sum    hash.Hash
	box    *disk.Box
	place  []byte
	frame  []byte
	frames uint64
}

// NewStreamWriter begins a stream; box seals it, nil leaves it plain.
func NewStreamWriter(to io.Writer, h StreamHeader, box *disk.Box) (*StreamWriter, error) {
	w := &StreamWriter{to: bufio.NewWriterSize(to, 1<<16), sum: sha256.New(), box: box}
	header := h.append(nil, box != nil)
	id := sha256.Sum256(header)
	w.place = id[:]
	return w, w.write(header)
}

func (w *StreamWriter) write(b []byte) error {
	w.sum.Write(b)
	if _, err := w.to.Write(b); err != nil {
		return fmt.Errorf("write: %w", err)
	}
	return nil
}

// Pair adds one key and its value.
func (w *StreamWriter) Pair(key, value []byte) error {
	w.frame = appendBytes(appendBytes(w.frame, key), value)
	if len(w.frame) < record.ChunkSize {
		return nil
	}
	return w.flush(0)
}

func appendBytes(b, text []byte) []byte {
	b = binary.AppendUvarint(b, uint64(len(text)))
	return append(b, text...)
}

func (w *StreamWriter) flush(flag uint32) error {
	content := w.frame
	if w.box != nil {
		content = w.box.Seal(nil, content, framePlace(w.place, w.frames, flag))
	}
	w.frames++
	w.frame = w.frame[:0]
	if err := w.write(binary.BigEndian.AppendUint32(nil, uint32(len(content))|flag)); err != nil { //nolint:gosec // at most maxFrame
		return err
	}
	return w.write(content)
}

func framePlace(header []byte, number uint64, flag uint32) []byte {
	b := append([]byte(nil), header...)
	b = binary.BigEndian.AppendUint64(b, number)
	return binary.BigEndian.AppendUint32(b, flag)
}

// Close ends the stream. totals are those of the pairs.
func (w *StreamWriter) Close(totals record.Totals) error {
	if len(w.frame) > 0 {
		if err := w.flush(0); err != nil {
			return err
		}
	}
	w.frame = binary.BigEndian.AppendUint64(w.frame, totals.Count)
	w.frame = binary.BigEndian.AppendUint64(w.frame, totals.Sum)
	if err := w.flush(last); err != nil {
		return err
	}
	if err := w.write(w.sum.Sum(nil)); err != nil {
		return err
	}
	if err := w.to.Flush(); err != nil {
		return fmt.Errorf("write: %w", err)
	}
	return nil
}

// ReadStream reads a whole stream, which one of the boxes has sealed; none are for a plain one. Pairs are given to visit frame by frame and belong
// to it. Whoever cannot undo what visit did reads the stream twice, first with
// a visit that does nothing: only the end tells whether it is whole.
func ReadStream(from io.Reader, boxes []*disk.Box, visit func(StreamHeader, []record.Pair) error) (StreamHeader, record.Totals, error) {
	r := reader{from: bufio.NewReaderSize(from, 1<<16), sum: sha256.New(), boxes: boxes}
	h, err := r.header()
	if err != nil {
		return h, record.Totals{}, err
	}
	for {
		pairs, totals, err := r.next()
		if err != nil || totals != nil {
			return h, totalsOf(totals), err
		}
		if err := visit(h, pairs); err != nil {
			return h, record.Totals{}, err
		}
	}
}

func totalsOf(t *record.Totals) record.Totals {
	if t == nil {
		return record.Totals{}
	}
	return *t
}

type reader struct {
	from   *bufio.Reader
	sum    hash.Hash
	boxes  []*disk.Box // once a frame is open, the one that has sealed it
	place  []byte
	frames uint64
}

func (r *reader) read(n int) ([]byte, error) {
	var b bytes.Buffer // grows as bytes come: a length alone costs nothing
	if m, err := io.CopyN(&b, r.from, int64(n)); err != nil {
		if errors.Is(err, io.EOF) {
			return nil, malformed("it ends after %d of %d bytes", m, n)
		}
		return nil, fmt.Errorf("read: %w", err)
	}
	r.sum.Write(b.Bytes())
	return b.Bytes(), nil
}

func (r *reader) header() (StreamHeader, error) {
	b, err := r.read(headerLen)
	if err != nil {
		return StreamHeader{}, err
	}
	if string(b[:len(magic)]) != magic {
		return StreamHeader{}, malformed("it does not start with a backup header")
	}
	rest := b[len(magic):]
	if err := record.CheckVersion("the backup", rest[0], version); err != nil {
		return StreamHeader{}, err
	}
	switch sealed := rest[1]; {
	case sealed == 1 && len(r.boxes) == 0:
		return StreamHeader{}, malformed("it is encrypted, but no backup key is configured")
	case sealed == 0 && len(r.boxes) > 0:
		return StreamHeader{}, malformed("it is not encrypted, but a backup key is configured")
	case sealed > 1:
		return StreamHeader{}, malformed("its header is damaged")
	}
	h := StreamHeader{
		Index: binary.BigEndian.Uint64(rest[2:]), Term: binary.BigEndian.Uint64(rest[10:]),
		ConfigIndex: binary.BigEndian.Uint64(rest[18:]),
	}
	n := binary.BigEndian.Uint32(rest[26:])
	if n > maxConfig {
		return StreamHeader{}, malformed("its header is damaged")
	}
	config, err := r.read(int(n))
	if err != nil {
		return StreamHeader{}, err
	}
	h.Config = append(h.Config, config...)
	id := sha256.Sum256(append(b, config...))
	r.place = id[:]
	return h, nil
}

// next returns the pairs of a frame, or after the last one the totals.
func (r *reader) next() ([]record.Pair, *record.Totals, error) {
	b, err := r.read(4)
	if err != nil {
		return nil, nil, err
	}
	n := binary.BigEndian.Uint32(b)
	flag := n & last
	if n &^= last; n > maxFrame {
		return nil, nil, malformed("frame %d has %d bytes", r.frames, n)
	}
	content, err := r.read(int(n))
	if err != nil {
		return nil, nil, err
	}
	if len(r.boxes) > 0 {
		if content, err = r.open(content, flag); err != nil {
			return nil, nil, err
		}
	}
	r.frames++
	if flag == 0 {
		pairs, err := decodePairs(content)
		return pairs, nil, err
	}
	if len(content) != 16 {
		return nil, nil, malformed("its last frame has %d bytes", len(content))
	}
	totals := &record.Totals{Count: binary.BigEndian.Uint64(content), Sum: binary.BigEndian.Uint64(content[8:])}
	return nil, totals, r.end()
}

// open opens a sealed frame. The first one tells which box it is.
func (r *reader) open(sealed []byte, flag uint32) ([]byte, error) {
	place := framePlace(r.place, r.frames, flag)
	for i, box := range r.boxes {
		content, err := box.Open(nil, sealed, place)
		switch {
		case err == nil:
			r.boxes = r.boxes[i : i+1]
			return content, nil
		case r.frames > 0:
			return nil, malformed("frame %d: %v", r.frames, err)
		}
	}
	return nil, ErrKey
}

func (r *reader) end() error {
	want := r.sum.Sum(nil)
	got, err := r.read(len(want))
	if err != nil {
		return err
	}
	if !bytes.Equal(got, want) {
		return malformed("its checksum is wrong")
	}
	if _, err := r.from.ReadByte(); !errors.Is(err, io.EOF) {
		return malformed("unexpected data follows its end")
	}
	return nil
}

func decodePairs(b []byte) ([]record.Pair, error) {
	var pairs []record.Pair
	for len(b) > 0 {
		var p record.Pair
		var ok bool
		if p.Key, b, ok = cutBytes(b); !ok {
			return nil, malformed("a key is truncated")
		}
		if p.Value, b, ok = cutBytes(b); !ok {
			return nil, malformed("a value is truncated")
		}
		if len(p.Key) == 0 {
			return nil, malformed("a key is empty")
		}
		pairs = append(pairs, p)
	}
	return pairs, nil
}

func cutBytes(b []byte) (text, rest []byte, ok bool) {
	n, size := binary.Uvarint(b)
	if size <= 0 || n > uint64(len(b)-size) { //nolint:gosec // size is at most the length
		return nil, nil, false
	}
	b = b[size:]
	return b[:n:n], b[n:], true
}
