package wire_test

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"pgregory.net/rapid"

	"sojourn/actors/realm"
	"sojourn/http/wire"
)

var (
	activeKey = bytes.Repeat([]byte{1}, wire.MinKey)
	older     = bytes.Repeat([]byte{2}, wire.MinKey)
	keys      = ready(wire.AuthIDKeys{Active: activeKey, Older: [][]byte{older}}) // shared, because these tests run sequentially
	testTime  = time.Date(2026, 3, 1, 10, 0, 0, 0, time.UTC)
)

func ready(k wire.AuthIDKeys) *wire.AuthIDs {
	ids, err := wire.NewAuthIDs(k)
	if err != nil {
		panic(err)
	}
	return ids
}

func sampleAuthID() wire.AuthID {
	return wire.AuthID{
		Journey: [16]byte{0xab, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15},
		Step:    3, Realm: "/alpha", IndexType: "service", IndexValue: "Login",
		Issued: testTime, Expires: testTime.Add(5 * time.Minute), Trace: []byte{0xff, 0, 1},
	}
}

// An authId has PingAM's format: the same header, the same order of claims, and a session ID that PingAM can
// parse.
func TestAuthIDHasPingAMFormat(t *testing.T) {
	signed, err := keys.Sign(sampleAuthID())
	if err != nil {
		t.Fatal(err)
	}
	parts := strings.Split(string(signed), ".")
	if len(parts) != 3 {
		t.Fatalf("%d parts", len(parts))
	}
	header, _ := base64.RawURLEncoding.DecodeString(parts[0])
	if string(header) != `{"typ":"JWT","alg":"HS256"}` {
		t.Errorf("header %s", header)
	}
	claims, _ := base64.RawURLEncoding.DecodeString(parts[1])
	want := `{"authIndexValue":"Login","otk":"lc0g40o40k30e209185gu38e1s","authIndexType":"service","realm":"/alpha",` +
		`"sessionId":"ab0102030405060708090a0b0c0d0e0f*AAJTSQACMDEAAlNLAAAABHR5cGUADklOX01FTU9SWV9BVVRIAAJTMQACMDE.*",` +
		`"step":3,"trace":"_wAB","exp":1772359500,"iat":1772359200}`
	if string(claims) != want {
		t.Errorf("got  %s\nwant %s", claims, want)
	}
	if fmt.Sprintf("%v %+v %#v", signed, signed, signed) != "[redacted] [redacted] [redacted]" {
		t.Error("formatting an authId does not redact it")
	}
}

func TestAuthIDRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		a := wire.AuthID{
			Journey:    [16]byte(rapid.SliceOfN(rapid.Byte(), 16, 16).Draw(t, "journey")),
			Step:       rapid.Uint32().Draw(t, "step"),
			Realm:      text().Draw(t, "realm"),
			IndexType:  text().Draw(t, "type"),
			IndexValue: text().Draw(t, "value"),
			Issued:     time.Unix(rapid.Int64Range(0, 1<<35).Draw(t, "iat"), 0).UTC(),
		}
		a.Expires = a.Issued.Add(time.Duration(rapid.Int64Range(1, 1<<31).Draw(t, "life")) * time.Second)
		if rapid.Bool().Draw(t, "traced") {
			a.Trace = rapid.SliceOfN(rapid.Byte(), 1, wire.MaxTrace).Draw(t, "trace")
		}
		switch a.Store = rapid.SampledFrom([]realm.JourneyStore{realm.InMemory, realm.CTS, realm.JWT}).Draw(t, "store"); a.Store {
		case realm.CTS:
			a.Index = rapid.Uint64Max(1<<53-1).Draw(t, "index")
		case realm.JWT:
			a.Sealed = wire.Sealed(text().Draw(t, "sealed"))
		case realm.InMemory:
		}
		if rapid.Bool().Draw(t, "allowlisted") {
			a.Allowlist = [16]byte(rapid.SliceOfN(rapid.Byte(), 16, 16).Draw(t, "allowlist"))
		}
		signed, err := keys.Sign(a)
		if err != nil {
			t.Fatal(err)
		}
		got, err := keys.Verify(signed, a.Expires.Add(-1))
		if err != nil || !reflect.DeepEqual(got, a) {
			t.Fatalf("got %+v, %v\nwant %+v", got, err, a)
		}
		if _, err := keys.Verify(signed, a.Expires); !errors.Is(err, wire.ErrExpired) {
			t.Fatalf("at the expiry time: got %v, want ErrExpired", err)
		}
	})
}

func TestAuthIDTimesAreWholeSeconds(t *testing.T) {
	a := sampleAuthID()
	a.Issued, a.Expires = testTime.Add(999*time.Millisecond), testTime.Add(time.Millisecond)
	signed, err := keys.Sign(a)
	if err != nil {
		t.Fatal(err)
	}
	got, err := keys.Verify(signed, testTime.Add(999*time.Millisecond))
	if err != nil || !got.Issued.Equal(testTime) || !got.Expires.Equal(testTime.Add(time.Second)) {
		t.Errorf("got %v to %v, %v", got.Issued, got.Expires, err)
	}
}

// An independent implementation verifies the authIds that we sign. Both implementations accept a token that is
// signed with the older key.
func TestAuthIDAgreesWithGoJose(t *testing.T) {
	signed, err := keys.Sign(sampleAuthID())
	if err != nil {
		t.Fatal(err)
	}
	parsed, err := jose.ParseSignedCompact(string(signed), []jose.SignatureAlgorithm{jose.HS256})
	if err != nil {
		t.Fatal(err)
	}
	claims, err := parsed.Verify(activeKey)
	if err != nil || !json.Valid(claims) {
		t.Fatalf("%s, %v", claims, err)
	}
	if _, err := parsed.Verify(older); err == nil {
		t.Error("the other key verifies as well")
	}
	forged := forge(older, `{"typ":"JWT","alg":"HS256"}`, string(claims))
	got, err := keys.Verify(forged, testTime)
	if err != nil || !reflect.DeepEqual(got, sampleAuthID()) {
		t.Errorf("under the older key: %+v, %v", got, err)
	}
	if parsed, err = jose.ParseSignedCompact(string(forged), []jose.SignatureAlgorithm{jose.HS256}); err != nil {
		t.Fatal(err)
	}
	if _, err := parsed.Verify(older); err != nil {
		t.Error(err)
	}
}

// forge makes a JWS with any header and claims, correctly signed by key.
func forge(key []byte, header, claims string) wire.SignedAuthID {
	content := base64.RawURLEncoding.EncodeToString([]byte(header)) + "." + base64.RawURLEncoding.EncodeToString([]byte(claims))
	m := hmac.New(sha256.New, key)
	m.Write([]byte(content))
	return wire.SignedAuthID(content + "." + base64.RawURLEncoding.EncodeToString(m.Sum(nil)))
}

func TestVerifyRefuses(t *testing.T) {
	signed, err := keys.Sign(sampleAuthID())
	if err != nil {
		t.Fatal(err)
	}
	parts := strings.Split(string(signed), ".")
	raw, _ := base64.RawURLEncoding.DecodeString(parts[1])
	claims := string(raw)
	const good = `{"typ":"JWT","alg":"HS256"}`
	if _, err := keys.Verify(forge(activeKey, good, claims), testTime); err != nil {
		t.Fatalf("forge does not produce a valid authId: %v", err)
	}
	for _, c := range []struct {
		name string
		text wire.SignedAuthID
		want error
	}{
		{"empty", "", wire.ErrNotJWT},
		{"a word", "hello", wire.ErrNotJWT},
		{"two parts", wire.SignedAuthID(parts[0] + "." + parts[1]), wire.ErrNotJWT},
		{"header alone", wire.SignedAuthID(parts[0] + "."), wire.ErrNotJWT},
		{"four parts", signed + ".x", wire.ErrNotJWT},
		{"five parts, as a JWE", wire.SignedAuthID(parts[0] + ".a.b.c." + parts[2]), wire.ErrNotJWT},
		{"oversized", signed + wire.SignedAuthID(strings.Repeat("A", wire.MaxSealedAuthID)), wire.ErrNotJWT},
		{"header is no base64", wire.SignedAuthID("!." + parts[1] + "." + parts[2]), wire.ErrNotJWT},
		{"header is no JSON", forge(activeKey, `typ`, claims), wire.ErrNotJWT},
		{"header with a key twice", forge(activeKey, `{"typ":"JWT","alg":"none","alg":"HS256"}`, claims), wire.ErrNotJWT},
		{"alg none", forge(activeKey, `{"typ":"JWT","alg":"none"}`, claims), wire.ErrSignature},
		{"alg none, no signature", unsigned(forge(activeKey, `{"typ":"JWT","alg":"none"}`, claims)), wire.ErrSignature},
		{"alg HS512", forge(activeKey, `{"typ":"JWT","alg":"HS512"}`, claims), wire.ErrSignature},
		{"alg RS256", forge(activeKey, `{"typ":"JWT","alg":"RS256"}`, claims), wire.ErrSignature},
		{"alg in lower case", forge(activeKey, `{"typ":"JWT","alg":"hs256"}`, claims), wire.ErrSignature},
		{"no alg", forge(activeKey, `{"typ":"JWT"}`, claims), wire.ErrSignature},
		{"crit", forge(activeKey, `{"typ":"JWT","alg":"HS256","crit":["exp"]}`, claims), wire.ErrSignature},
		{"b64 false", forge(activeKey, `{"typ":"JWT","alg":"HS256","b64":false,"crit":["b64"]}`, claims), wire.ErrSignature},
		{"a key of its own", forge(activeKey, `{"typ":"JWT","alg":"HS256","jwk":{"kty":"oct","k":"AQ"}}`, claims), wire.ErrSignature},
		{"keys the other way round", forge(activeKey, `{"alg":"HS256","typ":"JWT"}`, claims), wire.ErrSignature},
		{"another key", forge(bytes.Repeat([]byte{3}, 32), good, claims), wire.ErrSignature},
		{"altered claims", wire.SignedAuthID(parts[0] + "." + base64.RawURLEncoding.EncodeToString([]byte(strings.Replace(claims, "alpha", "omega", 1))) + "." + parts[2]), wire.ErrSignature},
		{"no signature", wire.SignedAuthID(parts[0] + "." + parts[1] + "."), wire.ErrSignature},
		{"short signature", signed[:len(signed)-1], wire.ErrSignature},
		{"padded signature", signed + "=", wire.ErrSignature},
		{"other spelling of the signature", respell(signed), wire.ErrSignature},
		{"white space", " " + signed, wire.ErrNotJWT},
		{"signed, but no claims of ours", forge(activeKey, good, `{}`), wire.ErrNotJWT},
		{"signed, claims twice", forge(activeKey, good, claims[:len(claims)-1]+`,"exp":1}`), wire.ErrNotJWT},
		{"signed, step too large", forge(activeKey, good, strings.Replace(claims, `"step":3`, `"step":4294967296`, 1)), wire.ErrNotJWT},
		{"signed, step negative", forge(activeKey, good, strings.Replace(claims, `"step":3`, `"step":-1`, 1)), wire.ErrNotJWT},
		{"signed, another session id", forge(activeKey, good, strings.Replace(claims, `"ab01`, `"zz01`, 1)), wire.ErrNotJWT},
		{"signed, a fraction of a second", forge(activeKey, good, strings.Replace(claims, `1772359500`, `1772359500.5`, 1)), wire.ErrNotJWT},
	} {
		t.Run(c.name, func(t *testing.T) {
			if a, err := keys.Verify(c.text, testTime); !errors.Is(err, c.want) {
				t.Errorf("got %+v, %v; want %v", a, err, c.want)
			}
		})
	}
}

// respell changes the two unused bits of the last character.
func respell(signed wire.SignedAuthID) wire.SignedAuthID {
	const alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"
	last := strings.IndexByte(alphabet, signed[len(signed)-1])
	return signed[:len(signed)-1] + wire.SignedAuthID(alphabet[last^1])
}

func TestSignRefusesWhatDoesNotFit(t *testing.T) {
	a := sampleAuthID()
	a.Trace = make([]byte, wire.MaxTrace+1)
	if _, err := keys.Sign(a); !errors.Is(err, wire.ErrAuthIDSize) {
		t.Errorf("trace: %v", err)
	}
	a.Trace, a.IndexValue = nil, strings.Repeat("x", wire.MaxAuthID)
	if _, err := keys.Sign(a); !errors.Is(err, wire.ErrAuthIDSize) {
		t.Errorf("value: %v", err)
	}
	a.Trace, a.IndexValue = make([]byte, wire.MaxTrace), strings.Repeat("x", 1024)
	signed, err := keys.Sign(a)
	if err != nil || len(signed) > wire.MaxAuthID {
		t.Errorf("the largest that must fit: %d bytes, %v", len(signed), err)
	}
}

func TestKeysMustBeLongEnough(t *testing.T) {
	for name, k := range map[string]wire.AuthIDKeys{
		"none":        {},
		"short":       {Active: activeKey[1:]},
		"short older": {Active: activeKey, Older: [][]byte{older, older[1:]}},
	} {
		if _, err := wire.NewAuthIDs(k); err == nil {
			t.Errorf("%s: NewAuthIDs accepted the keys", name)
		}
	}
}

// Verify accepts only the exact text that was signed.
func FuzzVerify(f *testing.F) {
	signed, err := keys.Sign(sampleAuthID())
	if err != nil {
		f.Fatal(err)
	}
	f.Add(string(signed))
	f.Add(string(forge(activeKey, `{"typ":"JWT","alg":"none"}`, `{}`)))
	f.Add("a.b.c")
	f.Fuzz(func(t *testing.T, text string) {
		got, err := keys.Verify(wire.SignedAuthID(text), testTime)
		if err == nil && text != string(signed) {
			t.Fatalf("accepted the unsigned text %q as %+v", text, got)
		}
		if err != nil && !errors.Is(err, wire.ErrNotJWT) && !errors.Is(err, wire.ErrSignature) {
			t.Fatalf("%q: %v", text, err)
		}
	})
}

// FuzzClaims checks that Verify handles any correctly signed claims, because an older or newer release may have
// signed them.
func FuzzClaims(f *testing.F) {
	f.Add(`{"sessionId":"ab0102030405060708090a0b0c0d0e0f**","exp":1772359500,"iat":0,"step":1}`)
	f.Add(`{"sessionId":"*AAJTSQACMDEABHR5cGUACEpXVF9BVVRIAAJTMQACMDE.*a.b.c","otk":"lc0g40o40k30e209185gu38e1s","exp":1772359500,"iat":0}`)
	f.Add(`{"whitelist-state":"0f1e2d3c-4b5a-6978-8796-a5b4c3d2e1f0","sessionId":"ab0102030405060708090a0b0c0d0e0f*AAJTSQACMDEAAlNLAAAABHR5cGUACENUU19BVVRIAAJTMQACMDE.*","index":7,"exp":1772359500,"iat":0}`)
	f.Fuzz(func(t *testing.T, claims string) {
		a, err := keys.Verify(forge(activeKey, `{"typ":"JWT","alg":"HS256"}`, claims), testTime)
		if err != nil {
			return
		}
		signed, err := keys.Sign(a)
		if err != nil {
			return
		}
		if again, err := keys.Verify(signed, testTime); err != nil || !reflect.DeepEqual(a, again) {
			t.Fatalf("%+v became %+v, %v", a, again, err)
		}
	})
}

func BenchmarkSign(b *testing.B) {
	a := sampleAuthID()
	a.Trace = nil
	b.Run("ours", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			if _, err := keys.Sign(a); err != nil {
				b.Fatal(err)
			}
		}
	})
	b.Run("go-jose", func(b *testing.B) {
		signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.HS256, Key: activeKey}, (&jose.SignerOptions{}).WithType("JWT"))
		if err != nil {
			b.Fatal(err)
		}
		claims := claimsOf(b, a)
		b.ReportAllocs()
		for b.Loop() {
			signed, err := signer.Sign(claims)
			if err != nil {
				b.Fatal(err)
			}
			if _, err := signed.CompactSerialize(); err != nil {
				b.Fatal(err)
			}
		}
	})
}

func BenchmarkVerify(b *testing.B) {
	a := sampleAuthID()
	a.Trace = nil
	signed, err := keys.Sign(a)
	if err != nil {
		b.Fatal(err)
	}
	b.Run("ours", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			if _, err := keys.Verify(signed, testTime); err != nil {
				b.Fatal(err)
			}
		}
	})
	b.Run("go-jose", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			parsed, err := jose.ParseSignedCompact(string(signed), []jose.SignatureAlgorithm{jose.HS256})
			if err != nil {
				b.Fatal(err)
			}
			if _, err := parsed.Verify(activeKey); err != nil {
				b.Fatal(err)
			}
		}
	})
}

func claimsOf(b *testing.B, a wire.AuthID) []byte {
	b.Helper()
	signed, err := keys.Sign(a)
	if err != nil {
		b.Fatal(err)
	}
	claims, err := base64.RawURLEncoding.DecodeString(strings.Split(string(signed), ".")[1])
	if err != nil {
		b.Fatal(err)
	}
	return claims
}

func BenchmarkDecodeContinuation(b *testing.B) {
	signed, err := keys.Sign(sampleAuthID())
	if err != nil {
		b.Fatal(err)
	}
	body := []byte(`{"authId":"` + string(signed) + `","callbacks":[` +
		`{"type":"NameCallback","output":[{"name":"prompt","value":"User Name"}],"input":[{"name":"IDToken1","value":"bjensen"}],"_id":0},` +
		`{"type":"PasswordCallback","output":[{"name":"prompt","value":"Password"}],"input":[{"name":"IDToken2","value":"hunter2"}],"_id":1}],` +
		`"stage":"UsernamePassword","status":200,"ok":true}`)
	b.SetBytes(int64(len(body)))
	b.ReportAllocs()
	for b.Loop() {
		if _, err := wire.DecodeContinuation(body); err != nil {
			b.Fatal(err)
		}
	}
}

func unsigned(signed wire.SignedAuthID) wire.SignedAuthID {
	return signed[:strings.LastIndexByte(string(signed), '.')+1]
}
