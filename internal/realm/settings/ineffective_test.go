package settings_test

import (
	"slices"
	"strings"
	"testing"

	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

// summarize lists the last part of each setting's path, with "!" after a blocking setting.
func summarize(found []settings.Ineffective) string {
	var names []string
	for _, setting := range found {
		name := setting.Path[strings.LastIndex(setting.Path, ".")+1:]
		if setting.Blocking {
			name += "!"
		}
		names = append(names, name)
	}
	slices.Sort(names)
	return strings.Join(names, " ")
}

func TestIneffectiveInClient(t *testing.T) {
	defaults, err := settings.RenderClient("app", []byte(`{}`), true)
	if err != nil {
		t.Fatal(err)
	}
	for body, want := range map[string]string{
		string(defaults): "",
		`{"advancedOAuth2ClientConfig":{"subjectType":"Public","contacts":[""],"mixUpMitigation":"false","newer":false}}`:                      "",
		`{"advancedOAuth2ClientConfig":{"subjectType":"pairwise","grantTypes":["implicit","refresh_token"],"newer":1}}`:                        "grantTypes newer subjectType",
		`{"advancedOAuth2ClientConfig":{"require_pushed_authorization_requests":"true"}}`:                                                      "require_pushed_authorization_requests!",
		`{"advancedOAuth2ClientConfig":{"tokenEndpointAuthMethod":"self_signed_tls_client_auth"}}`:                                             "tokenEndpointAuthMethod!",
		`{"advancedOAuth2ClientConfig":{"tokenEndpointAuthMethod":"client_secret_jwt"}}`:                                                       "tokenEndpointAuthMethod!",
		`{"advancedOAuth2ClientConfig":{"tokenEndpointAuthMethod":"private_key_jwt"}}`:                                                         "",
		`{"advancedOAuth2ClientConfig":{"tokenEndpointAuthMethod":"none"}}`:                                                                    "tokenEndpointAuthMethod",
		`{"advancedOAuth2ClientConfig":{"tokenEndpointAuthMethod":"none"},"coreOAuth2ClientConfig":{"clientType":"Public"}}`:                   "",
		`{"signEncOAuth2ClientConfig":{"userinfoResponseFormat":"SIGNED_THEN_ENCRYPTED_JWT","tokenIntrospectionResponseFormat":"SIGNED_JWT"}}`: "tokenIntrospectionResponseFormat userinfoResponseFormat!",
		`{"signEncOAuth2ClientConfig":{"mTLSCertificateBoundAccessTokens":true,"requestParameterSignedAlg":"PS256"}}`:                          "mTLSCertificateBoundAccessTokens! requestParameterSignedAlg!",
		`{"signEncOAuth2ClientConfig":{"idTokenSignedResponseAlg":"HS256","requestParameterSignedAlg":"none"}}`:                                "idTokenSignedResponseAlg requestParameterSignedAlg",
	} {
		if got := summarize(settings.IneffectiveInClient([]byte(body))); got != want {
			t.Errorf("%.200s: got %q, want %q", body, got, want)
		}
		if c, err := settings.DecodeAPIClient("app", []byte(body)); err != nil || len(c.Unenforceable) != strings.Count(want, "!") {
			t.Errorf("%.200s: decoded as %+v, %v", body, c, err)
		}
	}
}

func TestIneffectiveInDocument(t *testing.T) {
	const body = `{"cibaConfig":{"cibaAuthReqIdLifetime":"600","cibaMinimumPollingInterval":9},"deviceCodeConfig":{"devicePollInterval":9},"coreOAuth2Config":{"codeLifetime":5},
		"advancedOAuth2Config":{"requirePushedAuthorizationRequests":true,"supportedSubjectTypes":["pairwise","public"],"hashSalt":"x"}}`
	for global, document := range map[bool]string{false: body, true: `{"defaults":` + body + `}`} {
		if got := summarize(settings.IneffectiveInDocument(realm.DocumentProvider, global, []byte(document))); got != "cibaMinimumPollingInterval requirePushedAuthorizationRequests!" {
			t.Errorf("global=%t: got %q", global, got)
		}
	}
}
