package record_test

import (
	"bytes"
	"testing"
	"time"

	"sojourn/cts/record"
)

func TestNote(t *testing.T) {
	want := record.Note{Made: time.Unix(1_700_000_000, 123_456_789).UTC(), Release: "v1.2.3"}
	if got := record.ReadNote(want.Bytes()); got != want {
		t.Errorf("read %+v, want %+v", got, want)
	}
	later := want.Bytes()
	later[0]++
	for _, says := range [][]byte{nil, later, append(want.Bytes(), 0), want.Bytes()[:9]} {
		if got := record.ReadNote(says); got != (record.Note{}) {
			t.Errorf("%x is read as %+v", says, got)
		}
	}
}

func FuzzNote(f *testing.F) {
	f.Add(record.Note{Made: time.Unix(1, 2), Release: "v1"}.Bytes())
	f.Fuzz(func(t *testing.T, data []byte) {
		if n := record.ReadNote(data); n != (record.Note{}) && !bytes.Equal(n.Bytes(), data) {
			t.Errorf("%x is written as %x", data, n.Bytes())
		}
	})
}
