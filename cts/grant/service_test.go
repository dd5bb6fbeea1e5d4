package grant_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"sojourn/cts"
	"sojourn/cts/clientside"
	"sojourn/cts/ctstest"
	"sojourn/cts/grant"
	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/internal/realm"
)

// fixture is a grant service on a real store, with a fake clock.
type fixture struct {
	*grant.Service

	config       grant.Config
	store        *faultyStore
	clock        *ctstest.Clock
	keys         *grant.Keys
	maxLifetime  time.Duration // the realm's current maximum token lifetime
	staleKeysErr error         // the error to return if this member's keys may be outdated
}

func newFixture(tb testing.TB) *fixture {
	tb.Helper()
	clock := ctstest.NewClock(time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC))
	s := &fixture{
		store: &faultyStore{ctstest.Open(tb, cts.Config{Now: clock.Now}), func(string) writeOutcome { return writeSucceeds }},
		clock: clock, keys: keysOf(tb, 1), maxLifetime: time.Hour,
	}
	s.config = grant.Config{
		Store: s.store, Keys: func() *grant.Keys { return s.keys }, CheckKeysCurrent: func(context.Context) error { return s.staleKeysErr },
		MaxLifetime: func(context.Context, realm.Name) (time.Duration, error) { return s.maxLifetime, nil },
		Now:         clock.Now, Rand: rand.Reader,
	}
	s.Service = grant.New(s.config)
	return s
}

// keysOf returns the keys of the given generations. The first one is active.
func keysOf(tb testing.TB, generations ...byte) *grant.Keys {
	tb.Helper()
	var all [][]byte
	for _, g := range generations {
		all = append(all, append(make([]byte, 31), g))
	}
	keys, err := grant.NewKeys(clientside.Secrets{Active: all[0], Others: all[1:]})
	if err != nil {
		tb.Fatal(err)
	}
	return keys
}

func anns() grant.Grant {
	return grant.Grant{Realm: "/alpha", Client: "app", Username: "ann", Scopes: []string{"openid"}, Session: session.ID{7}}
}

// createGrant creates a grant at the current time.
func (f *fixture) createGrant(tb testing.TB, g grant.Grant) grant.Grant {
	tb.Helper()
	g, err := f.NewGrant(tb.Context(), g)
	if err != nil {
		tb.Fatal(err)
	}
	return g
}

// createAndRedeem creates a grant and redeems its code for tokens with the given lifetime.
func (f *fixture) createAndRedeem(t *testing.T, g grant.Grant, life time.Duration) grant.Grant {
	t.Helper()
	g = f.createGrant(t, g)
	code, err := f.Open(t.Context(), grant.Code, f.Seal(grant.Token{Grant: g, Kind: grant.Code}, 2*time.Minute))
	if err == nil {
		err = f.RedeemCode(t.Context(), code, life)
	}
	if err != nil {
		t.Fatal(err)
	}
	return g
}

// isValid reports whether text is a valid token of kind k.
func (f *fixture) isValid(t *testing.T, k grant.Kind, text string) bool {
	t.Helper()
	_, err := f.Open(t.Context(), k, text)
	if err != nil && !errors.Is(err, grant.ErrInvalidToken) {
		t.Fatal(err)
	}
	return err == nil
}

func TestRevocationScope(t *testing.T) {
	for name, c := range map[string]struct {
		end func(*fixture, grant.Token) error
		// gone says which tokens must be revoked: the token itself, another token of its grant, another token of
		// its session, and a token of the same user in another session.
		gone [4]bool
	}{
		"a token": {func(s *fixture, x grant.Token) error { return s.RevokeToken(t.Context(), x) }, [4]bool{true}},
		"a grant": {func(s *fixture, x grant.Token) error { return s.Revoke(t.Context(), x.Grant) }, [4]bool{true, true}},
		"a session": {func(s *fixture, x grant.Token) error {
			return s.logOut(t.Context(), x.Realm, x.Username, x.Session)
		}, [4]bool{true, true, true}},
		"all of a user": {func(s *fixture, x grant.Token) error {
			now := s.clock.Now().Add(2 * time.Second)
			return s.store.RevokeBefore(t.Context(), session.UserKey(x.Realm, "Ann"), now, now.Add(s.maxLifetime))
		}, [4]bool{true, true, true, true}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newFixture(t)
			g, elsewhere := s.createGrant(t, anns()), anns()
			elsewhere.Session = session.ID{8}
			texts := [4]string{}
			for i, of := range []grant.Grant{g, g, s.createGrant(t, anns()), s.createGrant(t, elsewhere)} {
				texts[i] = s.Seal(grant.Token{Grant: of, Kind: grant.Access}, time.Hour)
			}
			x, err := s.Open(t.Context(), grant.Access, texts[0])
			if err != nil {
				t.Fatal(err)
			}
			if err := c.end(s, x); err != nil {
				t.Fatal(err)
			}
			for _, after := range []time.Duration{0, time.Hour - time.Second} {
				s.clock.Advance(after)
				for i, text := range texts {
					if good := s.isValid(t, grant.Access, text); good == c.gone[i] {
						t.Errorf("token %d after %s: valid is %v, want the opposite", i, after, good)
					}
				}
			}
			if fresh := s.Seal(grant.Token{Grant: s.createGrant(t, elsewhere), Kind: grant.Access}, time.Hour); !s.isValid(t, grant.Access, fresh) {
				t.Error("a token issued after the revocation is invalid")
			}
		})
	}
}

// Revoke handles many grants in one call. Revoking an application's access can cover a week of sign-ins, one for
// each page load.
func TestRevokeManyGrants(t *testing.T) {
	s := newFixture(t)
	var all []grant.Grant
	var texts []string
	for range 200 {
		g := s.createGrant(t, anns())
		if err := s.RedeemCode(t.Context(), grant.Token{Grant: g, Kind: grant.Code, Expires: s.clock.Now()}, time.Hour); err != nil {
			t.Fatal(err)
		}
		all, texts = append(all, g), append(texts, s.Seal(grant.Token{Grant: g, Kind: grant.Access}, time.Hour))
	}
	if err := s.Revoke(t.Context(), all[1:]...); err != nil {
		t.Fatal(err)
	}
	for i, text := range texts {
		if s.isValid(t, grant.Access, text) != (i == 0) {
			t.Errorf("after revoking all but the first of %d grants, token %d is valid: %t, want the opposite", len(all), i, i != 0)
		}
	}
	if left, err := s.ListByUser(t.Context(), all[0].Realm, all[0].Username); err != nil || len(left) != 1 {
		t.Errorf("%d grants are left, %v; want 1", len(left), err)
	}
}

// Shortening the realm's token lifetimes does not make tokens valid again that a logout has revoked.
func TestShorterLifetimesReviveNoRevokedToken(t *testing.T) {
	s := newFixture(t)
	g := s.createAndRedeem(t, anns(), 30*24*time.Hour)
	text := s.Seal(grant.Token{Grant: g, Kind: grant.Refresh, Seq: 1}, 30*24*time.Hour)
	s.maxLifetime = 0 // the realm no longer issues tokens
	if err := s.logOut(t.Context(), g.Realm, g.Username, g.Session); err != nil {
		t.Fatal(err)
	}
	s.clock.Advance(29 * 24 * time.Hour)
	if s.isValid(t, grant.Refresh, text) {
		t.Error("a revoked refresh token became valid again")
	}
}

// With any configuration, no token is valid for longer than revocations are retained.
func TestTokensNeverOutliveRevocations(t *testing.T) {
	s := newFixture(t)
	s.maxLifetime = 200 * 366 * 24 * time.Hour
	g := s.createAndRedeem(t, anns(), s.maxLifetime)
	text := s.Seal(grant.Token{Grant: g, Kind: grant.Refresh, Seq: 1}, s.maxLifetime)
	if err := s.logOut(t.Context(), g.Realm, g.Username, g.Session); err != nil {
		t.Fatal(err)
	}
	s.clock.Advance(realm.MaxGrantLifetime - time.Second)
	if s.isValid(t, grant.Refresh, text) {
		t.Error("a revoked token became valid again")
	}
	other := s.Seal(grant.Token{Grant: s.createGrant(t, grant.Grant{Realm: "/alpha", Client: "app", Username: "ben"}), Kind: grant.Refresh, Seq: 1}, s.maxLifetime)
	s.clock.Advance(realm.MaxGrantLifetime)
	if s.isValid(t, grant.Refresh, other) {
		t.Error("a token is valid for longer than MaxGrantLifetime")
	}
}

// overfullStore is a store in which every user has more grants than the service lists.
type overfullStore struct{ grant.Store }

func (overfullStore) ListTokens(_ context.Context, _ token.Kind, _ []byte, limit int) ([]token.Token, error) {
	return make([]token.Token, limit), nil
}

// A user with very many grants cannot fill the members' memory with revocations, because revoking one grant then
// revokes all of them with a single record.
func TestManyGrantsNeedOneRevocationRecord(t *testing.T) {
	s := newFixture(t)
	c := s.config
	c.Store = overfullStore{s.store}
	s.Service = grant.New(c)
	text := func(g grant.Grant) string { return s.Seal(grant.Token{Grant: g, Kind: grant.Access}, time.Hour) }
	one, other := s.createAndRedeem(t, anns(), time.Hour), s.createAndRedeem(t, anns(), time.Hour)
	if err := s.Revoke(t.Context(), one); err != nil || s.isValid(t, grant.Access, text(one)) || s.isValid(t, grant.Access, text(other)) {
		t.Errorf("revoking one of very many grants did not revoke all of them: error %v", err)
	}
	if at, err := s.store.RevokedBefore(t.Context(), session.GrantKey(one.ID)); err != nil || !at.IsZero() {
		t.Errorf("the grant has its own revocation record: %v, %v", at, err)
	}
	if !s.isValid(t, grant.Access, text(s.createGrant(t, anns()))) {
		t.Error("a grant created after the revocation is invalid")
	}
}

func TestRevokeSessionWithoutTokensWritesNothing(t *testing.T) {
	s := newFixture(t)
	s.maxLifetime = 0
	before := s.store.Applied()
	if err := s.logOut(t.Context(), "/alpha", "ann", session.ID{1}); err != nil || s.store.Applied() != before {
		t.Errorf("RevokeSession wrote %d log entries, %v; want none in a realm that issues no tokens", s.store.Applied()-before, err)
	}
}

func TestListByUser(t *testing.T) {
	s := newFixture(t)
	s.createAndRedeem(t, anns(), time.Hour)
	s.clock.Advance(time.Second)
	other := anns()
	other.Client = "other"
	last := s.createAndRedeem(t, other, time.Hour)
	s.createGrant(t, anns()) // its code is never redeemed
	clients := func() string {
		all, err := s.ListByUser(t.Context(), "/alpha", "Ann")
		if err != nil {
			t.Fatal(err)
		}
		names := make([]string, len(all))
		for i, g := range all {
			names[i] = g.Client
		}
		return fmt.Sprint(names)
	}
	if got := clients(); got != "[other app]" {
		t.Errorf("ann's grants are %s, want [other app]", got)
	}
	if err := s.Revoke(t.Context(), last); err != nil {
		t.Fatal(err)
	}
	if got := clients(); got != "[app]" {
		t.Errorf("after the revocation, ann's grants are %s, want [app]", got)
	}
	s.clock.Advance(time.Hour)
	if got := clients(); got != "[]" {
		t.Errorf("after expiry, ann's grants are %s, want none", got)
	}
}

// Without a grace period, a refresh token cannot be reused, even on a member whose clock is behind.
func TestRefreshTokenReuseWithoutGracePeriod(t *testing.T) {
	s := newFixture(t)
	g := s.createAndRedeem(t, anns(), time.Hour)
	first := grant.Token{Grant: g, Kind: grant.Refresh, Seq: 1}
	if err := s.RotateRefreshToken(t.Context(), first, time.Hour, 0); err != nil {
		t.Fatal(err)
	}
	s.clock.Advance(-time.Second) // as on a member whose clock is behind
	if err := s.RotateRefreshToken(t.Context(), first, time.Hour, 0); !errors.Is(err, grant.ErrAlreadyUsed) {
		t.Errorf("reusing a refresh token = %v, want ErrAlreadyUsed", err)
	}
}

func TestMetrics(t *testing.T) {
	s := newFixture(t)
	g := s.createAndRedeem(t, anns(), time.Hour)
	if err := s.RotateRefreshToken(t.Context(), grant.Token{Grant: g, Kind: grant.Refresh, Seq: 1}, time.Hour, 0); err != nil {
		t.Fatal(err)
	}
	s.createGrant(t, grant.Grant{Realm: "/alpha", Client: "app"})
	access, err := s.Open(t.Context(), grant.Access, s.Seal(grant.Token{Grant: g, Kind: grant.Access}, time.Hour))
	if err == nil {
		err = errors.Join(s.RevokeToken(t.Context(), access), s.Revoke(t.Context(), g))
	}
	if want := (grant.Metrics{Codes: 1, Access: 1, CodesRedeemed: 1, Refreshes: 1, ClientCredentials: 1, Revoked: 1, RevokedTokens: 1}); err != nil || s.Metrics() != want {
		t.Errorf("counted %+v, want %+v, %v", s.Metrics(), want, err)
	}
}

func TestTokenKeyRotation(t *testing.T) {
	s := newFixture(t)
	text := s.Seal(grant.Token{Grant: s.createGrant(t, anns()), Kind: grant.Access}, time.Hour)
	s.keys = keysOf(t, 2, 1)
	if !s.isValid(t, grant.Access, text) || s.isValid(t, grant.Refresh, text) || s.isValid(t, grant.Access, text[:len(text)-1]) {
		t.Error("a token of the previous key must be valid, but not as another kind or when truncated")
	}
	s.keys = keysOf(t, 3)
	if s.isValid(t, grant.Access, text) {
		t.Error("a token is valid although its key was removed")
	}
	s.staleKeysErr = errLeaderChanged
	if _, err := s.Open(t.Context(), grant.Access, text); !errors.Is(err, errLeaderChanged) {
		t.Errorf("Open on a member whose keys may be outdated = %v, want errAway", err)
	}
	if s.isValid(t, grant.Access, "no token") {
		t.Error("a malformed token is valid")
	}
	if said := fmt.Sprintf("%v %+v %#v", s.keys, s.keys, s.keys); strings.Contains(said, "{") {
		t.Errorf("formatting the keys reveals their fields: %s", said)
	}
}

// FuzzOpen checks that Open accepts no text except the token that the service issued.
func FuzzOpen(f *testing.F) {
	s := newFixture(f)
	secret := make([]byte, 32)
	_, _ = rand.Read(secret) // never fails; each fuzzing process gets its own key, and rejects the others' tokens
	var err error
	if s.keys, err = grant.NewKeys(clientside.Secrets{Active: secret}); err != nil {
		f.Fatal(err)
	}
	own := s.Seal(grant.Token{Grant: s.createGrant(f, anns()), Kind: grant.Access}, time.Hour)
	for _, text := range []string{own, own[:len(own)-1], own[1:], "", "AQ", strings.Repeat("A", 9000)} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		x, err := s.Open(t.Context(), grant.Access, text)
		if (err == nil) != (text == own) || err != nil && !errors.Is(err, grant.ErrInvalidToken) {
			t.Fatalf("%q: %+v, %v", text, x, err)
		}
	})
}

// BenchmarkOpen measures token introspection while the store holds many logout revocations.
func BenchmarkOpen(b *testing.B) {
	s := newFixture(b)
	text := s.Seal(grant.Token{Grant: s.createGrant(b, anns()), Kind: grant.Access}, time.Hour)
	for i := range 1000 {
		until := s.clock.Now().Add(time.Hour)
		if err := s.store.RevokeBefore(b.Context(), session.OIDCSessionKey(session.ID{0xff, byte(i >> 8), byte(i)}), until, until); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportAllocs()
	for b.Loop() {
		if _, err := s.Open(b.Context(), grant.Access, text); err != nil {
			b.Fatal(err)
		}
	}
}

func BenchmarkSeal(b *testing.B) {
	s := newFixture(b)
	t := grant.Token{Grant: s.createGrant(b, anns()), Kind: grant.Access}
	b.ReportAllocs()
	for b.Loop() {
		s.Seal(t, time.Hour)
	}
}

// logOut revokes the grants of a session.
func (f *fixture) logOut(ctx context.Context, r realm.Name, username string, sid session.ID) error {
	revocations, err := f.PlanLogout(ctx, r, username, sid)
	if err == nil {
		_, _, err = f.store.Logout(ctx, record.Logout{Grants: revocations})
	}
	return err
}
