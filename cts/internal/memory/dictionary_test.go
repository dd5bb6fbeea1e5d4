package memory

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/internal/testenv"
)

// Every compressed record decompresses correctly, even after the dictionary has grown.
func TestCompressionRoundTrip(t *testing.T) {
	parts := []string{"", "/alpha", "id=", ",ou=user,o=alpha,ou=services,ou=am-config", "DataStoreDecisionNode|", "\x00\x01\x02", "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"}
	rapid.Check(t, func(rt *rapid.T) {
		p := newCompressor()
		var records, packed [][]byte
		for range rapid.IntRange(1, 30).Draw(rt, "records") {
			var record []byte
			for range rapid.IntRange(0, 8).Draw(rt, "parts") {
				record = append(record, rapid.SampledFrom(parts).Draw(rt, "part")...)
				record = append(record, rapid.SliceOfN(rapid.Byte(), 0, 12).Draw(rt, "own")...)
			}
			records, packed = append(records, record), append(packed, p.compress(nil, record))
		}
		for i, record := range records {
			if got := p.decompress([]byte("before"), packed[i]); string(got) != "before"+string(record) {
				rt.Fatalf("record %d decompresses to %q, want %q", i, got, record)
			}
		}
	})
}

func FuzzPack(f *testing.F) {
	f.Add([]byte("id=demo,ou=user,o=alpha"), []byte("id=other,ou=user,o=alpha"), []byte("id=third,ou=user,o=alpha"))
	f.Fuzz(func(t *testing.T, one, other, record []byte) {
		d := newDictionary(nil).learn(one, other)
		packed, _ := d.compress(nil, record)
		if got := d.decompress(nil, packed); !bytes.Equal(got, record) {
			t.Errorf("after compression and decompression, %q became %q", record, got)
		}
	})
}

// The dictionary stays within its size limit for any input.
func TestDictionaryStaysSmall(t *testing.T) {
	p := newCompressor()
	for i := range 100_000 {
		text := fmt.Sprintf("%x", i*i*i)
		p.compress(nil, bytes.Repeat([]byte(text), 3))
	}
	if n := len(p.dictionary.Load().data); n > maxDictionaryBytes {
		t.Errorf("the dictionary has %d bytes, want at most %d", n, maxDictionaryBytes)
	}
}

// In a full cache, a session uses at most BytesPerSession, including its index entry.
func TestBytesPerSession(t *testing.T) {
	testenv.SkipUnlessSlow(t, "tries many cases")
	const sessions = 20_000
	now := time.Date(2026, 11, 22, 12, 0, 0, 0, time.UTC)
	m := NewSessionCache(sessions, func(session.ID, time.Time) {})
	for n := range uint64(2 * sessions) {
		s := session.New(session.Policy{MaxSession: 2 * time.Hour, MaxIdle: 30 * time.Minute},
			session.Principal{Realm: "/alpha", Username: fmt.Sprintf("user%d", n), UniversalID: fmt.Sprintf("id=user%d,ou=user,o=alpha,ou=services,ou=am-config", n)},
			now.Add(time.Duration(n)*time.Millisecond)) //nolint:gosec // small
		s.ID, s.Journey, s.Trees = random(4*n), random(4*n+2), []string{"Login"}
		s.Properties = map[string]string{
			session.PropertyContextID: fmt.Sprintf("%x-%d", random(4*n+1), 3), session.PropertyNodeType: "DataStoreDecisionNode|",
		}
		m.Put(s, record.AppendSession(nil, s))
	}
	each := int(m.Bytes()) / m.Len()
	t.Logf("%d sessions, %d bytes each", m.Len(), each)
	if each > BytesPerSession {
		t.Errorf("%d bytes per session, want at most %d", each, BytesPerSession)
	}
}

// random returns a pseudorandom, incompressible ID for n.
func random(n uint64) (id session.ID) {
	for i := range id {
		n = (n ^ n>>31) * 0xD1342543DE82EF95
		n += 0x9E3779B97F4A7C15
		id[i] = byte(n >> 56)
	}
	return id
}
