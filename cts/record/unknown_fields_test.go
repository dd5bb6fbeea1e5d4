package record_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"sojourn/cts/record"
	"sojourn/internal/users/identity"
)

// Fields that a later release has stored in a user survive every change by this release.
func TestUnknownUserFieldsArePreserved(t *testing.T) {
	const later = `"devices":[{"id":1}],"zone":"x<y"`
	key := record.IdentityKey("/", "demo")
	tx := newTable()
	tx.Insert(key, []byte("\x01"+`{"realm":"/","name":"demo","hash":"$h",`+later+`}`))
	for _, change := range []identity.Change{
		identity.CountLogin{}, identity.SetPassword{Hash: "$new"}, identity.SetAttributes{Attributes: map[string][]string{"mail": {"a"}}},
	} {
		value, _ := tx.Get(key)
		now, err := record.DecodeIdentity(value)
		if err != nil || now.Name != "demo" {
			t.Fatalf("read: %+v, %v", now, err)
		}
		apply(t, tx, 1, record.PutIdentity{Identity: identity.Apply(now, change)})
	}
	value, _ := tx.Get(key)
	for _, want := range []string{`"devices":[{"id":1}]`, `"zone":"x`, `"hash":"$new"`, `"loginCount":1`, `"mail":["a"]`} {
		if strings.Count(string(value), want) != 1 {
			t.Errorf("want %s exactly once in %s", want, value)
		}
	}
}

// An earlier release treats new fields of a user as unknown, and stores them after all others, sorted by name. This
// release must store the same bytes, so new fields must be declared in that order.
func TestNewUserFieldsAreDeclaredInSortedOrder(t *testing.T) {
	before := strings.Fields("realm name attributes hash status admin loginCount failures permits retries")
	var names []string
	for field := range reflect.TypeFor[identity.Identity]().Fields() {
		if name, _, _ := strings.Cut(field.Tag.Get("json"), ","); name != "-" {
			names = append(names, name)
		}
	}
	if now := names[min(len(before), len(names)):]; !slices.Equal(names[:len(names)-len(now)], before) || !slices.IsSorted(now) {
		t.Errorf("the stored fields of a user are %v, want %v followed by the others in sorted order", names, before)
	}
}
