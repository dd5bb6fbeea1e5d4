package logins

import (
	"crypto/cipher"
	"encoding/binary"
	"hash/crc32"
	"iter"
	"slices"

	"sojourn/http/logbook"
)

// A history file starts with a header: a magic value that identifies the format and the key, and a
// summary that is filled in when the file is finished. Frames follow the header. Each frame has a
// 4-byte body length, a 4-byte CRC-32C and the body, which is encrypted if there is a key. The body
// holds the strings that no earlier frame has defined, followed by the records.

// fileMagic is the first 16 bytes of a history file: the format identifier and a fingerprint of the
// encryption key.
type fileMagic [16]byte

const (
	fileHeaderSize  = len(fileMagic{}) + 3*8 + 4
	frameHeaderSize = 8
	// maxFrameBytes is the largest frame (a checksummed batch of login records in a history file)
	// that a reader accepts. A writer stops adding logins to a frame once it exceeds
	// targetFrameBytes.
	maxFrameBytes    = 16 << 20
	targetFrameBytes = 1 << 20
)

//nolint:gochecknoglobals // read-only table
var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// fileSummary holds the number of logins in a file and their time range, in Unix nanoseconds. The
// range covers each login's latest activity and, for an unfinished login, its expiry.
type fileSummary struct{ count, first, last int64 }

// encodeHeader returns the header of a login history file: the magic value, the summary s (the
// number of logins and their time range) and a checksum.
func (s fileSummary) encodeHeader(magic fileMagic) []byte {
	b := append(make([]byte, 0, fileHeaderSize), magic[:]...)
	for _, n := range []int64{s.count, s.first, s.last} {
		b = binary.BigEndian.AppendUint64(b, uint64(n)) //nolint:gosec // decodeHeader reverses the conversion
	}
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(b, castagnoli))
}

// decodeHeader returns the number of logins and their time range from a history file's header. The
// result finished is false if this summary is empty or has a wrong checksum, which means that the
// file was not closed properly.
func decodeHeader(header []byte) (s fileSummary, finished bool) {
	fields := header[len(fileMagic{}):]
	for i, n := range []*int64{&s.count, &s.first, &s.last} {
		*n = int64(binary.BigEndian.Uint64(fields[8*i:])) //nolint:gosec // reverses the conversion in encodeHeader
	}
	return s, s.count > 0 && crc32.Checksum(header[:fileHeaderSize-4], castagnoli) == binary.BigEndian.Uint32(header[fileHeaderSize-4:fileHeaderSize])
}

// include counts a login in the summary and extends the summary's time range to cover it.
func (s *fileSummary) include(l *logbook.Login) {
	first, last := toUnixNano(l.Latest), toUnixNano(l.Latest)
	if !l.Outcome.Ended() {
		last = max(last, toUnixNano(l.Expires))
	}
	if s.count == 0 {
		s.first, s.last = first, last
	}
	s.first, s.last, s.count = min(s.first, first), max(s.last, last), s.count+1
}

// frameEncoder encodes logins into the frames of one history file.
type frameEncoder struct {
	dictionary

	aead          cipher.AEAD // nil if the file is not encrypted
	record        record
	body, records []byte
}

func newFrameEncoder(aead cipher.AEAD) *frameEncoder {
	return &frameEncoder{aead: aead, dictionary: dictionary{indexes: map[string]uint32{}}}
}

// appendFrame encodes as many of the logins as fit into one frame (a checksummed batch in a history
// file), and appends the frame to b. It returns the extended buffer and the number of logins in the
// frame.
func (e *frameEncoder) appendFrame(b []byte, logins []*logbook.Login) ([]byte, int) {
	e.newStrings, e.records = e.newStrings[:0], e.records[:0]
	prevLatest, n := int64(0), 0
	for _, l := range logins {
		if len(e.records) > targetFrameBytes {
			break
		}
		e.fillRecord(&e.record, l)
		e.scratch = e.record.appendTo(e.scratch[:0], prevLatest)
		e.records = append(binary.AppendUvarint(e.records, uint64(len(e.scratch))), e.scratch...)
		prevLatest = e.record.latest
		n++
	}
	e.scratch = e.scratch[:0]
	for _, s := range e.newStrings {
		e.scratch = append(binary.AppendUvarint(e.scratch, uint64(len(s))), s...)
	}
	e.body = append(binary.AppendUvarint(e.body[:0], uint64(len(e.scratch))), e.scratch...)
	e.body = append(binary.AppendUvarint(e.body, uint64(n)), e.records...) //nolint:gosec // a count is never negative

	offset := len(b)
	b = append(b, make([]byte, frameHeaderSize)...)
	if e.aead != nil {
		b = e.aead.Seal(b, nil, e.body, nil) //nolint:gosec // the AEAD generates its own random nonces
	} else {
		b = append(b, e.body...)
	}
	payload := b[offset+frameHeaderSize:]
	binary.BigEndian.PutUint32(b[offset:], uint32(len(payload))) //nolint:gosec // targetFrameBytes limits the frame size
	binary.BigEndian.PutUint32(b[offset+4:], crc32.Checksum(payload, castagnoli))
	return b, n
}

// frame holds the encoded records of one frame after it has been read and decrypted.
type frame struct {
	count   int // number of records
	records []byte
}

// fileContents is a parsed history file: its string table and its frames.
type fileContents struct {
	stringTable

	frames     []frame
	validBytes int64 // length of the file up to the first damaged or incomplete frame
}

// parse loads the bytes of a login history file into c, replacing its previous contents. It stops
// at the first damaged frame (batch of logins). It decrypts in place, so data is overwritten, and
// must not be reused while c is in use.
func (c *fileContents) parse(data []byte, aead cipher.AEAD) {
	c.stringTable, c.frames = append(c.stringTable[:0], ""), c.frames[:0]
	offset := min(fileHeaderSize, len(data))
	for rest := data[offset:]; len(rest) >= frameHeaderSize; rest = data[offset:] {
		size := int(binary.BigEndian.Uint32(rest))
		if size > maxFrameBytes || size > len(rest)-frameHeaderSize {
			break
		}
		body := rest[frameHeaderSize : frameHeaderSize+size]
		if crc32.Checksum(body, castagnoli) != binary.BigEndian.Uint32(rest[4:]) {
			break
		}
		if aead != nil {
			var err error
			if body, err = aead.Open(body[:0], nil, body, nil); err != nil {
				break
			}
		}
		c.addFrame(cursor{body})
		offset += frameHeaderSize + size
	}
	c.validBytes = int64(offset)
}

// addFrame parses a decrypted frame body: it adds the frame's new strings to the string table and
// stores the frame's encoded records.
func (c *fileContents) addFrame(body cursor) {
	newStrings := cursor{body.readBytes()}
	for joined := string(newStrings.rest); len(newStrings.rest) > 0; { // allocate one string, and slice the table entries from it
		s := newStrings.readBytes()
		end := len(joined) - len(newStrings.rest)
		c.stringTable = append(c.stringTable, joined[end-len(s):end])
	}
	n := body.readCount()
	c.frames = append(c.frames, frame{n, body.rest})
}

// records iterates over the file's newest login records, at most limit of them, starting with the
// batch (frame) that was written last. It yields each record with only its header decoded, and a
// cursor from which to decode the steps. Both are valid only until the next iteration.
func (c *fileContents) records(limit int64) iter.Seq2[*record, *cursor] {
	return func(yield func(*record, *cursor) bool) {
		var r record
		var rest cursor
		for _, f := range slices.Backward(c.frames) {
			limit -= int64(f.count)
			encoded, prevLatest := cursor{f.records}, int64(0)
			for i := range int64(f.count) {
				rest.rest = encoded.readBytes()
				r.decodeHeader(&rest, prevLatest)
				prevLatest = r.latest
				if limit+i >= 0 && !yield(&r, &rest) {
					return
				}
			}
		}
	}
}
