package userstore

import (
	"context"
	"errors"
	"testing"
	"time"

	"sojourn/actors/account"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// mailOnly is a directory in which only the attribute mail is writable, and one address is not.
type mailOnly struct {
	identity.Repository
	identity.DirectoryPasswords
}

func (d mailOnly) Update(ctx context.Context, r realm.Name, name string, c identity.Change) (identity.Identity, error) {
	written := identity.Apply(identity.Identity{}, c).Attributes
	if len(written) != 1 || len(written["mail"]) != 1 || written["mail"][0] == "refused@example.com" {
		return identity.Identity{}, identity.ErrReadOnly
	}
	return d.Repository.Update(ctx, r, name, c)
}

// withRecords also reads the records in identity.Strangers.
type withRecords struct{ *memoryUsers }

func (u withRecords) Identity(ctx context.Context, r realm.Name, name string) (identity.Identity, error) {
	return u.UpdateIdentity(ctx, r, name, identity.SetAttributes{})
}

func TestUnverifiedEmailOfDirectoryUser(t *testing.T) {
	local := newEmbedded(t, EmbeddedConfig{Users: withRecords{newUsers()}})
	ldap := mailOnly{Repository: newEmbedded(t, EmbeddedConfig{Users: newUsers(identity.Identity{Name: "demo", InDirectory: true})})}
	users := Directory{LDAP: ldap, Local: local}
	editor := &account.Editor{Users: users, Now: time.Now}
	for _, step := range []struct {
		address               string
		selfService, verified bool
	}{
		{"first@example.com", false, true},
		{"boss@example.com", true, false},
		{"refused@example.com", true, false}, // the user keeps the unverified address
		{"third@example.com", false, true},
		{"boss@example.com", false, true},
	} {
		edit := account.Edit{Change: identity.Matched{Attributes: map[string][]string{"mail": {step.address}}}}
		if _, err := editor.Apply(t.Context(), realm.Root, "demo", edit, account.Actor{SelfService: step.selfService}); errors.Is(err, identity.ErrReadOnly) != (step.address == "refused@example.com") {
			t.Fatalf("%s: %v", step.address, err)
		}
		who, err := users.Lookup(t.Context(), realm.Root, "demo")
		if err != nil || who.EmailVerified(who.Attributes["mail"][0]) != step.verified {
			t.Errorf("after %s: %v, %v", step.address, who.Attributes, err)
		}
	}
}
