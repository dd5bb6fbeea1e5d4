package admin_test

import (
	"net/http"
	"strings"
	"testing"

	"sojourn/http/api/apitest"
	"sojourn/internal/realm"
)

// The secrets in PingAM's settings, which are never returned, are not stored either. All other values are stored.
func TestSecretsOfAMAreNotStored(t *testing.T) {
	for place, tt := range map[string]struct{ id, body, want string }{
		"/realms/root/realms/alpha/realm-config/services/session": {
			realm.DocumentSession, `{"stateless":{"statelessSigningHmacSecret":"hush","statelessEncryptionAesKey":"hush","statelessSigningType":"HS512"},"ours":1}`,
			`{"ours":1,"stateless":{"statelessSigningType":"HS512"}}`,
		},
		"/realms/root/realms/alpha/realm-config/authentication": {
			realm.DocumentAuthentication, `{"security":{"sharedSecret":"hush"}}`, `{"security":{}}`,
		},
		"/global-config/authentication": {
			realm.DocumentAuthentication, `{"defaults":{"security":{"sharedSecret":"hush","keyAlias":"k"}},"ours":1}`, `{"defaults":{"security":{"keyAlias":"k"}},"ours":1}`,
		},
		"/global-config/servers/server-default/properties/advanced": {
			realm.DocumentServerAdvanced, `{"org.forgerock.openam.httpclienthandler.system.proxy.password":"hush","our.own":"x"}`, `{"our.own":"x"}`,
		},
		"/global-config/services/platform": {realm.DocumentPlatform, `{"locale":"de"}`, `{"locale":"de"}`},
	} {
		t.Run(place, func(t *testing.T) {
			r := apitest.New(t)
			kind, in := realm.KindSettings, realm.Name("/alpha")
			if strings.HasPrefix(place, "/global-config") {
				kind, in = realm.KindGlobal, realm.Root
			}
			w := r.Do(apitest.Request{Method: http.MethodPut, Path: place, Body: tt.body, Header: apitest.Bearer(apitest.OperatorToken)})
			d, err := r.Docs.Document(t.Context(), kind, in, tt.id)
			if w.Code != http.StatusOK || err != nil || string(d.Body) != tt.want {
				t.Errorf("%d, stored %s, %v; want %s", w.Code, d.Body, err, tt.want)
			}
		})
	}
}

// The global settings documents have PingAM's JSON format, as recorded by the frodo tool.
func TestGlobalSettings(t *testing.T) {
	const place = "/global-config/"
	r := apitest.New(t)
	kind := func(id, name string) string {
		return `"_type":{"_id":"` + id + `","name":"` + name + `","collection":false},`
	}
	r.Expect("session", apitest.Request{Method: http.MethodGet, Path: place + "services/session", Header: apitest.Bearer(apitest.OperatorToken)}, 200,
		`{"_id":"","_rev":"#",`+kind("session", "Session")+
			`"dynamic":{"maxCachingTime":3,"maxIdleTime":30,"maxSessionTime":120,"quotaLimit":5},`+
			`"general":{"crossUpgradeReferenceFlag":false,"dnRestrictionOnly":false,"latestAccessTimeUpdateFrequency":60,"timeoutHandlers":[]},`+
			`"notifications":{"notificationPropertyList":[],"propertyChangeNotifications":"OFF"},`+
			`"quotas":{"behaviourWhenQuotaExhausted":"org.forgerock.openam.session.service.DestroyNextExpiringAction","denyLoginWhenRepoDown":"NO",`+
			`"iplanet-am-session-enable-session-constraint":"OFF","quotaConstraintMaxWaitTime":6000},`+
			`"search":{"maxSessionListSize":120,"sessionListRetrievalTimeout":5},`+
			`"stateless":{"openam-session-stateless-blacklist-cache-size":10000,"openam-session-stateless-blacklist-poll-interval":60,`+
			`"openam-session-stateless-blacklist-purge-delay":1,"openam-session-stateless-enable-session-blacklisting":true,`+
			`"openam-session-stateless-logout-poll-interval":60,"statelessCompressionType":"NONE","statelessEncryptionAesKey":null,`+
			`"statelessEncryptionRsaKeyAlias":"test","statelessEncryptionType":"DIRECT","statelessLogoutByUser":false,`+
			`"statelessSigningHmacSecret":null,"statelessSigningRsaKeyAlias":"test","statelessSigningType":"HS256"}}`)
	r.Expect("rest", apitest.Request{Method: http.MethodGet, Path: place + "services/rest", Header: apitest.Bearer(apitest.OperatorToken)}, 200,
		`{"_id":"","_rev":"#",`+kind("rest", "REST APIs")+
			`"csrfFilterEnabled":true,"defaultProtocolVersion":"Latest","defaultVersion":"Latest","descriptionsState":"STATIC","warningHeader":true}`)
	r.Expect("platform", apitest.Request{Method: http.MethodGet, Path: place + "services/platform", Header: apitest.Bearer(apitest.OperatorToken)}, 200,
		`{"_id":"","_rev":"#",`+kind("platform", "Platform")+`"cookieDomains":[],"locale":"en_US"}`)
	r.Expect("validation", apitest.Request{Method: http.MethodGet, Path: place + "services/validation", Header: apitest.Bearer(apitest.OperatorToken)}, 200,
		`{"_id":"","_rev":"#",`+kind("validation", "Validation Service")+`"defaults":{"validGotoDestinations":[]}}`)
	r.Expect("security properties", apitest.Request{Method: http.MethodGet, Path: place + "servers/server-default/properties/security", Header: apitest.Bearer(apitest.OperatorToken)}, 200,
		`{"_id":"null/properties/security","_rev":"#","amconfig.header.cookie":{"com.iplanet.am.cookie.encode":false,`+
			`"com.iplanet.am.cookie.name":"iPlanetDirectoryPro","com.iplanet.am.cookie.secure":false},`+
			`"amconfig.header.crlcache":{"com.sun.identity.crl.cache.directory.password":null},"amconfig.header.encryption":{"am.encryption.pwd":null}}`)
	r.RunSteps(t, []apitest.Step{
		{Name: "authentication", Method: "PUT", Path: place + "authentication", Body: `{"defaults":{"core":{"orgConfig":"Main"}},"keepPostProcessInstances":false}`, Status: 200},
		{Name: "not an object", Method: "PUT", Path: place + "authentication", Body: `{"defaults":[]}`, Status: 400},
		{Name: "a realm's session", Method: "PUT", Path: "/realms/root/realms/alpha/realm-config/services/session", Body: `{"stateless":{"statelessEncryptionType":"NONE"}}`, Status: 200},
		{Name: "a realm that has it", Method: "POST", Path: "/global-config/realms?_action=create", Body: `{"name":"alpha"}`, Status: 201, Location: "/am/json/global-config/realms/L2FscGhh"},
		{
			Name: "what does not go with a realm's own", Method: "PUT", Path: place + "services/session", Body: `{"stateless":{"statelessSigningType":"NONE"}}`, Status: 400,
		},
		{Name: "AM's servers", Method: "PUT", Path: place + "servers/server-default/properties/advanced", Body: `{"com.iplanet.am.lbcookie.value":"02","our.own":"x"}`, Status: 200},
		{Name: "removed", Method: "DELETE", Path: place + "servers/server-default/properties/advanced", Status: 200},
		{Name: "removed already", Method: "DELETE", Path: place + "servers/server-default/properties/advanced", Status: 404},
	})
	r.T = t
	w := r.Do(apitest.Request{Method: http.MethodGet, Path: "/realms/root/realms/alpha/realm-config/authentication", Header: apitest.Bearer(apitest.OperatorToken)})
	if !strings.Contains(w.Body.String(), `"orgConfig":"Main"`) {
		t.Errorf("the realm does not inherit the global orgConfig: %s", w.Body)
	}
	w = r.Do(apitest.Request{Method: http.MethodGet, Path: place + "authentication", Header: apitest.Bearer(apitest.OperatorToken)})
	if !strings.Contains(w.Body.String(), `"keepPostProcessInstances":false`) {
		t.Errorf("an unknown attribute was not preserved: %s", w.Body)
	}
}

// A global write that would make a realm's settings invalid is rejected, and the error names the realm. A realm
// whose settings were already invalid does not block the write.
func TestGlobalSettingsAreValidatedForEveryRealm(t *testing.T) {
	r := apitest.New(t)
	store := func(kind realm.DocumentKind, where realm.Name, id, body string) {
		r.Docs.All[apitest.DocumentKey{Kind: kind, Realm: where, ID: id}] = realm.Document{Kind: kind, Realm: where, ID: id, Rev: "1", Body: []byte(body)}
	}
	store(realm.KindRealm, realm.Root, "/alpha", `{}`)
	store(realm.KindSettings, "/alpha", realm.DocumentSession, `{"stateless":{"statelessEncryptionType":"RSA"}}`)
	store(realm.KindGlobal, realm.Root, "server-advanced", `{"org.forgerock.openam.session.stateless.signing.allownone":true}`)
	unsigned := `{"stateless":{"statelessSigningType":"NONE"}}`
	r.Expect("unsafe for /alpha", apitest.Request{Method: http.MethodPut, Path: "/global-config/services/session", Body: unsigned, Header: apitest.Bearer(apitest.OperatorToken)}, 400,
		apitest.InvalidAttributeBody("stateless.statelessSigningType", "NONE cannot be combined with RSA encryption, because anyone with the public key could forge a session (settings of realm /alpha)"))
	const path = "/global-config/authentication"
	store(realm.KindSettings, "/alpha", realm.DocumentAuthentication, `{"trees":{"authenticationSessionsStateManagement":"elsewhere"}}`)
	if w := r.Do(apitest.Request{Method: http.MethodPut, Path: path, Body: `{"defaults":{"core":{"orgConfig":"Main"}}}`, Header: apitest.Bearer(apitest.OperatorToken)}); w.Code != 200 {
		t.Errorf("%d %s", w.Code, w.Body)
	}
}

// In-memory session storage is rejected with a complete explanation that uses PingAM's setting names.
func TestInMemorySessionsAreRefused(t *testing.T) {
	r := apitest.New(t)
	r.Expect("for all realms", apitest.Request{Method: http.MethodPut, Path: "/global-config/authentication", Body: `{"defaults":{"general":{"sessionStateManagement":"In-Memory"}}}`, Header: apitest.Bearer(apitest.OperatorToken)}, 400,
		apitest.InvalidAttributeBody("general.sessionStateManagement", "in-memory storage is not supported for authenticated sessions: they are stored in the token store (CTS) or client-side "+
			"(general.statelessSessionsEnabled); only journeys can be stored in memory (trees.authenticationSessionsStateManagement)"))
}

func TestEffectiveSettings(t *testing.T) {
	r := apitest.New(t)
	r.RunSteps(t, []apitest.Step{
		{Name: "for all", Method: "PUT", Path: "/global-config/services/session", Body: `{"dynamic":{"maxIdleTime":7,"maxSessionTime":70}}`, Status: 200},
		{Name: "for one", Method: "PUT", Path: "/realms/root/realms/alpha/realm-config/services/session", Body: `{"dynamic":{"maxIdleTime":"9"}}`, Status: 200},
	})
	r.T = t
	w := r.Do(apitest.Request{Method: http.MethodGet, Path: "/realms/root/realms/alpha/realm-config/sojourn/settings?_queryFilter=true", Header: apitest.Bearer(apitest.OperatorToken)})
	for _, want := range []string{
		`{"_id":"session.dynamic.maxIdleTime","document":"session","setting":"dynamic.maxIdleTime","value":9,"origin":"realm","inherited":{"value":7,"origin":"global"}}`,
		`"setting":"dynamic.maxSessionTime","value":70,"origin":"global"}`,
		`"setting":"core.orgConfig","value":"Login","origin":"default"}`,
	} {
		if !strings.Contains(w.Body.String(), want) {
			t.Errorf("%s is not in %s", want, w.Body)
		}
	}
}
