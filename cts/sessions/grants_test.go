package sessions_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"

	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/cts/sessions"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// fakeGrants is a fake grant service that records revocations.
type fakeGrants struct {
	mu    sync.Mutex
	ended []string
	gives bool
	fail  error
}

func (g *fakeGrants) PlanLogout(_ context.Context, r realm.Name, username string, root session.ID) ([]record.RevokeBefore, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.ended = append(g.ended, string(r)+" "+username+" "+root.String()[:4])
	return []record.RevokeBefore{{Key: session.OIDCSessionKey(root)}}, g.fail
}

func (*fakeGrants) CountRevocations([]record.RevokeBefore) {}

func (g *fakeGrants) IssuesTokens(context.Context, realm.Name) (bool, error) { return g.gives, nil }

// Explicitly ending a session revokes its OAuth grants, however the session is identified. Replacing or evicting a
// session does not.
func TestEndingSessionRevokesGrants(t *testing.T) {
	for name, c := range map[string]struct {
		end  func(*fixture, session.CreateResult) error
		want string
	}{
		"logout": {func(r *fixture, x session.CreateResult) error {
			_, err := r.s.End(t.Context(), logoutCause(), x.Session)
			return err
		}, "/alpha demo 0700"},
		"by its handle": {func(r *fixture, x session.CreateResult) error {
			_, err := r.s.EndByHandle(t.Context(), logoutCause(), x.Session.Handle())
			return err
		}, "/alpha demo 0700"},
		"all of its user": {func(r *fixture, _ session.CreateResult) error {
			return r.s.Revoke(t.Context(), session.Cutoff{Realm: "/alpha", Username: "demo", Cause: logoutCause()})
		}, "/alpha demo 0700"},
		"upgrade": {func(r *fixture, x session.CreateResult) error {
			next := createRequest(2, "demo")
			next.Session, next.Replaces = next.Session.UpgradedFrom(x.Session), &x.Session
			_, err := r.s.Create(t.Context(), next)
			return err
		}, ""},
		"quota": {func(r *fixture, x session.CreateResult) error {
			r.store.replies.Evicted = []session.Session{x.Session}
			_, err := r.s.Create(t.Context(), createRequest(2, "demo"))
			return err
		}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			g := &fakeGrants{}
			r := newFixture(t, func(c *sessions.Config) { c.Grants = g })
			r.create(createRequest(1, "demo")) // a session without grants
			x := r.create(createRequest(3, "demo", func(x *session.Session) {
				x.Properties[session.PropertyOIDCSessionID] = session.ID{7}.String()
			}))
			if err := c.end(r, x); err != nil {
				t.Fatal(err)
			}
			if got := strings.Join(g.ended, ", "); got != c.want {
				t.Errorf("revoked %q, want %q", got, c.want)
			}
		})
	}
}

// If a logout cannot revoke the grants, it fails and leaves the session valid, so that it can be retried.
func TestLogoutFailsIfGrantRevocationFails(t *testing.T) {
	g := &fakeGrants{fail: &unavailable.Error{Reason: "no quorum"}}
	r := newFixture(t, func(c *sessions.Config) { c.Grants = g })
	x := r.create(createRequest(1, "demo", func(x *session.Session) { x.Properties[session.PropertyOIDCSessionID] = x.ID.String() }))
	if _, err := r.s.End(t.Context(), logoutCause(), x.Session); !errors.Is(err, g.fail) || !r.valid(x.Token) {
		t.Errorf("End = %v, and the session is valid: %t; want the revocation's error and true", err, r.valid(x.Token))
	}
}

// A client-side session does not record whether it has grants, so its logout always revokes them. A deleted user's
// revocation lasts as long as any grant can.
func TestClientSideLogoutAlwaysRevokesGrants(t *testing.T) {
	g := &fakeGrants{gives: true}
	r := newFixture(t, func(c *sessions.Config) { c.Grants = g })
	held := r.createClientSide(1, "demo").Session
	if _, err := r.s.End(t.Context(), logoutCause(), held); err != nil {
		t.Fatal(err)
	}
	if _, err := r.s.EndByHandle(t.Context(), logoutCause(), held.Handle()); err != nil {
		t.Fatal(err)
	}
	id := held.ID.String()[:4]
	if !slices.Equal(g.ended, []string{"/alpha demo " + id, "  " + id}) {
		t.Errorf("revoked %q, want the client-side session twice", g.ended)
	}
	if err := r.s.Revoke(t.Context(), session.Cutoff{Realm: "/beta", Username: "ann", Account: session.AccountDeleted, Cause: logoutCause()}); err != nil {
		t.Fatal(err)
	}
	if all := r.store.users; len(all) != 1 || all[0].until.Before(noon.Add(realm.MaxGrantLifetime)) {
		t.Errorf("user revocations = %+v, want one that lasts for MaxGrantLifetime", all)
	}
}

// A logout also revokes grants that were issued after it read the session, whether they are the session's first or
// have a different OIDC session ID.
func TestLogoutRevokesConcurrentlyIssuedGrants(t *testing.T) {
	for was, want := range map[string][]string{
		"":                     {"/alpha demo 0700"},
		session.ID{6}.String(): {"/alpha demo 0600", "/alpha demo 0700"},
		session.ID{7}.String(): {"/alpha demo 0700"},
	} {
		g := &fakeGrants{}
		r := newFixture(t, func(c *sessions.Config) { c.Grants = g })
		seen := r.create(createRequest(1, "demo", func(x *session.Session) { x.Properties[session.PropertyOIDCSessionID] = was })).Session
		if _, err := r.s.SetProperties(t.Context(), seen, map[string]string{session.PropertyOIDCSessionID: session.ID{7}.String()}, "demo"); err != nil {
			t.Fatal(err)
		}
		if _, err := r.s.End(t.Context(), logoutCause(), seen); err != nil || !slices.Equal(g.ended, want) {
			t.Errorf("with the earlier OIDC session ID %q, the wrong grants were revoked: %q, %v", was, g.ended, err)
		}
	}
}
