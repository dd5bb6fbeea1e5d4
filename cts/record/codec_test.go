package record_test

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"

	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// golden holds the encoding of every command of this release. Logs and backups contain these bytes, so never edit
// them. To change an encoding, add a new version byte.
var golden = map[string]struct {
	command record.Command
	bytes   string
}{
	"noop":        {record.Noop{}, "0101"},
	"raise level": {record.RaiseLevel{Level: 10}, "1401000000000000000a"},
	"apply staged": {
		record.ApplyStaged{Staged: record.Staged{ID: token.ID{1}, Parts: 2}},
		"1901" + "01000000000000000000000000000000" + "0000000000000002",
	},
	"cluster id": {record.SetClusterID{ID: [16]byte{1, 2}}, "020101020000000000000000000000000000"},
	"put session": {
		record.PutSession{Session: session.Session{
			ID: session.ID{1}, Journey: [16]byte{2},
			Principal: session.Principal{Realm: "/a", Username: "demo", UniversalID: "id"},
			Policy:    session.Policy{MaxSession: time.Hour, MaxIdle: time.Minute, TouchInterval: time.Second},
			Created:   start, LastAccess: start, AuthLevel: -1, Trees: []string{"T"}, Admin: true,
			Properties: map[string]string{"k": "v"},
		}, Replaces: &session.ID{3}},
		"030101030000000000000000000000000000000100000000000000000000000000000002000000000000000000000000000000" +
			"18ea0da41e9d800018ea0da41e9d80008080c58bc6d10180e0ba84bf0380a8d6b90701010" +
			"22f610464656d6f02696401015401016b0176",
	},
	"delete sessions": {
		record.DeleteSessions{Reason: session.Logout, IDs: []session.ID{{1}}, At: start},
		"040118ea0da41e9d80000101000000000000000000000000000000",
	},
	"delete sessions for a reason": {
		record.DeleteSessions{Reason: session.Destroyed, IDs: []session.ID{{1}}, At: start},
		"04020318ea0da41e9d80000101000000000000000000000000000000",
	},
	"touch": {
		record.Touch{Accesses: []record.Access{{ID: session.ID{1}, At: start}}},
		"0501010100000000000000000000000000000018ea0da41e9d8000",
	},
	"expire": {
		record.Expire{At: start, Entries: []record.ExpiryEntry{{Minute: 5, Kind: record.ExpiryJourney, ID: [16]byte{6}}}},
		"060118ea0da41e9d80000100000000000000050206000000000000000000000000000000",
	},
	"set properties": {
		record.SetProperties{ID: session.ID{1}, Properties: map[string]string{"b": "2", "a": "1"}},
		"0701010000000000000000000000000000000201610131016201" + "32",
	},
	"put identity": {
		record.PutIdentity{Identity: identity.Identity{Realm: "/a", Name: "demo", Hash: "$h"}},
		"0801" + hex.EncodeToString([]byte(`{"realm":"/a","name":"demo","hash":"$h"}`)),
	},
	"change identity": {
		record.ChangeIdentity{
			IdempotencyKey: [16]byte{1}, Minute: 5, SavedResult: []byte("k"), Identity: identity.Identity{Realm: "/a", Name: "demo"},
		},
		"0f01" + "01000000000000000000000000000000" + "0000000000000005" + "016b" +
			hex.EncodeToString([]byte(`{"realm":"/a","name":"demo"}`)),
	},
	"expire a change": {
		record.Expire{At: start, Entries: []record.ExpiryEntry{{Minute: 5, Kind: record.ExpiryChange, ID: [16]byte{6}}}},
		"060118ea0da41e9d80000100000000000000050306000000000000000000000000000000",
	},
	"put token": {
		record.PutToken{At: start, Put: token.Put{Kind: token.Journey, ID: token.ID{1}, Seq: 2, Expires: start.Add(time.Minute), Body: []byte("b")}},
		"1101" + "18ea0da41e9d8000" + "01" + "01000000000000000000000000000000" + "0000000000000002" + "18ea0db216e4d800" + "0162",
	},
	"deny": {
		record.RevokeSessions{Reason: session.Logout, At: start, Revocations: []session.Revocation{{ID: session.ID{1}, Until: start}}},
		"1201" + "01" + "18ea0da41e9d8000" + "01" + "01000000000000000000000000000000" + "18ea0da41e9d8000",
	},
	"deny user": {
		record.RevokeBefore{Key: session.UserKey("/a", "demo"), Before: start, Until: start},
		"1301" + "022f61" + "0464656d6f" + "18ea0da41e9d8000" + "18ea0da41e9d8000",
	},
	"create session": {
		record.CreateSession{
			Put:       record.PutSession{Session: session.Session{ID: session.ID{1}}, Replaces: &session.ID{3}},
			Evictions: []record.Eviction{{ID: session.ID{4}, Reason: session.Destroyed}},
		},
		"1001" + "01" + "04000000000000000000000000000000" + "03" + "01" + "03000000000000000000000000000000" +
			"01000000000000000000000000000000" + "00000000000000000000000000000000" + "80000000000000008000000000000000" +
			"00000000" + "00" + "000000" + "00" + "00",
	},
	"delete identity": {record.DeleteIdentity{Realm: "/a", Name: "demo"}, "0901022f610464656d6f"},
	"put document": {
		record.PutDocument{Document: realm.Document{
			Kind: realm.KindTree, Realm: "/a", ID: "x", Rev: "7", Body: json.RawMessage(`{}`),
		}},
		"0a010474726565022f6101780137027b7d",
	},
	"delete document": {
		record.DeleteDocument{Kind: realm.KindTree, Realm: "/a", ID: "x"},
		"0b010474726565022f610178",
	},
	"wipe": {record.Wipe{RestoreID: [16]byte{1}}, "0c0101000000000000000000000000000000"},
	"restore chunk": {
		record.RestoreChunk{RestoreID: [16]byte{1}, Pairs: []record.KeyValue{{Key: []byte("k"), Value: []byte("v")}}},
		"0d010100000000000000000000000000000001016b0176",
	},
	"restore done": {
		record.RestoreDone{RestoreID: [16]byte{1}, Totals: record.Totals{Count: 2, Sum: 3}},
		"0e010100000000000000000000000000000000000000000000020000000000000003",
	},
}

func TestGolden(t *testing.T) {
	for name, test := range golden {
		t.Run(name, func(t *testing.T) {
			data, err := record.AppendCommand(nil, test.command)
			if err != nil {
				t.Fatal(err)
			}
			if got := hex.EncodeToString(data); got != test.bytes {
				t.Errorf("bytes = %s\nwant    %s", got, test.bytes)
			}
			got, err := record.DecodeCommand(data)
			if err != nil || !reflect.DeepEqual(got, test.command) {
				t.Errorf("decoded = %+v, %v\nwant      %+v", got, err, test.command)
			}
			for n := range data {
				if got, err := record.DecodeCommand(data[:n]); err == nil && len(data) > 2 {
					t.Errorf("the first %d bytes decode to %+v, want an error", n, got)
				}
			}
		})
	}
}

func TestEntry(t *testing.T) {
	noop, _ := record.AppendCommand(nil, record.Noop{})
	entry := record.Entry{Term: 7, Commands: [][]byte{noop, noop}}
	data := record.AppendEntry(nil, entry)
	if got := hex.EncodeToString(data); got != "01"+"0000000000000007"+"020101"+"020101" {
		t.Errorf("bytes = %s", got)
	}
	if got, err := record.DecodeEntry(data); err != nil || !reflect.DeepEqual(got, entry) {
		t.Errorf("decoded = %+v, %v", got, err)
	}
	var version *record.VersionError
	if _, err := record.DecodeEntry(append([]byte{2}, data[1:]...)); !errors.As(err, &version) {
		t.Errorf("DecodeEntry of version 2 = %v, want a VersionError", err)
	}
	for _, n := range []int{0, 1, 8, len(data) - 1} {
		if _, err := record.DecodeEntry(data[:n]); !errors.Is(err, record.ErrMalformed) {
			t.Errorf("DecodeEntry of the first %d bytes = %v, want ErrMalformed", n, err)
		}
	}
}

func TestDecodeRefuses(t *testing.T) {
	long := strings.Repeat("00", 1)
	tests := map[string]struct {
		bytes   string
		version bool
	}{
		"nothing":                     {"", false},
		"unknown command":             {"ff01", true},
		"later version":               {"0102", true},
		"version of another command":  {"0302", true},
		"later version of a delete":   {"0403", true},
		"no reason":                   {"040200" + "0000000000000000" + "00", false},
		"token of no kind":            {"1101" + "0000000000000000" + "00" + strings.Repeat("00", 32) + "00", false},
		"token of a kind too high":    {"1101" + "0000000000000000" + "80" + strings.Repeat("00", 32) + "00", false},
		"token without an end":        {"1101" + "0000000000000000" + "01" + strings.Repeat("00", 24) + "8000000000000000" + "00", false},
		"logout, at length":           {"040201" + "0000000000000000" + "00", false},
		"unknown reason":              {"040206" + "0000000000000000" + "00", false},
		"bytes left over":             {"010100", false},
		"number written long":         {"0401" + "0000000000000000" + "8100" + long, false},
		"more ids than bytes":         {"0401" + "0000000000000000" + "05", false},
		"truth value 2":               {"030102", false},
		"properties out of order":     {"0701" + strings.Repeat("00", 16) + "02" + "0162" + "00" + "0161" + "00", false},
		"property twice":              {"0701" + strings.Repeat("00", 16) + "02" + "0161" + "00" + "0161" + "00", false},
		"identity that is no JSON":    {"08017b", false},
		"revision that is no number":  {"0a010474726565022f610178017a027b7d", false},
		"restoring the store's own":   {"0d01" + strings.Repeat("00", 16) + "01" + "0121" + "0176", false},
		"restoring an empty key":      {"0d01" + strings.Repeat("00", 16) + "01" + "00" + "0176", false},
		"more kept than is allowed":   {"0f01" + strings.Repeat("00", 24) + "8108" + strings.Repeat("00", 1025) + "7b7d", false},
		"text longer than the record": {"0901" + "ffff03" + "00", false},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			data, err := hex.DecodeString(test.bytes)
			if err != nil {
				t.Fatal(err)
			}
			c, err := record.DecodeCommand(data)
			var version *record.VersionError
			if err == nil || errors.As(err, &version) != test.version || (!test.version && !errors.Is(err, record.ErrMalformed)) {
				t.Errorf("DecodeCommand = %+v, %v; want a VersionError for an unknown command or version, else ErrMalformed", c, err)
			}
		})
	}
}

func TestAppendRefuses(t *testing.T) {
	big := strings.Repeat("x", record.MaxRecordBytes+1)
	for name, c := range map[string]record.Command{
		"session":    record.PutSession{Session: session.Session{Properties: map[string]string{"p": big}}},
		"properties": record.SetProperties{Properties: map[string]string{"p": big}},
		"identity":   record.PutIdentity{Identity: identity.Identity{Name: big}},
		"bad time":   record.PutIdentity{Identity: identity.Identity{Failures: identity.Failures{Since: time.Unix(1<<60, 0)}}},
		"document":   record.PutDocument{Document: realm.Document{Body: make(json.RawMessage, realm.MaxDocumentBytes+1)}},
		"deletes":    record.DeleteSessions{IDs: make([]session.ID, record.MaxDelete+1)},
		"touches":    record.Touch{Accesses: make([]record.Access, record.MaxTouches+1)},
		"dues":       record.Expire{Entries: make([]record.ExpiryEntry, record.MaxExpire+1)},
		"kept":       record.ChangeIdentity{SavedResult: make([]byte, record.MaxChangeResultBytes+1)},
		"token":      record.PutToken{Put: token.Put{Kind: 1, Expires: start, Body: make([]byte, token.MaxBodyBytes+1)}},
		"denials":    record.RevokeSessions{Reason: session.Logout, Revocations: make([]session.Revocation, record.MaxRevocations+1)},
		"reason":     record.DeleteSessions{Reason: session.MaxTimeout + 1},
		"no reason":  record.RevokeSessions{},
		"ends":       record.CreateSession{Evictions: make([]record.Eviction, record.MaxDelete+1)},
		"no kind":    record.PutToken{Put: token.Put{Expires: start}},
		"kind":       record.PutToken{Put: token.Put{Kind: 128, Expires: start}},
		"no end":     record.PutToken{Put: token.Put{Kind: 1}},
		"chunk":      record.RestoreChunk{Pairs: []record.KeyValue{{Key: []byte("k"), Value: make([]byte, record.MaxCommandBytes)}}},
	} {
		t.Run(name, func(t *testing.T) {
			prefix := []byte("kept")
			got, err := record.AppendCommand(prefix, c)
			if err == nil || !bytes.Equal(got, prefix) {
				t.Errorf("AppendCommand = %d bytes, %v; want an error and the unchanged prefix", len(got), err)
			}
		})
	}
}

// The zero time survives, and all times come back in UTC without a monotonic
// reading.
func TestTimeEncoding(t *testing.T) {
	local := time.Now()
	in := record.DeleteSessions{At: local}
	data, _ := record.AppendCommand(nil, in)
	got, err := record.DecodeCommand(data)
	if at := got.(record.DeleteSessions).At; err != nil || !at.Equal(local) || at.Location() != time.UTC {
		t.Errorf("time = %v, %v", got, err)
	}
	data, _ = record.AppendCommand(nil, record.DeleteSessions{})
	if got, _ = record.DecodeCommand(data); !got.(record.DeleteSessions).At.IsZero() {
		t.Errorf("the zero time was decoded as %v", got)
	}
}

// Every command that decodes has exactly one encoding, and can be applied without a panic.
func FuzzDecode(f *testing.F) {
	for _, test := range golden {
		data, err := hex.DecodeString(test.bytes)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(data)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		c, err := record.DecodeCommand(data)
		if err != nil {
			return
		}
		switch c.(type) {
		case record.PutIdentity, record.ChangeIdentity: // JSON has many encodings
		default:
			again, err := record.AppendCommand(nil, c)
			if err != nil || !bytes.Equal(again, data) {
				t.Errorf("%x decodes to %+v, which encodes to %x (%v)", data, c, again, err)
			}
		}
		tx := newTable()
		for index := uint64(1); index < 3; index++ {
			_, _ = record.Apply(tx, index, c, func(record.Effect) {})
		}
	})
}

func FuzzDecodeEntry(f *testing.F) {
	f.Add([]byte{1, 0, 0, 0, 0, 0, 0, 0, 7, 2, 1, 1})
	f.Fuzz(func(t *testing.T, data []byte) {
		entry, err := record.DecodeEntry(data)
		if err == nil && !bytes.Equal(record.AppendEntry(nil, entry), data) {
			t.Errorf("%x decodes to %+v, which encodes to different bytes", data, entry)
		}
	})
}

// Records come from disks and backups, so no input may make a decoder panic.
func FuzzRecords(f *testing.F) {
	f.Add([]byte{1})
	f.Add(append([]byte{1, 0, 0, 0, 0, 0, 0, 0, 9}, record.AppendSession(nil, sampleSession(1))...))
	f.Fuzz(func(_ *testing.T, data []byte) {
		_, _, _ = record.DecodeSession(data)
		_, _ = record.WithAccess(session.Session{}, data)
		_, _ = record.DecodeIdentity(data)
		_, _ = record.DecodeDocument(data)
		_, _ = record.DecodeChangeResult(data)
		_, _ = record.DecodeRevocation(data)
		_, _ = record.DecodeCutoff(data)
		_, _ = record.DecodeToken(token.Journey, token.ID{}, data)
	})
}

func BenchmarkPutSession(b *testing.B) {
	s := sampleSession(1)
	b.ReportAllocs()
	for b.Loop() {
		data, err := record.AppendCommand(nil, record.PutSession{Session: s})
		if err != nil {
			b.Fatal(err)
		}
		if _, err := record.DecodeCommand(data); err != nil {
			b.Fatal(err)
		}
	}
}
