package realm

import (
	"fmt"
	"strings"
	"testing"
)

func providerOf(typ, more string) []byte {
	return fmt.Appendf(nil, `{"_type":{"_id":%q},"clientId":"c"%s}`, typ, more)
}

func TestInvalidIdentityProviders(t *testing.T) {
	for _, tt := range []struct{ name, typ, more, want string }{
		{"google", TypeGoogle, `,"enabled":true,"transform":"[Empty]","unknown":1,"redirectURI":"com.example.app:/back"`, ""},
		{"office", TypeOIDC, `,"issuer":"&{esv.issuer}"`, ""},
		{"office", TypeOIDC, ``, "issuer"},
		{"office", TypeOIDC, `,"issuer":"office.example"`, "not an http or https URL"},
		{"office", TypeOAuth2, `,"tokenEndpoint":"https://a/t"`, "userInfoEndpoint are required"},
		{"a/b", TypeGoogle, ``, "the name must have"},
		{LocalLogin, TypeGoogle, ``, "the name must have"},
		{"twitter", "twitterConfig", ``, "use oauth2Config"},
		{"google", TypeGoogle, `,"scopes":"openid"`, "a list of strings"},
		{"google", TypeGoogle, `,"clientAuthenticationMethod":"PRIVATE_KEY_JWT"`, "use CLIENT_SECRET_BASIC or CLIENT_SECRET_POST"},
		{"google", TypeGoogle, `,"encryptedIdTokens":true`, "encryptedIdTokens"},
		{"google", TypeGoogle, `,"authorizationEndpoint":"javascript:alert(1)"`, "not an http or https URL"},
		{"apple", TypeApple, `,"teamId":"T"`, "must be set together"},
	} {
		if _, err := DecodeIdentityProvider(tt.name, providerOf(tt.typ, tt.more)); (err == nil) != (tt.want == "") || !strings.Contains(fmt.Sprint(err), tt.want) {
			t.Errorf("%s%s: %v", tt.typ, tt.more, err)
		}
	}
}

func TestProviderSecrets(t *testing.T) {
	before := providerOf(TypeOIDC, `,"issuer":"https://a.example","clientSecret":"s3cret"`)
	for more, keeps := range map[string]bool{
		`,"issuer":"https://a.example/two","clientSecret":null`:               true,
		`,"issuer":"https://a.example","clientSecret":"other"`:                false,
		`,"issuer":"https://b.example"`:                                       false,
		`,"issuer":"https://a.example","tokenEndpoint":"https://b.example/t"`: false,
	} {
		stored, err := PrepareProviderForStorage("p", providerOf(TypeOIDC, more), before)
		if err != nil || strings.Contains(string(stored), "s3cret") != keeps {
			t.Errorf("%s: %s, %v", more, stored, err)
		}
	}
	facebook := providerOf(TypeFacebook, `,"clientSecret":"s3cret"`)
	for more, keeps := range map[string]bool{``: true, `,"introspectEndpoint":"https://b.example/debug"`: false} {
		stored, err := PrepareProviderForStorage("p", providerOf(TypeFacebook, more), facebook)
		if err != nil || strings.Contains(string(stored), "s3cret") != keeps {
			t.Errorf("Facebook%s: %s, %v", more, stored, err)
		}
	}
	for secret, shows := range map[string]bool{"s3cret": false, "&{esv.s3cret}": true, "&{esv.a|s3cret}": false} {
		shown, err := RedactProvider(providerOf(TypeGoogle, `,"clientSecret":"`+secret+`"`))
		if err != nil || strings.Contains(string(shown), "s3cret") != shows {
			t.Errorf("%s: %s, %v", secret, shown, err)
		}
	}
	if p, err := DecodeIdentityProvider("p", before); err != nil || strings.Contains(fmt.Sprintf("%v %+v %#v", *p, *p, *p), "s3cret") {
		t.Errorf("decoding failed, or formatting reveals the secret: %#v, %v", p, err)
	}
}

func FuzzIdentityProvider(f *testing.F) {
	f.Add(providerOf(TypeOIDC, `,"issuer":"https://a.example","clientSecret":{"$string":"&{a}"},"uiConfig":{"a":"b"}`))
	f.Fuzz(func(t *testing.T, body []byte) {
		stored, err := PrepareProviderForStorage("p", body, nil)
		if err != nil {
			return
		}
		shown, err := RedactProvider(stored)
		if err == nil {
			_, err = PrepareProviderForStorage("p", shown, stored)
		}
		if err != nil {
			t.Errorf("the redacted provider %s cannot be stored again: %v", shown, err)
		}
	})
}
