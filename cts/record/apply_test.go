package record_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/fnv"
	"maps"
	"reflect"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

var start = time.Date(2026, 11, 21, 12, 0, 0, 0, time.UTC)

// table is a simple in-memory store. It panics if a caller is wrong about a key's previous value.
type table struct{ rows map[string]string }

func newTable() *table { return &table{rows: map[string]string{}} }

func (t *table) Get(key []byte) ([]byte, bool) {
	value, ok := t.rows[string(key)]
	return []byte(value), ok
}

func (t *table) Insert(key, value []byte) {
	if old, ok := t.rows[string(key)]; ok {
		panic(fmt.Sprintf("insert %q over %q", key, old))
	}
	t.rows[string(key)] = string(value)
}

func (t *table) Replace(key, old, value []byte) {
	t.Remove(key, old)
	t.Insert(key, value)
}

func (t *table) Remove(key, old []byte) {
	if got, ok := t.rows[string(key)]; !ok || got != string(old) {
		panic(fmt.Sprintf("remove %q with %q, there is %q (%v)", key, old, got, ok))
	}
	delete(t.rows, string(key))
}

func (t *table) RemoveAll() {
	maps.DeleteFunc(t.rows, func(key, _ string) bool { return !record.IsMetadataKey([]byte(key)) })
}

func (t *table) Totals() record.Totals {
	var totals record.Totals
	for key, value := range t.rows {
		if record.IsMetadataKey([]byte(key)) {
			continue
		}
		h := fnv.New64a()
		fmt.Fprintf(h, "%d %s%s", len(key), key, value)
		totals.Count++
		totals.Sum += h.Sum64()
	}
	return totals
}

func apply(t testing.TB, tx record.Tx, index uint64, c record.Command) (record.Result, []record.Effect) {
	t.Helper()
	data, err := record.AppendCommand(nil, c)
	if err != nil {
		t.Fatalf("append %T: %v", c, err)
	}
	decoded, err := record.DecodeCommand(data)
	if err != nil {
		t.Fatalf("decode %T: %v", c, err)
	}
	var effects []record.Effect
	result, err := record.Apply(tx, index, decoded, func(e record.Effect) { effects = append(effects, e) })
	if err != nil {
		t.Fatalf("apply %T: %v", c, err)
	}
	for _, e := range effects {
		if e, ok := e.(record.SessionStored); ok {
			encoded, err := record.ReadSession(e.Encoded)
			encoded.LastAccess = e.Session.LastAccess
			if err != nil || !reflect.DeepEqual(encoded, e.Session) {
				t.Errorf("%T stored %+v, but its encoded form is %+v, %v", c, e.Session, encoded, err)
			}
		}
	}
	return result, effects
}

func sampleSession(n byte) session.Session {
	return session.Session{
		ID: session.ID{n}, Journey: [16]byte{n, 'j'},
		Principal: session.Principal{Realm: "/alpha", Username: fmt.Sprintf("User%d", n%2), UniversalID: "id=user"},
		Policy:    session.Policy{MaxSession: 2 * time.Hour, MaxIdle: 30 * time.Minute, TouchInterval: time.Minute},
		Created:   start, LastAccess: start, AuthLevel: 3, Trees: []string{"Login"},
		Properties: map[string]string{"AMCtxId": "x"},
	}
}

func TestOneLoginCreatesOneSession(t *testing.T) {
	tx := newTable()
	first := sampleSession(1)
	result, effects := apply(t, tx, 10, record.PutSession{Session: first})
	if result.Existed || result.Index != 10 || len(effects) != 1 {
		t.Fatalf("first put = %+v, effects %v", result, effects)
	}
	again := sampleSession(1)
	again.AuthLevel = 99
	result, effects = apply(t, tx, 11, record.PutSession{Session: again})
	if !result.Existed || result.Index != 10 || result.Session.AuthLevel != 3 || len(effects) != 0 {
		t.Errorf("second put = %+v, effects %v; want the session of the first put", result, effects)
	}
	apply(t, tx, 12, record.DeleteSessions{IDs: []session.ID{first.ID}, At: start})
	result, effects = apply(t, tx, 13, record.PutSession{Session: first})
	if !errors.Is(result.Err, record.ErrSessionEnded) || len(effects) != 0 {
		t.Errorf("put after logout = %+v, effects %v; want ErrSessionEnded and no effects", result, effects)
	}
}

func TestPutSessionDeletesReplacedSession(t *testing.T) {
	tx := newTable()
	apply(t, tx, 1, record.PutSession{Session: sampleSession(1)})
	old := session.ID{1}
	_, effects := apply(t, tx, 2, record.PutSession{Session: sampleSession(2), Replaces: &old})
	gone, _ := effects[len(effects)-1].(record.SessionDeleted)
	if len(effects) != 2 || gone.Session.ID != old || gone.Reason != session.Upgraded {
		t.Errorf("effects = %+v, want the new session and the deletion of the replaced one", effects)
	}
	if _, ok := tx.Get(record.SessionKey(old)); ok {
		t.Error("the replaced session is still there")
	}
}

func dueEntries(t *table, at time.Time) (found []record.ExpiryEntry) {
	for key := range t.rows {
		if d, ok := record.ParseExpiryKey([]byte(key)); ok && d.Minute <= record.UnixMinute(at) {
			found = append(found, d)
		}
	}
	return found
}

// A user change is applied only once while its idempotency key is stored. A sweep deletes the key in its expiry
// minute.
func TestIdempotencyKeyAppliesChangeOnce(t *testing.T) {
	tx := newTable()
	name := func(count int) record.ChangeIdentity {
		return record.ChangeIdentity{
			IdempotencyKey: [16]byte{1}, Minute: record.UnixMinute(start) + 5, SavedResult: []byte("kept"),
			Identity: identity.Identity{Realm: realm.Root, Name: "demo", LoginCount: count},
		}
	}
	count := func() int {
		value, _ := tx.Get(record.IdentityKey(realm.Root, "demo"))
		who, err := record.DecodeIdentity(value)
		if err != nil {
			t.Fatal(err)
		}
		return who.LoginCount
	}
	result, effects := apply(t, tx, 1, name(1))
	if result.Existed || len(effects) != 2 || count() != 1 { // a new user changes the record and the search terms
		t.Fatalf("first change = %+v, effects %v, login count %d; want it applied", result, effects, count())
	}
	result, effects = apply(t, tx, 2, name(2))
	if !result.Existed || len(effects) != 0 || count() != 1 {
		t.Errorf("repeated change = %+v, effects %v, login count %d; want no effect", result, effects, count())
	}
	value, _ := tx.Get(record.ChangeKey(record.UnixMinute(start)+5, [16]byte{1}))
	if kept, err := record.DecodeChangeResult(value); err != nil || string(kept) != "kept" {
		t.Errorf("the saved result is %q, %v; want the one from the command", kept, err)
	}
	if found := dueEntries(tx, start.Add(4*time.Minute)); len(found) != 0 {
		t.Errorf("expiry entries are due too early: %v", found)
	}
	after := start.Add(5 * time.Minute)
	apply(t, tx, 3, record.Expire{At: after, Entries: dueEntries(tx, after)})
	if len(tx.rows) != 1 {
		t.Errorf("keys after the sweep: %q, want only the user", tx.rows)
	}
}

// However often a session is touched and swept, it is never deleted while valid, and leaves no keys once it has
// expired.
func TestSweepingLeavesNothing(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		tx := newTable()
		s := sampleSession(1)
		s.Policy.MaxSession = time.Duration(rapid.IntRange(0, 90).Draw(rt, "max")) * time.Minute
		s.Policy.MaxIdle = time.Duration(rapid.IntRange(1, 40).Draw(rt, "idle")) * time.Minute
		apply(t, tx, 1, record.PutSession{Session: s})
		now := start
		for index := uint64(2); index < 12; index++ {
			now = now.Add(time.Duration(rapid.IntRange(1, 20).Draw(rt, "minutes")) * time.Minute)
			_, ok := tx.Get(record.SessionKey(s.ID))
			if ok && rapid.Bool().Draw(rt, "touch") && s.Valid(now) {
				s = s.WithLastAccess(now)
				apply(t, tx, index, record.Touch{Accesses: []record.Access{{ID: s.ID, At: now}}})
			}
			if found := dueEntries(tx, now); len(found) > 0 {
				apply(t, tx, index, record.Expire{At: now, Entries: found})
				if left := dueEntries(tx, now); len(left) > 0 {
					rt.Fatalf("entries %v are still due after a sweep, so the sweeper would never finish", left)
				}
			}
			if _, ok = tx.Get(record.SessionKey(s.ID)); !ok && s.Valid(now) {
				rt.Fatalf("a valid session was deleted at %v: %+v", now, s)
			}
		}
		for range 5 {
			now = now.AddDate(0, 0, 2)
			apply(t, tx, 100, record.Expire{At: now, Entries: dueEntries(tx, now)})
		}
		if len(tx.rows) != 0 {
			rt.Fatalf("keys remain after the session has expired: %q", tx.rows)
		}
	})
}

func genCommand(rt *rapid.T) record.Command {
	id := func() session.ID { return session.ID{rapid.ByteRange(1, 4).Draw(rt, "id")} }
	at := start.Add(time.Duration(rapid.IntRange(0, 180).Draw(rt, "at")) * time.Minute)
	name := rapid.SampledFrom([]string{"demo", "Demo", "amy"})
	switch rapid.IntRange(0, 20).Draw(rt, "op") {
	case 0:
		return record.Noop{}
	case 1:
		return record.SetClusterID{ID: id()}
	case 2, 3:
		c := record.PutSession{Session: sampleSession(rapid.ByteRange(1, 4).Draw(rt, "session"))}
		if rapid.Bool().Draw(rt, "replaces") {
			old := id()
			c.Replaces = &old
		}
		return c
	case 4:
		return record.DeleteSessions{IDs: []session.ID{id(), id()}, At: at}
	case 5:
		return record.Touch{Accesses: []record.Access{{ID: id(), At: at}, {ID: id(), At: at}}}
	case 6:
		kind := rapid.SampledFrom([]record.ExpiryKind{
			record.ExpirySession, record.ExpiryChange, record.ExpiryRevocation, record.ExpiryCutoff, 64 + record.ExpiryKind(token.Journey),
		}).Draw(rt, "kind")
		d := record.ExpiryEntry{Minute: record.UnixMinute(at), Kind: kind, ID: id()}
		return record.Expire{At: at, Entries: []record.ExpiryEntry{d}}
	case 7:
		return record.SetProperties{ID: id(), Properties: map[string]string{"a": name.Draw(rt, "value")}}
	case 8, 9:
		return record.PutIdentity{Identity: identity.Identity{
			Realm: realm.Root, Name: name.Draw(rt, "name"), Hash: "$2b$04$abc",
			Attributes: map[string][]string{"mail": {name.Draw(rt, "mail"), name.Draw(rt, "mail")}, "sn": {"x"}},
		}}
	case 10:
		return record.DeleteIdentity{Realm: realm.Root, Name: name.Draw(rt, "name")}
	case 11:
		return record.PutDocument{Document: realm.Document{
			Kind: realm.KindTree, Realm: "/alpha", ID: name.Draw(rt, "doc"), Rev: "7", Body: json.RawMessage(`{}`),
		}}
	case 12:
		return record.DeleteDocument{Kind: realm.KindTree, Realm: "/alpha", ID: name.Draw(rt, "doc")}
	case 13, 14:
		return record.ChangeIdentity{
			IdempotencyKey: id(), Minute: record.UnixMinute(at), SavedResult: []byte(name.Draw(rt, "kept")),
			Identity: identity.Identity{Realm: realm.Root, Name: name.Draw(rt, "name"), LoginCount: rapid.IntRange(0, 9).Draw(rt, "count")},
		}
	case 15:
		return record.CreateSession{
			Put:       record.PutSession{Session: sampleSession(rapid.ByteRange(1, 4).Draw(rt, "session"))},
			Evictions: []record.Eviction{{ID: id(), Reason: session.Destroyed}},
		}
	case 16, 17:
		return record.PutToken{At: start, Put: token.Put{
			Kind: token.Journey, ID: token.ID(id()), Seq: rapid.Uint64Range(0, 3).Draw(rt, "seq"), Expires: at, Body: []byte(name.Draw(rt, "body")),
		}}
	case 18:
		return record.RevokeSessions{Reason: session.Logout, At: start, Revocations: []session.Revocation{{ID: id(), Until: at}, {ID: id(), Until: at}}}
	case 19:
		cutoff := record.RevokeBefore{Key: session.UserKey(realm.Root, name.Draw(rt, "name")), Before: start, Until: at}
		if rapid.Bool().Draw(rt, "shorten") {
			return record.ShortenCutoff(cutoff)
		}
		cutoff.Before = rapid.SampledFrom([]time.Time{start, at}).Draw(rt, "before")
		return cutoff
	default:
		return record.Wipe{RestoreID: id()}
	}
}

// Every command is idempotent: applying it twice gives the same store as applying it once.
func TestCommandsAreIdempotent(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		once, twice := newTable(), newTable()
		for i, c := range rapid.SliceOfN(rapid.Custom(genCommand), 1, 30).Draw(rt, "commands") {
			index := uint64(i + 1)
			apply(t, once, index, c)
			apply(t, twice, index, c)
			apply(t, twice, index, c)
			if !maps.Equal(once.rows, twice.rows) {
				rt.Fatalf("%+v applied twice:\n%q\nonce:\n%q", c, twice.rows, once.rows)
			}
		}
	})
}

// The indexes contain exactly the keys that the stored records require.
func TestIndexesFollowRecords(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		tx := newTable()
		for i, c := range rapid.SliceOfN(rapid.Custom(genCommand), 1, 40).Draw(rt, "commands") {
			apply(t, tx, uint64(i+1), c)
		}
		want, filed := map[string]bool{}, map[string]int{}
		for key, value := range tx.rows {
			switch key[0] {
			case 's':
				s, _, err := record.DecodeSession([]byte(value))
				if err != nil {
					rt.Fatal(err)
				}
				want[string(append(record.UserSessionsPrefix(s.Principal.Realm, s.Principal.Username), s.ID[:]...))] = true
			case 'n', 'b', 'k':
				filed[key]++
			case 'i':
				i, err := record.DecodeIdentity([]byte(value))
				if err != nil {
					rt.Fatal(err)
				}
				for _, mail := range i.Attributes["mail"] {
					want[string(append(record.AttributePrefix(i.Realm, "MAIL", mail), identity.Key(i.Name)...))] = true
				}
			}
		}
		for key := range tx.rows {
			if d, ok := record.ParseExpiryKey([]byte(key)); ok {
				filed[map[record.ExpiryKind]string{
					record.ExpiryRevocation: "n", record.ExpiryCutoff: "b", 64 + record.ExpiryKind(token.Journey): "k\x01",
				}[d.Kind]+string(d.ID[:])]--
			}
			if (key[0] == 'u' || key[0] == 'a') && !want[key] {
				rt.Errorf("index key %q has no record", key)
			}
			delete(want, key)
		}
		for key := range want {
			rt.Errorf("index key %q is missing", key)
		}
		for key, n := range filed {
			if n != 0 && len(key) > 16 {
				rt.Errorf("%q is in the expiry index %d times, want 1", key, 1-n)
			}
		}
	})
}

// Restoring a backup chunk by chunk reproduces the original store. While any chunk is missing, RestoreDone fails
// with ErrRestoreIncomplete.
func TestRestore(t *testing.T) {
	from := newTable()
	apply(t, from, 1, record.PutSession{Session: sampleSession(1)})
	apply(t, from, 2, record.PutIdentity{Identity: identity.Identity{Realm: realm.Root, Name: "demo"}})
	apply(t, from, 3, record.ChangeIdentity{IdempotencyKey: [16]byte{7}, Minute: 8, SavedResult: []byte("kept"), Identity: identity.Identity{Realm: realm.Root, Name: "amy"}})
	var pairs []record.KeyValue
	for key, value := range from.rows {
		pairs = append(pairs, record.KeyValue{Key: []byte(key), Value: []byte(value)})
		if _, err := record.DecodeKeyValue(pairs[len(pairs)-1]); err != nil {
			t.Error(err)
		}
	}
	restore := [16]byte{9}
	done := record.RestoreDone{RestoreID: restore, Totals: from.Totals()}

	tx := newTable()
	apply(t, tx, 1, record.PutSession{Session: sampleSession(3)})
	apply(t, tx, 2, record.Wipe{RestoreID: restore})
	for i, p := range pairs {
		if result, _ := apply(t, tx, 3, done); !errors.Is(result.Err, record.ErrRestoreIncomplete) {
			t.Fatalf("RestoreDone after %d of %d pairs = %v, want ErrRestoreIncomplete", i, len(pairs), result.Err)
		}
		if result, _ := apply(t, tx, 4, record.RestoreChunk{RestoreID: [16]byte{8}, Pairs: pairs}); result.Err == nil {
			t.Fatal("a chunk of another restore was accepted")
		}
		apply(t, tx, 5, record.RestoreChunk{RestoreID: restore, Pairs: []record.KeyValue{p}})
	}
	result, effects := apply(t, tx, 6, done)
	if result.Err != nil || len(effects) != 1 || !maps.Equal(tx.rows, from.rows) {
		t.Errorf("RestoreDone = %v with effects %v and keys %q, want the original store", result.Err, effects, tx.rows)
	}
	if result, _ = apply(t, tx, 6, done); result.Err != nil {
		t.Errorf("repeated RestoreDone: %v", result.Err)
	}
}

func TestApplyStopsAtARecordOfALaterRelease(t *testing.T) {
	tx := newTable()
	s := sampleSession(1)
	tx.Insert(record.SessionKey(s.ID), []byte{99, 1, 2, 3})
	var version *record.VersionError
	_, err := record.Apply(tx, 1, record.DeleteSessions{IDs: []session.ID{s.ID}}, func(record.Effect) {})
	if !errors.As(err, &version) || version.Version != 99 {
		t.Errorf("Apply = %v, want a VersionError", err)
	}
}

func TestUserKeyPrefixesDoNotOverlap(t *testing.T) {
	keys := map[string]string{}
	for _, r := range []realm.Name{"/", "/a", "/a/b", "/ab"} {
		for _, user := range []string{"", "a", "b", "ab", "b\x00a"} {
			key := string(record.UserSessionsPrefix(r, user))
			for other, name := range keys {
				if bytes.HasPrefix([]byte(key), []byte(other)) || bytes.HasPrefix([]byte(other), []byte(key)) {
					t.Errorf("the key prefix of %s %q overlaps with that of %s", r, user, name)
				}
			}
			keys[key] = fmt.Sprintf("%s %q", r, user)
		}
	}
}

func TestStagedCommandsHaveTheResultOfTheFirst(t *testing.T) {
	tx := newTable()
	sess := sampleSession(1)
	apply(t, tx, 1, record.PutSession{Session: sess})
	deletion, err := record.AppendCommand(nil, record.DeleteSessions{Reason: session.Logout, At: start, IDs: []session.ID{sess.ID}})
	if err != nil {
		t.Fatal(err)
	}
	staged, parts := record.Stage(token.ID{1}, record.AppendEntry(nil, record.Entry{Commands: [][]byte{deletion}}), start.Add(time.Minute))
	if result, _ := apply(t, tx, 2, record.ApplyStaged{Staged: staged}); !errors.Is(result.Err, record.ErrNoToken) {
		t.Errorf("without the parts: got %+v, want ErrNoToken", result)
	}
	apply(t, tx, 3, record.PutToken{Put: parts[0], At: start})
	if result, _ := apply(t, tx, 4, record.ApplyStaged{Staged: staged}); result.Err != nil || !slices.Equal(result.Found, []bool{true}) {
		t.Errorf("got %+v, want that the session was found", result)
	}
}
