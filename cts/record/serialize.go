package record

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"sojourn/cts/session"
	"sojourn/internal/octets"
)

// ErrMalformed says that bytes are no command, entry or record.
var ErrMalformed = errors.New("malformed")

// VersionError says that bytes were written by a later release. Newest is the
// version up to which this one reads them, zero when it knows nothing of the kind.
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

// Remedy is what to do about it.
func (*VersionError) Remedy() string {
	return "run the release that wrote it or a later one (see docs/compatibility.md)"
}

// CheckVersion returns nil for the versions that this release reads: 1 to newest.
func CheckVersion[V ~int | ~byte](what string, version, newest V) error {
	if version < 1 || version > newest {
		return &VersionError{What: what, Version: int(version), Newest: int(newest)}
	}
	return nil
}

func malformed(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrMalformed, fmt.Sprintf(format, args...))
}

// zeroTime times have no nanoseconds since 1970; they are written as this.
const zeroTime = math.MinInt64

func nanos(t time.Time) int64 {
	if t.IsZero() {
		return zeroTime
	}
	return t.UnixNano()
}

func fromNanos(n int64) time.Time {
	if n == zeroTime {
		return time.Time{}
	}
	return time.Unix(0, n).UTC()
}

// form is a value on its way into bytes or out of them, with the values of this package. Its
// Version is that of the command, or the kind of the message, that is passed.
type form struct{ octets.Codec }

func write(b []byte) *form { return &form{Codec: octets.NewEncoder(b, ErrMalformed)} }

func read(data []byte) *form { return &form{Codec: octets.NewDecoder(data, ErrMalformed)} }

// bound refuses to write more than most bytes since start.
func (f *form) bound(what string, start, most int) {
	if n := len(f.Bytes()) - start; n > most {
		f.Abort(TooLarge(what, n, most))
	}
}

func (f *form) time(t *time.Time) {
	n := uint64(nanos(*t)) //nolint:gosec // two's complement, read back the same way
	f.SerializeUint64(&n)
	if !f.IsEncoding() {
		*t = fromNanos(int64(n)) //nolint:gosec // as it was written
	}
}

// duration passes nanoseconds, which are never negative.
func (f *form) duration(d *time.Duration) {
	n := uint64(max(*d, 0)) //nolint:gosec // not negative
	if f.SerializeUint64(&n); n > math.MaxInt64 {
		f.Fail("negative duration")
		n = 0
	}
	if !f.IsEncoding() {
		*d = time.Duration(n) //nolint:gosec // checked
	}
}

// bytes is PassPart for at most so many, which are what is said; they are copied, and nil if there
// are none.
func (f *form) bytes(what string, v *[]byte, most int) {
	if n := len(*v); n > most { // only what is written is there yet
		f.Abort(TooLarge(what, n, most))
		return
	}
	b := *v
	f.SerializePart(&b)
	switch {
	case f.IsEncoding():
	case len(b) > most:
		f.Fail("%s has %d bytes, the maximum is %d", what, len(b), most)
	case len(b) > 0:
		*v = append([]byte(nil), b...)
	}
}

func (f *form) reason(v *session.Reason) {
	f.Serialize((*byte)(v))
	if v.String() == "" {
		f.Fail("unknown reason %d", *v)
	}
}

// list passes at most so many items, each of at least size bytes; nil if there are none.
func list[T any](f *form, all *[]T, most, size int, pass func(*T)) {
	n := len(*all)
	if n > most { // only what is written is there yet
		f.Abort(fmt.Errorf("%d items, the maximum is %d", n, most))
		return
	}
	if f.SerializeCount(&n, most, size); n > 0 {
		octets.SerializeItems(&f.Codec, all, n, func(_ *octets.Codec, v *T) { pass(v) })
	}
}

// stores passes the names of stores, and leaves out those that are too many.
func (f *form) stores(all *[]string) {
	*all = (*all)[:min(len(*all), MaxStores)]
	list(f, all, MaxStores, 1, func(name *string) { f.Serialize(name) })
}

// strings passes a map in the order of its keys: equal maps, equal bytes. It is nil if it is
// empty.
func (f *form) strings(m *map[string]string) {
	n := len(*m)
	f.SerializeCount(&n, math.MaxInt32, 2)
	switch {
	case f.IsEncoding():
		keys := make([]string, 0, n)
		for key := range *m {
			keys = append(keys, key)
		}
		slices.Sort(keys)
		for _, key := range keys {
			value := (*m)[key]
			f.Serialize(&key, &value)
		}
	case n > 0:
		*m = make(map[string]string, n)
		last := ""
		for i := range n {
			var key, value string
			f.Serialize(&key, &value)
			if f.Err() == nil && i > 0 && key <= last {
				f.Fail("keys out of order")
			}
			(*m)[key], last = value, key
		}
	}
}
