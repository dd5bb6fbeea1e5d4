package sessions_test

import (
	"crypto/rand"
	"errors"
	"slices"
	"testing"
	"time"

	"sojourn/cts/clientside"
	"sojourn/cts/session"
	"sojourn/cts/sessions"
	"sojourn/cts/token"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

func logoutCause() session.Cause { return session.Cause{Reason: session.Logout, By: "demo"} }

func TestEnd(t *testing.T) {
	r := newFixture(t)
	held, stored, gone := r.createClientSide(1, "demo"), r.create(createRequest(2, "demo")), createRequest(3, "demo").Session
	other := r.createClientSide(4, "demo")
	were, err := r.s.End(t.Context(), logoutCause(), gone, held.Session, stored.Session)
	if err != nil || !slices.Equal(were, []bool{false, true, true}) {
		t.Fatalf("End = %v, %v; want [false true true]", were, err)
	}
	if r.valid(held.Token) || r.valid(stored.Token) || !r.valid(other.Token) {
		t.Error("the wrong sessions were ended")
	}
	if until := r.store.denied[0].Until; !until.Equal(noon.Add(2 * time.Hour)) {
		t.Errorf("the revocation lasts until %v, want the session's expiry", until)
	}
}

// Without a denylist, a client-side token stays valid after logout and the client must discard it, as in AM.
func TestEndWithoutDenylist(t *testing.T) {
	r := newFixture(t)
	r.realms["/alpha"] = func(s *realm.Settings) { s.ClientSide.DenylistEnabled = false }
	held := r.createClientSide(1, "demo")
	if were, err := r.s.End(t.Context(), logoutCause(), held.Session); err != nil || !were[0] || !r.valid(held.Token) || r.store.writes > 0 {
		t.Errorf("End = %v, %v with %d writes; want true, no writes and a token that is still valid", were, err, r.store.writes)
	}
}

func TestEndByHandle(t *testing.T) {
	r := newFixture(t)
	held, stored, spare := r.createClientSide(1, "demo"), r.create(createRequest(2, "demo")), r.createClientSide(3, "demo")
	r.realms["/alpha"] = func(s *realm.Settings) { s.ClientSide.DenylistEnabled = false } // a handle has no realm, so this is ignored
	r.now = noon.Add(time.Minute)
	gone, err := r.s.EndByHandle(t.Context(), logoutCause(),
		"nonsense", held.Session.Handle(), stored.Session.Handle(), createRequest(9, "demo").Session.Handle())
	if err != nil || slices.Contains(gone, false) {
		t.Fatalf("EndByHandle = %v, %v; want all true", gone, err)
	}
	if r.valid(held.Token) || r.valid(stored.Token) || !r.valid(spare.Token) {
		t.Error("the wrong sessions were ended")
	}
	// An expired session needs no revocation, and the revocation of an endless session has a limited lifetime.
	r.store.denied = nil
	r.now = noon.Add(3 * time.Hour)
	endless := session.Session{ClientSide: true, Created: r.now, Policy: session.Policy{MaxSession: 290 * 365 * 24 * time.Hour}}
	if _, err := r.s.EndByHandle(t.Context(), logoutCause(), spare.Session.Handle(), endless.Handle()); err != nil {
		t.Fatal(err)
	}
	if d := r.store.denied; len(d) != 1 || !d[0].Until.Equal(r.now.Add(session.MaxClientSideLifetime)) {
		t.Errorf("revocations = %v, want one that lasts for MaxClientSideLifetime", d)
	}
	r.store.fail = &unavailable.Error{Reason: "no quorum"}
	gone, err = r.s.EndByHandle(t.Context(), logoutCause(), "nonsense", stored.Session.Handle())
	if !errors.Is(err, r.store.fail) || !slices.Equal(gone, []bool{true, false}) {
		t.Errorf("EndByHandle with a failing store = %v, %v; want [true false] and the store's error", gone, err)
	}
}

func TestRevoke(t *testing.T) {
	for name, end := range map[string]func(*sessions.Service) endFunc{"all of a user": endAllOf, "closed": endByDisabling, "expelled": endByDeleting} {
		t.Run(name, func(t *testing.T) {
			r := newFixture(t)
			r.realms["/alpha"] = func(s *realm.Settings) { s.ClientSide.DenylistEnabled = false } // affects only single logouts
			held, other := r.createClientSide(1, "demo"), r.createClientSide(2, "another")
			var stored []session.TokenID
			for n := range byte(3) {
				stored = append(stored, r.create(createRequest(n+10, "demo")).Token)
			}
			r.now = noon.Add(time.Second)
			if err := end(r.s)(t.Context(), session.Cause{Reason: session.Destroyed, By: "amadmin"}, "/alpha", "Demo"); err != nil {
				t.Fatal(err)
			}
			if r.valid(held.Token) || !r.valid(other.Token) || slices.ContainsFunc(stored, r.valid) {
				t.Errorf("the wrong sessions were ended; the user's client-side session ended: %t", !r.valid(held.Token))
			}
			r.now = noon.Add(time.Minute) // the user may log in again
			if fresh := r.createClientSide(3, "demo", func(x *session.Session) { x.Created = r.now }); !r.valid(fresh.Token) {
				t.Error("a session that was created later is invalid too")
			}
		})
	}
}

func TestAllEndedSince(t *testing.T) {
	r := newFixture(t)
	endedSince := func(since time.Time) bool {
		t.Helper()
		ended, err := r.s.AllEndedSince(t.Context(), "/alpha", "demo", since)
		if err != nil {
			t.Fatal(err)
		}
		return ended
	}
	if endedSince(noon) {
		t.Error("AllEndedSince is true before any call of Revoke")
	}
	if err := r.s.Revoke(t.Context(), session.Cutoff{Realm: "/alpha", Username: "demo", Cause: logoutCause()}); err != nil {
		t.Fatal(err)
	}
	if !endedSince(noon) || endedSince(noon.Add(time.Millisecond)) {
		t.Error("AllEndedSince must be true only for times up to the call of Revoke")
	}
}

// When all other sessions of a user end, one session can continue. A client-side session needs a reissued token for
// that.
func TestRevokeExceptOneSession(t *testing.T) {
	r := newFixture(t)
	held, mine, other := r.createClientSide(1, "demo"), r.create(createRequest(2, "demo")), r.create(createRequest(3, "demo"))
	r.now = noon.Add(time.Minute)
	if err := r.s.Revoke(t.Context(), session.Cutoff{Realm: "/alpha", Username: "demo", Keep: mine.Session.ID, Cause: logoutCause()}); err != nil {
		t.Fatal(err)
	}
	if !r.valid(mine.Token) || r.valid(other.Token) || r.valid(held.Token) {
		t.Errorf("valid: exempt session %t, other session %t, client-side session %t; want only the first", r.valid(mine.Token), r.valid(other.Token), r.valid(held.Token))
	}
	renewed, err := r.s.ReissueToken(t.Context(), held.Session)
	if err != nil || !r.valid(renewed) || r.valid(held.Token) {
		t.Errorf("ReissueToken = %v and the old token is valid: %t; want only the new token to be valid", err, r.valid(held.Token))
	}
	if found, err := r.s.Session(t.Context(), renewed); err != nil || !found.AuthTime().Equal(held.Session.AuthTime()) {
		t.Errorf("the reissued token has the authentication time %s, want the original one: %v", found.AuthTime(), err)
	}
	again, _ := r.s.Session(t.Context(), renewed)
	if _, err := r.s.ReissueToken(t.Context(), again); !errors.Is(err, session.ErrNotFound) {
		t.Errorf("below feature level 10, a second renewal at once returns %v", err)
	}
	if r.now = held.Session.MaxExpires().Add(3 * time.Second); r.valid(renewed) {
		t.Error("the reissued token outlives the original session")
	}
}

// A persistent cookie can be revoked on its own or with all sessions of its user. A cookie that is issued
// immediately afterward is valid.
func TestPersistentCookieRevocation(t *testing.T) {
	r := newFixture(t)
	given := func(n byte, at time.Time) clientside.Content {
		t.Helper()
		c := clientside.Content{ID: session.ID{n}, Realm: "/alpha", Subject: "Demo", Issued: at, Expires: at.Add(1000 * time.Hour)}
		issued, err := r.s.PersistentCookieIssueTime(t.Context(), c)
		if err != nil {
			t.Fatal(err)
		}
		c.Issued = issued.Truncate(time.Second) // tokens store whole seconds
		return c
	}
	good := func(c clientside.Content) bool {
		t.Helper()
		ok, err := r.s.IsPersistentCookieValid(t.Context(), c)
		if err != nil {
			t.Fatal(err)
		}
		return ok
	}
	old, other := given(1, noon), given(2, noon)
	other.Subject = "another"
	if !good(old) {
		t.Fatal("a new cookie is invalid")
	}
	r.now = noon.Add(time.Minute + 300*time.Millisecond)
	if err := r.s.Revoke(t.Context(), session.Cutoff{Realm: "/alpha", Username: "demo", Cause: logoutCause()}); err != nil {
		t.Fatal(err)
	}
	next := given(3, r.now.Add(time.Millisecond))
	if good(old) || !good(other) || !good(next) {
		t.Errorf("valid: old cookie %t, other user's cookie %t, new cookie %t; want only the old one to be invalid", good(old), good(other), good(next))
	}
	if !good(given(4, r.now.Add(2100*time.Millisecond))) {
		t.Error("a new cookie is invalid because its issue time, rounded down to a second, is just before the cutoff")
	}
	codec := clientside.New(func() *clientside.Keys { return r.clientKeys }, rand.Reader)
	text, err := codec.Seal(clientside.PersistentCookie, realm.ClientSide{Signing: realm.HS256, Encryption: realm.Direct}, next)
	if err != nil {
		t.Fatal(err)
	}
	if err := r.s.Logout(t.Context(), session.Credentials{PersistentCookies: []string{text[:len(text)-1]}}); err != nil || !good(next) {
		t.Errorf("revoking a malformed cookie = %v, and the real cookie is valid: %t; want nil and true", err, good(next))
	}
	if err := r.s.Logout(t.Context(), session.Credentials{PersistentCookies: []string{text}}); err != nil || good(next) {
		t.Errorf("Logout = %v, and the cookie is valid: %t; want nil and false", err, good(next))
	}
	if err := r.s.Revoke(t.Context(), session.Cutoff{Realm: "/alpha", Username: "another", Account: session.AccountDisabled, Cause: logoutCause()}); err != nil || good(other) {
		t.Errorf("Revoke = %v, and the cookie is valid: %t; want nil and false", err, good(other))
	}
	last := given(4, r.now.Add(time.Minute))
	for after, want := range map[time.Duration]bool{3649 * 24 * time.Hour: true, 3651 * 24 * time.Hour: false} {
		if r.now = last.Issued.Add(after); good(last) != want {
			t.Errorf("after %v, the cookie is valid: %t, want the opposite", after, !want)
		}
	}
	if r.now = noon.Add(3649 * 24 * time.Hour); good(old) {
		t.Error("the revoked cookie became valid again")
	}
}

// A session upgrade ends the replaced session at the right time, for each combination of server-side and
// client-side sessions.
func TestUpgrade(t *testing.T) {
	for name, tt := range map[string]struct {
		oldHeld, newHeld, keeps, denylists bool
		over                               bool // whether the old session has ended when Create returns
	}{
		"stored by stored":               {false, false, false, true, true},
		"stored, kept":                   {false, false, true, true, false},
		"client-side by stored":          {true, false, false, true, true},
		"client-side, kept":              {true, false, true, true, false},
		"client-side without a denylist": {true, false, false, false, false},
		"stored by client-side":          {false, true, false, true, false}, // the journey ends the old session later
		"client-side by client-side":     {true, true, false, true, false},
	} {
		t.Run(name, func(t *testing.T) {
			r := newFixture(t)
			r.realms["/alpha"] = func(s *realm.Settings) { s.ClientSide.DenylistEnabled = tt.denylists }
			c := createRequest(1, "demo")
			c.ClientSide = tt.oldHeld
			old := r.create(c)
			c = createRequest(2, "demo")
			c.ClientSide, c.Replaces, c.KeepReplaced = tt.newHeld, &old.Session, tt.keeps
			next := r.create(c)
			if r.valid(old.Token) == tt.over || !r.valid(next.Token) {
				t.Errorf("wrong sessions ended: old %t, new %t", !r.valid(old.Token), !r.valid(next.Token))
			}
			again := r.create(c)
			if !again.Existed && !tt.newHeld || !r.valid(again.Token) {
				t.Errorf("retried Create = %+v, want the same valid session", again)
			}
		})
	}
}

// Deleting a user writes a revocation only if the realm may have client-side sessions. The realm marker that
// records this is written before the first client-side session, and outlives the last.
func TestUserDeletionRevokesOnlyWithRealmMarker(t *testing.T) {
	r := newFixture(t)
	expel := func() int {
		t.Helper()
		before := len(r.store.users)
		if err := r.s.Revoke(t.Context(), session.Cutoff{Realm: "/alpha", Username: "demo", Account: session.AccountDeleted, Cause: logoutCause()}); err != nil {
			t.Fatal(err)
		}
		return len(r.store.users) - before
	}
	r.create(createRequest(1, "demo"))
	if n := expel(); n != 0 {
		t.Errorf("got %d revocations in a realm with only server-side sessions, want 0", n)
	}
	life := func(x *session.Session) { x.Created, x.Policy.MaxSession = r.now, 300*24*time.Hour }
	r.now = noon.Add(time.Hour)
	r.createClientSide(2, "else", life)
	if n := expel(); n != 1 || r.store.puts != 1 {
		t.Errorf("got %d revocations and %d marker writes in a realm with a client-side session, want 1 and 1", n, r.store.puts)
	}
	for range 100 { // members refresh the marker twice a day
		r.now = r.now.Add(time.Hour)
		r.createClientSide(2, "else", life)
	}
	if n := r.store.puts; n < 3 || n > 10 {
		t.Errorf("the marker was written %d times in 100 hours, want 3 to 10", n)
	}
	last := r.createClientSide(3, "else", life)
	r.realms["/alpha"] = func(s *realm.Settings) { s.ClientSideSessions = false }
	r.now = last.Session.MaxExpires().Add(-time.Second)
	if n := expel(); n != 1 {
		t.Error("no revocation was written although a long-lived client-side session is still valid")
	}
	r.now = r.now.Add(4 * 24 * time.Hour)
	if n := expel(); n != 0 {
		t.Error("a revocation was written although all client-side sessions have expired")
	}
	r.store.fail = &unavailable.Error{Reason: "no lease"}
	if err := r.s.Revoke(t.Context(), session.Cutoff{Realm: "/alpha", Username: "demo", Account: session.AccountDeleted, Cause: logoutCause()}); !errors.Is(err, r.store.fail) {
		t.Errorf("Revoke with a failing store = %v, want the store's error", err)
	}
}

// A session of another system, such as AM, ends like any client-side session, although no realm marker was written
// for it.
func TestEndSessionOfAnotherSystem(t *testing.T) {
	x := createRequest(1, "demo").Session.WithProperties(map[string]string{session.PropertyWebhooks: "ended"}).AsClientSide()
	var reasons []session.EndReason
	r := newFixture(t, func(c *sessions.Config) {
		c.Foreign = fakeForeignReader{"a token of AM", x}
		c.PrepareWebhooks = func(_ session.Session, why session.EndReason) []token.Put {
			reasons = append(reasons, why)
			return nil
		}
	})
	if !r.valid("a token of AM") || r.valid("another") {
		t.Fatal("the foreign token is invalid, or an unknown token is valid")
	}
	if err := r.s.Revoke(t.Context(), session.Cutoff{Realm: "/alpha", Username: "demo", Account: session.AccountDeleted, Cause: logoutCause()}); err != nil || r.valid("a token of AM") {
		t.Errorf("deleting the user did not end the foreign session: error %v", err)
	}
	r.store.users = nil
	if _, err := r.s.End(t.Context(), logoutCause(), x); err != nil || r.valid("a token of AM") || !slices.Equal(reasons, []session.EndReason{session.Logout}) {
		t.Errorf("End = %v and reported %v; want an invalid token and one logout", err, reasons)
	}
}
