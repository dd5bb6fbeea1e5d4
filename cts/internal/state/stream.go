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
	streamMagic     = "sojourn\x00"
	streamVersion   = 1
	streamHeaderLen = len(streamMagic) + 2 + 3*8 + 4
	maxConfigBytes  = 1 << 20
	maxFrameBytes   = record.MaxCommandBytes + record.ChunkSize + disk.SealOverhead
	lastFrameFlag   = 1 << 31
)

// ErrFormat means that a backup or snapshot stream is truncated, modified, encrypted with a
// different key, or not in the stream format at all.
var ErrFormat = errors.New("invalid or incomplete backup")

// ErrWrongKey means that none of the supplied keys decrypts a stream. It wraps ErrFormat.
var ErrWrongKey error = wrongKeyError{}

type wrongKeyError struct{}

func (wrongKeyError) Error() string {
	return "it was created with a different cluster secret (pass that secret with --old-secret FILE), or its header is damaged"
}
func (wrongKeyError) Unwrap() error { return ErrFormat }

func formatErrorf(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrFormat, fmt.Sprintf(format, args...))
}

// A stream is the serialized form of a whole store. Backups and the snapshots sent to other members
// both use this format:
//
//	magic "sojourn\x00" | version 1 | encrypted (0 or 1) | index (8) | term (8) |
//	config index (8) | config length (4) | config |
//	{ length (4) | frame }... | length with the top bit set (4) | last frame | SHA-256 of all before (32)
//
// A frame holds keys and values, each prefixed with its length as a uvarint. The last frame holds
// the count and checksum of all pairs (8 + 8). An encrypted frame authenticates the header and its
// frame number, so frames cannot be dropped, reordered or copied from another file.

// StreamHeader identifies the state of the store that a backup or snapshot stream contains.
type StreamHeader struct {
	Index, Term uint64
	// In the header of a snapshot, ConfigIndex is the log index of the raft configuration that
	// Config encodes. In the header of a backup, Config instead describes the backup (its creation
	// time and release), and earlier releases ignore it.
	ConfigIndex uint64
	Config      []byte
}

// appendTo appends the binary encoding of the header to b. encrypted specifies whether the stream's
// frames are encrypted.
func (h StreamHeader) appendTo(b []byte, encrypted bool) []byte {
	b = append(b, streamMagic...)
	b = append(b, streamVersion, 0)
	if encrypted {
		b[len(b)-1] = 1
	}
	b = binary.BigEndian.AppendUint64(b, h.Index)
	b = binary.BigEndian.AppendUint64(b, h.Term)
	b = binary.BigEndian.AppendUint64(b, h.ConfigIndex)
	b = binary.BigEndian.AppendUint32(b, uint32(len(h.Config))) //nolint:gosec // a configuration is far smaller than 4 GiB
	return append(b, h.Config...)
}

// StreamWriter writes a backup or snapshot in the stream format.
type StreamWriter struct {
	dst        *bufio.Writer
	digest     hash.Hash
	cipher     *disk.Cipher
	headerHash []byte
	frame      []byte
	frameCount uint64
}

// NewStreamWriter writes the header h to dst and returns a writer for the rest of the stream. The
// frames are encrypted with cipher unless it is nil.
func NewStreamWriter(dst io.Writer, h StreamHeader, cipher *disk.Cipher) (*StreamWriter, error) {
	w := &StreamWriter{dst: bufio.NewWriterSize(dst, 1<<16), digest: sha256.New(), cipher: cipher}
	header := h.appendTo(nil, cipher != nil)
	headerHash := sha256.Sum256(header)
	w.headerHash = headerHash[:]
	return w, w.write(header)
}

// write writes b to the output and adds it to the stream's running SHA-256 digest.
func (w *StreamWriter) write(b []byte) error {
	w.digest.Write(b)
	if _, err := w.dst.Write(b); err != nil {
		return fmt.Errorf("write: %w", err)
	}
	return nil
}

// WritePair adds one key-value pair to the stream.
func (w *StreamWriter) WritePair(key, value []byte) error {
	w.frame = appendLengthPrefixed(appendLengthPrefixed(w.frame, key), value)
	if len(w.frame) < record.ChunkSize {
		return nil
	}
	return w.flushFrame(0)
}

func appendLengthPrefixed(b, data []byte) []byte {
	b = binary.AppendUvarint(b, uint64(len(data)))
	return append(b, data...)
}

// flushFrame writes the buffered frame with its length prefix, encrypting it if the stream has a
// cipher. flag is lastFrameFlag for the final frame, and otherwise 0.
func (w *StreamWriter) flushFrame(flag uint32) error {
	content := w.frame
	if w.cipher != nil {
		content = w.cipher.Seal(nil, content, frameAssociatedData(w.headerHash, w.frameCount, flag))
	}
	w.frameCount++
	w.frame = w.frame[:0]
	if err := w.write(binary.BigEndian.AppendUint32(nil, uint32(len(content))|flag)); err != nil { //nolint:gosec // a frame has at most maxFrameBytes
		return err
	}
	return w.write(content)
}

// frameAssociatedData returns the AEAD associated data that binds an encrypted frame to its stream,
// its position and its last-frame flag.
func frameAssociatedData(headerHash []byte, frameNumber uint64, flag uint32) []byte {
	b := append([]byte(nil), headerHash...)
	b = binary.BigEndian.AppendUint64(b, frameNumber)
	return binary.BigEndian.AppendUint32(b, flag)
}

// Close finishes the stream. totals must be the count and checksum of the key-value pairs that were
// written.
func (w *StreamWriter) Close(totals record.Totals) error {
	if len(w.frame) > 0 {
		if err := w.flushFrame(0); err != nil {
			return err
		}
	}
	w.frame = binary.BigEndian.AppendUint64(w.frame, totals.Count)
	w.frame = binary.BigEndian.AppendUint64(w.frame, totals.Sum)
	if err := w.flushFrame(lastFrameFlag); err != nil {
		return err
	}
	if err := w.write(w.digest.Sum(nil)); err != nil {
		return err
	}
	if err := w.dst.Flush(); err != nil {
		return fmt.Errorf("write: %w", err)
	}
	return nil
}

// ReadStream reads a whole backup or snapshot from src and calls visit with the key-value pairs of
// each frame, which visit may retain. The stream must be encrypted with one of ciphers, or be
// unencrypted if ciphers is empty. Some corruption is detected only at the end, so a caller that
// cannot undo visit should first read the stream once with a visit that does nothing.
func ReadStream(src io.Reader, ciphers []*disk.Cipher, visit func(StreamHeader, []record.KeyValue) error) (StreamHeader, record.Totals, error) {
	r := streamReader{src: bufio.NewReaderSize(src, 1<<16), digest: sha256.New(), ciphers: ciphers}
	h, err := r.readHeader()
	if err != nil {
		return h, record.Totals{}, err
	}
	for {
		pairs, totals, err := r.readFrame()
		if err != nil || totals != nil {
			return h, totalsOrZero(totals), err
		}
		if err := visit(h, pairs); err != nil {
			return h, record.Totals{}, err
		}
	}
}

func totalsOrZero(t *record.Totals) record.Totals {
	if t == nil {
		return record.Totals{}
	}
	return *t
}

type streamReader struct {
	src        *bufio.Reader
	digest     hash.Hash
	ciphers    []*disk.Cipher // candidate keys; narrowed to the matching one after the first frame
	headerHash []byte
	frameCount uint64
}

// read reads exactly n bytes and adds them to the stream's running SHA-256 digest. A truncated
// stream is reported as ErrFormat.
func (r *streamReader) read(n int) ([]byte, error) {
	var b bytes.Buffer // grows as data arrives, so a forged length cannot force a large allocation
	if m, err := io.CopyN(&b, r.src, int64(n)); err != nil {
		if errors.Is(err, io.EOF) {
			return nil, formatErrorf("it ends after %d of %d bytes", m, n)
		}
		return nil, fmt.Errorf("read: %w", err)
	}
	r.digest.Write(b.Bytes())
	return b.Bytes(), nil
}

func (r *streamReader) readHeader() (StreamHeader, error) {
	b, err := r.read(streamHeaderLen)
	if err != nil {
		return StreamHeader{}, err
	}
	if string(b[:len(streamMagic)]) != streamMagic {
		return StreamHeader{}, formatErrorf("it does not start with a backup header")
	}
	rest := b[len(streamMagic):]
	if err := record.CheckVersion("the backup", rest[0], streamVersion); err != nil {
		return StreamHeader{}, err
	}
	switch encrypted := rest[1]; {
	case encrypted == 1 && len(r.ciphers) == 0:
		return StreamHeader{}, formatErrorf("it is encrypted, but no backup key is configured")
	case encrypted == 0 && len(r.ciphers) > 0:
		return StreamHeader{}, formatErrorf("it is not encrypted, but a backup key is configured")
	case encrypted > 1:
		return StreamHeader{}, formatErrorf("its header is damaged")
	}
	h := StreamHeader{
		Index: binary.BigEndian.Uint64(rest[2:]), Term: binary.BigEndian.Uint64(rest[10:]),
		ConfigIndex: binary.BigEndian.Uint64(rest[18:]),
	}
	n := binary.BigEndian.Uint32(rest[26:])
	if n > maxConfigBytes {
		return StreamHeader{}, formatErrorf("its header is damaged")
	}
	config, err := r.read(int(n))
	if err != nil {
		return StreamHeader{}, err
	}
	h.Config = append(h.Config, config...)
	headerHash := sha256.Sum256(append(b, config...))
	r.headerHash = headerHash[:]
	return h, nil
}

// readFrame reads the next frame and returns its key-value pairs. For the last frame, it instead
// returns the stream's key count and checksum, and verifies the trailing digest.
func (r *streamReader) readFrame() ([]record.KeyValue, *record.Totals, error) {
	b, err := r.read(4)
	if err != nil {
		return nil, nil, err
	}
	n := binary.BigEndian.Uint32(b)
	flag := n & lastFrameFlag
	if n &^= lastFrameFlag; n > maxFrameBytes {
		return nil, nil, formatErrorf("frame %d has %d bytes", r.frameCount, n)
	}
	content, err := r.read(int(n))
	if err != nil {
		return nil, nil, err
	}
	if len(r.ciphers) > 0 {
		if content, err = r.decryptFrame(content, flag); err != nil {
			return nil, nil, err
		}
	}
	r.frameCount++
	if flag == 0 {
		pairs, err := decodePairs(content)
		return pairs, nil, err
	}
	if len(content) != 16 {
		return nil, nil, formatErrorf("its last frame has %d bytes", len(content))
	}
	totals := &record.Totals{Count: binary.BigEndian.Uint64(content), Sum: binary.BigEndian.Uint64(content[8:])}
	return nil, totals, r.verifyTrailer()
}

// decryptFrame decrypts one frame of an encrypted stream. For the first frame it tries every
// cipher, and it uses the one that succeeds for all later frames.
func (r *streamReader) decryptFrame(ciphertext []byte, flag uint32) ([]byte, error) {
	aad := frameAssociatedData(r.headerHash, r.frameCount, flag)
	for i, cipher := range r.ciphers {
		content, err := cipher.Open(nil, ciphertext, aad)
		switch {
		case err == nil:
			r.ciphers = r.ciphers[i : i+1]
			return content, nil
		case r.frameCount > 0:
			return nil, formatErrorf("frame %d: %v", r.frameCount, err)
		}
	}
	return nil, ErrWrongKey
}

// verifyTrailer verifies the SHA-256 digest at the end of the stream, and that no data follows it.
func (r *streamReader) verifyTrailer() error {
	want := r.digest.Sum(nil)
	got, err := r.read(len(want))
	if err != nil {
		return err
	}
	if !bytes.Equal(got, want) {
		return formatErrorf("its checksum is wrong")
	}
	if _, err := r.src.ReadByte(); !errors.Is(err, io.EOF) {
		return formatErrorf("unexpected data follows its end")
	}
	return nil
}

// decodePairs decodes the length-prefixed keys and values in one frame of a stream. The results
// share memory with b.
func decodePairs(b []byte) ([]record.KeyValue, error) {
	var pairs []record.KeyValue
	for len(b) > 0 {
		var p record.KeyValue
		var ok bool
		if p.Key, b, ok = cutLengthPrefixed(b); !ok {
			return nil, formatErrorf("a key is truncated")
		}
		if p.Value, b, ok = cutLengthPrefixed(b); !ok {
			return nil, formatErrorf("a value is truncated")
		}
		if len(p.Key) == 0 {
			return nil, formatErrorf("a key is empty")
		}
		pairs = append(pairs, p)
	}
	return pairs, nil
}

// cutLengthPrefixed splits b into a leading uvarint-length-prefixed byte string and the remaining
// bytes. ok is false if b is truncated or malformed.
func cutLengthPrefixed(b []byte) (data, rest []byte, ok bool) {
	n, size := binary.Uvarint(b)
	if size <= 0 || n > uint64(len(b)-size) { //nolint:gosec // size is at most len(b)
		return nil, nil, false
	}
	b = b[size:]
	return b[:n:n], b[n:], true
}
