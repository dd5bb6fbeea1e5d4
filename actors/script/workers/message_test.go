package workers

import (
	"bytes"
	"errors"
	"reflect"
	"testing"
)

// FuzzHear checks that any input either is rejected or decodes to a message that round-trips. One seed declares a
// length far larger than its data.
func FuzzHear(f *testing.F) {
	var said bytes.Buffer
	if err := newConn(nil, &said).send(msgJob, "outcome = 1", "", "seed"); err != nil {
		f.Fatal(err)
	}
	f.Add(said.Bytes())
	f.Add([]byte{byte(msgResult), 1, 0xff, 0xff, 0xff, 0x1f, 'a'})
	f.Fuzz(func(t *testing.T, raw []byte) {
		m, err := newConn(bytes.NewReader(raw), nil).receive()
		if err != nil {
			return
		}
		var again bytes.Buffer
		if err := newConn(nil, &again).send(m.kind, m.fields...); err != nil {
			t.Fatal(err)
		}
		if back, err := newConn(&again, nil).receive(); err != nil || !reflect.DeepEqual(back, m) {
			t.Errorf("%+v was decoded as %+v, %v", m, back, err)
		}
	})
}

func TestOversizedMessageIsRejected(t *testing.T) {
	for _, raw := range [][]byte{{byte(msgResult), maxMessageFields + 1}, {byte(msgResult), 1, 0xff, 0xff, 0xff, 0xff, 0x1f}} {
		if _, err := newConn(bytes.NewReader(raw), nil).receive(); !errors.Is(err, errMessageTooLong) {
			t.Errorf("%x: got %v, want errMessageTooLong", raw, err)
		}
	}
}
