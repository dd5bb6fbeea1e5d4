package oauth2_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/go-jose/go-jose/v4"
)

// The issuer matches the URL from which the discovery document was requested, because clients compare the two.
func TestIssuer(t *testing.T) {
	s := newFixture(t)
	s.Realms["/"].Provider = s.Realms["/alpha"].Provider
	for path, want := range map[string]string{
		"":                                 "",
		"/alpha":                           "/alpha",
		"/realms/alpha":                    "/realms/alpha",
		"/realms/root":                     "/realms/root",
		"/realms/root/realms/alpha":        "/realms/root/realms/alpha",
		"/.well-known?realm=/alpha":        "/alpha",
		"/.well-known?realm=alpha":         "/alpha",
		"/realms/root/.well-known?realm=/": "",
		"/alpha/.well-known?realm=/":       "",
	} {
		asks := path + "/.well-known/openid-configuration"
		if at, query, queried := strings.Cut(path, "/.well-known?"); queried {
			asks = at + "/.well-known/openid-configuration?" + query
		}
		out := s.do(testRequest{path: asks, header: map[string]string{"X-Forwarded-Host": "evil.example", "Forwarded": "host=evil.example"}})
		var got struct {
			Issuer string `json:"issuer"`
			Token  string `json:"token_endpoint"`
		}
		if err := json.Unmarshal(out.Body.Bytes(), &got); err != nil || got.Issuer != serverOrigin+"/am/oauth2"+want || got.Token != got.Issuer+"/access_token" {
			t.Errorf("%s: %v, %d %s", asks, err, out.Code, out.Body)
		}
	}
}

func TestUnknownPathsAndRealms(t *testing.T) {
	s := newFixture(t)
	for path, status := range map[string]int{
		"/.well-known/openid-configuration":              404, // a realm without a provider
		"/alpha/.well-known/openid-configuration/":       404,
		"/alpha/.Well-Known/openid-configuration":        404,
		"/alpha/.well-known/other":                       404,
		"/alpha/connect/checkSession":                    404,
		"/other/.well-known/openid-configuration":        404,
		"/realms/other/.well-known/openid-configuration": 400,
		"/alpha/access_token":                            405,
		"/alpha":                                         404,
	} {
		out := s.do(testRequest{path: path})
		var got struct {
			Error string `json:"error"`
			About string `json:"error_description"`
		}
		if err := json.Unmarshal(out.Body.Bytes(), &got); err != nil || out.Code != status || got.Error == "" || got.About == "" {
			t.Errorf("%s: %v, %d %s", path, err, out.Code, out.Body)
		}
	}
}

func TestDiscoveryWithoutProviderNamesNextStep(t *testing.T) {
	out := newFixture(t).do(testRequest{path: "/.well-known/openid-configuration"})
	var got map[string]string
	if err := json.Unmarshal(out.Body.Bytes(), &got); err != nil {
		t.Fatal(err)
	}
	if got["error_description"] != "No OpenID Connect provider for realm /" || !strings.Contains(got["error_hint"], "sojourn clients add") {
		t.Errorf("%d %s", out.Code, out.Body)
	}
}

func TestJWKSEndpoint(t *testing.T) {
	s := newFixture(t)
	out := s.do(testRequest{path: "/alpha/connect/jwk_uri"})
	var set jose.JSONWebKeySet
	if err := json.Unmarshal(out.Body.Bytes(), &set); err != nil || len(set.Keys) != 1 || !set.Keys[0].IsPublic() {
		t.Errorf("%v: %s", err, out.Body)
	}
}

func TestCORSOrigins(t *testing.T) {
	s := newFixture(t)
	for _, tt := range []struct {
		path, origin string
		reads        bool
	}{
		{"/alpha/access_token", "https://app.example.com", true},
		{"/alpha/access_token", "https://listed.example.com", true},
		{"/alpha/access_token", "https://other.example.com", false},
		{"/access_token", "https://app.example.com", false}, // another realm's client
		{"/alpha/authorize", "https://app.example.com", false},
		{"/alpha/authorize", "https://listed.example.com", false},
	} {
		for _, method := range []string{http.MethodOptions, http.MethodPost} {
			out := s.do(testRequest{method: method, path: tt.path, header: map[string]string{"Origin": tt.origin, "Access-Control-Request-Method": "POST"}})
			if got := out.Header().Get("Access-Control-Allow-Origin"); (got == tt.origin) != tt.reads || method == http.MethodOptions && tt.reads && out.Code != http.StatusNoContent {
				t.Errorf("%s %s from %s: got %d with Access-Control-Allow-Origin %q", method, tt.path, tt.origin, out.Code, got)
			}
		}
	}
}
