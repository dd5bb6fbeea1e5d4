package effect

import (
	"context"
	"log/slog"
	"testing"

	"sojourn/actors/node"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// changed has a user whom somebody else has just changed.
type changed struct {
	identity.Repository
	who identity.Identity
}

func (c changed) Lookup(context.Context, realm.Name, string) (identity.Identity, error) {
	return c.who, nil
}

func (c changed) Update(context.Context, realm.Name, string, identity.Change) (identity.Identity, error) {
	return identity.Identity{}, realm.ErrConflict
}

// A change that came too late shows what is stored, and is no fault of the store.
func TestUpdateTooLate(t *testing.T) {
	e, err := New(Config{Users: changed{who: identity.Identity{Name: "demo", LoginCount: 3}}, Meter: &Meters{}, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	result, err := e.Run(t.Context(), Invocation{}, realm.Root, node.Update{User: "demo", Change: identity.CompareAndSet{Fingerprint: identity.Digest{1}}})
	if found, ok := result.(node.UserResult); err != nil || !ok || !found.OK || found.Identity.LoginCount != 3 {
		t.Errorf("got %+v, %v", result, err)
	}
}
