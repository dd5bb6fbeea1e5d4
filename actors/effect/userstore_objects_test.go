package effect_test

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/effect"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// sam returns an effect that creates the account sam.
func sam(password identity.Secret) node.CreateObject {
	return node.CreateObject{Object: node.Object{
		Name: "sam", Password: password, Attributes: map[string][]string{"mail": {"sam@example.com"}, "city": nil},
	}}
}

func onceOf(n byte) effect.Invocation {
	return effect.Invocation{Journey: journey.ID{n}, Step: 1, Expires: time.Now().Add(time.Minute)}
}

// found runs an effect, and returns the user in its result and whether there is one.
func found(t *testing.T, e *effect.Runner, once effect.Invocation, what any) (identity.Identity, bool) {
	t.Helper()
	result, err := e.Run(t.Context(), once, "/", what)
	if err != nil {
		t.Fatal(err)
	}
	f := result.(node.UserResult)
	return f.Identity, f.OK
}

// A repeated step finds the account that it created, on any member. Another login can neither take over the
// account nor change its password.
func TestAccountCreationIsIdempotent(t *testing.T) {
	g := newLockoutFixture(t, 2)
	first, ok := found(t, g.effects[0], onceOf(1), sam(testPassword))
	if !ok || first.AccountID() == "" || first.Status != identity.Active || first.Attributes["mail"][0] != "sam@example.com" {
		t.Fatalf("creating the account returned %+v, %v", first, ok)
	}
	if _, there := first.Attributes["city"]; there {
		t.Error("an attribute without a value is stored")
	}
	if again, ok := found(t, g.effects[1], onceOf(1), sam(testPassword)); !ok || !reflect.DeepEqual(again, first) {
		t.Errorf("the repeated step returned %+v, %v; want %+v", again, ok, first)
	}
	if _, ok := found(t, g.effects[1], onceOf(2), sam("another password")); ok {
		t.Error("another login created an account that already exists")
	}
	if verdict, _, err := g.members[0].Authenticate(t.Context(), "/", "Sam", testPassword, identity.Guess{}); err != nil || verdict != identity.Match {
		t.Errorf("got verdict %d, %v; want the first password to match", verdict, err)
	}
}

// If two logins create the same username concurrently, only one succeeds.
func TestConcurrentAccountCreationHasOneWinner(t *testing.T) {
	g := newLockoutFixture(t, 2)
	g.store.BeforeWrite = func() {
		g.store.BeforeWrite = nil
		if _, ok := found(t, g.effects[1], onceOf(2), sam("another password")); !ok {
			t.Error("the faster login did not create the account")
		}
	}
	if _, ok := found(t, g.effects[0], onceOf(1), sam(testPassword)); ok {
		t.Error("the slower login replaced the account")
	}
	if verdict, _, err := g.members[0].Authenticate(t.Context(), "/", "sam", "another password", identity.Guess{}); err != nil || verdict != identity.Match {
		t.Errorf("got verdict %d, %v; want the faster login's password to match", verdict, err)
	}
}

func TestCreateObjectRejectsInvalidAccounts(t *testing.T) {
	g := newLockoutFixture(t, 1)
	for name, o := range map[string]node.Object{
		"a name that none can have":     {Name: "sam/carter"},
		"no name":                       {},
		"a password that none can have": {Name: "sam", Password: "a\x00b"},
	} {
		if _, ok := found(t, g.effects[0], onceOf(1), node.CreateObject{Object: o}); ok {
			t.Errorf("%s: the account was created, want a rejection", name)
		}
	}
	g.store.Err = identity.ErrUnavailable
	if _, err := g.effects[0].Run(t.Context(), onceOf(1), "/", sam(testPassword)); !errors.Is(err, identity.ErrUnavailable) {
		t.Errorf("store unavailable: got %v, want ErrUnavailable", err)
	}
}

func TestPatchObject(t *testing.T) {
	g := newLockoutFixture(t, 1)
	demo := node.Lookup{User: "demo"}
	patch := func(user node.Lookup, o node.Object) (identity.Identity, bool) {
		t.Helper()
		return found(t, g.effects[0], onceOf(1), node.PatchObject{User: user, Object: o})
	}
	who, ok := patch(demo, node.Object{
		Password: "new password", Status: identity.Inactive, Attributes: map[string][]string{"mail": {"d@example.com"}, "city": {"Ulm"}},
	})
	if !ok || who.Status != identity.Inactive || !slices.Equal(who.Attributes["mail"], []string{"d@example.com"}) {
		t.Errorf("patched %+v, %v", who, ok)
	}
	if who, ok = patch(node.Lookup{Attribute: "mail", Value: "d@example.com"}, node.Object{
		Status: identity.Active, Attributes: map[string][]string{"city": nil},
	}); !ok || who.Status != identity.Active || who.Attributes["city"] != nil {
		t.Errorf("patched %+v, %v", who, ok)
	}
	if verdict, _, err := g.members[0].Authenticate(t.Context(), "/", "demo", "new password", identity.Guess{}); err != nil || verdict != identity.Match {
		t.Errorf("got verdict %d, %v; want the new password to match", verdict, err)
	}
	g.store.LastUpdate = nil
	if _, ok := patch(demo, node.Object{Name: "Demo", Status: identity.Active, Attributes: map[string][]string{"mail": {"d@example.com"}, "sn": nil}}); !ok || g.store.LastUpdate != nil {
		t.Errorf("patch without changes: got ok=%v and the write %+v, want success without a write", ok, g.store.LastUpdate)
	}
	city := map[string][]string{"city": {"Bonn"}}
	for name, refused := range map[string]node.PatchObject{
		"nobody":         {User: node.Lookup{User: "nobody"}, Object: node.Object{Attributes: city}},
		"another name":   {User: demo, Object: node.Object{Name: "other", Attributes: city}},
		"not a password": {User: demo, Object: node.Object{Password: identity.Secret(strings.Repeat("x", identity.MaxPasswordBytes+1)), Attributes: city}},
	} {
		if _, ok := found(t, g.effects[0], onceOf(1), refused); ok || g.store.LastUpdate != nil {
			t.Errorf("%s: got ok=%v and the write %+v, want a rejection without a write", name, ok, g.store.LastUpdate)
		}
	}
	// The login refers to an earlier account with the same name.
	once, state := onceOf(1), journey.State{Account: &journey.AccountRef{Name: identity.Key("demo"), ID: "gone"}}
	once.Authorize = func(who identity.Identity, changes account.Changes) error {
		return state.AuthorizeChange(nil, journey.Env{}, who, changes)
	}
	_, err := g.effects[0].Run(t.Context(), once, "/", node.PatchObject{User: demo, Object: node.Object{Password: "theirs", Attributes: city}})
	if !journey.IsRefusal(err) || g.store.LastUpdate != nil {
		t.Errorf("re-created account: got %v and the write %+v, want a rejection without a write", err, g.store.LastUpdate)
	}
}

// A step's change to a user is reported once, even if the step is repeated on the same member or on another one.
func TestARepeatedStepChangesAUserOnce(t *testing.T) {
	g := newLockoutFixture(t, 2)
	once := onceOf(1)
	once.User = "sam"
	demo, err := g.members[0].Lookup(t.Context(), "/", "demo")
	if err != nil {
		t.Fatal(err)
	}
	now, counts := time.Now(), map[string]int{}
	device := identity.CompareAndSet{Fingerprint: demo.Fingerprint(now), At: now, Attributes: map[string][]string{"webauthnDeviceProfiles": {"{}"}}}
	for i := range 4 {
		editor := newEditor(g.members[i%2])
		editor.OnChange = func(_ context.Context, c account.Event) {
			if c.Before.Status != c.After.Status || !maps.EqualFunc(c.Before.Attributes, c.After.Attributes, slices.Equal) {
				by, _, _ := realm.ParseUniversalID(c.Actor.Cause.By)
				counts[c.After.Name+" by "+by]++
			}
		}
		e, err := effect.New(effect.Config{Users: g.members[i%2], Editor: *editor, Suffix: "ou=am-config", Meter: &effect.Meters{}, Logger: slog.New(slog.DiscardHandler)})
		if err != nil {
			t.Fatal(err)
		}
		for n, wanted := range []any{
			node.Update{User: "demo", Change: device},
			node.Update{User: "demo", Change: identity.CountFailure{At: now, Policy: lockoutAfter(1)}},
			sam(testPassword),
		} {
			once.Index = uint32(n) //nolint:gosec // the index is small
			if _, err := e.Run(t.Context(), once, "/", wanted); err != nil {
				t.Fatal(err)
			}
		}
	}
	if want := map[string]int{"demo by sam": 1, "demo by ": 1, "sam by sam": 1}; !maps.Equal(counts, want) {
		t.Errorf("reported the changes %v, want %v", counts, want)
	}
}
