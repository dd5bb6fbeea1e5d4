package effect_test

import (
	"errors"
	"testing"
	"time"

	"sojourn/actors/account"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/userstore"
	"sojourn/internal/users/userstore/userstoretest"
)

func newEditor(e *userstore.Embedded) *account.Editor {
	return &account.Editor{Users: e, Hash: e.HashPassword, Now: time.Now}
}

// changePassword replaces a password, and returns the verdict on the old one.
func changePassword(t *testing.T, e *userstore.Embedded, user string, old, next identity.Secret) (identity.Verdict, error) {
	edit := account.Edit{Password: next, Current: &account.CurrentPassword{Password: old}}
	_, err := newEditor(e).Apply(t.Context(), realm.Root, user, edit, account.Actor{})
	if wrong, is := errors.AsType[*account.PasswordError](err); is {
		return wrong.Verdict, nil
	}
	if errors.Is(err, identity.ErrNotFound) {
		return identity.Unknown, nil
	}
	return identity.Match, err
}

func TestEmbeddedChangePassword(t *testing.T) {
	for name, tc := range map[string]struct {
		user      string
		old, next identity.Secret
		want      identity.Verdict
		err       error
		opens     identity.Secret // demo's password after the change
	}{
		"right old password":   {"demo", testPassword, "next", identity.Match, nil, "next"},
		"wrong old password":   {"demo", "wrong", "next", identity.Mismatch, nil, testPassword},
		"unknown":              {"nobody", testPassword, "next", identity.Unknown, nil, testPassword},
		"empty new password":   {"demo", testPassword, "", identity.Match, identity.ErrPassword, testPassword},
		"invalid new password": {"demo", testPassword, "\x00", identity.Match, identity.ErrPassword, testPassword},
	} {
		t.Run(name, func(t *testing.T) {
			users := userstoretest.New(identity.Identity{Name: "demo", Hash: hashOf(t, testPassword)})
			e := newEmbedded(t, userstore.EmbeddedConfig{Users: users})
			verdict, err := changePassword(t, e, tc.user, tc.old, tc.next)
			if verdict != tc.want || !errors.Is(err, tc.err) {
				t.Fatalf("verdict %d, %v; want %d, %v", verdict, err, tc.want, tc.err)
			}
			if verdict, _, err := e.Authenticate(t.Context(), realm.Root, "demo", tc.opens, identity.Guess{}); err != nil || verdict != identity.Match {
				t.Fatalf("login with %q afterward: got verdict %d, %v; want Match", string(tc.opens), verdict, err)
			}
		})
	}
	t.Run("two at once", func(t *testing.T) {
		users, other := userstoretest.New(identity.Identity{Name: "demo", Hash: hashOf(t, testPassword)}), hashOf(t, "other")
		users.BeforeWrite = func() { users.Set(identity.Identity{Name: "demo", Hash: other}) }
		e := newEmbedded(t, userstore.EmbeddedConfig{Users: users})
		verdict, err := changePassword(t, e, "demo", testPassword, "next")
		if err != nil || verdict != identity.Mismatch || users.Hash("demo") != other {
			t.Fatalf("got verdict %d, %v; want Mismatch, and the concurrent change to be stored", verdict, err)
		}
	})
}

// A password that must be changed cannot be used to log in until it is replaced, whichever release
// the raft leader runs.
func TestEmbeddedMustChange(t *testing.T) {
	marked := identity.Identity{Name: "demo", Hash: hashOf(t, testPassword), Attributes: map[string][]string{identity.AttributeReset: {"TRUE"}, "sn": {"D"}}}
	for name, change := range map[string]func(*userstore.Embedded) error{
		"changed": func(e *userstore.Embedded) error {
			if _, err := changePassword(t, e, "demo", testPassword, testPassword); !errors.Is(err, identity.ErrPassword) {
				t.Errorf("reusing the old password: got %v, want ErrPassword", err)
			}
			_, err := changePassword(t, e, "demo", testPassword, "next")
			return err
		},
		"reset": func(e *userstore.Embedded) error {
			_, err := newEditor(e).Apply(t.Context(), realm.Root, "demo", account.Edit{Password: "next"}, account.Actor{})
			return err
		},
	} {
		e := newEmbedded(t, userstore.EmbeddedConfig{Users: userstoretest.New(marked)})
		for range 2 {
			if verdict, who, err := e.Authenticate(t.Context(), realm.Root, "demo", testPassword, identity.Guess{}); err != nil || verdict != identity.Expired || who.Name != "demo" {
				t.Fatalf("old password: got verdict %d, %v; want Expired", verdict, err)
			}
		}
		if verdict, _, err := e.Authenticate(t.Context(), realm.Root, "demo", "wrong", identity.Guess{}); err != nil || verdict != identity.Mismatch {
			t.Fatalf("wrong password: got verdict %d, %v; want Mismatch", verdict, err)
		}
		if err := change(e); err != nil {
			t.Fatal(err)
		}
		verdict, who, err := e.Authenticate(t.Context(), realm.Root, "demo", "next", identity.Guess{})
		if err != nil || verdict != identity.Match || who.MustChangePassword() || len(who.Attributes["sn"]) != 1 {
			t.Fatalf("new password (%s): got verdict %d, %v, %+v", name, verdict, err, who)
		}
	}
}
