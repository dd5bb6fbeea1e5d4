package effect

import (
	"context"
	"log/slog"
	"testing"

	"sojourn/actors/node"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// changed is a repository in which every update conflicts with a concurrent change.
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

// An update that conflicts returns the stored user, and is not reported as a store error.
func TestUpdateConflictReturnsStoredUser(t *testing.T) {
	e, err := New(Config{Users: changed{who: identity.Identity{Name: "demo", LoginCount: 3}}, Meter: &Meters{}, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	result, err := e.Run(t.Context(), Invocation{}, realm.Root, node.Update{User: "demo", Change: identity.CompareAndSet{Fingerprint: identity.Digest{1}}})
	if found, ok := result.(node.UserResult); err != nil || !ok || !found.OK || found.Identity.LoginCount != 3 {
		t.Errorf("got %+v, %v; want the stored user", result, err)
	}
}
