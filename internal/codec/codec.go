// Package codec implements the binary encoding of store commands, records and messages between
// members. The encoder is deterministic: it writes each value in exactly one way, so encoded values
// can be compared byte for byte. The decoder rejects overlong varints and unknown flags.
package codec

import (
	"encoding/binary"
	"fmt"
	"math"
	"reflect"
	"time"
)

// Codec is either an encoder or a decoder. Each serializable type has one function that serializes
// its fields in order. That function defines both directions of the format, so the next release
// reads what this one writes. Encoding never modifies the serialized values.
//
// Errors are sticky: after the first error, a decoder reads nothing more and Err returns that
// error. A decoder never reads past its input, and allocates little more than the size of the
// input.
type Codec struct {
	// Version and Kind hold the format version and the variant of the record that is being encoded
	// or decoded. A record's serialize function sets them, so that nested serialize functions can
	// determine which fields are present. The Codec itself ignores them.
	Version, Kind byte

	buf          []byte // the output so far, or the input that is left to decode
	encoding     bool
	err, baseErr error
	// shared is an optional copy of the whole input as one string. If it is set, the decoder
	// returns substrings of it instead of allocating each decoded string. Its last len(buf) bytes
	// are the unread input.
	shared string
	depth  int // nesting depth of the JSON value being serialized
}

// NewEncoder returns a Codec that appends to b. Its errors, for values that cannot be encoded, wrap
// baseErr.
func NewEncoder(b []byte, baseErr error) Codec {
	return Codec{buf: b, baseErr: baseErr, encoding: true}
}

// NewDecoder returns a Codec that decodes data. Its errors wrap baseErr.
func NewDecoder(data []byte, baseErr error) Codec { return Codec{buf: data, baseErr: baseErr} }

// IsEncoding reports whether c is an encoder rather than a decoder.
func (c *Codec) IsEncoding() bool { return c.encoding }

// Bytes returns an encoder's output so far, or a decoder's remaining input.
func (c *Codec) Bytes() []byte { return c.buf }

// Err returns the first encoding or decoding error, or nil.
func (c *Codec) Err() error { return c.err }

// Finish ends decoding. It returns the first error, or an error if unread input remains.
func (c *Codec) Finish() error {
	if c.err == nil && len(c.buf) > 0 {
		c.Fail("%d bytes left over", len(c.buf))
	}
	return c.err
}

// Fail records a formatted error that wraps the codec's base error, unless an error is already
// recorded. A decoder also discards its remaining input.
func (c *Codec) Fail(format string, args ...any) {
	c.Abort(fmt.Errorf("%w: %s", c.baseErr, fmt.Sprintf(format, args...)))
}

// Abort marks the encoding or decoding as failed with err, unless it has already failed. A decoder
// also discards its remaining input. Unlike Fail, Abort stores err unwrapped.
func (c *Codec) Abort(err error) {
	if c.err == nil {
		c.err = err
	}
	if !c.encoding {
		c.buf = nil
	}
}

// ShareStrings makes all strings decoded from now on share one allocation. Use it for values with
// many strings that have the same lifetime.
func (c *Codec) ShareStrings() { c.shared = string(c.buf) }

// Serialize encodes or decodes values, each of which must be a pointer to a supported type. It
// panics for other types. The format is:
//
//   - Integers are varints of 1 to 10 bytes. A bool or a byte takes one byte.
//   - A string is prefixed with its length. A time has nanosecond precision.
//   - A slice or map is prefixed with its length plus one, or with zero if it is nil. Map keys are
//     sorted.
//   - An any holds a JSON value. Its numbers keep their type, int or float64, and a value of any
//     other Go type is encoded as JSON.
func (c *Codec) Serialize(values ...any) {
	for _, v := range values {
		switch v := v.(type) {
		case *byte:
			if c.encoding {
				c.buf = append(c.buf, *v)
			} else if b := c.ReadN(1); b != nil {
				*v = b[0]
			}
		case *bool:
			c.SerializeFlags(v)
		case *uint32:
			n := uint64(*v)
			if c.serializeUvarint(&n); n > math.MaxUint32 {
				c.Fail("%d is too large", n)
			} else if !c.encoding {
				*v = uint32(n)
			}
		case *uint64:
			c.serializeUvarint(v)
		case *int:
			serializeVarint(c, v)
		case *int64:
			serializeVarint(c, v)
		case *time.Duration:
			serializeVarint(c, v)
		case *float64:
			bits := math.Float64bits(*v)
			if c.SerializeUint64(&bits); !c.encoding {
				*v = math.Float64frombits(bits)
			}
		case *time.Time:
			c.serializeTime(v)
		case *string:
			c.serializeString(v)
		case *[]byte: // decoded bytes are copied from the input
			if n, present := c.serializeLength(len(*v), *v != nil); c.encoding {
				c.buf = append(c.buf, *v...)
			} else if present {
				*v = append(make([]byte, 0, n), c.ReadN(n)...)
			}
		case *[]int:
			serializeSlice(c, v)
		case *[]string:
			serializeSlice(c, v)
		case *[]any:
			serializeSlice(c, v)
		case *map[string]string:
			serializeMap(c, v)
		case *map[string][]string:
			serializeMap(c, v)
		case *map[string]any:
			serializeMap(c, v)
		case *any:
			c.serializeAny(v)
		default:
			panic("codec: no encoding for " + reflect.TypeOf(v).String())
		}
	}
}

// SerializeBytes encodes or decodes exactly len(b) bytes, without a length prefix.
func (c *Codec) SerializeBytes(b []byte) {
	if c.encoding {
		c.buf = append(c.buf, b...)
	} else {
		copy(b, c.ReadN(len(b)))
	}
}

// SerializeUint64 encodes or decodes each value as eight bytes in big-endian order.
func (c *Codec) SerializeUint64(values ...*uint64) {
	for _, v := range values {
		if c.encoding {
			c.buf = binary.BigEndian.AppendUint64(c.buf, *v)
		} else if b := c.ReadN(8); b != nil {
			*v = binary.BigEndian.Uint64(b)
		}
	}
}

// SerializeFlags encodes or decodes booleans as the bits of one byte, starting with the least
// significant bit. The decoder rejects unknown bits.
func (c *Codec) SerializeFlags(flags ...*bool) {
	var b byte
	for i, v := range flags {
		if *v {
			b |= 1 << i
		}
	}
	if c.Serialize(&b); b>>len(flags) != 0 {
		c.Fail("unknown flags in %x", b)
	}
	for i, v := range flags {
		if !c.encoding {
			*v = b&(1<<i) != 0
		}
	}
}

// SerializeRest encodes *v without a length prefix, or decodes all remaining input into *v. The
// decoded slice aliases the input.
func (c *Codec) SerializeRest(v *[]byte) {
	if c.encoding {
		c.buf = append(c.buf, *v...)
	} else {
		*v, c.buf = c.buf, nil
	}
}

// SerializePart encodes or decodes a length-prefixed byte slice. The decoded slice aliases the
// input.
func (c *Codec) SerializePart(v *[]byte) {
	n := uint64(len(*v))
	if c.serializeUvarint(&n); c.encoding {
		c.buf = append(c.buf, *v...)
	} else {
		*v = c.ReadN(int(min(n, math.MaxInt))) //nolint:gosec // capped at MaxInt
	}
}

// ReadN consumes the next n bytes of input and returns a slice that aliases them. If fewer remain,
// it records an error and returns nil.
func (c *Codec) ReadN(n int) []byte {
	if n < 0 || n > len(c.buf) {
		c.Fail("expected %d bytes, but only %d remain", n, len(c.buf))
		return nil
	}
	b := c.buf[:n:n]
	c.buf = c.buf[n:]
	return b
}

// serializeTime encodes or decodes a time as its Unix seconds and nanoseconds.
func (c *Codec) serializeTime(v *time.Time) {
	seconds, nanos := v.Unix(), uint64(v.Nanosecond()) //nolint:gosec // nanoseconds are never negative
	serializeVarint(c, &seconds)
	if c.serializeUvarint(&nanos); nanos >= 1e9 {
		c.Fail("invalid value")
	} else if !c.encoding {
		*v = time.Unix(seconds, int64(nanos)).UTC()
	}
}

// serializeString encodes or decodes a length-prefixed string.
func (c *Codec) serializeString(v *string) {
	if c.encoding {
		c.buf = append(binary.AppendUvarint(c.buf, uint64(len(*v))), *v...)
		return
	}
	var n uint64
	c.serializeUvarint(&n)
	b := c.ReadN(int(min(n, math.MaxInt))) //nolint:gosec // capped at MaxInt
	if c.shared == "" {
		*v = string(b)
		return
	}
	end := len(c.shared) - len(c.buf)
	*v = c.shared[end-len(b) : end]
}

// serializeUvarint encodes or decodes an unsigned varint. The decoder accepts only the shortest
// encoding of a number.
func (c *Codec) serializeUvarint(v *uint64) {
	if c.encoding {
		c.buf = binary.AppendUvarint(c.buf, *v)
		return
	}
	if b := c.buf; len(b) > 0 && b[0] < 0x80 { // fast path: most lengths fit in one byte
		*v, c.buf = uint64(b[0]), b[1:]
		return
	}
	n, size := binary.Uvarint(c.buf)
	if size <= 0 || size > 1 && c.buf[size-1] == 0 {
		c.Fail("invalid number")
		n, size = 0, 0
	}
	*v, c.buf = n, c.buf[size:]
}

// serializeVarint encodes or decodes a signed integer as a zigzag varint.
func serializeVarint[T ~int | ~int64](c *Codec, v *T) {
	n := uint64(*v)<<1 ^ uint64(*v>>63) //nolint:gosec // zigzag encoding, as in binary.AppendVarint
	if c.serializeUvarint(&n); !c.encoding {
		*v = T(n>>1) ^ -T(n&1) //nolint:gosec // zigzag decoding, as in binary.Varint
	}
}

// SerializeCount encodes or decodes the number of items that follow. The decoder rejects a count
// above limit, or one that the remaining input cannot hold at minItemBytes per item.
func (c *Codec) SerializeCount(n *int, limit, minItemBytes int) {
	count := uint64(*n) //nolint:gosec // a length is never negative
	if c.serializeUvarint(&count); c.encoding {
		return
	}
	if count > uint64(limit) || count > uint64(len(c.buf)/minItemBytes) { //nolint:gosec // limits are positive
		c.Fail("too many items: %d", count)
		count = 0
	}
	*n = int(count) //nolint:gosec // count does not exceed limit
}

// serializeLength encodes or decodes the length of a slice or map that may be nil, and returns the
// length and whether the value is non-nil. The decoder rejects a length above the number of
// remaining bytes.
func (c *Codec) serializeLength(n int, present bool) (int, bool) {
	var size uint64
	if present {
		size = uint64(n) + 1 //nolint:gosec // a length is never negative
	}
	if c.serializeUvarint(&size); size == 0 {
		return 0, false
	}
	if !c.encoding && size-1 > uint64(len(c.buf)) {
		c.Fail("invalid value")
		return 0, false
	}
	return int(size - 1), true //nolint:gosec // size is bounded by a slice length
}

// maxPreallocItems limits the capacity that the decoder allocates for a slice or map up front, so
// that a forged length cannot cause a large allocation.
const maxPreallocItems = 64
