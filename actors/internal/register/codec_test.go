package register

import (
	"bytes"
	"encoding/hex"
	"errors"
	"reflect"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"sojourn/cluster/placement"
	"sojourn/internal/codec"
)

const (
	alpha = placement.MemberID("000102030405060708090a0b0c0d0e0f")
	beta  = placement.MemberID("f0f1f2f3f4f5f6f7f8f9fafbfcfdfeff")
)

// TestGolden pins the record format, which other releases depend on.
func TestGolden(t *testing.T) {
	for name, c := range map[string]struct {
		record *Record
		hex    string
	}{
		"a step of three replicas, amid a change": {
			&Record{
				Epoch: Epoch{300, alpha}, Seq: 7, Replicas: ReplicaSet{alpha, beta, "c"}, PrevReplicas: ReplicaSet{beta},
				Expires: 1_700_000_000, Body: []byte("step"),
			},
			"01" + // version
				"ac02" + "01" + string(alpha) + // epoch
				"07" + // seq
				"03" + "01" + string(alpha) + "01" + string(beta) + "03" + "63" + // replicas
				"01" + "01" + string(beta) + // previous replicas
				"80c49fd50c" + // expires
				"05" + "73746570", // body
		},
		"a stub": {
			&Record{Epoch: Epoch{1, beta}, Seq: 1, Replicas: ReplicaSet{beta}},
			"01" + "01" + "01" + string(beta) + "01" + "01" + "01" + string(beta) + "00" + "00" + "00",
		},
		"nothing in it": {&Record{Body: []byte{}}, "01" + "00" + "00" + "00" + "00" + "00" + "00" + "01"},
	} {
		t.Run(name, func(t *testing.T) {
			raw := c.record.Encode()
			if got := hex.EncodeToString(raw); got != c.hex {
				t.Errorf("\n got %s\nwant %s", got, c.hex)
			}
			back, err := DecodeRecord(raw, DecodeMemberID)
			if err != nil || !reflect.DeepEqual(back, c.record) {
				t.Errorf("%+v, %v", back, err)
			}
			for n := range raw {
				if _, err := DecodeRecord(raw[:n], DecodeMemberID); !errors.Is(err, ErrMalformed) {
					t.Errorf("the first %d bytes: %v", n, err)
				}
			}
		})
	}
}

func TestMalformedEncodingsAreRejected(t *testing.T) {
	epoch := func(raw string) func() error {
		return func() error { return read(raw, func(f *codec.Codec) { new(Epoch).Serialize(f, nil) }) }
	}
	set := func(raw string) func() error {
		return func() error { return read(raw, passed(new(ReplicaSet))) }
	}
	record := func(raw string) func() error {
		return func() error { _, err := DecodeRecord([]byte(raw), DecodeMemberID); return err }
	}
	many := make(ReplicaSet, MaxSetSize+1)
	for i := range many {
		many[i] = placement.MemberID(strings.Repeat("m", i+1))
	}
	for name, parse := range map[string]func() error{
		"no bytes":                        record(""),
		"another version":                 record("\x02\x00\x00\x00\x00\x00\x01"),
		"a body longer than what comes":   record("\x01\x00\x00\x00\x00\x00\x00\x03x"),
		"a body of all memory":            record("\x01\x00\x00\x00\x00\x00\x00\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01x"),
		"a counter without room for more": epoch("\x80\x80\x80\x80\x80\x80\x80\x80\x80\x01\x00"),
		"a number in too many bytes":      epoch("\x81\x00\x00"),
		"a number that never ends":        epoch("\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff"),
		"a short member":                  epoch("\x01\x01abc"),
		"a member by another name":        epoch("\x01\x22" + string(alpha)),
		"a member of no bytes":            epoch("\x01\x02"),
		"a member twice":                  set("\x02\x03a\x03a"),
		"an empty member in a set":        set("\x01\x00"),
		"more members than there can be":  set(encodeToString(passed(&many))),
		"more members than bytes":         set("\x1f\x03a"),
	} {
		t.Run(name, func(t *testing.T) {
			if err := parse(); !errors.Is(err, ErrMalformed) {
				t.Errorf("got %v", err)
			}
		})
	}
	var back ReplicaSet
	many = many[:MaxSetSize]
	if err := read(encodeToString(passed(&many)), passed(&back)); err != nil || len(back) != MaxSetSize {
		t.Errorf("a set of the maximum size was decoded with %d members, %v", len(back), err)
	}
}

func passed(s *ReplicaSet) func(*codec.Codec) { return func(f *codec.Codec) { s.Serialize(f, nil) } }

func encodeToString(pass func(*codec.Codec)) string {
	f := codec.NewEncoder(nil, ErrMalformed)
	pass(&f)
	raw := f.Bytes()
	return string(raw)
}

func read(raw string, pass func(*codec.Codec)) error {
	f := codec.NewDecoder([]byte(raw), ErrMalformed)
	pass(&f)
	return f.Err()
}

func drawMember(t *rapid.T) placement.MemberID {
	if rapid.Bool().Draw(t, "usual") {
		return placement.MemberID(rapid.StringMatching("[0-9a-f]{32}").Draw(t, "member"))
	}
	return placement.MemberID(rapid.StringMatching("[0-9A-Fa-f]{1,40}|.{1,9}").Draw(t, "member"))
}

func drawSet(t *rapid.T, most int) ReplicaSet {
	s := rapid.SliceOfNDistinct(rapid.Custom(drawMember), 0, most, rapid.ID).Draw(t, "set")
	if len(s) == 0 {
		return nil
	}
	return s
}

func TestEveryRecordRoundTrips(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := &Record{
			Epoch:    Epoch{Counter: rapid.Uint64Max(maxCounter).Draw(t, "counter")},
			Seq:      rapid.Uint64().Draw(t, "seq"),
			Replicas: drawSet(t, 5), PrevReplicas: drawSet(t, 5),
			Expires: rapid.Int64().Draw(t, "expires"),
		}
		if rapid.Bool().Draw(t, "written") {
			r.Epoch.Member = drawMember(t)
		}
		if rapid.Bool().Draw(t, "full") {
			r.Body = rapid.SliceOf(rapid.Byte()).Draw(t, "body")
			r.Body = append([]byte{}, r.Body...)
		}
		raw := r.Encode()
		back, err := DecodeRecord(raw, DecodeMemberID)
		if err != nil || !reflect.DeepEqual(back, r) {
			t.Fatalf("%v, %v; want %v", back, err, r)
		}
	})
}

// TestReadWithoutCopies: a decoded body aliases the input, and records share interned member IDs.
func TestReadWithoutCopies(t *testing.T) {
	r := &Record{Epoch: Epoch{3, alpha}, Seq: 7, Replicas: ReplicaSet{alpha, beta, "c"}, PrevReplicas: ReplicaSet{"c"}, Body: []byte("step")}
	raw := r.Encode()
	known := map[string]placement.MemberID{}
	var asked int
	names := func(encoded []byte) placement.MemberID {
		if id, ok := known[string(encoded)]; ok {
			return id
		}
		asked++
		id := DecodeMemberID(encoded)
		known[string(encoded)] = id
		return id
	}
	for range 3 {
		got, err := DecodeRecord(raw, names)
		if err != nil || !reflect.DeepEqual(got, r) {
			t.Fatalf("%v, %v", got, err)
		}
		if &got.Body[0] != &raw[len(raw)-len(r.Body)] {
			t.Error("the body was copied")
		}
	}
	if asked != 3 {
		t.Errorf("%d IDs were allocated for three members, want 3", asked)
	}
	if _, err := DecodeRecord(append(raw, 0), names); !errors.Is(err, ErrMalformed) {
		t.Errorf("with a trailing byte: got %v, want ErrMalformed", err)
	}
	for name, encoded := range map[string]string{"nothing": "", "no member": "\x00", "cut": "\x01abc", "too long": "\x03abc"} {
		if id := DecodeMemberID([]byte(encoded)); id != "" {
			t.Errorf("%s is read as %q", name, id)
		}
	}
}

// FuzzReadRecord: decoding never panics, and each record has only one encoding.
func FuzzReadRecord(f *testing.F) {
	f.Add((&Record{Epoch: Epoch{300, alpha}, Seq: 7, Replicas: ReplicaSet{alpha, beta, "c"}, PrevReplicas: ReplicaSet{beta}, Expires: -5, Body: []byte("step")}).Encode())
	f.Add((&Record{Epoch: Epoch{1, beta}, Seq: 1, Replicas: ReplicaSet{beta}}).Encode())
	f.Fuzz(func(t *testing.T, raw []byte) {
		r, err := DecodeRecord(raw, DecodeMemberID)
		if err != nil {
			return
		}
		if again := r.Encode(); !bytes.Equal(again, raw) {
			t.Errorf("%x was decoded as %v, which encodes as %x", raw, r, again)
		}
		for _, set := range []ReplicaSet{r.Replicas, r.PrevReplicas} {
			for i, m := range set {
				if m == "" || set[:i].Has(m) {
					t.Errorf("member %q is empty or duplicated in %q", m, set)
				}
			}
		}
	})
}
