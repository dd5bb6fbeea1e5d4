package settings_test

import (
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

func TestDecodeSettingsDefaults(t *testing.T) {
	tests := []struct{ name, auth, session, validation, own string }{
		{"nothing", "", "", "", ""},
		{"empty objects", "{}", "{}", "{}", "{}"},
		{"null groups", `{"trees":null}`, `{"dynamic":null}`, `{"validGotoDestinations":null}`, `{"journeys":null}`},
		{"null values", `{"trees":{"authenticationSessionsMaxDuration":null}}`, `{"dynamic":{"maxIdleTime":null}}`, "null", `{"journeys":{"replicas":null}}`},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			got, err := layers(stored(tt.auth, tt.session, tt.validation, tt.own)).Settings()
			if err != nil {
				t.Fatal(err)
			}
			if want := realm.DefaultSettings(); !reflect.DeepEqual(got, want) {
				t.Errorf("got %+v\nwant %+v", got, want)
			}
		})
	}
}

func TestDecodeSettingsValues(t *testing.T) {
	auth := `{"_id":"","trees":{"authenticationSessionsMaxDuration":"10","authenticationTreeCookieHttpOnly":"false"},
		"accountlockout":{"loginFailureLockoutMode":true,"loginFailureCount":3,"loginFailureDuration":60,
			"lockoutDuration":2,"lockoutDurationMultiplier":4,"lockoutWarnUserCount":1},
		"general":{"defaultAuthLevel":7},"core":{"orgConfig":"Main"},"security":{"addClearSiteDataHeader":false},
		"postauthprocess":{"loginSuccessUrl":["/home","/other"],"loginFailureUrl":"https://a.example/sorry"},
		"userprofile":{"dynamicProfileCreation":"ignore"}}`
	session := `{"dynamic":{"maxSessionTime":2147483647,"maxIdleTime":1,"maxCachingTime":0},
		"general":{"latestAccessTimeUpdateFrequency":0},"sessionPropertyWhitelist":["a","b"]}`
	validation := `{"validGotoDestinations":["https://a.example/*"]}`
	got, err := layers(stored(auth, session, validation, `{"journeys":{"replicas":"5"}}`)).Settings()
	if err != nil {
		t.Fatal(err)
	}
	want := realm.DefaultSettings()
	want.DefaultTree = "Main"
	want.JourneyMaxDuration, want.JourneyReplicas = 10*time.Minute, 5
	want.HidesTokenID = false
	want.MaxSession, want.MaxIdle, want.MaxCaching = realm.Forever, time.Minute, 0 // MaxSession is the largest possible value
	want.TouchInterval = 0
	want.SessionProperties = []string{"a", "b"}
	want.ClearsSiteData, want.ProfileRequired = false, false
	want.SuccessURL, want.FailureURL = "/home", "https://a.example/sorry"
	want.GotoPatterns = []string{"https://a.example/*"}
	want.DefaultAuthLevel = 7
	want.Lockout = realm.Lockout{
		Enabled: true, Failures: 3, Window: time.Minute, Duration: 2 * time.Minute, Multiplier: 4, WarnAfter: 1,
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v\nwant %+v", got, want)
	}
}

func TestDecodeSettingsErrors(t *testing.T) {
	tests := []struct{ name, auth, session, validation, own, want string }{
		{"zero minutes", `{"trees":{"authenticationSessionsMaxDuration":0}}`, "", "", "", "settings authentication: trees.authenticationSessionsMaxDuration: expected an integer from 1 to 2147483647"},
		{"too many minutes", `{"trees":{"authenticationSessionsMaxDuration":9223372036854775808}}`, "", "", "", "from 1 to 2147483647"},
		{"half a minute", `{"trees":{"authenticationSessionsMaxDuration":0.5}}`, "", "", "", "expected an integer"},
		{"negative lock", `{"accountlockout":{"lockoutDuration":-1}}`, "", "", "", "accountlockout.lockoutDuration: expected an integer from 0"},
		{"flag", `{"accountlockout":{"loginFailureLockoutMode":"maybe"}}`, "", "", "", "accountlockout.loginFailureLockoutMode: expected true or false"},
		{"profile mode", `{"userprofile":{"dynamicProfileCreation":"sometimes"}}`, "", "", "", `"sometimes" is not one of false, ignore, true, createAlias`},
		{"success URL with a line feed", `{"postauthprocess":{"loginSuccessUrl":["/a\nb"]}}`, "", "", "", "postauthprocess.loginSuccessUrl"},
		{"no default tree", `{"core":{"orgConfig":""}}`, "", "", "", "core.orgConfig: a journey name is required"},
		{"group is a list", `{"trees":[]}`, "", "", "", "trees: expected an object, not a list"},
		{"idle time", "", `{"dynamic":{"maxIdleTime":0}}`, "", "", "settings session: dynamic.maxIdleTime"},
		{"properties", "", `{"sessionPropertyWhitelist":[{}]}`, "", "", "sessionPropertyWhitelist: expected a string, not an object"},
		{"pattern", "", "", `{"validGotoDestinations":["*"]}`, "", "settings validation: validGotoDestinations: URL pattern \"*\""},
		{"even replicas", "", "", "", `{"journeys":{"replicas":2}}`, "settings sojourn: journeys.replicas: 2 is not one of 1, 3, 5"},
		{"no replicas", "", "", "", `{"journeys":{"replicas":0}}`, "0 is not one of 1, 3, 5"},
		{"negative replicas", "", "", "", `{"journeys":{"replicas":-1}}`, "-1 is not one of 1, 3, 5"},
		{"many replicas", "", "", "", `{"journeys":{"replicas":1e99}}`, "expected an integer"},
		{"half a replica", "", "", "", `{"journeys":{"replicas":1.5}}`, "expected an integer"},
		{"an accent that nobody can read", "", "", "", `{"pages":{"accent":"#ff9900"}}`, "pages.accent: #ff9900 has a contrast ratio of 2.1 against white, but text needs 4.5: try #a86500"},
		{"an accent by name", "", "", "", `{"pages":{"accent":"green"}}`, `"green" is not a valid color: use the form #17604f`},
		{"a logo of another site", "", "", "", `{"pages":{"logo":"https://a.example/logo.png"}}`, "pages.logo: expected an image data URL"},
		{"a logo of another host", "", "", "", `{"pages":{"logo":"//a.example/logo.png"}}`, "pages.logo: expected an image data URL"},
		{"a logo that is broken", "", "", "", `{"pages":{"logo":"data:image/png;base64,A"}}`, "not valid base64"},
		{"a large logo", "", "", "", `{"pages":{"logo":"data:image/svg+xml,` + strings.Repeat("x", 17<<10) + `"}}`, "not be larger than 16 KiB"},
		{"a stylesheet that ends", "", "", "", `{"pages":{"stylesheet":"</style><script>"}}`, "a stylesheet must not contain"},
		{"a link to a script", "", "", "", `{"pages":{"links":["Go|javascript:x"]}}`, "must be an http, https, mailto or relative URL"},
		{"a link without a text", "", "", "", `{"pages":{"links":["https://a.example"]}}`, "must have the form text|URL"},
		{"texts of no language", "", "", "", `{"pages":{"texts":{"1":{}}}}`, `"1" is not a valid locale`},
		{"texts that are none", "", "", "", `{"pages":{"texts":{"en":"x"}}}`, "en: expected an object"},
		{"a header of somebody else", "", "", "", `{"forwardAuth":{"headers":["mail|X-Mail"]}}`, "the header name must start with Remote-"},
		{"a header that is set", "", "", "", `{"forwardAuth":{"headers":["mail|remote-user"]}}`, "are always sent"},
		{"not JSON", "{", "", "", "", "settings authentication: unexpected end of JSON input"},
		{"a list", "[]", "", "", "", "settings authentication: expected an object, not a list"},
		{"a key twice", `{"core":{"orgConfig":"a","orgConfig":"b"}}`, "", "", "", `settings authentication: /core: duplicate key "orgConfig"`},
		{"two values", "{} {}", "", "", "", "unexpected data after"},
		{"invalid UTF-8", "{\"a\":\"\xff\"}", "", "", "", "not valid UTF-8"},
		{"too large", `{"a":"` + strings.Repeat("a", realm.MaxDocumentBytes) + `"}`, "", "", "", "larger than"},
		{"too deep", strings.Repeat(`{"a":`, 70) + "1" + strings.Repeat("}", 70), "", "", "", "deeper than 64 levels"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			_, err := layers(stored(tt.auth, tt.session, tt.validation, tt.own)).Settings()
			var fault *realm.SettingError
			if !errors.As(err, &fault) || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("got %v, want %q", err, tt.want)
			}
		})
	}
	t.Run("all at once", func(t *testing.T) {
		_, err := layers(stored(`{"core":{"orgConfig":""},"general":{"defaultAuthLevel":-1}}`, "{", "", "")).Settings()
		for _, want := range []string{"core.orgConfig", "general.defaultAuthLevel", "settings session"} {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%v does not name %s", err, want)
			}
		}
	})
}

func TestUnknownSettings(t *testing.T) {
	got := layers(stored(
		`{"_id":"","_rev":"1","trees":{"suspendedAuthenticationTimeout":9,"zzz":1,"aaa":1},"newGroup":{"a":1}}`,
		`{"quota":1,"dynamic":{"quotaLimit":2}}`, "", `{"journeys":{"replicas":1,"copies":1}}`)).UnknownAttributes()
	want := []string{"authentication: newGroup", "authentication: trees.aaa", "authentication: trees.zzz", "session: quota", "sojourn: journeys.copies"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAuthenticationDocument(t *testing.T) {
	t.Run("defaults", func(t *testing.T) {
		got, err := layers(nil).RenderDocument(realm.DocumentAuthentication)
		if err != nil {
			t.Fatal(err)
		}
		want := `{"accountlockout":{"lockoutDuration":0,"lockoutDurationMultiplier":1,"lockoutWarnUserCount":0,` +
			`"loginFailureCount":5,"loginFailureDuration":300,"loginFailureLockoutMode":false,"storeInvalidAttemptsInDataStore":true},` +
			`"core":{"adminAuthModule":"Login","orgConfig":"Login"},` +
			`"general":{"defaultAuthLevel":0,"externalLoginPageUrl":"","identityType":["agent","user"],"locale":"en_US","statelessSessionsEnabled":false,` +
			`"twoFactorRequired":false,"userStatusCallbackPlugins":[]},` +
			`"postauthprocess":{"loginFailureUrl":[],"loginPostProcessClass":[],"loginSuccessUrl":["/am/console"],` +
			`"userAttributeSessionMapping":[],"usernameGeneratorClass":"com.sun.identity.authentication.spi.DefaultUserIDGenerator","usernameGeneratorEnabled":true},` +
			`"security":{"addClearSiteDataHeader":true,"keyAlias":"test","moduleBasedAuthEnabled":false,"sharedSecret":null,` +
			`"zeroPageLoginAllowedWithoutReferrer":true,"zeroPageLoginEnabled":false,"zeroPageLoginReferrerWhiteList":[]},` +
			`"trees":{"authenticationSessionsMaxDuration":5,"authenticationSessionsStateManagement":"In-Memory",` +
			`"authenticationSessionsWhitelist":false,"authenticationTreeCookieHttpOnly":true,"suspendedAuthenticationTimeout":5},` +
			`"userprofile":{"aliasAttributeName":["uid"],"defaultRole":[],"dynamicProfileCreation":"false"}}`
		if string(got) != want {
			t.Errorf("got %s\nwant %s", got, want)
		}
	})
	t.Run("stored values stay", func(t *testing.T) {
		stored := `{"general":{"locale":"de","ours":{"a":[1]}},"security":{"sharedSecret":"hush"},"trees":{"suspendedAuthenticationTimeout":null}}`
		raw, err := layers(map[string]json.RawMessage{"authentication": []byte(stored)}).RenderDocument(realm.DocumentAuthentication)
		if err != nil {
			t.Fatal(err)
		}
		var got map[string]map[string]any
		if err := json.Unmarshal(raw, &got); err != nil {
			t.Fatal(err)
		}
		if got["general"]["locale"] != "de" || got["general"]["ours"] == nil || got["trees"]["suspendedAuthenticationTimeout"] != 5.0 {
			t.Errorf("got %s", raw)
		}
		if strings.Contains(string(raw), "hush") {
			t.Errorf("the rendered document contains a secret: %s", raw)
		}
	})
	t.Run("not JSON", func(t *testing.T) {
		if raw, err := layers(map[string]json.RawMessage{"authentication": []byte("[")}).RenderDocument(realm.DocumentAuthentication); err == nil {
			t.Errorf("got %s, want an error", raw)
		}
	})
}

// stored returns the settings documents, keyed by ID.
func stored(auth, session, validation, own string) map[string]json.RawMessage {
	return map[string]json.RawMessage{
		realm.DocumentAuthentication: []byte(auth),
		realm.DocumentSession:        []byte(session),
		realm.DocumentValidation:     []byte(validation),
		realm.DocumentSojourn:        []byte(own),
	}
}

// layers returns the layers of a realm with these documents and no global settings.
func layers(own map[string]json.RawMessage) settings.Layers {
	return settings.Layers{Process: realm.DefaultDeployment(), Realm: own}
}
