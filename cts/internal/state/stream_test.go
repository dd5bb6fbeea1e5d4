package state_test

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"testing"

	"sojourn/cts/internal/disk"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/internal/testenv"
)

func box(t testing.TB, secret byte) *disk.Cipher {
	t.Helper()
	if secret == 0 {
		return nil
	}
	b, err := disk.NewCipher(bytes.Repeat([]byte{secret}, disk.MinSecretLen), "backup")
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func write(t testing.TB, secret byte, n int) (data []byte, pairs []record.KeyValue) {
	t.Helper()
	var b bytes.Buffer
	w, err := state.NewStreamWriter(&b, state.StreamHeader{Index: 7, Term: 2, ConfigIndex: 1, Config: []byte("conf")}, box(t, secret))
	if err != nil {
		t.Fatal(err)
	}
	for i := range n {
		p := record.KeyValue{Key: fmt.Appendf(nil, "s%08d", i), Value: bytes.Repeat([]byte{byte(i)}, i%300)}
		if p.Value == nil {
			p.Value = []byte{}
		}
		if err := w.WritePair(p.Key, p.Value); err != nil {
			t.Fatal(err)
		}
		pairs = append(pairs, p)
	}
	if err := w.Close(record.Totals{Count: uint64(n), Sum: 99}); err != nil {
		t.Fatal(err)
	}
	return b.Bytes(), pairs
}

func read(data []byte, boxes ...*disk.Cipher) (state.StreamHeader, record.Totals, []record.KeyValue, error) {
	var pairs []record.KeyValue
	boxes = slices.DeleteFunc(boxes, func(b *disk.Cipher) bool { return b == nil })
	h, totals, err := state.ReadStream(bytes.NewReader(data), boxes, func(_ state.StreamHeader, p []record.KeyValue) error {
		pairs = append(pairs, p...)
		return nil
	})
	return h, totals, pairs, err
}

func TestStream(t *testing.T) {
	for name, secret := range map[string]byte{"plain": 0, "sealed": 1} {
		for _, n := range []int{0, 1, 5000} {
			t.Run(fmt.Sprintf("%s, %d pairs", name, n), func(t *testing.T) {
				data, want := write(t, secret, n)
				h, totals, got, err := read(data, box(t, secret))
				if err != nil || h.Index != 7 || h.Term != 2 || string(h.Config) != "conf" ||
					totals != (record.Totals{Count: uint64(n), Sum: 99}) || !reflect.DeepEqual(got, want) {
					t.Errorf("the stream was read back incorrectly: header %+v, totals %+v, %d pairs, %v", h, totals, len(got), err)
				}
				if shows := bytes.Contains(data, []byte("s00000000")); n > 0 && shows != (secret == 0) {
					t.Errorf("the stream contains plaintext keys: %v; want plaintext if and only if there is no secret", shows)
				}
			})
		}
	}
}

func TestReadRefuses(t *testing.T) {
	testenv.SkipUnlessSlow(t, "writes many megabytes")
	for name, secret := range map[string]byte{"plain": 0, "sealed": 1} {
		data, _ := write(t, secret, 40)
		t.Run(name+" cut", func(t *testing.T) {
			for n := range data {
				if _, _, _, err := read(data[:n], box(t, secret)); !errors.Is(err, state.ErrFormat) {
					t.Fatalf("reading only %d of %d bytes = %v, want ErrFormat", n, len(data), err)
				}
			}
		})
		t.Run(name+" changed", func(t *testing.T) {
			for i := range data {
				changed := bytes.Clone(data)
				changed[i] ^= 1
				var version *record.VersionError
				if _, _, _, err := read(changed, box(t, secret)); !errors.Is(err, state.ErrFormat) && !errors.As(err, &version) {
					t.Fatalf("with byte %d changed: got %v, want ErrFormat or a VersionError", i, err)
				}
			}
		})
		t.Run(name+" longer", func(t *testing.T) {
			if _, _, _, err := read(append(bytes.Clone(data), 0), box(t, secret)); !errors.Is(err, state.ErrFormat) {
				t.Error(err)
			}
		})
		t.Run(name+" other key", func(t *testing.T) {
			for _, other := range []byte{0, 1, 2} {
				if _, _, _, err := read(data, box(t, other)); other != secret && !errors.Is(err, state.ErrFormat) {
					t.Errorf("reading with the wrong key %d = %v, want ErrFormat", other, err)
				}
			}
		})
	}
}

// During a rotation of the cluster secret, a backup may be encrypted with any of several keys.
func TestReadByOneOfSeveralKeys(t *testing.T) {
	data, want := write(t, 2, 5000)
	if _, _, got, err := read(data, box(t, 1), box(t, 2), box(t, 3)); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("read %d pairs, %v; want all that were written", len(got), err)
	}
	if _, _, _, err := read(data, box(t, 1), box(t, 3)); !errors.Is(err, state.ErrWrongKey) {
		t.Error(err)
	}
}

func FuzzRead(f *testing.F) {
	data, _ := write(f, 0, 3)
	f.Add(data)
	f.Fuzz(func(_ *testing.T, data []byte) { _, _, _, _ = read(data) })
}
