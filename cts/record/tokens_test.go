package record_test

import (
	"bytes"
	"errors"
	"testing"
	"time"

	"pgregory.net/rapid"

	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/cts/token"
)

// kept is a token in the reference model.
type kept struct {
	seq, index uint64
	expires    time.Time
	body       []byte
}

// putSlowly is the reference model of PutToken, written from its documentation.
func putSlowly(all map[token.ID]kept, index uint64, c record.PutToken) (now kept, won, none bool) {
	was, there := all[c.Put.ID]
	if there && !was.expires.After(c.At) {
		was, there = kept{}, false
	}
	repeated := there && was.seq == c.Put.Seq+1 && bytes.Equal(was.body, c.Put.Body) && was.expires.Equal(c.Put.Expires)
	switch {
	case repeated:
		return was, true, false
	case !there && c.Put.Seq > 0:
		return kept{}, false, true
	case was.seq != c.Put.Seq:
		return was, false, false
	}
	now = kept{c.Put.Seq + 1, index, c.Put.Expires, c.Put.Body}
	all[c.Put.ID] = now
	return now, true, false
}

// Tokens behave like the reference model whenever the sweeper runs, and leave no keys once all have expired.
func TestTokensAgainstAMap(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		tx, all, now := newTable(), map[token.ID]kept{}, start
		for index := uint64(1); index < 40; index++ {
			now = now.Add(time.Duration(rapid.IntRange(0, 100).Draw(rt, "seconds")) * time.Second)
			if rapid.IntRange(0, 3).Draw(rt, "sweep") == 0 {
				apply(t, tx, index, record.Expire{At: now, Entries: dueEntries(tx, now)})
				if left := dueEntries(tx, now); len(left) > 0 {
					rt.Fatalf("entries %v are still due after a sweep, so the sweeper would never finish", left)
				}
				continue
			}
			c := record.PutToken{At: now, Put: token.Put{
				Kind: token.Journey, ID: token.ID{rapid.ByteRange(1, 2).Draw(rt, "id")},
				Seq:     rapid.Uint64Range(0, 3).Draw(rt, "seq"),
				Expires: now.Add(time.Duration(rapid.IntRange(-1, 6).Draw(rt, "minutes")) * time.Minute),
				Body:    rapid.SliceOfN(rapid.Byte(), 1, 2).Draw(rt, "body"),
			}}
			for range rapid.IntRange(1, 2).Draw(rt, "times") {
				want, won, none := putSlowly(all, index, c)
				got, _ := apply(t, tx, index, c)
				if none != errors.Is(got.Err, record.ErrNoToken) || none != (got.Token == nil) || won != got.Swapped {
					rt.Fatalf("%+v = %+v, want %+v, won %v, none %v", c, got, want, won, none)
				}
				if none {
					continue
				}
				if got.Token.Seq != want.seq || got.Token.Index != want.index || !bytes.Equal(got.Token.Body, want.body) || !got.Token.Expires.Equal(want.expires) {
					rt.Fatalf("%+v = %+v, want %+v", c, got.Token, want)
				}
			}
		}
		for range 3 {
			now = now.Add(time.Hour)
			apply(t, tx, 100, record.Expire{At: now, Entries: dueEntries(tx, now)})
		}
		if len(tx.rows) != 0 {
			rt.Fatalf("keys remain after all tokens have expired: %q", tx.rows)
		}
	})
}

// A token has one entry in the expiry index however often it is written, and is never deleted before it expires.
func TestTokenHasOneExpiryIndexEntry(t *testing.T) {
	tx := newTable()
	p := token.Put{Kind: token.Suspended, ID: token.ID{1}, Expires: start.Add(time.Minute)}
	for index := range uint64(5) {
		p.Seq, p.Expires = index, p.Expires.Add(time.Minute)
		apply(t, tx, index+1, record.PutToken{At: start, Put: p})
		if len(tx.rows) != 2 {
			t.Fatalf("keys after %d writes: %q, want the token and one expiry entry", index+1, tx.rows)
		}
	}
	almost := p.Expires.Add(-1)
	for range 2 { // the expiry entry is due early, and is rescheduled
		apply(t, tx, 10, record.Expire{At: almost, Entries: dueEntries(tx, almost)})
	}
	if _, ok := tx.Get(record.TokenKey(p.Kind, p.ID)); !ok {
		t.Fatal("the token was deleted before it expired")
	}
	p.Seq, p.Expires = 5, start.Add(time.Second) // a token is ended by giving it an early expiry
	apply(t, tx, 11, record.PutToken{At: start, Put: p})
	soon := start.Add(time.Minute)
	apply(t, tx, 12, record.Expire{At: soon, Entries: dueEntries(tx, soon)})
	if len(tx.rows) != 0 {
		t.Errorf("keys remain after the token has expired: %q", tx.rows)
	}
}

// A revocation is stored once however often it is repeated. It is retained until shortly after its expiry, and then
// leaves no keys.
func TestRevocationsExpire(t *testing.T) {
	tx := newTable()
	one := session.Revocation{ID: session.ID{1}, Until: start.Add(5 * time.Minute)}
	count := func(c record.Command, want ...record.Effect) {
		t.Helper()
		_, effects := apply(t, tx, 1, c)
		if len(effects) != len(want) {
			t.Fatalf("effects = %+v, want %+v", effects, want)
		}
		for i := range want {
			if effects[i] != want[i] {
				t.Errorf("effect = %+v, want %+v", effects[i], want[i])
			}
		}
	}
	deny := func(d session.Revocation) record.RevokeSessions {
		return record.RevokeSessions{Reason: session.Logout, At: start, Revocations: []session.Revocation{d}}
	}
	minute := record.UnixMinute(start)
	denied := record.SessionRevoked{ID: one.ID, Minute: minute + 7, Reason: session.Logout, At: start, Index: 1}
	count(deny(one), denied)
	count(deny(one))
	later := one
	later.Until = start.Add(6 * time.Minute)
	denied.Minute, denied.Extended = minute+8, true
	count(deny(later), denied)
	count(deny(one))

	user := record.HashRevocationKey(session.UserKey("/a", "demo"))
	whole := record.RevokeBefore{Key: session.UserKey("/a", "Demo"), Before: start, Until: start.Add(time.Minute)}
	count(whole, record.CutoffStored{ID: user, Before: start})
	whole.Before, whole.Until = start.Add(-time.Hour), start.Add(2*time.Minute)
	count(whole, record.CutoffStored{ID: user, Before: start, Replaced: true}) // the later cutoff includes the earlier one
	if len(tx.rows) != 4 {
		t.Errorf("keys = %q, want two records and their expiry entries", tx.rows)
	}
	sweep := func(at time.Time) record.Expire { return record.Expire{At: at, Entries: dueEntries(tx, at)} }
	count(sweep(start.Add(4*time.Minute - 1)))
	count(sweep(start.Add(4*time.Minute)), record.CutoffExpired{ID: user})
	count(sweep(start.Add(8*time.Minute - 1)))
	count(sweep(start.Add(8*time.Minute)), record.RevocationExpired{ID: one.ID})
	if len(tx.rows) != 0 {
		t.Errorf("keys remain after all revocations have expired: %q", tx.rows)
	}
}

// CreateSession ends the sessions that it lists, each for the given reason, unless the new session already exists.
func TestCreateSessionEndsOthersOnce(t *testing.T) {
	tx := newTable()
	for n := byte(1); n <= 3; n++ {
		apply(t, tx, uint64(n), record.PutSession{Session: sampleSession(n)})
	}
	c := record.CreateSession{
		Put:       record.PutSession{Session: sampleSession(4), Replaces: &session.ID{1}},
		Evictions: []record.Eviction{{ID: session.ID{2}, Reason: session.Destroyed}, {ID: session.ID{9}, Reason: session.Destroyed}, {ID: session.ID{4}, Reason: session.Destroyed}},
	}
	result, effects := apply(t, tx, 4, c)
	if result.Existed || len(result.Found) != 3 || !result.Found[0] || result.Found[1] || result.Found[2] {
		t.Errorf("result = %+v, want only the first eviction to be found", result)
	}
	var reasons []session.EndReason
	for _, e := range effects {
		if gone, ok := e.(record.SessionDeleted); ok {
			reasons = append(reasons, gone.Reason)
		}
	}
	if len(reasons) != 2 || reasons[0] != session.Upgraded || reasons[1] != session.Destroyed {
		t.Errorf("the end reasons are %v, want Upgraded and Destroyed", reasons)
	}
	c.Evictions[0].ID = session.ID{3}
	if result, effects = apply(t, tx, 5, c); !result.Existed || result.Found != nil || len(effects) != 0 {
		t.Errorf("repeated CreateSession = %+v, %+v; want the existing session and no effects", result, effects)
	}
	if _, ok := tx.Get(record.SessionKey(session.ID{3})); !ok {
		t.Error("the repeated CreateSession evicted another session")
	}
}
