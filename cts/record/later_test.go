package record_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"sojourn/cts/record"
	"sojourn/internal/users/identity"
)

// TestLaterFields: what a later release has stored in an identity outlives every
// change by this one.
func TestLaterFields(t *testing.T) {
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
			t.Errorf("%s is not once in %s", want, value)
		}
	}
}

// TestFieldsInOrder: members of the release before know a new field of an identity as a later
// one, and store it behind all others, by its name. Those of this one store the same bytes.
func TestFieldsInOrder(t *testing.T) {
	before := strings.Fields("realm name attributes hash status admin loginCount failures permits retries")
	var names []string
	for field := range reflect.TypeFor[identity.Identity]().Fields() {
		if name, _, _ := strings.Cut(field.Tag.Get("json"), ","); name != "-" {
			names = append(names, name)
		}
	}
	if now := names[min(len(before), len(names)):]; !slices.Equal(names[:len(names)-len(now)], before) || !slices.IsSorted(now) {
		t.Errorf("an identity is stored as %v, and by the release before with %v first", names, before)
	}
}
