package passkey_test

import (
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"encoding/json"
	"io"
	"slices"
	"strings"
	"testing"

	"sojourn/internal/users/factor"
	"sojourn/internal/users/passkey"
	"sojourn/internal/users/passkey/passkeytest"
)

const challenge = "3q2+7wECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxw="

func asked() map[string]any {
	return map[string]any{"challenge": challenge, "userId": passkey.UserHandle("demo")}
}

func party() passkey.RelyingParty {
	return passkey.RelyingParty{Origins: []string{"https://login.example"}}
}

func algorithms(t *testing.T, names ...string) (all []int) {
	t.Helper()
	for _, name := range names {
		number, ok := passkey.Algorithm(name)
		if !ok {
			t.Fatalf("no algorithm %s", name)
		}
		all = append(all, number)
	}
	return all
}

func read(t *testing.T, text string) passkey.Response {
	t.Helper()
	posted, err := passkey.ParseResponse(text)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return posted
}

// stored is a device after a round trip through its stored form.
func stored(t *testing.T, made passkey.Credential) factor.Device {
	t.Helper()
	text, err := json.Marshal(factor.Device{UUID: "1", CredentialID: made.ID, Key: made.Key, SignCount: made.SignCount})
	if err != nil {
		t.Fatal(err)
	}
	var d factor.Device
	if err := json.Unmarshal(text, &d); err != nil {
		t.Fatal(err)
	}
	return d
}

func TestCeremonies(t *testing.T) {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	for _, algorithm := range []string{"ES256", "RS256"} {
		for _, packed := range []bool{false, true} {
			a := passkeytest.New(7)
			if a.Packed = packed; algorithm == "RS256" {
				a.Key = key
			}
			made, err := party().Register(read(t, a.Register(asked())), challenge, algorithms(t, "ES256", "RS256"))
			if err != nil {
				t.Fatalf("%s: %v", algorithm, err)
			}
			if want := map[bool]string{false: "NONE", true: "SELF"}[packed]; made.Key.Algorithm != algorithm || made.Attestation != want {
				t.Errorf("%s: registered the credential %+v with the key %+v", algorithm, made, made.Key)
			}
			posted := read(t, a.Authenticate(asked()))
			if count, err := party().Authenticate(posted, challenge, stored(t, made)); err != nil || count != 1 {
				t.Errorf("%s: count %d, %v", algorithm, count, err)
			}
			if _, handle := posted.ClaimedCredential(); passkey.UsernameFromHandle(handle) != "demo" {
				t.Errorf("the user handle %s decodes to %q, want demo", handle, passkey.UsernameFromHandle(handle))
			}
		}
	}
}

// Ping's mobile SDKs name the app instead of a site.
func TestOriginOfAnApp(t *testing.T) {
	app := passkey.RelyingParty{ID: "login.example", Origins: []string{"android:apk-key-hash:Qk9-_x", "ios:bundle-id:com.example.app"}}
	for origin, want := range map[string]bool{app.Origins[0]: true, app.Origins[1]: true, "android:apk-key-hash:qk9-_x": false} {
		a := passkeytest.New(7)
		a.Origin = origin
		made, err := app.Register(read(t, a.Register(asked())), challenge, algorithms(t, "ES256"))
		if err == nil {
			_, err = app.Authenticate(read(t, a.Authenticate(asked())), challenge, stored(t, made))
		}
		if (err == nil) != want {
			t.Errorf("%s: %v", origin, err)
		}
	}
}

// Each case is a valid ceremony with one defect.
func TestInvalidCeremoniesAreRejected(t *testing.T) {
	other := strings.Replace(challenge, "3", "4", 1)
	for name, c := range map[string]struct {
		change    func(*passkeytest.Authenticator, *passkey.RelyingParty)
		challenge string
		algorithm string
		makes     bool // only registration must fail
	}{
		"another challenge": {challenge: other},
		"another page": {change: func(a *passkeytest.Authenticator, _ *passkey.RelyingParty) {
			a.Origin = "https://login.example.evil.example"
		}},
		"another site":   {change: func(a *passkeytest.Authenticator, _ *passkey.RelyingParty) { a.Domain = "example" }},
		"another domain": {change: func(_ *passkeytest.Authenticator, p *passkey.RelyingParty) { p.ID = "example" }},
		"no user": {change: func(a *passkeytest.Authenticator, p *passkey.RelyingParty) {
			a.Unverified, p.RequireUserVerification = true, true
		}},
		"no origins":        {change: func(_ *passkeytest.Authenticator, p *passkey.RelyingParty) { p.Origins = nil }},
		"another algorithm": {algorithm: "RS256", makes: true},
	} {
		t.Run(name, func(t *testing.T) {
			a, p := passkeytest.New(7), party()
			good, err := p.Register(read(t, a.Register(asked())), challenge, algorithms(t, "ES256"))
			if err != nil {
				t.Fatal(err)
			}
			if c.challenge == "" {
				c.challenge = challenge
			}
			if c.algorithm == "" {
				c.algorithm = "ES256"
			}
			if c.change != nil {
				c.change(a, &p)
			}
			if _, err := p.Register(read(t, a.Register(asked())), c.challenge, algorithms(t, c.algorithm)); err == nil {
				t.Error("the registration was accepted")
			}
			if _, err := p.Authenticate(read(t, a.Authenticate(asked())), c.challenge, stored(t, good)); err == nil && !c.makes {
				t.Error("the authentication was accepted")
			}
		})
	}
}

// liar is a signer that signs a different digest than it is given.
type liar struct{ crypto.Signer }

func (l liar) Sign(random io.Reader, digest []byte, how crypto.SignerOpts) ([]byte, error) {
	other := slices.Clone(digest)
	other[0]++
	return l.Signer.Sign(random, other, how)
}

func TestForged(t *testing.T) {
	a := passkeytest.New(7)
	made, err := party().Register(read(t, a.Register(asked())), challenge, algorithms(t, "ES256"))
	if err != nil {
		t.Fatal(err)
	}
	a.Key, a.Packed = liar{a.Key}, true
	if _, err := party().Register(read(t, a.Register(asked())), challenge, algorithms(t, "ES256")); err == nil {
		t.Error("a forged attestation statement was accepted")
	}
	if _, err := party().Authenticate(read(t, a.Authenticate(asked())), challenge, stored(t, made)); err == nil {
		t.Error("a forged signature was accepted")
	}
	thief := passkeytest.New(8)
	thief.ID = a.ID
	if _, err := party().Authenticate(read(t, thief.Authenticate(asked())), challenge, stored(t, made)); err == nil {
		t.Error("a different key with the same credential ID was accepted")
	}
}

func TestParseWebAuthnResponse(t *testing.T) {
	data := `{"type":"webauthn.get","origin":"https://[::1]:8443"}::1,-2::3::AQID::aGk`
	for text, want := range map[string]string{
		"unsupported":                     "unsupported",
		"ERROR::NotAllowedError:no :: ok": "NotAllowedError:no :: ok",
		`{"error":"ERROR::AbortError:x"}`: "AbortError:x",
		data:                              data,
		`{"authenticatorAttachment":"platform","legacyData":` + quoted(data) + `}`: data,
		"":                "fault",
		"webAuthnOutcome": "fault",
		"{}":              "fault",
		"[1]::2":          "fault",
		`{"a":1}`:         "fault",
		`{"a":1} ::2`:     "fault",
		`{"legacyData":"{\"legacyData\":\"unsupported\"}"}`: "fault",
		"ERROR::" + strings.Repeat("x", 64<<10):             "fault",
	} {
		posted, err := passkey.ParseResponse(text)
		got := posted.ClientError
		switch {
		case err != nil:
			got = "fault"
		case posted.Unsupported:
			got = "unsupported"
		case len(posted.Parts) > 0:
			got = posted.RawData()
		}
		if got != want {
			t.Errorf("%.80s is %q, want %q", text, got, want)
		}
	}
}

func quoted(text string) string {
	raw, err := json.Marshal(text)
	if err != nil {
		panic(err)
	}
	return string(raw)
}

func FuzzPosted(f *testing.F) {
	a := passkeytest.New(7)
	f.Add(a.Register(asked()))
	f.Add(a.Authenticate(asked()))
	made, err := party().Register(passkey.Response{}, challenge, nil)
	if err == nil {
		f.Fatalf("an empty response was registered as %+v", made)
	}
	device := factor.Device{UUID: "1", CredentialID: "B8gD", Key: &factor.Key{Type: "EC", Algorithm: "ES256", Curve: "P-256"}}
	f.Fuzz(func(t *testing.T, text string) {
		posted, err := passkey.ParseResponse(text)
		if err != nil {
			return
		}
		_, _ = party().Register(posted, challenge, []int{-7})
		if _, err := party().Authenticate(posted, challenge, device); err == nil {
			t.Error("a response was accepted for a device without a valid key")
		}
	})
}

func TestUserHandleRoundTrip(t *testing.T) {
	for name, want := range map[string]string{"demo": "demo", "Zoë >?": "Zoë >?", strings.Repeat("x", 48): strings.Repeat("x", 48), strings.Repeat("x", 49): ""} {
		if handle := passkey.UserHandle(name); len(handle) > 64 || passkey.UsernameFromHandle(handle) != want {
			t.Errorf("%s has the handle %s, which is %q", name, handle, passkey.UsernameFromHandle(handle))
		}
	}
	if got := passkey.UsernameFromHandle("YmplbnNlbg=="); got != "bjensen" {
		t.Errorf("a padded handle decodes to %q, want bjensen", got)
	}
}
