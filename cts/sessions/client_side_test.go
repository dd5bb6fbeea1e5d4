package sessions_test

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// A client-side token contains the session from which it was created, and creating it writes nothing to the store.
func TestClientSideTokenContainsSession(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		r := newFixture(t)
		text := rapid.StringN(1, 20, 60)
		r.now = noon.Add(time.Duration(rapid.Int64Range(0, int64(time.Hour)).Draw(rt, "when")))
		c := createRequest(1, text.Draw(rt, "user"), func(x *session.Session) {
			x.Created = r.now
			x.AuthLevel = rapid.IntRange(-5, 100).Draw(rt, "level")
			x.Trees = rapid.SliceOfN(text, 1, 3).Draw(rt, "trees")
			x.Properties = rapid.MapOfN(text, rapid.StringN(0, 40, 100), 1, 6).Draw(rt, "properties")
			x.Policy.MaxSession = time.Duration(rapid.Int64Range(int64(time.Second), int64(40*24*time.Hour)).Draw(rt, "life"))
		})
		c.ClientSide = true
		made, err := r.s.Create(t.Context(), c)
		if err != nil {
			rt.Fatal(err)
		}
		got, err := r.s.Session(t.Context(), made.Token)
		if err != nil {
			rt.Fatal(err)
		}
		want := c.Session.AsClientSide()
		want.Journey = [16]byte{} // not in the token, because the ID is derived from it
		trees, properties := slices.Equal(got.Trees, want.Trees), maps.Equal(got.Properties, want.Properties)
		want.Trees, want.Properties = got.Trees, got.Properties
		if !trees || !properties || got.ID != want.ID || got.Principal != want.Principal || got.Policy != want.Policy ||
			!got.Created.Equal(want.Created) || !got.LastAccess.Equal(want.LastAccess) || got.AuthLevel != want.AuthLevel || !got.ClientSide {
			rt.Fatalf("the token contains\n%+v\nwant\n%+v", got, want)
		}
		if r.store.writes != 0 {
			rt.Fatal("creating a client-side session wrote to the store")
		}
	})
}

func TestClientSideSessionExpires(t *testing.T) {
	r := newFixture(t)
	made := r.createClientSide(1, "demo")
	end := noon.Add(2 * time.Hour)
	for _, at := range []struct {
		when time.Time
		want bool
	}{{noon, true}, {noon.Add(time.Hour), true}, {end.Add(-1), true}, {end, false}, {end.Add(time.Hour), false}} {
		r.now = at.when
		if got := r.valid(made.Token); got != at.want {
			t.Errorf("valid at %v: %t, want %t (it has no idle limit)", at.when, got, at.want)
		}
	}
}

// A forged, modified or foreign client-side token is invalid.
func TestInvalidClientSideTokens(t *testing.T) {
	r := newFixture(t)
	token := string(r.createClientSide(1, "demo").Token)
	if _, ok := session.TokenID(token).ClientSideJWT(); !ok || len(token) > session.MaxTokenBytes {
		t.Fatalf("%q is not a client-side token within MaxTokenBytes", token)
	}
	last := strings.LastIndex(token, "*")
	for name, text := range map[string]string{
		"cut":                token[:len(token)-5],
		"longer":             token + "A",
		"another character":  token[:last+10] + "#" + token[last+11:],
		"no text":            token[:last+1],
		"nothing but a text": token[last+1:],
		"a random part":      "AAAA" + token,
		"other extensions":   "*AAJTSQACMDE.*" + token[last+1:],
		"far too long":       token[:last+1] + strings.Repeat("A", 64<<10),
	} {
		if r.valid(session.TokenID(text)) {
			t.Errorf("%s: the modified token is valid", name)
		}
	}
	if !r.valid(session.TokenID(token)) {
		t.Error("the unmodified token is invalid")
	}
}

func TestClientSideKeyRotation(t *testing.T) {
	r := newFixture(t)
	first := r.createClientSide(1, "demo").Token
	r.clientKeys = clientSideKeys(t, 1, 2)
	second := r.createClientSide(2, "demo").Token
	if !r.valid(first) || !r.valid(second) {
		t.Error("a key rotation invalidated a session")
	}
	r.clientKeys = clientSideKeys(t, 2, 2)
	if r.valid(first) || !r.valid(second) {
		t.Error("removing a key must invalidate its tokens and no others")
	}
	r.clientKeys = clientSideKeys(t, 1, 1)
	r.staleKeysErr = &unavailable.Error{Reason: "the keys cannot be read"}
	if _, err := r.s.Session(t.Context(), second); !errors.Is(err, r.staleKeysErr) {
		t.Errorf("lookup with an unknown key while the keys may be outdated = %v, want the unavailable error", err)
	}
	r.staleKeysErr = nil
	if r.valid(second) {
		t.Error("a token with an unknown key is valid")
	}
}

// Client-side sessions are unavailable too while the member cannot check or store revocations.
func TestClientSideSessionsDuringOutage(t *testing.T) {
	r := newFixture(t)
	made := r.createClientSide(1, "demo")
	r.store.fail = &unavailable.Error{Reason: "no lease"}
	if _, err := r.s.Session(t.Context(), made.Token); !errors.Is(err, r.store.fail) {
		t.Errorf("Session = %v, want the store's error", err)
	}
	if _, err := r.s.End(t.Context(), session.Cause{Reason: session.Logout}, made.Session); !errors.Is(err, r.store.fail) {
		t.Errorf("End = %v, want the store's error", err)
	}
	c := createRequest(2, "demo")
	c.ClientSide = true
	if _, err := r.s.Create(t.Context(), c); !errors.Is(err, r.store.fail) {
		t.Errorf("Create = %v, want the store's error", err)
	}
}

func TestClientSideSessionIsTooLarge(t *testing.T) {
	r := newFixture(t)
	for name, n := range map[string]int{"a little": 3000, "far": 40_000} {
		c := createRequest(1, "demo", func(x *session.Session) {
			x.Properties["groups"] = strings.Repeat("x", n)
			x.Properties["mail"] = "demo@example.com"
		})
		c.ClientSide = true
		_, err := r.s.Create(t.Context(), c)
		var size *session.TokenSizeError
		if !errors.As(err, &size) || size.Largest[0] != "groups" || size.Limit != session.MaxTokenBytes ||
			!strings.Contains(err.Error(), "groups, mail, AMCtxId") || strings.Contains(err.Error(), "demo@") {
			t.Errorf("%s: got %v, want a TokenSizeError that names the largest properties but not their values", name, err)
		}
	}
	if events := r.log.events(); events != nil {
		t.Errorf("audit events = %v, want none", events)
	}
}

// One login creates one session, however many client-side tokens are issued for it.
func TestClientSideTokensOfOneLoginShareSession(t *testing.T) {
	r := newFixture(t)
	one := r.createClientSide(1, "demo").Token
	r.now = noon.Add(time.Minute)
	two := r.createClientSide(1, "demo", func(x *session.Session) { x.Created = r.now })
	if one == two.Token || !r.valid(one) || !r.valid(two.Token) {
		t.Fatal("want two different tokens, both valid")
	}
	if _, err := r.s.End(t.Context(), session.Cause{Reason: session.Logout}, two.Session); err != nil {
		t.Fatal(err)
	}
	if r.valid(one) || r.valid(two.Token) {
		t.Error("one of the tokens is valid after the logout")
	}
	c := createRequest(1, "demo")
	c.ClientSide = true
	if _, err := r.s.Create(t.Context(), c); !errors.Is(err, session.ErrNotFound) {
		t.Errorf("Create for the same login after the logout = %v, want ErrNotFound", err)
	}
}

// Server-side and client-side sessions stay valid when the realm's signing and encryption settings change.
func TestSessionsSurviveRealmSettingChanges(t *testing.T) {
	r := newFixture(t)
	held, stored := r.createClientSide(1, "demo"), r.create(createRequest(2, "demo"))
	for _, how := range []realm.ClientSide{
		{Signing: realm.HS256, Encryption: realm.EncryptionNone, Compression: true},
		{Signing: realm.SigningNone, Encryption: realm.Direct},
		{Signing: realm.ES256, Encryption: realm.RSAEncryption},
	} {
		r.realms["/alpha"] = func(s *realm.Settings) { s.ClientSide = how }
		if !r.valid(held.Token) || !r.valid(stored.Token) {
			t.Errorf("the settings %+v invalidated an existing session", how)
		}
	}
	var outage *unavailable.Error
	c := createRequest(3, "demo")
	c.ClientSide = true
	if _, err := r.s.Create(t.Context(), c); !errors.As(err, &outage) {
		t.Errorf("Create without a key for the algorithm = %v, want an unavailable error", err)
	}
}

func TestUnsupportedClientSideOperations(t *testing.T) {
	r := newFixture(t)
	made := r.createClientSide(1, "demo")
	if _, err := r.s.SetProperties(t.Context(), made.Session, map[string]string{"a": "1"}, ""); !errors.Is(err, session.ErrClientSide) {
		t.Errorf("SetProperties = %v, want ErrClientSide", err)
	}
	r.s.Touch(made.Session, noon.Add(time.Minute))
	all, err := r.s.ListByUser(t.Context(), "/alpha", "demo", session.ID{}, 10)
	if _, err := r.s.ByHandle(t.Context(), made.Session.Handle()); !errors.Is(err, session.ErrNotFound) {
		t.Errorf("ByHandle = %v, want ErrNotFound", err)
	}
	if r.store.touched != 0 || len(all) != 0 || err != nil {
		t.Errorf("the session was touched %d times and listed as %v, %v; want neither", r.store.touched, all, err)
	}
}

func BenchmarkSession(b *testing.B) {
	r := newFixture(b)
	held, stored := r.createClientSide(1, "demo").Token, r.create(createRequest(2, "demo")).Token
	for name, token := range map[string]session.TokenID{"Held": held, "Stored": stored} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				if _, err := r.s.Session(b.Context(), token); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
	b.Run("HeldAnew", func(b *testing.B) { // alternating keys bypass the token cache
		keys := []uint32{1, 2}
		ring := clientSideKeys(b, 1, 2)
		other := clientSideKeys(b, 1, 2)
		b.ReportAllocs()
		for i := 0; b.Loop(); i++ {
			r.clientKeys = ring
			if i%len(keys) == 0 {
				r.clientKeys = other
			}
			if _, err := r.s.Session(b.Context(), held); err != nil {
				b.Fatal(err)
			}
		}
	})
}
