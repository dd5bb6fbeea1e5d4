package settings_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
	"sojourn/internal/testenv"
)

// written maps "document path" keys to the JSON values of settings.
type written map[string]string

// documents builds the settings documents that hold the values. Some global documents nest their attributes under
// "defaults".
func (w written) documents(global bool) map[string]json.RawMessage {
	trees := map[string]map[string]any{}
	for key, value := range w {
		id, path, _ := strings.Cut(key, " ")
		doc := trees[id]
		if doc == nil {
			doc = map[string]any{}
			trees[id] = doc
		}
		to := doc
		if group := groupOf(path); group != "" {
			inner, ok := doc[group].(map[string]any)
			if !ok {
				inner = map[string]any{}
				doc[group] = inner
			}
			to, path = inner, strings.TrimPrefix(path, group+".")
		}
		to[path] = json.RawMessage(value)
	}
	out := map[string]json.RawMessage{}
	for id, doc := range trees {
		var whole any = doc
		if global && slices.Contains([]string{"authentication", "amSessionPropertyWhitelist", "validation", "oauth-oidc", "sojourn"}, id) {
			whole = map[string]any{"defaults": doc}
		}
		raw, err := json.Marshal(whole)
		if err != nil {
			panic(err)
		}
		out[id] = raw
	}
	return out
}

// groupOf returns the group that a path starts with, or "" for a PingAM server property or a top-level attribute.
func groupOf(path string) string {
	if group, ok := strings.CutPrefix(path, "amconfig.header."); ok {
		name, _, _ := strings.Cut(group, ".")
		return "amconfig.header." + name
	}
	if strings.HasPrefix(path, "com.") || strings.HasPrefix(path, "org.") || strings.HasPrefix(path, "openam.") || !strings.Contains(path, ".") {
		return ""
	}
	group, _, _ := strings.Cut(path, ".")
	return group
}

// Every setting that has an effect has samples, and every sample belongs to an existing setting.
func TestSamples(t *testing.T) {
	known := map[string]bool{}
	for _, s := range settings.Reference() {
		key := s.Document + " " + s.Path
		known[key] = true
		if !s.Ignored && len(samples[key]) == 0 {
			t.Errorf("no samples for %s", key)
		}
		if s.Description == "" || s.AllowedValues == "" {
			t.Errorf("%s lacks a description or its allowed values", key)
		}
		if !strings.HasSuffix(s.Description, ".") {
			t.Errorf("the description of %s is not a sentence: %q", key, s.Description)
		}
	}
	for key := range samples {
		if !known[key] {
			t.Errorf("there are samples for the unknown setting %s", key)
		}
	}
}

// Each setting comes from the highest-priority layer that specifies it, and the rendered documents decode to the
// same settings.
func TestLayers(t *testing.T) {
	testenv.SkipUnlessSlow(t, "explores random settings")
	rapid.Check(t, func(t *rapid.T) {
		global, own := written{}, written{}
		for _, s := range settings.Reference() {
			key := s.Document + " " + s.Path
			if s.Ignored {
				continue
			}
			if s.Global && rapid.Bool().Draw(t, key+" globally") {
				global[key] = rapid.SampledFrom(samples[key]).Draw(t, key)
			}
			if s.Realm && rapid.Bool().Draw(t, key+" here") {
				own[key] = rapid.SampledFrom(samples[key]).Draw(t, key)
			}
		}
		l := settings.Layers{Process: realm.DefaultDeployment(), Global: global.documents(true), Realm: own.documents(false)}
		first, err := l.Settings()
		if err != nil {
			if _, ok := errors.AsType[*realm.SettingError](err); !ok {
				t.Fatal(err)
			}
			return // conflicting settings have their own tests
		}
		if unknown := l.UnknownAttributes(); len(unknown) > 0 {
			t.Fatalf("unknown attributes: %q", unknown)
		}
		again := settings.Layers{Process: l.Process, Global: map[string]json.RawMessage{}, Realm: map[string]json.RawMessage{}}
		for _, id := range settings.GlobalDocumentIDs() {
			if again.Global[id], err = l.RenderGlobalDocument(id); err != nil {
				t.Fatal(err)
			}
		}
		for _, id := range settings.RealmDocumentIDs() {
			if again.Realm[id], err = l.RenderDocument(id); errors.Is(err, realm.ErrNoDocument) && l.Realm[id] == nil {
				delete(again.Realm, id)
			} else if err != nil {
				t.Fatal(err)
			}
		}
		shown, err := again.Settings()
		if err != nil {
			t.Fatalf("the rendered documents are rejected: %v", err)
		}
		if !reflect.DeepEqual(plain(shown), plain(first)) {
			t.Fatalf("the rendered documents give %+v\nwant %+v", shown, first)
		}
		model(t, l, global, own)
	})
}

// model compares the value and origin of each effective setting with what was written.
func model(t *rapid.T, l settings.Layers, global, own written) {
	all, err := l.EffectiveSettings()
	if err != nil {
		t.Fatal(err)
	}
	seen := map[string]bool{}
	for _, now := range all {
		key := now.Document + " " + now.Path
		if seen[key] {
			t.Fatalf("%s is listed twice", key)
		}
		seen[key] = true
		want, from := "", settings.FromDefault
		if value, ok := global[key]; ok {
			want, from = value, settings.FromGlobal
		}
		if value, ok := own[key]; ok {
			want, from = value, settings.FromRealm
		}
		if now.Origin != from {
			t.Fatalf("%s is from %s, not %s", key, now.Origin, from)
		}
		if from != settings.FromDefault && simple(want) != simple(string(now.Value)) && !special(key) {
			t.Fatalf("%s is %s, not %s", key, now.Value, want)
		}
	}
	for _, w := range []written{global, own} {
		for key := range w {
			if !seen[key] {
				t.Fatalf("%s is not listed", key)
			}
		}
	}
}

// simple normalizes a value by removing differences in case, quotes and list brackets.
func simple(value string) string {
	return strings.ToLower(strings.Trim(value, `"[]`))
}

// special reports whether the effective value of a setting can differ from the written value.
func special(key string) bool {
	switch key {
	case "authentication core.orgConfig", "authentication postauthprocess.loginSuccessUrl", // an empty value means the default
		"session sessionPropertyWhitelist", "amSessionPropertyWhitelist sessionPropertyWhitelist": // two names for the same list
		return true
	}
	return false
}

// plain replaces empty lists with nil.
func plain(s realm.Settings) realm.Settings {
	p := &realm.Provider{}
	if s.Provider != nil {
		*p = *s.Provider
		s.Provider = p
	}
	for _, list := range []*[]string{
		&p.DefaultScopes, &p.Claims, &p.DefaultACR, &s.SessionProperties, &s.GotoPatterns, &s.NotifiedProperties, &s.ZeroPage.Referrers, &s.Deployment.Cookies.Domains, &s.Account.EditableAttributes,
		&s.Roles.Administrators, &s.Roles.Support, &s.Roles.Readers, &s.MFA.Groups, &s.LoginJourneys, &s.WebhookHTTPHosts,
		&p.DynamicClients.MetadataHosts, &p.DynamicClients.Audiences, (*[]string)(&p.DynamicClients.AllowedGroups),
	} {
		if len(*list) == 0 {
			*list = nil
		}
	}
	return s
}

// FuzzLayers checks that an accepted document renders without an error, and that the rendered document gives the
// same settings.
func FuzzLayers(f *testing.F) {
	f.Add("authentication", `{"trees":{"authenticationSessionsMaxDuration":"10"}}`, `{"defaults":{"trees":{"suspendedAuthenticationTimeout":9}}}`)
	f.Add("session", `{"dynamic":{"maxIdleTime":1},"stateless":{"statelessSigningType":"NONE"}}`, `{"quotas":{"iplanet-am-session-enable-session-constraint":"ON"}}`)
	f.Add("validation", `{"validGotoDestinations":"x"}`, `{"defaults":[]}`)
	f.Add("server-advanced", `{}`, `{"com.sun.identity.cookie.samesite":"none"}`)
	f.Fuzz(func(t *testing.T, id, own, global string) {
		l := settings.Layers{
			Process: realm.DefaultDeployment(),
			Realm:   map[string]json.RawMessage{id: []byte(own)}, Global: map[string]json.RawMessage{id: []byte(global)},
		}
		first, err := l.Settings()
		if first.JourneyMaxDuration <= 0 || first.MaxSession <= 0 || first.Deployment.Cookies.Check() != nil {
			t.Fatalf("invalid settings are in effect: %+v", first)
		}
		if err != nil {
			return
		}
		if !slices.Contains(settings.RealmDocumentIDs(), id) {
			return
		}
		if l.Realm[id], err = l.RenderDocument(id); err != nil {
			t.Fatal(err)
		}
		again, err := l.Settings()
		if err != nil {
			t.Fatalf("the rendered document is rejected: %v", err)
		}
		if !reflect.DeepEqual(plain(again), plain(first)) {
			t.Fatalf("got %+v\nwant %+v", again, first)
		}
	})
}

func TestInvalidSettingCombinations(t *testing.T) {
	own := func(id, body string) settings.Layers { return layers(map[string]json.RawMessage{id: []byte(body)}) }
	global := func(id, body string) settings.Layers {
		return settings.Layers{Process: realm.DefaultDeployment(), Global: map[string]json.RawMessage{id: []byte(body)}}
	}
	const inMemory = "in-memory storage is not supported for authenticated sessions"
	tests := []struct {
		name, want string
		layers     settings.Layers
	}{
		{"neither signed nor encrypted", "cannot both be NONE", own("session", `{"stateless":{"statelessSigningType":"NONE","statelessEncryptionType":"NONE"}}`)},
		{"encrypted for anybody", "NONE cannot be combined with RSA", own("session", `{"stateless":{"statelessSigningType":"NONE","statelessEncryptionType":"RSA"}}`)},
		{"unsigned", "NONE requires org.forgerock.openam.session.stateless.signing.allownone", own("session", `{"stateless":{"statelessSigningType":"NONE"}}`)},
		{"SameSite none without Secure", "SameSite none requires Secure", global("server-advanced", `{"com.sun.identity.cookie.samesite":"none"}`)},
		{"one name for two cookies", "cannot both be named", global("server-advanced", `{"com.iplanet.am.lbcookie.name":"iPlanetDirectoryPro"}`)},
		{"a cookie that splits", "not allowed in a cookie", global("server-security", `{"amconfig.header.cookie":{"com.iplanet.am.cookie.name":"a\r\nb"}}`)},
		{"a name that browsers drop", "unless it is Secure", global("server-security", `{"amconfig.header.cookie":{"com.iplanet.am.cookie.name":"__Host-login"}}`)},
		{"a balancer's name that browsers drop", "unless it is Secure", global("server-advanced", `{"com.iplanet.am.lbcookie.name":"__Secure-lb"}`)},
		{"a domain that splits", "not allowed in a cookie", global("platform", `{"cookieDomains":["a;b"]}`)},
		{"another encryption", `"A256GCM" is not one of A128CBC-HS256`, global("server-advanced", `{"org.forgerock.openam.session.stateless.encryption.method":"A256GCM"}`)},
		{"a class of somebody else's", "is not one of org.forgerock", own("session", `{"quotas":{"behaviourWhenQuotaExhausted":"com.example.Action"}}`)},
		{"a mapping of nothing", "must have the form attribute|property", own("authentication", `{"postauthprocess":{"userAttributeSessionMapping":["mail"]}}`)},
		{"too long a goto", "from 1 to 2000", global("server-advanced", `{"org.forgerock.openam.redirecturlvalidator.maxUrlLength":"2001"}`)},
		{"terms that no journey could keep", "en: the text must not be longer than 64 KiB", own("sojourn", `{"terms":{"texts":{"en":"`+strings.Repeat("x", 65<<10)+`"}}}`)},
		{"terms of no day", `"soon" is not a valid date`, own("sojourn", `{"terms":{"date":"soon"}}`)},
		{"a question in no language", "1: at least one translation is required", own("sojourn", `{"questions":{"texts":{"1":{}}}}`)},
		{"a question in no language that there is", `"?" is not a valid locale`, own("sojourn", `{"questions":{"texts":{"1":{"?":"x"}}}}`)},
		{"too many questions", "from 1 to 10", own("sojourn", `{"questions":{"minimum":11}}`)},
		{"sessions in memory, by AM's switch", inMemory, own("authentication", `{"general":{"statelessSessionsEnabled":"In-Memory"}}`)},
		{"sessions in memory, by a name of one's own", inMemory, own("authentication", `{"general":{"sessionsStateManagement":"in_memory"}}`)},
		{"sessions in memory, in the session service", inMemory, own("session", `{"storage":"In Memory"}`)},
		{"sessions in memory, for all realms", inMemory, global("authentication", `{"defaults":{"trees":{"authenticatedSessionsStateManagement":"In-Memory"}}}`)},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			s, err := tt.layers.Settings()
			var fault *realm.SettingError
			if !errors.As(err, &fault) || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("got %v, want %q", err, tt.want)
			}
			if want := realm.DefaultSettings(); s.ClientSide != want.ClientSide || !s.Deployment.Cookies.Equal(want.Deployment.Cookies) || s.Quota != want.Quota {
				t.Errorf("an invalid setting took effect: %+v", s)
			}
		})
	}
}

func TestInterdependentSettings(t *testing.T) {
	l := settings.Layers{
		Process: realm.DefaultDeployment(),
		Global: map[string]json.RawMessage{
			"session":         []byte(`{"quotas":{"iplanet-am-session-enable-session-constraint":"ON"},"dynamic":{"quotaLimit":9}}`),
			"server-advanced": []byte(`{"org.forgerock.openam.session.stateless.signing.allownone":"true"}`),
		},
		Realm: map[string]json.RawMessage{
			"session":        []byte(`{"dynamic":{"quotaLimit":2},"sessionPropertyWhitelist":["old"],"stateless":{"statelessSigningType":"NONE"}}`),
			"authentication": []byte(`{"trees":{"authenticationSessionsMaxDuration":2},"postauthprocess":{"userAttributeSessionMapping":["mail|user.mail"]}}`),
		},
	}
	s, err := l.Settings()
	if err != nil {
		t.Fatal(err)
	}
	want := realm.DefaultSettings()
	want.Quota.Limit = 2
	want.SessionProperties = []string{"old"}
	want.ClientSide.Signing = realm.SigningNone
	want.JourneyMaxDuration = 2 * time.Minute
	want.SessionMapping = []realm.AttributeMapping{{Attribute: "mail", Property: "user.mail"}}
	if !reflect.DeepEqual(s, want) {
		t.Errorf("got %+v\nwant %+v", s, want)
	}
	l.Realm["amSessionPropertyWhitelist"] = []byte(`{"sessionPropertyWhitelist":["new"]}`)
	if s, err = l.Settings(); err != nil || !slices.Equal(s.SessionProperties, []string{"new"}) {
		t.Errorf("properties %q, %v", s.SessionProperties, err)
	}
	if s, err = (settings.Layers{Process: l.Process, Realm: l.Realm}).Settings(); err == nil || s.Quota.Limit != 0 {
		t.Errorf("a quota of %d while quotas are off, %v", s.Quota.Limit, err)
	}
}

// The process layer can differ between members, and any stored setting overrides it.
func TestProcessLayer(t *testing.T) {
	process := realm.DefaultDeployment()
	process.Cookies.Name, process.Cookies.LBValue = "ours", "07"
	l := settings.Layers{Process: process, Global: map[string]json.RawMessage{
		"server-security": []byte(`{"amconfig.header.cookie":{"com.iplanet.am.cookie.name":"theirs"}}`),
	}}
	s, err := l.Settings()
	if err != nil || s.Deployment.Cookies.Name != "theirs" || s.Deployment.Cookies.LBValue != "07" {
		t.Errorf("got the cookie settings %+v, %v; want the global name and the process's LBValue", s.Deployment.Cookies, err)
	}
	all, err := l.EffectiveSettings()
	if err != nil {
		t.Fatal(err)
	}
	from := map[string]string{}
	for _, now := range all {
		from[now.Path] = fmt.Sprintf("%s %s", now.Origin, now.Value)
	}
	for path, want := range map[string]string{
		"amconfig.header.cookie.com.iplanet.am.cookie.name": `global "theirs"`,
		"com.iplanet.am.lbcookie.value":                     `process "07"`,
		"com.iplanet.am.lbcookie.name":                      `default "amlbcookie"`,
	} {
		if from[path] != want {
			t.Errorf("%s: %s, want %s", path, from[path], want)
		}
	}
}
