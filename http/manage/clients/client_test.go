package clients

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"sojourn/internal/realm/settings"
)

// Release 0.3.0 stored any value in the settings that it ignored.
func TestClientWithInvalidStoredSettingIsDecoded(t *testing.T) {
	app, err := decode(settings.NewClientDecoder(), "/", []byte(`{"_id":"wiki","coreOAuth2ClientConfig":{"scopes":["openid"]},"coreOpenIDClientConfig":{"backchannel_logout_uri":"wiki/logout"}}`))
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(app.Scopes, []string{"openid"}) || app.BackchannelLogout != "" || !slices.Equal(app.NoEffect, []string{"coreOpenIDClientConfig.backchannel_logout_uri"}) {
		t.Errorf("got %+v", app)
	}
}

// One decoder reads the short forms in turn, as List does, so a client must not inherit anything from the previous one.
func TestClientWithoutDefaultsIsDecodedLikeTheFullOne(t *testing.T) {
	everyDefault, err := settings.RenderClient("wiki", []byte("{}"), false)
	if err != nil {
		t.Fatal(err)
	}
	shared := settings.NewClientDecoder()
	for _, stored := range []string{
		`{"coreOAuth2ClientConfig":{"userpassword":"HASH","clientType":"Public","status":"Inactive","scopes":[],"accessTokenLifetime":"60","clientName":null},
			"advancedOAuth2ClientConfig":{"grantTypes":["implicit"],"subjectType":"pairwise","typo":1},"unknownConfig":{"a":true},
			"coreOpenIDClientConfig":{"backchannel_logout_uri":"invalid"},"sojournConfig":{"requireMfa":["true"],"allowedGroups":["staff"]},
			"overrideOAuth2ClientConfig":{"providerOverridesEnabled":true,"statelessTokensEnabled":true}}`,
		`{}`,
		string(everyDefault),
	} {
		full, fullErr := settings.RenderClient("wiki", []byte(stored), false)
		short, shortErr := settings.RenderClientWithoutDefaults([]byte(stored))
		if fullErr != nil || shortErr != nil || strings.Contains(string(short), "HASH") || len(short) > len(full)/4 {
			t.Fatalf("rendered %s, %v, %v", short, fullErr, shortErr)
		}
		withID := func(body []byte) []byte { return append([]byte(`{"_id":"wiki",`), body[1:]...) }
		want, wantErr := decode(settings.NewClientDecoder(), "/", withID(full))
		got, err := decode(shared, "/", withID(short))
		if err != nil || wantErr != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, %v\nwant %+v, %v", got, err, want, wantErr)
		}
	}
}
