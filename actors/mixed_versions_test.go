package actors

import (
	"bytes"
	"testing"
	"time"

	"sojourn/actors/journey"
	"sojourn/actors/replica"
	"sojourn/cts/token"
	"sojourn/internal/realm"
)

// raiseRecordVersion changes the format version of a login's newest record, as if a later release had written it.
func (m *testMember) raiseRecordVersion(t *testing.T, ref journey.Ref) {
	t.Helper()
	later := func(body []byte) []byte {
		body = bytes.Clone(body)
		body[0] = 9
		return body
	}
	if ref.Store != realm.CTS {
		r := m.replicas.Lookup(ref.Journey).Record
		next := r.Next(r.Epoch)
		next.Body = later(r.Body)
		if said := m.sendAccept(t, ref.Journey, next); !said.OK {
			t.Fatalf("%+v", said)
		}
		return
	}
	now, err := m.tokens.Token(t.Context(), token.Journey, token.ID(ref.Journey), 0)
	if err != nil {
		t.Fatal(err)
	}
	plain, err := m.sealer(t).Open(now)
	if err != nil {
		t.Fatal(err)
	}
	sealed, err := m.sealer(t).Seal(now.Kind, now.ID, later(plain))
	if err != nil {
		t.Fatal(err)
	}
	m.tokens.put(token.Put{Kind: now.Kind, ID: now.ID, Seq: now.Seq, Expires: now.Expires, Body: sealed})
}

// TestWrittenByALaterRelease: a record that this release cannot decode makes the login unavailable, not gone,
// because another member may be able to decode it.
func TestWrittenByALaterRelease(t *testing.T) {
	forEachStoreInBubble(t, func(t *testing.T, in storeCase) {
		m := in.newMember(t, time.Now)
		defer m.Close()
		second, err := m.answer(t, m.start(t, "Steps").Ref, "demo")
		if err != nil {
			t.Fatal(err)
		}
		m.raiseRecordVersion(t, second.Ref)
		for range 2 {
			_, err = m.answer(t, second.Ref, "secret")
			wantUnavailable(t, err)
			time.Sleep(replica.ReplyRetention + 2*time.Second)
		}
		time.Sleep(5 * time.Minute)
		if got := m.Metrics(); got.Waiting+got.Ended+got.Stored != 0 {
			t.Errorf("the record is retained after it expired: %+v", got)
		}
	})
}
