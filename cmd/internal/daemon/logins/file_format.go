package logins

import (
	"crypto/cipher"
	"encoding/binary"
	"hash/crc32"
	"iter"
	"slices"

	"sojourn/http/logbook"
)

// A file begins with a head: a mark, which tells the format and the key, and what is in the file,
// which is written when it is finished. Frames follow: the length of the body and its checksum,
// four bytes each, and the body, which is sealed if there is a key. In it stand the texts that no
// frame before has, and then records.

// mark is how a file begins.
type mark [16]byte

const (
	fileHead  = len(mark{}) + 3*8 + 4
	frameHead = 8
	// maxFrame bounds a frame's body, which gets no further login once it has enough.
	maxFrame = 16 << 20
	enough   = 1 << 20
)

//nolint:gochecknoglobals // a table
var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// span is what a file tells of its logins. None was heard of before first or, if nobody went on
// with it, ended after last.
type span struct{ count, first, last int64 }

// head is how a file begins that has this in it.
func (s span) head(m mark) []byte {
	b := append(make([]byte, 0, fileHead), m[:]...)
	for _, n := range []int64{s.count, s.first, s.last} {
		b = binary.BigEndian.AppendUint64(b, uint64(n)) //nolint:gosec // and back
	}
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(b, castagnoli))
}

// spanOf reads what head wrote. A file that was not finished has none.
func spanOf(head []byte) (s span, finished bool) {
	all := head[len(mark{}):]
	for i, n := range []*int64{&s.count, &s.first, &s.last} {
		*n = int64(binary.BigEndian.Uint64(all[8*i:])) //nolint:gosec // as it was written
	}
	return s, s.count > 0 && crc32.Checksum(head[:fileHead-4], castagnoli) == binary.BigEndian.Uint32(head[fileHead-4:fileHead])
}

// note adds a login.
func (s *span) note(l *logbook.Login) {
	first, last := nanos(l.Latest), nanos(l.Latest)
	if !l.Outcome.Ended() {
		last = max(last, nanos(l.Expires))
	}
	if s.count == 0 {
		s.first, s.last = first, last
	}
	s.first, s.last, s.count = min(s.first, first), max(s.last, last), s.count+1
}

// writer makes the frames of one file.
type writer struct {
	dictionary

	seal         cipher.AEAD // nil for none
	record       record
	body, packed []byte
}

func newWriter(seal cipher.AEAD) *writer {
	return &writer{seal: seal, dictionary: dictionary{numbers: map[string]uint32{}}}
}

// frame appends to b a frame with the first of these logins, and says how many they are.
func (w *writer) frame(b []byte, all []*logbook.Login) ([]byte, int) {
	w.fresh, w.packed = w.fresh[:0], w.packed[:0]
	before, n := int64(0), 0
	for _, l := range all {
		if len(w.packed) > enough {
			break
		}
		w.dictionary.record(&w.record, l)
		w.scratch = w.record.appendTo(w.scratch[:0], before)
		w.packed = append(binary.AppendUvarint(w.packed, uint64(len(w.scratch))), w.scratch...)
		before = w.record.latest
		n++
	}
	w.scratch = w.scratch[:0]
	for _, text := range w.fresh {
		w.scratch = append(binary.AppendUvarint(w.scratch, uint64(len(text))), text...)
	}
	w.body = append(binary.AppendUvarint(w.body[:0], uint64(len(w.scratch))), w.scratch...)
	w.body = append(binary.AppendUvarint(w.body, uint64(n)), w.packed...) //nolint:gosec // a length

	at := len(b)
	b = append(b, make([]byte, frameHead)...)
	if w.seal != nil {
		b = w.seal.Seal(b, nil, w.body, nil) //nolint:gosec // it draws its nonces
	} else {
		b = append(b, w.body...)
	}
	sealed := b[at+frameHead:]
	binary.BigEndian.PutUint32(b[at:], uint32(len(sealed))) //nolint:gosec // bounded above
	binary.BigEndian.PutUint32(b[at+4:], crc32.Checksum(sealed, castagnoli))
	return b, n
}

// frame is one as it is read.
type frame struct {
	n       int // of records
	records []byte
}

// contents are what a file has in it.
type contents struct {
	texts

	frames []frame
	whole  int64 // how far it is as it was written
}

// read opens a file in place of the one before. It uses data for what was sealed.
func (c *contents) read(data []byte, seal cipher.AEAD) {
	c.texts, c.frames = append(c.texts[:0], ""), c.frames[:0]
	at := min(fileHead, len(data))
	for rest := data[at:]; len(rest) >= frameHead; rest = data[at:] {
		size := int(binary.BigEndian.Uint32(rest))
		if size > maxFrame || size > len(rest)-frameHead {
			break
		}
		body := rest[frameHead : frameHead+size]
		if crc32.Checksum(body, castagnoli) != binary.BigEndian.Uint32(rest[4:]) {
			break
		}
		if seal != nil {
			var err error
			if body, err = seal.Open(body[:0], nil, body, nil); err != nil {
				break
			}
		}
		c.add(cursor{body})
		at += frameHead + size
	}
	c.whole = int64(at)
}

func (c *contents) add(body cursor) {
	fresh := cursor{body.part()}
	for all := string(fresh.left); len(fresh.left) > 0; { // one text of which all are parts
		text := fresh.part()
		end := len(all) - len(fresh.left)
		c.texts = append(c.texts, all[end-len(text):end])
	}
	n := body.count()
	c.frames = append(c.frames, frame{n, body.left})
}

// all are the heads of the records, those of the latest frame first, but for the oldest ones that
// there are beyond most. What follows a head can be read from the cursor. Both are good until the
// next one.
func (c *contents) all(most int64) iter.Seq2[*record, *cursor] {
	return func(yield func(*record, *cursor) bool) {
		var r record
		var rest cursor
		for _, one := range slices.Backward(c.frames) {
			most -= int64(one.n)
			all, before := cursor{one.records}, int64(0)
			for i := range int64(one.n) {
				rest.left = all.part()
				r.head(&rest, before)
				before = r.latest
				if most+i >= 0 && !yield(&r, &rest) {
					return
				}
			}
		}
	}
}
