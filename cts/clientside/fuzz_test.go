package clientside

import (
	"bytes"
	"errors"
	"os"
	"strings"
	"testing"

	"sojourn/internal/realm"
)

// fixed is a source of randomness that returns zeros, so that tokens are the same in every run.
type fixed struct{}

func (fixed) Read(b []byte) (int, error) { clear(b); return len(b), nil }

// golden returns tokens that the first release created with fixed keys. Every later release must read them.
func golden(tb testing.TB) map[string]string {
	tb.Helper()
	raw, err := os.ReadFile("testdata/tokens.txt")
	if err != nil {
		tb.Fatal(err)
	}
	all := map[string]string{}
	for line := range strings.Lines(string(raw)) {
		name, token, _ := strings.Cut(strings.TrimSpace(line), " ")
		all[name] = token
	}
	return all
}

func TestGoldenTokens(t *testing.T) {
	all := allKeys(t)
	keys, err := NewKeys(all)
	if err != nil {
		t.Fatal(err)
	}
	c := New(func() *Keys { return keys }, fixed{})
	kept := golden(t)
	for _, how := range allSettings() {
		want, there := kept[label(how)]
		if !there {
			continue
		}
		delete(kept, label(how))
		text, err := c.Seal(Session, how, sample(Session))
		if err != nil || text != want && !how.Compression { // the output of compression may change
			t.Errorf("%s: the token differs from the golden one: %s, %v", label(how), text, err)
		}
		got, err := c.Open(Session, want)
		if err != nil || got.Subject != sample(Session).Subject || !bytes.Equal(got.Body, sample(Session).Body) {
			t.Errorf("%s: opened %+v, %v", label(how), got, err)
		}
	}
	if len(kept) > 0 {
		t.Errorf("no settings produce the golden tokens %v", kept)
	}
}

// fuzzed fuzzes Open for one purpose, with a seed of every token form. Content that Open accepts must survive
// another Seal and Open unchanged.
func fuzzed(f *testing.F, p Purpose) {
	c := codec(f, allKeys(f))
	for _, how := range allSettings() {
		text, err := c.Seal(p, how, sample(p))
		if err != nil {
			f.Fatal(err)
		}
		f.Add(text)
	}
	for _, text := range golden(f) {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		got, err := c.Open(p, text)
		var newer *NewerKeyError
		if err != nil {
			if !errors.Is(err, ErrInvalidToken) && !errors.As(err, &newer) {
				t.Fatalf("got %v, want ErrInvalidToken or NewerKeyError", err)
			}
			return
		}
		again, err := c.Seal(p, realm.ClientSide{Signing: realm.HS256, Encryption: realm.Direct}, got)
		if err != nil {
			t.Fatal(err)
		}
		if back, err := c.Open(p, again); err != nil || back.ID != got.ID || !bytes.Equal(back.Body, got.Body) || got.Subject != sample(p).Subject {
			t.Fatalf("%+v came back as %+v, %v", got, back, err)
		}
	})
}

func FuzzOpenSession(f *testing.F)          { fuzzed(f, Session) }
func FuzzOpenJourney(f *testing.F)          { fuzzed(f, Journey) }
func FuzzOpenPersistentCookie(f *testing.F) { fuzzed(f, PersistentCookie) }

// FuzzClaims parses malformed claims, which only a holder of the keys could produce.
func FuzzClaims(f *testing.F) {
	for _, p := range Purposes() {
		claims, err := encodeClaims(p, sample(p))
		if err != nil {
			f.Fatal(err)
		}
		f.Add(byte(p), claims)
		f.Add(byte(p), compress(claims))
	}
	f.Fuzz(func(t *testing.T, purpose byte, claims []byte) {
		if unpacked, err := decompress(claims); err == nil && len(unpacked) > MaxClaimsBytes {
			t.Fatalf("decompressed %d bytes, more than MaxClaimsBytes", len(unpacked))
		}
		p := Purpose(purpose)
		c, err := parseClaims(p, bytes.Clone(claims))
		if err != nil {
			if !errors.Is(err, ErrInvalidToken) {
				t.Fatalf("got %v, want ErrInvalidToken", err)
			}
			return
		}
		if len(c.Body) > len(claims) {
			t.Fatalf("parsed a body of %d bytes from only %d bytes of claims", len(c.Body), len(claims))
		}
	})
}
