package session_test

import (
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"sojourn/cts/session"
)

// A handle contains its session's ID. The handle of a client-side session also contains the expiry of its
// revocation, rounded up to a second.
func TestHandleNamesItsSession(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		x := session.New(session.Policy{
			MaxSession: time.Duration(rapid.Int64Range(1, int64(100*24*time.Hour)).Draw(rt, "life")),
		}, session.Principal{}, start.Add(time.Duration(rapid.Int64Range(0, int64(time.Hour)).Draw(rt, "created"))))
		x.ID = session.ID(rapid.SliceOfN(rapid.Byte(), 16, 16).Draw(rt, "id"))
		x.ClientSide = rapid.Bool().Draw(rt, "client-side")
		h := x.Handle()
		id, err := h.ID()
		denial, held := h.Revocation()
		if err != nil || id != x.ID || held != x.ClientSide {
			rt.Fatalf("handle %s has the wrong content: ID %s, client-side %t, %v", h, id, held, err)
		}
		if late := denial.Until.Sub(x.MaxExpires()); held && (denial.ID != x.ID || late < 0 || late >= time.Second) {
			rt.Fatalf("the revocation for %s lasts until %v, want %v", h, denial.Until, x.MaxExpires())
		}
	})
}

func TestAsClientSide(t *testing.T) {
	tests := map[string]struct {
		max  time.Duration
		want time.Duration // from creation to expiry
	}{
		"as it is":          {2 * time.Hour, 2 * time.Hour},
		"a broken second":   {1500 * time.Millisecond, time.Second},
		"less than one":     {time.Millisecond, time.Second},
		"none":              {0, session.MaxClientSideLifetime},
		"too long":          {366 * 24 * time.Hour, session.MaxClientSideLifetime},
		"the longest there": {session.MaxClientSideLifetime, session.MaxClientSideLifetime},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			x := session.New(session.Policy{MaxSession: tt.max, MaxIdle: time.Minute, TouchInterval: time.Minute}, session.Principal{}, start)
			x.LastAccess = start.Add(time.Hour)
			got := x.AsClientSide()
			if !got.ClientSide || got.Policy.MaxIdle != 0 || !got.LastAccess.Equal(start) || got.Policy.MaxSession != tt.want {
				t.Errorf("AsClientSide = %+v, want no idle timeout and the expected lifetime", got)
			}
			if d := got.Revocation(); d.ID != x.ID || !d.Until.Equal(start.Add(tt.want)) {
				t.Errorf("Revocation = %+v, want the session's ID and expiry", d)
			}
		})
	}
}

func TestClientSideJWT(t *testing.T) {
	token := session.NewClientSideToken("a.b.c", "01")
	const want = "*AAJTSQACMDEABHR5cGUAA0pXVAACUzEAAA..*a.b.c"
	if string(token) != want {
		t.Errorf("token %q, want %q: tokens of a released version must stay readable", string(token), want)
	}
	if text, ok := token.ClientSideJWT(); !ok || text != "a.b.c" {
		t.Errorf("ClientSideJWT = %q, %t; want a.b.c", text, ok)
	}
	stored := testKeys().NewToken([16]byte{1}, 1, "01")
	for name, text := range map[string]session.TokenID{
		"empty": "", "stars": "**", "one star": "*", "a stored one": stored, "a stored one's extensions": "*" + stored[29:],
		"a random part": "A" + token, "extensions cut": "*AAJT*x", "no base64": "*????*x",
		"long extensions": session.TokenID("*" + strings.Repeat("A", 300) + "*x"),
	} {
		if text, ok := text.ClientSideJWT(); ok {
			t.Errorf("%s: ClientSideJWT accepted the token and returned %q", name, text)
		}
	}
	if _, _, err := testKeys().Parse(token); err == nil {
		t.Error("Parse accepted a client-side token as a server-side token")
	}
}

func TestClientSideJWTAllocatesNothing(t *testing.T) {
	token := session.NewClientSideToken("a.b.c", "01")
	if n := testing.AllocsPerRun(100, func() { _, _ = token.ClientSideJWT() }); n != 0 {
		t.Errorf("ClientSideJWT allocates %v times, want 0", n)
	}
}

func TestIsProtectedProperty(t *testing.T) {
	for _, name := range []string{
		"AMCtxId", "XUSRef", "NodeType", "AuthLevel", "Service", "UserId", "sun.am.UniversalIdentifier", "successURL", "amlbcookie", "Host", "am.protected.proved",
	} {
		if !session.IsProtectedProperty(name) {
			t.Errorf("%s is not protected", name)
		}
	}
	for _, name := range []string{"", "mine", "amctxid", "am.protected.x"} {
		if session.IsProtectedProperty(name) {
			t.Errorf("%s is protected, but should not be", name)
		}
	}
}

func FuzzHandle(f *testing.F) {
	f.Add("shandle:AAAAAAAAAAAAAAAAAAAAAA")
	f.Add(string(session.Session{ClientSide: true, Created: start, Policy: session.Policy{MaxSession: time.Hour}}.Handle()))
	f.Fuzz(func(t *testing.T, text string) {
		h := session.Handle(text)
		id, err := h.ID()
		denial, held := h.Revocation()
		switch {
		case held && (err != nil || denial.ID != id):
			t.Errorf("ID and Revocation disagree on %q: ID returns error %v, and the revocation is for %s", text, err, denial.ID)
		case err == nil && !held && id.Handle() != h:
			t.Errorf("the handle %q was accepted, but its canonical form is %q", text, id.Handle())
		}
	})
}

func FuzzCarries(f *testing.F) {
	f.Add(string(session.NewClientSideToken("a.b.c", "01")))
	f.Add("*AA*x")
	f.Fuzz(func(t *testing.T, text string) {
		if inside, ok := session.TokenID(text).ClientSideJWT(); ok && !strings.HasSuffix(text, "*"+inside) {
			t.Errorf("ClientSideJWT of %q = %q, which is not its suffix", text, inside)
		}
	})
}
