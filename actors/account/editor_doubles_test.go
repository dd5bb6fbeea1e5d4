package account_test

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"sojourn/actors/account"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

var errInjected = errors.New("injected failure")

// editorFixture holds one account, and records the editor's calls in their order.
type editorFixture struct {
	user   identity.Identity
	calls  []string
	events []account.Event
	// before runs before each call. If it returns an error, the call fails with that error.
	before func(call string) error
	// directoryPassword is the password of an LDAP user.
	directoryPassword identity.Secret
	// ended is when a cutoff was last committed.
	ended time.Time
}

func newEmbeddedFixture() *editorFixture {
	return &editorFixture{user: identity.Identity{Name: "demo", Hash: "hash of old", Attributes: attributes("mail", "old@example.com")}}
}

func newLDAPFixture() *editorFixture {
	return &editorFixture{user: identity.Identity{Name: "demo", InDirectory: true, Attributes: attributes("mail", "old@example.com")}, directoryPassword: "old"}
}

func (w *editorFixture) editor() *account.Editor {
	return &account.Editor{
		Users: w, Directory: w, Store: w, Now: noon,
		Hash: func(_ context.Context, _ identity.Identity, password identity.Secret) (identity.SetPassword, error) {
			return identity.SetPassword{Hash: "hash of " + identity.Hash(password)}, w.call("hash")
		},
		OnChange: func(_ context.Context, e account.Event) { w.events = append(w.events, e) },
	}
}

func (w *editorFixture) apply(t *testing.T, edit account.Edit, by account.Actor) error {
	t.Helper()
	_, err := w.editor().Apply(t.Context(), realm.Root, "demo", edit, by)
	return err
}

func (w *editorFixture) wantCalls(t *testing.T, want string) {
	t.Helper()
	if got := strings.Join(w.calls, ", "); got != want {
		t.Errorf("calls are %q, want %q", got, want)
	}
}

// beforeFirstCall runs f before the first call whose name begins with prefix.
func (w *editorFixture) beforeFirstCall(prefix string, f func() error) {
	w.before = func(call string) error {
		if !strings.HasPrefix(call, prefix) {
			return nil
		}
		w.before = nil
		return f()
	}
}

func (w *editorFixture) call(name string) error {
	w.calls = append(w.calls, name)
	if w.before != nil {
		return w.before(name)
	}
	return nil
}

func (w *editorFixture) Lookup(_ context.Context, _ realm.Name, name string) (identity.Identity, error) {
	if name != w.user.Name {
		return identity.Identity{}, identity.ErrNotFound
	}
	if w.before != nil {
		if err := w.before("lookup"); err != nil {
			return identity.Identity{}, err
		}
	}
	return w.user, nil
}

func (w *editorFixture) Authenticate(_ context.Context, _ realm.Name, _ string, password identity.Secret, _ identity.Guess) (identity.Verdict, identity.Identity, error) {
	err := w.call("verify")
	if w.user.Hash != "hash of "+identity.Hash(password) {
		return identity.Mismatch, w.user, err
	}
	return identity.Match, w.user, err
}

func (w *editorFixture) Update(ctx context.Context, _ realm.Name, _ string, c identity.Change) (identity.Identity, error) {
	return w.Commit(ctx, account.Write{User: &identity.Write{Change: c}})
}

// Commit records one call, such as "write hash+marker and end all".
func (w *editorFixture) Commit(_ context.Context, write account.Write) (identity.Identity, error) {
	var names []string
	var change identity.Change = identity.CompareAndSet{}
	if write.User != nil {
		change = write.User.Change
		names = append(names, "write "+describeChange(change))
	}
	switch c := write.Cutoff; {
	case c == nil && write.User == nil:
		return write.After, nil
	case c == nil:
	case c.Account == session.AccountStaysOpen:
		names = append(names, "end all"+exception(c.Keep))
	default:
		names = append(names, "close")
	}
	if err := w.call(strings.Join(names, " and ")); err != nil {
		return identity.Identity{}, err
	}
	if condition, ok := change.(identity.CompareAndSet); ok && !condition.Matches(w.user) {
		return identity.Identity{}, realm.ErrConflict
	}
	w.user = identity.Apply(w.user, change)
	if write.Cutoff != nil {
		w.ended = noon()
	}
	return w.user, nil
}

// describeChange names what one write changes, such as "hash+marker+status".
func describeChange(c identity.Change) string {
	parts := []identity.Change{c}
	if combined, ok := c.(identity.CompareAndSet); ok {
		parts = combined.Changes()
	}
	var names []string
	for _, part := range parts {
		switch part := part.(type) {
		case identity.SetPassword:
			names = append(names, "hash")
		case identity.SetStatus:
			names = append(names, "status")
		case identity.SetAttributes:
			names = append(names, slices.Sorted(maps.Keys(part.Attributes))...)
		}
	}
	return strings.ReplaceAll(strings.Join(names, "+"), identity.AttributeRevocation, "marker")
}

func (w *editorFixture) ChangePassword(ctx context.Context, r realm.Name, name string, old, next identity.Secret, _ identity.Guess) (identity.Verdict, identity.Identity, error) {
	if old != w.directoryPassword {
		return identity.Mismatch, identity.Identity{}, w.call("failed bind")
	}
	who, err := w.ResetPassword(ctx, r, name, next)
	return identity.Match, who, err
}

func (w *editorFixture) ResetPassword(_ context.Context, _ realm.Name, _ string, next identity.Secret) (identity.Identity, error) {
	if err := w.call("write password"); err != nil {
		return identity.Identity{}, err
	}
	w.directoryPassword = next
	return w.user, nil
}

func (w *editorFixture) AllEndedSince(_ context.Context, _ realm.Name, _ string, since time.Time) (bool, error) {
	return !w.ended.Before(since), nil
}

func exception(except session.ID) string {
	if except == (session.ID{}) {
		return ""
	}
	return " but one"
}

func noon() time.Time { return time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC) }

// attributes takes names and values in pairs. A name may be repeated.
func attributes(pairs ...string) map[string][]string {
	all := map[string][]string{}
	for pair := range slices.Chunk(pairs, 2) {
		all[pair[0]] = append(all[pair[0]], pair[1])
	}
	return all
}

func setAttributes(pairs ...string) identity.CompareAndSet {
	return identity.CompareAndSet{Attributes: attributes(pairs...)}
}

func (*editorFixture) Search(context.Context, realm.Name, string, string) (identity.Identity, error) {
	return identity.Identity{}, identity.ErrNotFound
}
