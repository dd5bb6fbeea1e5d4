package oauth2

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"sojourn/actors/script"
	"sojourn/cts"
	"sojourn/cts/clientside"
	"sojourn/cts/ctstest"
	"sojourn/cts/grant"
	"sojourn/http/api"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// staticClients is a fake client store that returns the same clients for every realm.
type staticClients map[string]*realm.Client

func (s staticClients) Client(_ context.Context, _ realm.Name, id string) (*realm.Client, error) {
	if c := s[id]; c != nil {
		return c, nil
	}
	return nil, realm.ErrNoClient
}

func (staticClients) AllowsClientOrigin(context.Context, realm.Name, string) (bool, error) {
	return false, nil
}

func (staticClients) AllowsPasswordGrant(context.Context, realm.Name) (bool, error) {
	return false, nil
}

// publisher serves a JWKS and counts the requests.
type publisher struct {
	keys  *jose.JSONWebKeySet
	down  bool
	asked int
}

func (p *publisher) Call(context.Context, script.Request) (script.Response, error) {
	if p.asked++; p.down {
		return script.Response{}, errors.New("no route")
	}
	raw, err := json.Marshal(p.keys)
	return script.Response{Status: 200, Body: string(raw)}, err
}

// assertionForm returns a form with the given client assertion.
func assertionForm(assertion string) api.Query {
	return api.Query(url.Values{"client_assertion_type": {assertionType}, "client_assertion": {assertion}}.Encode())
}

func noon() time.Time { return time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC) }

const tokenURL = "https://sso.example.com/am/oauth2/alpha/access_token"

// assertion returns the claims of a valid client assertion, with the changes applied. A nil value removes a claim.
func assertion(id string, changes map[string]any) string {
	all := map[string]any{"iss": "app", "sub": "app", "aud": tokenURL, "jti": id, "exp": noon().Add(time.Minute).Unix()}
	for name, value := range changes {
		if all[name] = value; value == nil {
			delete(all, name)
		}
	}
	raw, _ := json.Marshal(all)
	return string(raw)
}

func grants(t testing.TB) *grant.Service {
	t.Helper()
	clock := ctstest.NewClock(noon())
	keys, err := grant.NewKeys(clientside.Secrets{Active: make([]byte, 32)})
	if err != nil {
		t.Fatal(err)
	}
	return grant.New(grant.Config{
		Store: ctstest.Open(t, cts.Config{Now: clock.Now}), Keys: func() *grant.Keys { return keys },
		CheckKeysCurrent: func(context.Context) error { return nil }, Now: clock.Now, Rand: rand.Reader,
	})
}

func encodeJWKS(t testing.TB, keys *jose.JSONWebKeySet) string {
	t.Helper()
	raw, err := json.Marshal(keys)
	if err != nil {
		t.Fatal(err)
	}
	return string(raw)
}

func asserting(c Config) *Server { return &Server{config: c, clientJWKS: newJWKSCache(c.Call)} }

func TestAssertion(t *testing.T) {
	sign, keys := newSigningKey(t, "1")
	forge, _ := newSigningKey(t, "1")
	clients := staticClients{"app": {ID: "app", KeySet: encodeJWKS(t, keys)}, "secret": {ID: "secret"}}
	a := asserting(Config{Clients: clients, Grants: grants(t)})
	ours := assertionAudiences("https://sso.example.com/am/oauth2", "/alpha", "/alpha")
	for i, tt := range []struct {
		name    string
		changes map[string]any
		ok      bool
	}{
		{"for the token endpoint", nil, true},
		{"for the provider, in the long form", map[string]any{"aud": []string{"other", "https://sso.example.com/am/oauth2/realms/root/realms/alpha"}}, true},
		{"for another realm", map[string]any{"aud": "https://sso.example.com/am/oauth2"}, false},
		{"for nobody", map[string]any{"aud": nil}, false},
		{"without an end", map[string]any{"exp": nil}, false},
		{"over", map[string]any{"exp": noon().Add(-2 * time.Minute).Unix()}, false},
		{"for ever", map[string]any{"exp": noon().Add(48 * time.Hour).Unix()}, false},
		{"not yet", map[string]any{"nbf": noon().Add(2 * time.Minute).Unix()}, false},
		{"made by another", map[string]any{"iss": "other"}, false},
		{"of a client without keys", map[string]any{"iss": "secret", "sub": "secret"}, false},
		{"of nobody", map[string]any{"iss": "gone", "sub": "gone"}, false},
		{"without a name", map[string]any{"jti": nil}, true},
	} {
		signed := sign(assertion(fmt.Sprint(i), tt.changes))
		c, err := a.verifyClientAssertion(t.Context(), "/alpha", assertionForm(signed), ours, noon())
		if tt.ok && (err != nil || c.ID != "app") || !tt.ok && !errors.Is(err, errInvalidClient) {
			t.Errorf("%s: %v, %v", tt.name, c, err)
		}
		if _, err := a.verifyClientAssertion(t.Context(), "/alpha", assertionForm(signed), ours, noon()); !errors.Is(err, errInvalidClient) {
			t.Errorf("%s, replayed: got %v, want invalid_client", tt.name, err)
		}
	}
	for name, more := range map[string]string{"another kind": "client_assertion_type=other&", "another client": "client_id=other&"} {
		if _, err := a.verifyClientAssertion(t.Context(), "/alpha", api.Query(more)+assertionForm(sign(assertion(name, nil))), ours, noon()); !errors.Is(err, errInvalidClient) {
			t.Errorf("%s: %v", name, err)
		}
	}
	for name, forged := range map[string]string{
		"another's key": forge(assertion("x", nil)), "no JWT": "a.b.c", "nothing": "", "too long": sign(assertion(strings.Repeat("x", maxAssertionBytes), nil)),
		"no algorithm": "eyJhbGciOiJub25lIn0." + strings.Split(sign(assertion("x", nil)), ".")[1] + ".",
	} {
		if _, err := a.verifyClientAssertion(t.Context(), "/alpha", assertionForm(forged), ours, noon()); !errors.Is(err, errInvalidClient) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// A client's JWKS is fetched only when needed, and is cached.
func TestClientJWKSIsFetchedAndCached(t *testing.T) {
	sign, first := newSigningKey(t, "1")
	later, second := newSigningKey(t, "2")
	other, _ := newSigningKey(t, "3")
	p := &publisher{keys: first}
	a := asserting(Config{Clients: staticClients{"app": {ID: "app", JWKSURL: "https://app.example.com/keys"}}, Grants: grants(t), Call: p.Call})
	n := 0
	try := func(sign func(string) string, after time.Duration) error {
		n++
		_, err := a.verifyClientAssertion(t.Context(), "/", assertionForm(sign(assertion(fmt.Sprint(n), map[string]any{"exp": noon().Add(after + time.Minute).Unix()}))), []string{tokenURL}, noon().Add(after))
		return err
	}
	for i, step := range []struct {
		sign  func(string) string
		after time.Duration
		good  bool
		asked int
	}{
		{sign, 0, true, 1},
		{sign, time.Second, true, 1},
		{later, 2 * time.Second, false, 1}, // unknown key, but the JWKS was fetched too recently
		{later, 2 * time.Minute, true, 2},
		{later, 3 * time.Hour, true, 3},              // the cached JWKS is stale
		{later, 4 * time.Hour, true, 4},              // the URL is down, so the cached keys are used
		{other, 4*time.Hour + time.Second, false, 4}, // unknown key, which the client may have published since
		{later, 30 * time.Hour, false, 5},
		{later, 30*time.Hour + time.Second, false, 5},
	} {
		switch i {
		case 2:
			p.keys.Keys = slices.Concat(first.Keys, second.Keys)
		case 5:
			p.down = true
		}
		if err := try(step.sign, step.after); (err == nil) != step.good || p.asked != step.asked {
			t.Errorf("step %d: %v, after %d JWKS requests, want %d", i, err, p.asked, step.asked)
		} else if _, unknown := errors.AsType[*unavailable.Error](err); unknown != (i > 5) {
			t.Errorf("step %d: got %v; want an unavailable error only from step 6 on", i, err)
		}
	}
}

func TestParseClientPublicKeys(t *testing.T) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		t.Fatal(err)
	}
	certificate := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	private, err := json.Marshal(jose.JSONWebKey{Key: key, KeyID: "1"})
	if err != nil {
		t.Fatal(err)
	}
	for name, tt := range map[string]struct {
		text string
		want int
		bad  bool
	}{
		"nothing":                {"", 0, false},
		"a certificate":          {certificate, 1, false},
		"half of one":            {certificate[:len(certificate)/2], 0, true},
		"a private key":          {`{"keys":[` + string(private) + `]}`, 1, false},
		"a secret and new kinds": {`{"keys":[{"kty":"oct","k":"c2VjcmV0"},{"kty":"new"},7]}`, 0, false},
		"no set":                 {`[]`, 0, true},
	} {
		keys, err := parsePublicKeys(tt.text)
		if len(keys) != tt.want || (err != nil) != tt.bad {
			t.Errorf("%s: %d keys, %v", name, len(keys), err)
		}
		for _, one := range keys {
			if !one.IsPublic() {
				t.Errorf("%s: a key that is not public", name)
			}
		}
	}
}

// For any input, only an assertion that the client signed authenticates it.
func FuzzAssertion(f *testing.F) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		f.Fatal(err)
	}
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.ES256, Key: key}, nil)
	if err != nil {
		f.Fatal(err)
	}
	made, err := signer.Sign([]byte(assertion("1", nil)))
	if err != nil {
		f.Fatal(err)
	}
	own, err := made.CompactSerialize()
	if err != nil {
		f.Fatal(err)
	}
	keys := encodeJWKS(f, &jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: &key.PublicKey}}})
	f.Add(own, keys)
	f.Add("eyJhbGciOiJub25lIn0."+strings.Split(own, ".")[1]+".", `{"keys":[{"kty":"oct","k":""}]}`)
	f.Add("..", "-----BEGIN CERTIFICATE-----\n-----END CERTIFICATE-----")
	service := grants(f)
	f.Fuzz(func(t *testing.T, signed, set string) {
		_, _ = parsePublicKeys(set)
		a := asserting(Config{Clients: staticClients{"app": {ID: "app", KeySet: keys}}, Grants: service})
		if _, err := a.verifyClientAssertion(t.Context(), "/", assertionForm(signed), []string{tokenURL}, noon()); err == nil && strings.Split(signed, ".")[1] != strings.Split(own, ".")[1] {
			t.Errorf("accepted an assertion that the client did not sign: %s", signed)
		}
	})
}
