package clients

import (
	"slices"
	"testing"
)

// Release 0.3.0 stored any value in the settings that it ignored.
func TestClientWithInvalidStoredSettingIsDecoded(t *testing.T) {
	app, err := decode("/", []byte(`{"_id":"wiki","coreOAuth2ClientConfig":{"scopes":["openid"]},"coreOpenIDClientConfig":{"backchannel_logout_uri":"wiki/logout"}}`))
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(app.Scopes, []string{"openid"}) || app.BackchannelLogout != "" || !slices.Equal(app.NoEffect, []string{"coreOpenIDClientConfig.backchannel_logout_uri"}) {
		t.Errorf("got %+v", app)
	}
}
