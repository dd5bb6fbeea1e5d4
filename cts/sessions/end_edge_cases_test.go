package sessions_test

import (
	"context"
	"encoding/binary"
	"errors"
	"testing"
	"time"

	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/cts/sessions"
	"sojourn/cts/token"
)

// A session that looks idle on this member is still deleted with all sessions of its user, or by its token, because
// another member may know of a later access.
func TestEndSessionThatLooksIdle(t *testing.T) {
	for name, end := range map[string]func(context.Context, *sessions.Service, session.TokenID) error{
		"all of a user": func(ctx context.Context, s *sessions.Service, _ session.TokenID) error {
			return s.Revoke(ctx, session.Cutoff{Realm: "/alpha", Username: "demo", Cause: logoutCause()})
		},
		"expelled": func(ctx context.Context, s *sessions.Service, _ session.TokenID) error {
			return s.Revoke(ctx, session.Cutoff{Realm: "/alpha", Username: "demo", Account: session.AccountDeleted, Cause: logoutCause()})
		},
		"by its token": func(ctx context.Context, s *sessions.Service, token session.TokenID) error {
			return s.Logout(ctx, session.Credentials{InvalidTokens: []session.TokenID{"nonsense", token}})
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newFixture(t)
			made := r.create(createRequest(1, "demo"))
			r.now = noon.Add(31 * time.Minute)
			if r.valid(made.Token) {
				t.Fatal("the session does not look idle")
			}
			if err := end(t.Context(), r.s, made.Token); err != nil || len(r.store.live) > 0 {
				t.Errorf("%d sessions are left, %v", len(r.store.live), err)
			}
		})
	}
}

// retriedStore is a store that deletes sessions but reports that none existed, as a leader may after a retry.
type retriedStore struct{ *fakeStore }

func (s retriedStore) Logout(ctx context.Context, op record.Logout) ([]bool, []session.Session, error) {
	_, _, err := s.fakeStore.Logout(ctx, op)
	return make([]bool, len(op.ServerSide)), nil, err
}

func TestEndOfVeryManySessions(t *testing.T) {
	r := newFixture(t, func(c *sessions.Config) { c.Store = retriedStore{c.Store.(*fakeStore)} }) //nolint:forcetypeassert // always the fixture's store
	for n := range 2*sessions.MaxEndBatch + 1 {
		x := createRequest(1, "demo").Session
		binary.BigEndian.PutUint32(x.ID[:], uint32(n+1)) //nolint:gosec // small
		r.store.live[x.ID] = x
	}
	if err := r.s.Revoke(t.Context(), session.Cutoff{Realm: "/alpha", Username: "demo", Cause: logoutCause()}); err != nil || len(r.store.live) > 0 {
		t.Errorf("%d sessions are left, %v", len(r.store.live), err)
	}
}

// Ending all sessions of a user allows for clock skew. It includes sessions created on a member whose clock is
// ahead, but not a login immediately afterward. For a deleted or disabled account, it also includes a login that
// was in progress.
func TestRevokeWithClockSkew(t *testing.T) {
	at := func(d time.Duration) func(*session.Session) {
		return func(x *session.Session) { x.Created, x.LastAccess = noon.Add(d), noon.Add(d) }
	}
	for name, end := range map[string]func(*sessions.Service) endFunc{"all of a user": endAllOf, "expelled": endByDeleting, "closed": endByDisabling} {
		t.Run(name, func(t *testing.T) {
			r := newFixture(t)
			ahead := r.createClientSide(1, "demo", at(1500*time.Millisecond))
			expelled := name != "all of a user"
			if err := end(r.s)(t.Context(), logoutCause(), "/alpha", "demo"); err != nil || r.valid(ahead.Token) {
				t.Errorf("a session from a member whose clock is ahead was not ended: error %v", err)
			}
			c := createRequest(2, "demo", at(time.Millisecond))
			c.ClientSide = true
			next, err := r.s.Create(t.Context(), c)
			switch {
			case expelled && !errors.Is(err, session.ErrNotFound):
				t.Errorf("Create for a login that was in progress = %v, want ErrNotFound", err)
			case !expelled && (err != nil || !r.valid(next.Token)):
				t.Errorf("a login immediately afterward got no valid session: %v", err)
			}
			c = createRequest(3, "demo", at(-time.Second))
			c.ClientSide = true
			if _, err := r.s.Create(t.Context(), c); !errors.Is(err, session.ErrNotFound) {
				t.Errorf("Create for an earlier login = %v, want ErrNotFound", err)
			}
		})
	}
}

// A session that has just expired on this member is still revoked, because another member's clock may be behind.
func TestEndByHandleWithClockSkew(t *testing.T) {
	r := newFixture(t)
	held := r.createClientSide(1, "demo")
	for after, want := range map[time.Duration]int{50 * time.Second: 1, 129 * time.Second: 1, 3 * time.Minute: 0} {
		r.store.denied, r.now = nil, held.Session.MaxExpires().Add(after)
		if _, err := r.s.EndByHandle(t.Context(), logoutCause(), held.Session.Handle()); err != nil || len(r.store.denied) != want {
			t.Errorf("%v after expiry: wrong number of revocations: %d, %v", after, len(r.store.denied), err)
		}
	}
}

// contendedStore is a store in which a competing, short-lived token wins against the first PutToken.
type contendedStore struct {
	*fakeStore
	first *token.Put
}

func (s contendedStore) PutToken(ctx context.Context, p token.Put) (token.Token, bool, error) {
	if first := *s.first; first.Kind == 0 {
		first = p
		first.Expires = noon.Add(time.Minute)
		*s.first = first
		if _, _, err := s.fakeStore.PutToken(ctx, first); err != nil {
			return token.Token{}, false, err
		}
	}
	return s.fakeStore.PutToken(ctx, p)
}

// The realm marker lasts long enough even if another member wrote it first, and is written again after a restore
// has deleted it.
func TestClientSideRealmMarkerIsRenewed(t *testing.T) {
	r := newFixture(t, func(c *sessions.Config) { c.Store = contendedStore{c.Store.(*fakeStore), &token.Put{}} }) //nolint:forcetypeassert // always the fixture's store
	noted := func(what string) {
		t.Helper()
		for _, note := range r.store.tokens {
			if note.Expires.After(noon.Add(session.MaxClientSideLifetime)) {
				return
			}
		}
		t.Errorf("%s: no marker outlives MaxClientSideLifetime: %v", what, r.store.tokens)
	}
	r.createClientSide(1, "demo")
	noted("somebody was faster")
	clear(r.store.tokens)
	r.s.HandleRestore()
	r.createClientSide(2, "demo")
	noted("after a restore")
}
