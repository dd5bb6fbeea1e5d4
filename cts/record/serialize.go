package record

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"sojourn/cts/session"
	"sojourn/internal/codec"
)

// ErrMalformed means that the input is not a valid encoding of a command, log entry, message or
// record.
var ErrMalformed = errors.New("malformed")

// VersionError means that data was written in a format from a newer release. Newest is the highest
// format version that this release can read, or zero if it does not know this kind of data at all.
type VersionError struct {
	What            string
	Version, Newest int
}

func (e *VersionError) Error() string {
	reads := "does not support it"
	if e.Newest > 0 {
		reads = fmt.Sprintf("reads versions 1 to %d", e.Newest)
	}
	return fmt.Sprintf("%s has version %d, but this release %s: %s", e.What, e.Version, reads, e.Remedy())
}

// Remedy returns advice for the operator on how to resolve the version mismatch.
func (*VersionError) Remedy() string {
	return "run the release that wrote it or a later one (see docs/compatibility.md)"
}

// CheckVersion returns a *VersionError unless the format version is between 1 and newest. what
// describes the data in the error message.
func CheckVersion[V ~int | ~byte](what string, version, newest V) error {
	if version < 1 || version > newest {
		return &VersionError{What: what, Version: int(version), Newest: int(newest)}
	}
	return nil
}

func malformedf(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrMalformed, fmt.Sprintf(format, args...))
}

// zeroTimeNanos encodes the zero time.Time, which cannot be represented in Unix nanoseconds.
const zeroTimeNanos = math.MinInt64

// timeToNanos returns t in Unix nanoseconds, or the sentinel zeroTimeNanos for the zero time.
func timeToNanos(t time.Time) int64 {
	if t.IsZero() {
		return zeroTimeNanos
	}
	return t.UnixNano()
}

// nanosToTime converts Unix nanoseconds to a UTC time, and the sentinel zeroTimeNanos to the zero
// time.
func nanosToTime(n int64) time.Time {
	if n == zeroTimeNanos {
		return time.Time{}
	}
	return time.Unix(0, n).UTC()
}

// recordCodec extends codec.Codec with methods for the types of this package. Each method encodes
// or decodes, depending on how the codec was created. The Version field holds the format version of
// the current command, or the kind of the current message or operation.
type recordCodec struct{ codec.Codec }

func newEncoder(b []byte) *recordCodec {
	return &recordCodec{Codec: codec.NewEncoder(b, ErrMalformed)}
}

func newDecoder(data []byte) *recordCodec {
	return &recordCodec{Codec: codec.NewDecoder(data, ErrMalformed)}
}

// checkSize fails the encoding with ErrTooLarge if more than limit bytes have been written since
// the offset start. what describes the value in the error message.
func (c *recordCodec) checkSize(what string, start, limit int) {
	if n := len(c.Bytes()) - start; n > limit {
		c.Abort(NewTooLargeError(what, n, limit))
	}
}

// serializeTime encodes or decodes a time as 8 bytes of Unix nanoseconds. The zero time is
// preserved.
func (c *recordCodec) serializeTime(t *time.Time) {
	n := uint64(timeToNanos(*t)) //nolint:gosec // decoding reverses this two's complement conversion
	c.SerializeUint64(&n)
	if !c.IsEncoding() {
		*t = nanosToTime(int64(n)) //nolint:gosec // reverses the conversion made when encoding
	}
}

// serializeDuration encodes or decodes a duration as 8 bytes of nanoseconds. A negative duration is
// encoded as zero.
func (c *recordCodec) serializeDuration(d *time.Duration) {
	n := uint64(max(*d, 0)) //nolint:gosec // the value is clamped to be non-negative
	if c.SerializeUint64(&n); n > math.MaxInt64 {
		c.Fail("negative duration")
		n = 0
	}
	if !c.IsEncoding() {
		*d = time.Duration(n) //nolint:gosec // the range was checked above
	}
}

// serializeBoundedBytes encodes or decodes a length-prefixed byte slice of at most limit bytes.
// Decoding copies the bytes, and leaves *v nil if there are none. what describes the value in error
// messages.
func (c *recordCodec) serializeBoundedBytes(what string, v *[]byte, limit int) {
	if n := len(*v); n > limit { // applies only to encoding: when decoding, *v is still empty
		c.Abort(NewTooLargeError(what, n, limit))
		return
	}
	b := *v
	c.SerializePart(&b)
	switch {
	case c.IsEncoding():
	case len(b) > limit:
		c.Fail("%s has %d bytes, the maximum is %d", what, len(b), limit)
	case len(b) > 0:
		*v = append([]byte(nil), b...)
	}
}

// serializeReason encodes or decodes the reason why a session ended, and rejects unknown reasons.
func (c *recordCodec) serializeReason(v *session.EndReason) {
	c.Serialize((*byte)(v))
	if v.String() == "" {
		c.Fail("unknown reason %d", *v)
	}
}

// serializeList encodes or decodes a count-prefixed list of at most limit items. Decoding uses
// minItemSize, in bytes, to reject a count that the input cannot hold, and leaves an empty list
// nil.
func serializeList[T any](c *recordCodec, items *[]T, limit, minItemSize int, serializeItem func(*T)) {
	n := len(*items)
	if n > limit { // applies only to encoding: when decoding, *items is still empty
		c.Abort(fmt.Errorf("%d items, the maximum is %d", n, limit))
		return
	}
	if c.SerializeCount(&n, limit, minItemSize); n > 0 {
		codec.SerializeItems(&c.Codec, items, n, func(_ *codec.Codec, v *T) { serializeItem(v) })
	}
}

// serializeStoreIDs encodes or decodes a list of members' store IDs. It truncates the list to
// MaxStores entries.
func (c *recordCodec) serializeStoreIDs(ids *[]string) {
	*ids = (*ids)[:min(len(*ids), MaxStores)]
	serializeList(c, ids, MaxStores, 1, func(id *string) { c.Serialize(id) })
}

// serializeStringMap encodes or decodes a map in sorted key order, so that equal maps have
// identical encodings. An empty map is decoded as nil.
func (c *recordCodec) serializeStringMap(m *map[string]string) {
	n := len(*m)
	c.SerializeCount(&n, math.MaxInt32, 2)
	switch {
	case c.IsEncoding():
		keys := make([]string, 0, n)
		for key := range *m {
			keys = append(keys, key)
		}
		slices.Sort(keys)
		for _, key := range keys {
			value := (*m)[key]
			c.Serialize(&key, &value)
		}
	case n > 0:
		*m = make(map[string]string, n)
		last := ""
		for i := range n {
			var key, value string
			c.Serialize(&key, &value)
			if c.Err() == nil && i > 0 && key <= last {
				c.Fail("keys out of order")
			}
			(*m)[key], last = value, key
		}
	}
}
