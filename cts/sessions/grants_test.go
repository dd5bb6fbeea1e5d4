package sessions_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"

	"sojourn/cts/session"
	"sojourn/cts/sessions"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// given notes what is taken back.
type given struct {
	mu    sync.Mutex
	ended []string
	gives bool
	fail  error
}

func (g *given) RevokeSession(_ context.Context, r realm.Name, username string, root session.ID) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.ended = append(g.ended, string(r)+" "+username+" "+root.String()[:4])
	return g.fail
}

func (g *given) IssuesTokens(context.Context, realm.Name) (bool, error) { return g.gives, nil }

// Somebody's end of a session takes back what applications were given in it, whatever names the
// session; what ends by itself, or goes on in another one, does not.
func TestWhatWasGivenEnds(t *testing.T) {
	for name, c := range map[string]struct {
		end  func(*rig, session.CreateResult) error
		want string
	}{
		"logout": {func(r *rig, x session.CreateResult) error {
			_, err := r.s.End(t.Context(), logout(), x.Session)
			return err
		}, "/alpha demo 0700"},
		"by its handle": {func(r *rig, x session.CreateResult) error {
			_, err := r.s.EndByHandle(t.Context(), logout(), x.Session.Handle())
			return err
		}, "/alpha demo 0700"},
		"all of its user": {func(r *rig, _ session.CreateResult) error {
			return r.s.EndAllForUser(t.Context(), logout(), "/alpha", "demo", session.ID{})
		}, "/alpha demo 0700"},
		"upgrade": {func(r *rig, x session.CreateResult) error {
			next := wanted(2, "demo")
			next.Session, next.Replaces = next.Session.UpgradedFrom(x.Session), &x.Session
			_, err := r.s.Create(t.Context(), next)
			return err
		}, ""},
		"quota": {func(r *rig, x session.CreateResult) error {
			r.store.replies.Evicted = []session.Session{x.Session}
			_, err := r.s.Create(t.Context(), wanted(2, "demo"))
			return err
		}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			g := &given{}
			r := newRig(t, func(c *sessions.Config) { c.Grants = g })
			r.create(wanted(1, "demo")) // in which nothing was given
			x := r.create(wanted(3, "demo", func(x *session.Session) {
				x.Properties[session.PropertyOIDCSessionID] = session.ID{7}.String()
			}))
			if err := c.end(r, x); err != nil {
				t.Fatal(err)
			}
			if got := strings.Join(g.ended, ", "); got != c.want {
				t.Errorf("ended %q, want %q", got, c.want)
			}
		})
	}
}

// A logout that could not take everything back can be asked for again.
func TestALogoutIsWholeOrFails(t *testing.T) {
	g := &given{fail: &unavailable.Error{Reason: "no quorum"}}
	r := newRig(t, func(c *sessions.Config) { c.Grants = g })
	x := r.create(wanted(1, "demo", func(x *session.Session) { x.Properties[session.PropertyOIDCSessionID] = x.ID.String() }))
	if _, err := r.s.End(t.Context(), logout(), x.Session); !errors.Is(err, g.fail) || !r.valid(x.Token) {
		t.Errorf("%v; the session is there: %t", err, r.valid(x.Token))
	}
}

// What nobody has a list of may have given something. A user who is gone has nothing that is good,
// for as long as it could be.
func TestWhatMayHaveBeenGiven(t *testing.T) {
	g := &given{gives: true}
	r := newRig(t, func(c *sessions.Config) { c.Grants = g })
	held := r.hold(1, "demo").Session
	if _, err := r.s.End(t.Context(), logout(), held); err != nil {
		t.Fatal(err)
	}
	if _, err := r.s.EndByHandle(t.Context(), logout(), held.Handle()); err != nil {
		t.Fatal(err)
	}
	id := held.ID.String()[:4]
	if !slices.Equal(g.ended, []string{"/alpha demo " + id, "  " + id}) {
		t.Errorf("ended %q", g.ended)
	}
	if err := r.s.EndForDeletedAccounts(t.Context(), logout(), "/beta", "ann"); err != nil {
		t.Fatal(err)
	}
	if all := r.store.users; len(all) != 1 || all[0].until.Before(noon.Add(realm.MaxGrantLifetime)) {
		t.Errorf("denied %+v", all)
	}
}

// An application may be given the first thing of a session, or the first under another root, while
// somebody logs it out, who has looked at it before.
func TestWhatIsGivenDuringALogout(t *testing.T) {
	for was, want := range map[string][]string{
		"":                     {"/alpha demo 0700"},
		session.ID{6}.String(): {"/alpha demo 0600", "/alpha demo 0700"},
		session.ID{7}.String(): {"/alpha demo 0700"},
	} {
		g := &given{}
		r := newRig(t, func(c *sessions.Config) { c.Grants = g })
		seen := r.create(wanted(1, "demo", func(x *session.Session) { x.Properties[session.PropertyOIDCSessionID] = was })).Session
		if _, err := r.s.SetProperties(t.Context(), seen, map[string]string{session.PropertyOIDCSessionID: session.ID{7}.String()}, "demo"); err != nil {
			t.Fatal(err)
		}
		if _, err := r.s.End(t.Context(), logout(), seen); err != nil || !slices.Equal(g.ended, want) {
			t.Errorf("with the root %q before: ended %q, %v", was, g.ended, err)
		}
	}
}
