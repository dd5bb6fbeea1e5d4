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
	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/internal/realm"
)

// stand gives tokens over a real store, whose clock tests move.
type stand struct {
	*grant.Service

	config grant.Config
	store  *failing
	clock  *ctstest.Clock
	keys   *grant.Keys
	life   time.Duration // of what the realm gives now
	lacks  error         // why this member may not have all keys
}

func newStand(tb testing.TB) *stand {
	tb.Helper()
	clock := ctstest.NewClock(time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC))
	s := &stand{
		store: &failing{ctstest.Open(tb, cts.Config{Now: clock.Now}), func(string) fate { return done }},
		clock: clock, keys: keysOf(tb, 1), life: time.Hour,
	}
	s.config = grant.Config{
		Store: s.store, Keys: func() *grant.Keys { return s.keys }, CheckKeysCurrent: func(context.Context) error { return s.lacks },
		MaxLifetime: func(context.Context, realm.Name) (time.Duration, error) { return s.life, nil },
		Now:         clock.Now, Rand: rand.Reader,
	}
	s.Service = grant.New(s.config)
	return s
}

// keysOf are those of generations, of which the first seals.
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

// begin is a grant of now.
func (s *stand) begin(tb testing.TB, g grant.Grant) grant.Grant {
	tb.Helper()
	g, err := s.NewGrant(tb.Context(), g)
	if err != nil {
		tb.Fatal(err)
	}
	return g
}

// used is a grant whose code was used, for tokens that are good for a life.
func (s *stand) used(t *testing.T, g grant.Grant, life time.Duration) grant.Grant {
	t.Helper()
	g = s.begin(t, g)
	code, err := s.Open(t.Context(), grant.Code, s.Seal(grant.Token{Grant: g, Kind: grant.Code}, 2*time.Minute))
	if err == nil {
		err = s.RedeemCode(t.Context(), code, life)
	}
	if err != nil {
		t.Fatal(err)
	}
	return g
}

// good reports whether a token of a kind is.
func (s *stand) good(t *testing.T, k grant.Kind, text string) bool {
	t.Helper()
	_, err := s.Open(t.Context(), k, text)
	if err != nil && !errors.Is(err, grant.ErrInvalidToken) {
		t.Fatal(err)
	}
	return err == nil
}

func TestWhatIsTakenBack(t *testing.T) {
	for name, c := range map[string]struct {
		end func(*stand, grant.Token) error
		// gone are the token itself, another of its grant, another of its session, and one of
		// the same user's in another session.
		gone [4]bool
	}{
		"a token": {func(s *stand, x grant.Token) error { return s.RevokeToken(t.Context(), x) }, [4]bool{true}},
		"a grant": {func(s *stand, x grant.Token) error { return s.Revoke(t.Context(), x.Grant) }, [4]bool{true, true}},
		"a session": {func(s *stand, x grant.Token) error {
			return s.RevokeSession(t.Context(), x.Realm, x.Username, x.Session)
		}, [4]bool{true, true, true}},
		"all of a user": {func(s *stand, x grant.Token) error {
			now := s.clock.Now().Add(2 * time.Second)
			return s.store.RevokeBefore(t.Context(), session.UserKey(x.Realm, "Ann"), now, now.Add(s.life))
		}, [4]bool{true, true, true, true}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newStand(t)
			g, elsewhere := s.begin(t, anns()), anns()
			elsewhere.Session = session.ID{8}
			texts := [4]string{}
			for i, of := range []grant.Grant{g, g, s.begin(t, anns()), s.begin(t, elsewhere)} {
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
					if good := s.good(t, grant.Access, text); good == c.gone[i] {
						t.Errorf("token %d is good after %s: %v", i, after, good)
					}
				}
			}
			if fresh := s.Seal(grant.Token{Grant: s.begin(t, elsewhere), Kind: grant.Access}, time.Hour); !s.good(t, grant.Access, fresh) {
				t.Error("what is given afterwards is not good")
			}
		})
	}
}

// Who takes back what an application has takes back each page's sign-in of a week.
func TestManyAreTakenBack(t *testing.T) {
	s := newStand(t)
	var all []grant.Grant
	var texts []string
	for range 200 {
		g := s.begin(t, anns())
		if err := s.RedeemCode(t.Context(), grant.Token{Grant: g, Kind: grant.Code, Expires: s.clock.Now()}, time.Hour); err != nil {
			t.Fatal(err)
		}
		all, texts = append(all, g), append(texts, s.Seal(grant.Token{Grant: g, Kind: grant.Access}, time.Hour))
	}
	if err := s.Revoke(t.Context(), all[1:]...); err != nil {
		t.Fatal(err)
	}
	for i, text := range texts {
		if s.good(t, grant.Access, text) != (i == 0) {
			t.Errorf("of %d, of which all but the first were taken back, the one at %d is good: %t", len(all), i, i != 0)
		}
	}
	if left, err := s.ListByUser(t.Context(), all[0].Realm, all[0].Username); err != nil || len(left) != 1 {
		t.Errorf("%d grants are left, %v", len(left), err)
	}
}

// Who makes lives shorter does not bring back what a logout has ended.
func TestLivesBecomeShorter(t *testing.T) {
	s := newStand(t)
	g := s.used(t, anns(), 30*24*time.Hour)
	text := s.Seal(grant.Token{Grant: g, Kind: grant.Refresh, Seq: 1}, 30*24*time.Hour)
	s.life = 0 // the realm gives nothing any more
	if err := s.RevokeSession(t.Context(), g.Realm, g.Username, g.Session); err != nil {
		t.Fatal(err)
	}
	s.clock.Advance(29 * 24 * time.Hour)
	if s.good(t, grant.Refresh, text) {
		t.Error("a refresh token is good again")
	}
}

// Whatever is configured, nothing is good for longer than what was taken back is remembered.
func TestNoLifeIsEndless(t *testing.T) {
	s := newStand(t)
	s.life = 200 * 366 * 24 * time.Hour
	g := s.used(t, anns(), s.life)
	text := s.Seal(grant.Token{Grant: g, Kind: grant.Refresh, Seq: 1}, s.life)
	if err := s.RevokeSession(t.Context(), g.Realm, g.Username, g.Session); err != nil {
		t.Fatal(err)
	}
	s.clock.Advance(realm.MaxGrantLifetime - time.Second)
	if s.good(t, grant.Refresh, text) {
		t.Error("a token that was taken back is good again")
	}
	other := s.Seal(grant.Token{Grant: s.begin(t, grant.Grant{Realm: "/alpha", Client: "app", Username: "ben"}), Kind: grant.Refresh, Seq: 1}, s.life)
	s.clock.Advance(realm.MaxGrantLifetime)
	if s.good(t, grant.Refresh, other) {
		t.Error("a token is good for more than a year")
	}
}

// The end of a session costs nothing where nothing can have been given.
// crowded has more grants of each user than are looked at.
type crowded struct{ grant.Store }

func (crowded) ListTokens(_ context.Context, _ token.Kind, _ []byte, limit int) ([]token.Token, error) {
	return make([]token.Token, limit), nil
}

// Whoever has an account cannot fill the memory of all members with what was taken back.
func TestManyGrants(t *testing.T) {
	s := newStand(t)
	c := s.config
	c.Store = crowded{s.store}
	s.Service = grant.New(c)
	text := func(g grant.Grant) string { return s.Seal(grant.Token{Grant: g, Kind: grant.Access}, time.Hour) }
	one, other := s.used(t, anns(), time.Hour), s.used(t, anns(), time.Hour)
	if err := s.Revoke(t.Context(), one); err != nil || s.good(t, grant.Access, text(one)) || s.good(t, grant.Access, text(other)) {
		t.Errorf("one of very many: %v", err)
	}
	if at, err := s.store.RevokedBefore(t.Context(), session.GrantKey(one.ID)); err != nil || !at.IsZero() {
		t.Errorf("it is remembered by itself: %v, %v", at, err)
	}
	if !s.good(t, grant.Access, text(s.begin(t, anns()))) {
		t.Error("nothing can be given any more")
	}
}

func TestNothingToTakeBack(t *testing.T) {
	s := newStand(t)
	s.life = 0
	before := s.store.Applied()
	if err := s.RevokeSession(t.Context(), "/alpha", "ann", session.ID{1}); err != nil || s.store.Applied() != before {
		t.Errorf("%d entries, %v", s.store.Applied()-before, err)
	}
}

func TestOf(t *testing.T) {
	s := newStand(t)
	s.used(t, anns(), time.Hour)
	s.clock.Advance(time.Second)
	other := anns()
	other.Client = "other"
	last := s.used(t, other, time.Hour)
	s.begin(t, anns()) // whose code nobody has used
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
		t.Errorf("ann has given %s", got)
	}
	if err := s.Revoke(t.Context(), last); err != nil {
		t.Fatal(err)
	}
	if got := clients(); got != "[app]" {
		t.Errorf("then %s", got)
	}
	s.clock.Advance(time.Hour)
	if got := clients(); got != "[]" {
		t.Errorf("in the end %s", got)
	}
}

// No second of grace is given where none is set, though clocks differ.
func TestNoGrace(t *testing.T) {
	s := newStand(t)
	g := s.used(t, anns(), time.Hour)
	first := grant.Token{Grant: g, Kind: grant.Refresh, Seq: 1}
	if err := s.RotateRefreshToken(t.Context(), first, time.Hour, 0); err != nil {
		t.Fatal(err)
	}
	s.clock.Advance(-time.Second) // another member's
	if err := s.RotateRefreshToken(t.Context(), first, time.Hour, 0); !errors.Is(err, grant.ErrAlreadyUsed) {
		t.Errorf("a refresh token once more: %v", err)
	}
}

func TestMetrics(t *testing.T) {
	s := newStand(t)
	g := s.used(t, anns(), time.Hour)
	if err := s.RotateRefreshToken(t.Context(), grant.Token{Grant: g, Kind: grant.Refresh, Seq: 1}, time.Hour, 0); err != nil {
		t.Fatal(err)
	}
	s.begin(t, grant.Grant{Realm: "/alpha", Client: "app"})
	access, err := s.Open(t.Context(), grant.Access, s.Seal(grant.Token{Grant: g, Kind: grant.Access}, time.Hour))
	if err == nil {
		err = errors.Join(s.RevokeToken(t.Context(), access), s.Revoke(t.Context(), g))
	}
	if want := (grant.Metrics{Codes: 1, Access: 1, CodesRedeemed: 1, Refreshes: 1, ClientCredentials: 1, Revoked: 1, RevokedTokens: 1}); err != nil || s.Metrics() != want {
		t.Errorf("counted %+v, want %+v, %v", s.Metrics(), want, err)
	}
}

func TestKeysOfGrants(t *testing.T) {
	s := newStand(t)
	text := s.Seal(grant.Token{Grant: s.begin(t, anns()), Kind: grant.Access}, time.Hour)
	s.keys = keysOf(t, 2, 1)
	if !s.good(t, grant.Access, text) || s.good(t, grant.Refresh, text) || s.good(t, grant.Access, text[:len(text)-1]) {
		t.Error("a token of the key before is taken for another kind or text, or not at all")
	}
	s.keys = keysOf(t, 3)
	if s.good(t, grant.Access, text) {
		t.Error("a token is good whose key is gone")
	}
	s.lacks = errAway
	if _, err := s.Open(t.Context(), grant.Access, text); !errors.Is(err, errAway) {
		t.Errorf("a member that may lack a key says %v", err)
	}
	if s.good(t, grant.Access, "no token") {
		t.Error("nonsense is good")
	}
	if said := fmt.Sprintf("%v %+v %#v", s.keys, s.keys, s.keys); strings.Contains(said, "{") {
		t.Errorf("keys print as %s", said)
	}
}

// FuzzOpen gives a cluster texts of others. None is a token but those that it made.
func FuzzOpen(f *testing.F) {
	s := newStand(f)
	secret := make([]byte, 32)
	_, _ = rand.Read(secret) // never fails: each process of a fuzzing run has another one, and takes no text of the others
	var err error
	if s.keys, err = grant.NewKeys(clientside.Secrets{Active: secret}); err != nil {
		f.Fatal(err)
	}
	own := s.Seal(grant.Token{Grant: s.begin(f, anns()), Kind: grant.Access}, time.Hour)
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

// BenchmarkOpen is what introspection costs, while many logouts are remembered.
func BenchmarkOpen(b *testing.B) {
	s := newStand(b)
	text := s.Seal(grant.Token{Grant: s.begin(b, anns()), Kind: grant.Access}, time.Hour)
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
	s := newStand(b)
	t := grant.Token{Grant: s.begin(b, anns()), Kind: grant.Access}
	b.ReportAllocs()
	for b.Loop() {
		s.Seal(t, time.Hour)
	}
}
