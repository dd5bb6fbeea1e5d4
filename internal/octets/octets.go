// Package octets writes and reads the values of which commands, records and messages are made.
// Each value has one encoding and no other is read: what equals in bytes equals in meaning.
package octets

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"time"
)

// Form is a value on its way into bytes, or out of them. A type has one function that passes
// its fields in their order, and so says for both ways how it is written: what one release
// writes is what the next one reads. While it writes nothing that was passed is changed.
//
// After the first fault nothing more is read, and Err tells the fault. A Form never reads beyond
// its input, and allocates little more than that holds.
type Form struct {
	// Version and Kind are the type's own to set, where its fields depend on them.
	Version, Kind byte

	bytes      []byte // those that were written, or are left to read
	writes     bool
	err, fault error
	// shared, when not empty, is text that ends as bytes does: texts are then parts of it.
	shared string
	depth  int // of the JSON value that is being passed
}

// Blank returns a form that writes behind b. Its faults, those of values that cannot be
// written, wrap fault.
func Blank(b []byte, fault error) Form { return Form{bytes: b, fault: fault, writes: true} }

// Filled returns a form that reads data, whose faults wrap fault.
func Filled(data []byte, fault error) Form { return Form{bytes: data, fault: fault} }

// Writes reports whether the value is on its way into bytes.
func (f *Form) Writes() bool { return f.writes }

// Bytes shows those that were written, or are left to read.
func (f *Form) Bytes() []byte { return f.bytes }

// Err is the first fault, nil while there is none.
func (f *Form) Err() error { return f.err }

// Done reports the first fault, or that bytes are left over.
func (f *Form) Done() error {
	if f.err == nil && len(f.bytes) > 0 {
		f.Fail("%d bytes left over", len(f.bytes))
	}
	return f.err
}

// Fail notes a fault, unless there is one already, and ends the input.
func (f *Form) Fail(format string, args ...any) {
	f.Abort(fmt.Errorf("%w: %s", f.fault, fmt.Sprintf(format, args...)))
}

// Abort is Fail with an error that says all.
func (f *Form) Abort(err error) {
	if f.err == nil {
		f.err = err
	}
	if !f.writes {
		f.bytes = nil
	}
}

// Share makes all texts from here on parts of one string: for values with many texts, which are
// kept or dropped together.
func (f *Form) Share() { f.shared = string(f.bytes) }

// Pass passes values, each given by its address. Numbers take 1 to 10 bytes, truth values and
// bytes one; a text has its length before it, and an instant is exact to the nanosecond. The length
// of a list or map is one more than its size, and zero for nil; maps are sorted. Numbers in a JSON
// value stay int or float64, and what has none of the types below travels as its JSON.
func (f *Form) Pass(all ...any) {
	for _, v := range all {
		switch v := v.(type) {
		case *byte:
			if f.writes {
				f.bytes = append(f.bytes, *v)
			} else if b := f.Take(1); b != nil {
				*v = b[0]
			}
		case *bool:
			f.PassFlags(v)
		case *uint32:
			n := uint64(*v)
			if f.number(&n); n > math.MaxUint32 {
				f.Fail("%d is too large", n)
			} else if !f.writes {
				*v = uint32(n)
			}
		case *uint64:
			f.number(v)
		case *int:
			signed(f, v)
		case *int64:
			signed(f, v)
		case *time.Duration:
			signed(f, v)
		case *float64:
			bits := math.Float64bits(*v)
			if f.PassUint64(&bits); !f.writes {
				*v = math.Float64frombits(bits)
			}
		case *time.Time:
			seconds, nanos := v.Unix(), uint64(v.Nanosecond()) //nolint:gosec // never below zero
			if f.Pass(&seconds, &nanos); nanos >= 1e9 {
				f.Fail("invalid value")
			} else if !f.writes {
				*v = time.Unix(seconds, int64(nanos)).UTC()
			}
		case *string:
			f.text(v)
		case *[]byte: // a copy of what is read
			if n, some := f.size(len(*v), *v != nil); f.writes {
				f.bytes = append(f.bytes, *v...)
			} else if some {
				*v = append(make([]byte, 0, n), f.Take(n)...)
			}
		case *[]int:
			list(f, v)
		case *[]string:
			list(f, v)
		case *[]any:
			list(f, v)
		case *map[string]string:
			table(f, v)
		case *map[string][]string:
			table(f, v)
		case *map[string]any:
			table(f, v)
		case *any:
			f.value(v)
		default:
			panic("octets: no encoding for " + reflect.TypeOf(v).String())
		}
	}
}

// PassBytes passes as many bytes as b has.
func (f *Form) PassBytes(b []byte) {
	if f.writes {
		f.bytes = append(f.bytes, b...)
	} else {
		copy(b, f.Take(len(b)))
	}
}

// PassUint64 passes numbers of eight bytes each, the highest first.
func (f *Form) PassUint64(all ...*uint64) {
	for _, v := range all {
		if f.writes {
			f.bytes = binary.BigEndian.AppendUint64(f.bytes, *v)
		} else if b := f.Take(8); b != nil {
			*v = binary.BigEndian.Uint64(b)
		}
	}
}

// PassFlags passes truth values as the bits of one byte, the first as the lowest.
func (f *Form) PassFlags(all ...*bool) {
	var b byte
	for i, v := range all {
		if *v {
			b |= 1 << i
		}
	}
	if f.Pass(&b); b>>len(all) != 0 {
		f.Fail("unknown flags in %x", b)
	}
	for i, v := range all {
		if !f.writes {
			*v = b&(1<<i) != 0
		}
	}
}

// PassRest passes all that follows. What is read belongs to the input.
func (f *Form) PassRest(v *[]byte) {
	if f.writes {
		f.bytes = append(f.bytes, *v...)
	} else {
		*v, f.bytes = f.bytes, nil
	}
}

// PassPart passes bytes with their length before them. What is read belongs to the input.
func (f *Form) PassPart(v *[]byte) {
	n := uint64(len(*v))
	if f.number(&n); f.writes {
		f.bytes = append(f.bytes, *v...)
	} else {
		*v = f.Take(int(min(n, math.MaxInt))) //nolint:gosec // bounded
	}
}

// Take reads the next n bytes, which belong to the input.
func (f *Form) Take(n int) []byte {
	if n < 0 || n > len(f.bytes) {
		f.Fail("expected %d bytes, but only %d remain", n, len(f.bytes))
		return nil
	}
	b := f.bytes[:n:n]
	f.bytes = f.bytes[n:]
	return b
}

func (f *Form) text(v *string) {
	if f.writes {
		f.bytes = append(binary.AppendUvarint(f.bytes, uint64(len(*v))), *v...)
		return
	}
	var n uint64
	f.number(&n)
	b := f.Take(int(min(n, math.MaxInt))) //nolint:gosec // bounded
	if f.shared == "" {
		*v = string(b)
		return
	}
	end := len(f.shared) - len(f.bytes)
	*v = f.shared[end-len(b) : end]
}

// number passes a number in its shortest form.
func (f *Form) number(v *uint64) {
	if f.writes {
		f.bytes = binary.AppendUvarint(f.bytes, *v)
		return
	}
	if b := f.bytes; len(b) > 0 && b[0] < 0x80 { // as most lengths
		*v, f.bytes = uint64(b[0]), b[1:]
		return
	}
	n, size := binary.Uvarint(f.bytes)
	if size <= 0 || size > 1 && f.bytes[size-1] == 0 {
		f.Fail("invalid number")
		n, size = 0, 0
	}
	*v, f.bytes = n, f.bytes[size:]
}

// signed is number for those that may be negative.
func signed[T ~int | ~int64](f *Form, v *T) {
	n := uint64(*v)<<1 ^ uint64(*v>>63) //nolint:gosec // as binary.AppendVarint has it
	if f.number(&n); !f.writes {
		*v = T(n>>1) ^ -T(n&1) //nolint:gosec // as above
	}
}

// Count passes how many items follow, each of at least size bytes. More than the input can hold,
// or most, are refused.
func (f *Form) Count(n *int, most, size int) {
	count := uint64(*n) //nolint:gosec // a length
	if f.number(&count); f.writes {
		return
	}
	if count > uint64(most) || count > uint64(len(f.bytes)/size) { //nolint:gosec // limits are positive
		f.Fail("too many items: %d", count)
		count = 0
	}
	*n = int(count) //nolint:gosec // at most most
}

// size passes the length of what may be nil. Each of its items takes a byte at least.
func (f *Form) size(n int, some bool) (int, bool) {
	var size uint64
	if some {
		size = uint64(n) + 1 //nolint:gosec // a length
	}
	if f.number(&size); size == 0 {
		return 0, false
	}
	if !f.writes && size-1 > uint64(len(f.bytes)) {
		f.Fail("invalid value")
		return 0, false
	}
	return int(size - 1), true //nolint:gosec // bounded above
}

// room is for how many items a list is made at most before they have been read: one that claims
// many must have them.
const room = 64

// List passes a list of a type's own, as Pass does others.
func List[T any](f *Form, all *[]T, pass func(*Form, *T)) {
	if n, some := f.size(len(*all), *all != nil); some {
		Items(f, all, n, pass)
	}
}

// Items passes n items, whose number was passed before.
func Items[T any](f *Form, all *[]T, n int, pass func(*Form, *T)) {
	if !f.writes {
		*all = make([]T, 0, min(n, room))
	}
	for i := 0; i < n && f.err == nil; i++ {
		if !f.writes {
			*all = append(*all, *new(T))
		}
		pass(f, &(*all)[i])
	}
}

// Optional passes what there may be.
func Optional[T any](f *Form, v **T, pass func(*Form, *T)) {
	some := *v != nil
	if f.Pass(&some); some {
		pass(f, Made(v))
	}
}

// Made is what v points to, which is new when it is read.
func Made[T any](v **T) *T {
	if *v == nil {
		*v = new(T)
	}
	return *v
}

func list[T any](f *Form, all *[]T) {
	n, some := f.size(len(*all), *all != nil)
	if some && !f.writes {
		*all = make([]T, 0, min(n, room))
	}
	for i := 0; i < n && f.err == nil; i++ {
		if !f.writes {
			*all = append(*all, *new(T))
		}
		f.Pass(&(*all)[i])
	}
}

func table[V any](f *Form, all *map[string]V) {
	n, some := f.size(len(*all), *all != nil)
	if !some {
		return
	}
	var value, none V // one place in memory for all
	if f.writes {
		if n == 0 {
			return
		}
		for _, key := range slices.Sorted(maps.Keys(*all)) {
			f.text(&key)
			value = (*all)[key]
			f.Pass(&value)
		}
		return
	}
	*all = make(map[string]V, min(n, room))
	for i := 0; i < n && f.err == nil; i++ {
		var key string
		f.text(&key)
		value = none
		f.Pass(&value)
		(*all)[key] = value
	}
}

// ErrDepth says that a value nests deeper than maxDepth, which no client's does.
var ErrDepth = errors.New("a value is nested too deeply")

const maxDepth = 1000

// What the byte before a JSON value says of it.
const (
	valueNil = iota
	valueFalse
	valueTrue
	valueText
	valueFloat
	valueInt
	valueList
	valueTexts
	valueMap
	valueJSON
)

func (f *Form) value(v *any) {
	if f.depth++; f.depth > maxDepth {
		if f.writes {
			f.Abort(ErrDepth)
		}
		f.Fail("invalid value")
		return
	}
	defer func() { f.depth-- }()
	of := kindOf(*v)
	switch f.Pass(&of); of {
	case valueNil:
	case valueFalse, valueTrue:
		if !f.writes {
			*v = of == valueTrue
		}
	case valueText:
		is, _ := (*v).(string) // not inside: most values are texts, and this one needs no memory
		if f.text(&is); !f.writes {
			*v = is
		}
	case valueFloat:
		inside[float64](f, v)
	case valueInt:
		inside[int](f, v)
	case valueList:
		inside[[]any](f, v)
	case valueTexts:
		inside[[]string](f, v)
	case valueMap:
		inside[map[string]any](f, v)
	case valueJSON:
		f.json(v)
	default:
		f.Fail("invalid value")
	}
}

func kindOf(v any) byte {
	switch v := v.(type) {
	case nil:
		return valueNil
	case bool:
		if v {
			return valueTrue
		}
		return valueFalse
	case string:
		return valueText
	case float64:
		return valueFloat
	case int:
		return valueInt
	case []any:
		return valueList
	case []string:
		return valueTexts
	case map[string]any:
		return valueMap
	}
	return valueJSON
}

// inside passes a value of a known type.
func inside[T any](f *Form, v *any) {
	is, _ := (*v).(T)
	if f.Pass(&is); !f.writes {
		*v = is
	}
}

func (f *Form) json(v *any) {
	var body []byte
	if f.writes {
		var err error
		if body, err = json.Marshal(*v); err != nil {
			f.Abort(err)
			return
		}
	}
	if f.Pass(&body); f.writes {
		return
	}
	var is any
	if json.Unmarshal(body, &is) != nil {
		f.Fail("invalid value")
	}
	*v = is
}
