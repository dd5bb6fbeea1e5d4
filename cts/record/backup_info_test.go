package record_test

import (
	"bytes"
	"testing"
	"time"

	"sojourn/cts/record"
)

func TestBackupInfoEncoding(t *testing.T) {
	want := record.BackupInfo{Created: time.Unix(1_700_000_000, 123_456_789).UTC(), Release: "v1.2.3"}
	if got := record.DecodeBackupInfo(want.Encode()); got != want {
		t.Errorf("read %+v, want %+v", got, want)
	}
	later := want.Encode()
	later[0]++
	for _, says := range [][]byte{nil, later, append(want.Encode(), 0), want.Encode()[:9]} {
		if got := record.DecodeBackupInfo(says); got != (record.BackupInfo{}) {
			t.Errorf("the invalid encoding %x decodes to %+v, want the zero value", says, got)
		}
	}
}

func FuzzNote(f *testing.F) {
	f.Add(record.BackupInfo{Created: time.Unix(1, 2), Release: "v1"}.Encode())
	f.Fuzz(func(t *testing.T, data []byte) {
		if n := record.DecodeBackupInfo(data); n != (record.BackupInfo{}) && !bytes.Equal(n.Encode(), data) {
			t.Errorf("after decoding and encoding, %x became %x", data, n.Encode())
		}
	})
}
