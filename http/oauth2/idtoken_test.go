package oauth2

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"sojourn/cts/grant"
	"sojourn/cts/session"
	"sojourn/internal/realm"
)

// newSigningKey creates a key. It returns a function that signs claims with the key, and the JWKS that verifies them.
func newSigningKey(t *testing.T, id string) (func(claims string) string, *jose.JSONWebKeySet) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	private := jose.JSONWebKey{Key: key, KeyID: id, Algorithm: "ES256"}
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.ES256, Key: private}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return func(claims string) string {
		made, err := signer.Sign([]byte(claims))
		if err != nil {
			t.Fatal(err)
		}
		text, err := made.CompactSerialize()
		if err != nil {
			t.Fatal(err)
		}
		return text
	}, &jose.JSONWebKeySet{Keys: []jose.JSONWebKey{private.Public()}}
}

func annsLogin() idToken {
	noon := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	return idToken{
		Grant: grant.Grant{
			Realm: "/alpha", Client: "app", Username: "ann", Session: session.ID{1}, AuthTime: noon.Add(-time.Minute), Nonce: "n-1", ACR: "mfa",
		},
		Issuer: "https://sso.example.com/am/oauth2/alpha", Now: noon, Access: "jHkWEdUXMU1BwAsC4vtUsZwnNvTIxEl0z9K3vx5KF0Y",
	}
}

func TestIDToken(t *testing.T) {
	token := annsLogin()
	token.User = map[string]json.RawMessage{"email": []byte(`"ann@example.com"`), "sub": []byte(`"7"`), "aud": []byte(`"x"`), "c_hash": []byte(`"x"`)}
	raw, err := token.marshalClaims(realm.Provider{IDTokenLifetime: time.Hour, IncludeSubname: true, ClaimsInIDToken: true})
	if err != nil {
		t.Fatal(err)
	}
	// The hash is that of the example in OpenID Connect Core, A.3.
	const want = `{"acr":"mfa","at_hash":"77QmUPtjPfzWtF2AnpK9RQ","aud":"app","auth_time":1772366340,"azp":"app","email":"ann@example.com","exp":1772370000,` +
		`"iat":1772366400,"iss":"https://sso.example.com/am/oauth2/alpha","nonce":"n-1","realm":"/alpha","sid":"SID","sub":"7","subname":"ann",` +
		`"tokenName":"id_token","tokenType":"JWTToken"}`
	if got := strings.Replace(string(raw), pairwiseSessionID(session.ID{1}, "app"), "SID", 1); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	if pairwiseSessionID(session.ID{1}, "app") == pairwiseSessionID(session.ID{1}, "other") {
		t.Error("two clients get the same sid for one session, so they could correlate it")
	}
}

// The ID token has the same sub as userinfo. Other user claims appear only in userinfo, unless the provider sets
// ClaimsInIDToken.
func TestIDTokenWithoutProfile(t *testing.T) {
	token := annsLogin()
	token.User = map[string]json.RawMessage{"email": []byte(`"ann@example.com"`), "sub": []byte(`"7"`)}
	raw, err := token.marshalClaims(realm.Provider{})
	if err != nil || strings.Contains(string(raw), "email") || !strings.Contains(string(raw), `"sub":"7"`) {
		t.Errorf("%s, %v", raw, err)
	}
}

// Claims without a value are omitted, because a client would compare an empty value with the one it expects.
func TestIDTokenOmitsEmptyClaims(t *testing.T) {
	raw, err := idToken{Grant: grant.Grant{Realm: "/", Client: "app", Username: "ann"}, Issuer: "https://sso.example.com"}.marshalClaims(realm.Provider{})
	var all map[string]any
	if err != nil || json.Unmarshal(raw, &all) != nil {
		t.Fatal(err)
	}
	want := []string{"aud", "auth_time", "azp", "exp", "iat", "iss", "realm", "sub", "tokenName", "tokenType"}
	if got := slices.Sorted(maps.Keys(all)); !slices.Equal(got, want) {
		t.Errorf("claims %q, want %q", got, want)
	}
}

func TestParseIDTokenHint(t *testing.T) {
	sign, keys := newSigningKey(t, "1")
	forge, _ := newSigningKey(t, "1")
	unknown, _ := newSigningKey(t, "2")
	raw, err := annsLogin().marshalClaims(realm.Provider{IDTokenLifetime: time.Second}) // long expired, which a hint may be
	if err != nil {
		t.Fatal(err)
	}
	own := string(raw)
	short := sign(own)
	for name, tt := range map[string]struct {
		text string
		in   realm.Name
		ok   bool
	}{
		"its own":                   {short, "/alpha", true},
		"by another of its issuers": {sign(strings.Replace(own, "oauth2/alpha", "oauth2/realms/root/realms/alpha", 1)), "/alpha", true},
		"another subject":           {sign(strings.Replace(own, `"sub":"ann"`, `"sub":"7","subname":"ann"`, 1)), "/alpha", true},
		"another realm's":           {short, "/", false},
		"signed by another key":     {forge(own), "/alpha", false},
		"by a key that is not told": {unknown(own), "/alpha", false},
		"not signed":                {"eyJhbGciOiJub25lIn0." + strings.Split(short, ".")[1] + ".", "/alpha", false},
		"no ID token":               {sign(strings.Replace(own, `"id_token"`, `"other"`, 1)), "/alpha", false},
		"no object":                 {sign(`[]`), "/alpha", false},
		"nothing":                   {"", "/alpha", false},
		"too long":                  {sign(own + strings.Repeat(" ", maxIDTokenBytes)), "/alpha", false},
	} {
		h, err := parseIDTokenHint(tt.text, keys, tt.in)
		if tt.ok && (err != nil || h.Subject != "ann" || h.Client != "app" || h.Session != pairwiseSessionID(session.ID{1}, "app")) {
			t.Errorf("%s: %+v, %v", name, h, err)
		}
		if !tt.ok && !errors.Is(err, errInvalidIDToken) {
			t.Errorf("%s: %+v, %v", name, h, err)
		}
	}
}
