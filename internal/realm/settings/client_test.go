package settings_test

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

// certificate is an expired certificate that was generated for this test.
const certificate = `-----BEGIN CERTIFICATE-----
MIHtMIGToAMCAQICAQEwCgYIKoZIzj0EAwIwADAeFw03MDAxMDEwMDAwMDBaFw03
MDAxMDIwMDAwMDBaMAAwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNCAARBxxWsHksm
seXpxbbbbVkncH932bQjA7BqbUnKrz4hSmB1iWB+s0EyrxqCjyFRizHk3qnoTEHJ
ocT5F6t5I+5tMAoGCCqGSM49BAMCA0kAMEYCIQCizHe/j/x8kPTLrtgRWU8d2VTp
pwtkThvAqjfOt5oTZAIhAKls5BRDnYDHYrLuF2FNAMXRRYCsEepZqGBEJ9vmRbgn
-----END CERTIFICATE-----`

func TestClientValues(t *testing.T) {
	stored := func(body string) json.RawMessage {
		t.Helper()
		raw, err := settings.PrepareClientForStorage("app", []byte(body), settings.ClientWrite{})
		if err != nil {
			t.Fatal(err)
		}
		return raw
	}
	got, err := settings.DecodeStoredClient("app", stored(`{
		"coreOAuth2ClientConfig":{"clientType":"public","status":"Inactive","redirectionUris":["https://a.example/cb",""],"loopbackInterfaceRedirection":"true",
			"clientName":["App","de|Anwendung"],"scopes":["openid","email|en|Your mail","email|de|Ihre Post"],"defaultScopes":["openid"],
			"authorizationCodeLifetime":30,"accessTokenLifetime":"60","refreshTokenLifetime":-1},
		"advancedOAuth2ClientConfig":{"descriptions":["en|For work"],"grantTypes":["authorization_code","refresh_token"],"isConsentImplied":true,
			"javascriptOrigins":["https://A.example/"],"refreshTokenGracePeriod":5,"treeName":"Strong","customProperties":["tier=gold"]},
		"coreOpenIDClientConfig":{"jwtTokenLifetime":90,"postLogoutRedirectUri":["","https://a.example/#/bye"],"defaultAcrValues":["mfa"],"defaultMaxAge":20,"defaultMaxAgeEnabled":true},
		"signEncOAuth2ClientConfig":{"idTokenSignedResponseAlg":"ES256","jwksUri":"https://a.example/keys","jwkSet":"{\"keys\":[{\"kty\":\"EC\"}]}"},
		"sojournConfig":{"requireMfa":"true","stableId":"6f9619ff-8b86-4011-b42d-00c04fc964ff"},
		"overrideOAuth2ClientConfig":{"providerOverridesEnabled":true,"issueRefreshToken":false,"clientsCanSkipConsent":true,"oidcClaimsScript":"[Empty]"}}`))
	if err != nil {
		t.Fatal(err)
	}
	want := &realm.Client{
		ID: "app", StableID: "6f9619ff-8b86-4011-b42d-00c04fc964ff", RequireMFA: true, Public: true, Disabled: true, RedirectURIs: []string{"https://a.example/cb"}, AnyLoopbackPort: true,
		Name: map[string]string{"": "App", "de": "Anwendung"}, Description: map[string]string{"en": "For work"},
		Scopes: []string{"openid", "email"}, DefaultScopes: []string{"openid"}, GrantTypes: []string{"authorization_code", "refresh_token"},
		CodeLifetime: 30 * time.Second, AccessTokenLifetime: time.Minute, RefreshTokenLifetime: realm.Forever, IDTokenLifetime: 90 * time.Second, RefreshGracePeriod: 5 * time.Second,
		ImpliedConsent: true, Origins: []string{"https://a.example"}, Journey: "Strong", Properties: []string{"tier=gold"}, PostLogoutRedirectURIs: []string{"https://a.example/#/bye"},
		DefaultACR: []string{"mfa"}, MaxAge: 20 * time.Second, IDTokenAlg: "ES256", JWKSURL: "https://a.example/keys", AuthMethod: "client_secret_basic",
		Overrides: &realm.ProviderOverrides{RotateRefreshTokens: true, AllowSkipConsent: true},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
	for name, tt := range map[string]struct{ keys, set, url string }{
		"a set":              {`"publicKeyLocation":"jwks","jwksUri":"https://a.example/keys","jwkSet":"{\"keys\":[{\"kty\":\"EC\"}]}"`, `{"keys":[{"kty":"EC"}]}`, ""},
		"a set as an object": {`"publicKeyLocation":"jwks","jwkSet":{"keys":[{"kty":"EC"}]}`, `{"keys":[{"kty":"EC"}]}`, ""},
		"a certificate":      {`"publicKeyLocation":"x509","clientJwtPublicKey":` + quoted(certificate), certificate, ""},
		"none":               {``, "", ""},
	} {
		got, err := settings.DecodeStoredClient("app", stored(`{"signEncOAuth2ClientConfig":{`+tt.keys+`}}`))
		if err != nil || got.KeySet != tt.set || got.JWKSURL != tt.url {
			t.Errorf("%s: %q, %q, %v", name, got.KeySet, got.JWKSURL, err)
		}
	}
}

func quoted(text string) string {
	raw, _ := json.Marshal(text)
	return string(raw)
}

func TestInvalidClientSettings(t *testing.T) {
	for body, want := range map[string]string{
		`[]`:                            "expected an object",
		`{"ours":1}`:                    "ours: expected an object",
		`{"coreOAuth2ClientConfig":[]}`: "coreOAuth2ClientConfig: expected an object",
		`{"coreOAuth2ClientConfig":{"redirectionUris":["/cb"]}}`:               "not an absolute URI",
		`{"coreOAuth2ClientConfig":{"scopes":["openid profile"]}}`:             "put each name in a separate list entry",
		`{"coreOAuth2ClientConfig":{"userpassword":["a","b"]}}`:                "coreOAuth2ClientConfig.userpassword",
		`{"coreOAuth2ClientConfig":{"userpassword":"a\u0000b"}}`:               "without control characters",
		`{"coreOAuth2ClientConfig":{"accessTokenLifetime":-2}}`:                "expected an integer",
		`{"sojournConfig":{"stableId":"app"}}`:                                 "sojournConfig.stableId",
		`{"signEncOAuth2ClientConfig":{"jwkSet":"{}"}}`:                        "not a valid JWK set",
		`{"signEncOAuth2ClientConfig":{"clientJwtPublicKey":"MIIB"}}`:          "not a PEM certificate",
		`{"coreOpenIDClientConfig":{"postLogoutRedirectUri":["javascript:"]}}`: "not allowed in a redirect URI",
	} {
		_, err := settings.PrepareClientForStorage("app", []byte(body), settings.ClientWrite{})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", body, err, want)
		}
	}
}

// FuzzClient checks that rendering an OAuth client and storing the result does not change the client.
func FuzzClient(f *testing.F) {
	f.Add(`{"coreOAuth2ClientConfig":{"userpassword":"secret","scopes":["a|b"],"clientName":["en|A"],"refreshTokenLifetime":"-1"}}`)
	f.Add(`{"signEncOAuth2ClientConfig":{"jwkSet":{"inherited":false,"value":{"keys":[{"kty":"EC"}]}}},"coreUmaClientConfig":{"x":{"inherited":true}}}`)
	f.Fuzz(func(t *testing.T, body string) {
		stored, err := settings.PrepareClientForStorage("app", []byte(body), settings.ClientWrite{})
		if err != nil {
			return
		}
		first, err := settings.DecodeStoredClient("app", stored)
		if err != nil {
			t.Fatalf("an accepted client cannot be decoded: %v", err)
		}
		for _, wrapped := range []bool{true, false} {
			shown, err := settings.RenderClient("app", stored, wrapped)
			if err != nil {
				t.Fatal(err)
			}
			again, err := settings.PrepareClientForStorage("app", shown, settings.ClientWrite{Previous: stored, Salt: [16]byte{1}})
			if err != nil {
				t.Fatalf("the rendered client cannot be stored: %v", err)
			}
			second, err := settings.DecodeStoredClient("app", again)
			if err != nil || !reflect.DeepEqual(bare(*second), bare(*first)) {
				t.Fatalf("got %+v, %v\nwant %+v", second, err, first)
			}
		}
	})
}

// bare replaces nil lists and maps with empty ones, so that clients can be compared.
func bare(c realm.Client) realm.Client {
	for _, list := range []*[]string{&c.RedirectURIs, &c.PostLogoutRedirectURIs, &c.Origins, &c.Properties, &c.Scopes, &c.DefaultScopes, &c.GrantTypes, &c.DefaultACR, &c.Audiences, (*[]string)(&c.AllowedGroups), (*[]string)(&c.ClaimGroups)} {
		*list = slices.Clip(append([]string{}, *list...))
	}
	for _, texts := range []*map[string]string{&c.Name, &c.Description, &c.HomeURL} {
		all := map[string]string{}
		maps.Copy(all, *texts)
		*texts = all
	}
	return c
}
