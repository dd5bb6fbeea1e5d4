package clientside

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"sojourn/internal/testenv"
)

// derive derives a key with HKDF from a fixed secret.
func derive(_, label string, size int) []byte {
	key, err := hkdf.Expand(sha256.New, bytes.Repeat([]byte{7}, 32), label, size)
	if err != nil {
		panic(err)
	}
	return key
}

// Key derivation must never change, because members of different releases must derive the same keys.
func TestDerivedKeysAreStable(t *testing.T) {
	r := rotated(t, InitialRing(), noon, time.Hour)
	got := map[string]string{}
	for _, p := range []RingID{AuthID, TokenMAC, GrantEncryption} {
		s := r.DeriveSecrets(p, derive, noon)
		got[string(p)+" 2"] = hex.EncodeToString(s.Active)
		got[string(p)+" 1"] = hex.EncodeToString(s.Others[0])
	}
	for _, p := range []RingID{SessionSigning, SessionEncryption, JourneySigning, JourneyEncryption, CookieSigning, CookieEncryption} {
		all, err := r.ClientSideKeys(p, derive, noon)
		if err != nil {
			t.Fatal(err)
		}
		for _, k := range all {
			if _, twice := got[k.ID()]; twice || len(k.Secret) != k.Algorithm.SecretSize() || k.Active != (k.Generation == 2) {
				t.Errorf("%s is wrong: %d bytes, active %v, duplicate ID %v", k.ID(), len(k.Secret), k.Active, twice)
			}
			got[k.ID()] = hex.EncodeToString(k.Secret)
		}
	}
	seen := map[string]string{}
	for id, key := range got {
		if other, twice := seen[key]; twice {
			t.Errorf("%s and %s have the same key", id, other)
		}
		seen[key] = id
	}
	if len(got) != 6+3*2*5 {
		t.Errorf("got %d keys, want 36", len(got))
	}
	for id, want := range map[string]string{
		"authid 1":            hex.EncodeToString(derive("", "sojourn/1/authid-signing", 32)),
		"token-mark 1":        hex.EncodeToString(derive("", "sojourn/1/token-mark", 32)),
		"oauth2-encryption 1": hex.EncodeToString(derive("", "sojourn/1/oauth2-encryption", 32)),
		"authid 2":            hex.EncodeToString(derive("", "sojourn/1/authid-signing/2", 32)),
		"session.HS256.1":     hex.EncodeToString(derive("", "sojourn/1/client-side/session/HS256", 32)),
		"journey.dir.2":       hex.EncodeToString(derive("", "sojourn/1/client-side/journey/dir/2", 32)),
		"cookie.A256KW.1":     hex.EncodeToString(derive("", "sojourn/1/client-side/cookie/A256KW", 32)),
		"session.HS512.2":     hex.EncodeToString(derive("", "sojourn/1/client-side/session/HS512/2", 64)),
		"session.RSA-none.1":  "",
	} {
		if got[id] != want {
			t.Errorf("%s is %s, want %s", id, got[id], want)
		}
	}
}

// sealedByFirst is a private key that the first release encrypted.
const sealedByFirst = "AfocRTcCYz7hdzBbqn8Xm7j9DoQUs2Osffm3s50KM7Dgu8zgLVIuYXB0/JSourR0XDnNCDoch/elmXwvjsmK5H6dezeREcUIDX5nImRSx7M+VtKLrJik9v7BIxSjkRNi0iM7OM7svyWvfL88qFm14468uq6+8Ck7jin44A5B9p4ge9DiHVD5rxALDoGL/4VcWr1loZJ0U3ZX+tNvfd6rhxRBnCnaRco="

func TestSealedKeyFormatIsStable(t *testing.T) {
	sealed, err := base64.StdEncoding.DecodeString(sealedByFirst)
	if err != nil {
		t.Fatal(err)
	}
	r := InitialRing()
	r.Generations[0].Private = map[Algorithm][]byte{ES256: sealed}
	all, err := r.ClientSideKeys(SessionSigning, derive, noon)
	if err != nil {
		t.Fatal(err)
	}
	for _, k := range all {
		if k.Algorithm != ES256 {
			continue
		}
		public, err := k.Private.(*ecdsa.PrivateKey).PublicKey.Bytes()
		if err != nil || hex.EncodeToString(public) != "042b0f54558b969f8f0af5d65b78833e118c5126dabbe1ae01a3963ad1ad3484ff77ce8a9a447e0e5fbbbe01245cb9578087d23ddf2f6dd6159524af08f5643f49" {
			t.Errorf("public key %x, %v", public, err)
		}
		return
	}
	t.Error("no key for ES256")
}

func TestPrivateKeys(t *testing.T) {
	testenv.SkipUnlessSlow(t, "generates RSA keys")
	for p, algorithms := range map[RingID][]Algorithm{
		SessionSigning:    {RS256, ES256, ES384, ES512},
		SessionEncryption: {OAEP},
	} {
		r, private := InitialRing(), map[Algorithm][]byte{}
		for _, a := range algorithms {
			sealed, err := r.GeneratePrivateKey(p, a, "", derive, rand.Reader)
			if err != nil {
				t.Fatal(err)
			}
			private[a] = sealed
		}
		r, err := r.Announce(noon, "", private)
		if err != nil {
			t.Fatal(err)
		}
		if r.HasPrivateKey(algorithms[0]) {
			t.Error("HasPrivateKey is true for a key that is announced but not active")
		}
		r = r.Activate(noon, time.Hour)
		if got := r.PrivateKeyAlgorithms(); len(got) != len(algorithms) {
			t.Errorf("PrivateKeyAlgorithms = %v, want one for each generated key", got)
		}
		all, err := r.ClientSideKeys(p, derive, noon)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := NewKeys(all); err != nil {
			t.Error(err)
		}
		// An encrypted key is bound to its key ID, so it cannot be moved to another generation.
		moved := InitialRing()
		moved.Generations[0].Private = private
		if _, err := moved.ClientSideKeys(p, derive, noon); !errors.Is(err, errCannotDecryptKey) {
			t.Errorf("using a key of generation 2 as generation 1 = %v, want errCannotDecryptKey", err)
		}
		if kept := r.WithoutUnreadableKeys(p, derive).PrivateKeyAlgorithms(); len(kept) != len(algorithms) {
			t.Errorf("WithoutUnreadableKeys dropped readable keys: only %v remain", kept)
		}
		other := func(_, label string, size int) []byte { return derive("", "other"+label, size) }
		if _, err := r.ClientSideKeys(p, other, noon); !errors.Is(err, errCannotDecryptKey) {
			t.Errorf("using a key of another cluster = %v, want errCannotDecryptKey", err)
		}
		if kept := r.WithoutUnreadableKeys(p, other).PrivateKeyAlgorithms(); len(kept) > 0 {
			t.Errorf("WithoutUnreadableKeys retained another cluster's keys: %v", kept)
		}
	}
	if _, err := InitialRing().GeneratePrivateKey(SessionSigning, HS256, "", derive, rand.Reader); err == nil {
		t.Error("GeneratePrivateKey accepted the symmetric algorithm HS256")
	}
}

func TestTamperedSealedKeyIsRejected(t *testing.T) {
	sealed, err := base64.StdEncoding.DecodeString(sealedByFirst)
	if err != nil {
		t.Fatal(err)
	}
	for i := range sealed {
		for bit := range 8 {
			changed := bytes.Clone(sealed)
			changed[i] ^= 1 << bit
			if _, err := openPrivateKey(DeriveFunc(derive).forSecret(""), "session.ES256.1", changed); !errors.Is(err, errCannotDecryptKey) {
				t.Fatalf("with bit %d of byte %d flipped: got %v, want errCannotDecryptKey", bit, i, err)
			}
		}
		if _, err := openPrivateKey(DeriveFunc(derive).forSecret(""), "session.ES256.1", sealed[:i]); !errors.Is(err, errCannotDecryptKey) {
			t.Fatalf("truncated to %d bytes: got %v, want errCannotDecryptKey", i, err)
		}
	}
}

func TestSecretsAreRedacted(t *testing.T) {
	s := InitialRing().DeriveSecrets(AuthID, derive, noon)
	var out bytes.Buffer
	for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%x", "%d", "%q"} {
		fmt.Fprintf(&out, verb, s)
	}
	slog.New(slog.NewJSONHandler(&out, nil)).Info("x", "keys", s)
	for _, hidden := range []string{hex.EncodeToString(s.Active), string(s.Active), strings.Trim(fmt.Sprintf("%d", s.Active[:5]), "[]"), base64.StdEncoding.EncodeToString(s.Active)} {
		if strings.Contains(out.String(), hidden) {
			t.Errorf("the secret %q appears in the output %s", hidden, out.String())
		}
	}
}
