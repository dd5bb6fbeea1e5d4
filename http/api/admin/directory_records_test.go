package admin_test

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"sojourn/http/api/apitest"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

func newDirectoryRecord(in realm.Name, name, device string, marker identity.Revocation) identity.Identity {
	attributes := map[string][]string{identity.RecordUsername: {name}, identity.AttributeRevocation: marker.Values()}
	if device != "" {
		attributes["oathDeviceProfiles"] = []string{device}
	}
	return identity.Identity{Realm: identity.DirectoryRecords(in), Name: "id-" + name, Attributes: attributes}
}

func (f *restoreFixture) storeRecords(records ...identity.Identity) {
	for _, record := range records {
		if _, err := f.Users.PutIdentity(f.T.Context(), record, false); err != nil {
			f.T.Fatal(err)
		}
	}
}

func (f *restoreFixture) requireRecords(when string, want ...identity.Identity) {
	f.T.Helper()
	for _, record := range want {
		if got := f.Users.All[record.Realm][record.Name]; !reflect.DeepEqual(got, record) {
			f.T.Fatalf("%s: got %+v, want %+v", when, got, record)
		}
	}
}

func TestRestoreDirectoryRecords(t *testing.T) {
	s := newRestoreFixture(t)
	then := identity.Revocation{}.Next(apitest.Noon, identity.Digest{}, false)
	now := then.Next(apitest.Noon.Add(time.Hour), identity.Digest{}, false)
	deleted := newDirectoryRecord("/alpha/eu", "bob", "old", then)
	s.backup.Users = append(s.backup.Users, newDirectoryRecord("/beta", "eve", "old", then), newDirectoryRecord("/alpha", "ann", "old", then), deleted)
	changed, added, otherRealm := newDirectoryRecord("/alpha", "ann", "new", now), newDirectoryRecord("/alpha", "cat", "new", now), newDirectoryRecord("/beta", "eve", "new", now)
	s.storeRecords(changed, added, otherRealm, newDirectoryRecord("/alpha/new", "dan", "new", now))
	restored := newDirectoryRecord("/alpha", "ann", "old", now)

	for _, step := range []struct {
		query, count string
		want         []identity.Identity
	}{
		{"realm=/alpha", `"users":{"back":11,"changed":25,`, []identity.Identity{changed, added}},
		{"realm=/alpha&user=Ann&yes=true", `"users":{"back":0,"changed":1,`, []identity.Identity{restored, added}},
		{"realm=/alpha&yes=true", `"changed":24,`, []identity.Identity{restored, deleted, newDirectoryRecord("/alpha", "cat", "", now), otherRealm}},
		{"realm=/alpha", `"users":{"back":0,"changed":0,`, nil},
	} {
		if status, body := s.restore(step.query); status != 200 || !strings.Contains(body, step.count) {
			t.Fatalf("%s: %d %s", step.query, status, body)
		}
		s.requireRecords(step.query, step.want...)
	}
	if left := s.Users.All[identity.DirectoryRecords("/alpha/new")]; len(left) > 0 {
		t.Errorf("the records of a deleted realm remain: %v", left)
	}
}
