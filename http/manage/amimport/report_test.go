package amimport_test

import (
	"fmt"
	"strings"
	"testing"

	"sojourn/http/manage/amimport"
	"sojourn/http/manage/clients"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

func lockoutOf(isOn bool, count int) string {
	return fmt.Sprintf(`"accountlockout":{"loginFailureLockoutMode":%t,"loginFailureCount":%d,"lockoutDuration":0}`, isOn, count)
}

func TestWeakerSettings(t *testing.T) {
	s := newServer(t)
	global := realm.Document{Kind: realm.KindGlobal, Realm: "/", ID: "authentication", Body: []byte(`{"defaults":{"accountlockout":{"loginFailureLockoutMode":true,"lockoutDuration":5}}}`)}
	if _, _, err := s.Docs.PutDocument(t.Context(), global, realm.Precondition{}); err != nil {
		t.Fatal(err)
	}
	export := inShop(`"authentication":{`+lockoutOf(false, 5)+`,"security":{"moduleBasedAuthEnabled":true},"trees":{"authenticationSessionsStateManagement":"JWT"}}`,
		`"service":{"session":{"dynamic":{"maxIdleTime":"600","maxSessionTime":60}}}`)
	for _, target := range []realm.Name{"/alpha", "/new"} {
		set := "sojourn realms set " + string(target)
		s.run(export, amimport.Options{Target: target}, set+" authentication accountlockout.loginFailureLockoutMode=true accountlockout.lockoutDuration=5",
			set+" authentication security.moduleBasedAuthEnabled=false", "from In-Memory to JWT", set+" session dynamic.maxIdleTime=30", "!maxSessionTime")
		expect(t, s.stored(realm.KindSettings, target, "authentication"), `"loginFailureLockoutMode":false`)
		s.run(export, amimport.Options{Target: target}, "0 added, 0 changed", "!To restore")
	}

	s.run(export, amimport.Options{Target: "/"}, "accountlockout is not imported", "security.moduleBasedAuthEnabled is not imported", "from In-Memory to JWT")
	s.run(export, amimport.Options{Target: "/"}, "0 added, 0 changed", "accountlockout is not imported")
	s.run(inShop(`"authentication":{`+lockoutOf(true, 99)+"}"), amimport.Options{Target: "/"}, "accountlockout is not imported")
	expect(t, s.stored(realm.KindSettings, "/", "authentication"), "!loginFailure", `!"moduleBasedAuthEnabled":true`)
	s.run(inShop(`"authentication":{`+lockoutOf(true, 3)+"}"), amimport.Options{Target: "/"}, "changed settings: authentication", "!is not imported")

	s.run(files{"all.json": `{"realm":{},"global":{"authentication":{"defaults":{` + lockoutOf(false, 5) + `}}}}`}, amimport.Options{Global: true}, "accountlockout is not imported")
	expect(t, s.stored(realm.KindGlobal, "/", "authentication"), `"loginFailureLockoutMode":true`, `"lockoutDuration":5`)
}

func TestUngroupedClient(t *testing.T) {
	s := newServer(t)
	export := files{"realms/shop/clients.json": `{"result":[{"_id":"app","clientType":"Confidential","userpassword":null,"userpassword-encrypted":"x",
		"redirectionUris":["https://a.example/cb"],"clientName":[""],"defaultScopes":[""],"isConsentImplied":{"inherited":false,"value":true},"novelty":7}]}`}
	s.run(export, amimport.Options{}, "added client: app", "blocked secret of client: app", "novelty has no effect")
	c, err := settings.DecodeStoredClient("app", []byte(s.stored(realm.KindClient, "/shop", "app")))
	if err != nil || !c.ImpliedConsent || len(c.RedirectURIs) != 1 {
		t.Errorf("stored client: %+v, %v", c, err)
	}
	s.run(export, amimport.Options{}, "unchanged client: app")
}

func TestClientWithoutGrantTypes(t *testing.T) {
	s := newServer(t)
	export := inShop(clientOf(`"userpassword":"from-the-export"`, `,"advancedOAuth2ClientConfig":{"responseTypes":["code","token id_token"]}`))
	s.run(export, amimport.Options{}, "sojourn clients set NAME --client-credentials --realm /shop", `"implicit" is not supported`)
	expect(t, s.stored(realm.KindClient, "/shop", "app"), `"grantTypes":["authorization_code","refresh_token","implicit"]`)
	if _, err := clients.Change(t.Context(), s.client, "/shop", "app", clients.Options{ClientCredentials: new(true)}); err != nil {
		t.Fatal(err)
	}
	s.run(export, amimport.Options{}, "unchanged client: app")
	expect(t, s.stored(realm.KindClient, "/shop", "app"), "client_credentials")
	s.run(inShop(clientOf(`"userpassword":null`, `,"advancedOAuth2ClientConfig":{"grantTypes":["authorization_code"]}`)), amimport.Options{}, "changed client: app", "!--client-credentials")
	expect(t, s.stored(realm.KindClient, "/shop", "app"), "!refresh_token")
}

func TestNoStockChainForUnreadableFile(t *testing.T) {
	s := newServer(t)
	for name, text := range map[string]string{"realms/shop/AuthenticationChains/ldapService.json": `{"data":`, "part.json": `{"a`, "realms/shop/chains.json": `[1]`} {
		export := inShop(defaultLogin("ldapService"), chainOf("other", "DataStore"))
		export[name] = text
		for _, isStock := range []bool{false, true} {
			s.run(export, amimport.Options{StockChain: isStock}, "blocked default login: ldapService", name+" may hold it", "!--stock-chain", "!added chain")
		}
	}
}

func TestMissingClaimsScript(t *testing.T) {
	newServer(t).run(inShop(`"service":{"oauth-oidc":{"coreOIDCConfig":{"oidcClaimsScript":"21111111-2222-4333-8444-555555555555"}}}`), amimport.Options{},
		"requests for ID tokens", "sojourn realms set /shop oauth-oidc pluginsConfig.oidcClaimsScript=null")
}

func TestRealmAboveBodyLimit(t *testing.T) {
	s := newServer(t)
	var policies []string
	for i := range 90 {
		policies = append(policies, policy(fmt.Sprint("p", i), "iPlanetAMWebAgentService", `,"description":"`+strings.Repeat("d", 100<<10)+`"`))
	}
	s.run(inShop(`"policy":{`+strings.Join(policies, ",")+"}"), amimport.Options{}, " 1 blocked.", "8.8 MiB", "limits.adminBody to at least 9MiB", "!another name")
}

func TestLongListOfBlockers(t *testing.T) {
	report := newServer(t).run(inShop(`"novelty":{"a":{},"b":{},"c":{},"d":{},"e":{},"f":{},"g":{}}`), amimport.Options{}, "a, b, c, d, e, f, g")
	expect(t, strings.Join(report.Lines(false), "\n"), "novelty: a, b, c, d, e and 2 more")
}

func TestParentEntryOfChains(t *testing.T) {
	newServer(t).run(files{"realm/root-shop/iplanetamauthconfiguration/1.0/organizationconfig/default/configurations.json": `{"data":{"_id":"default/Configurations"},
		"metadata":{"realm":"/shop","entityType":"iPlanetAMAuthConfiguration","sunServiceID":"Configurations","uid":"ou=Configurations,ou=default,ou=OrganizationConfig,ou=1.0"}}`},
		amimport.Options{}, "unused service defaults: iPlanetAMAuthConfiguration", "!no equivalent")
}

func TestDefaultSuccessURL(t *testing.T) {
	s := newServer(t)
	for url, want := range map[string]string{"/openam/console": "!console", "/enduser/?realm=/shop": "!enduser", "https://a.example/console": "a.example"} {
		s.run(inShop(`"authentication":{"postauthprocess":{"loginSuccessUrl":["`+url+`"]}}`), amimport.Options{})
		expect(t, s.stored(realm.KindSettings, "/shop", "authentication"), want)
	}
}

func TestRealmWithoutJourneys(t *testing.T) {
	newServer(t).run(inShop(defaultLogin("Login")), amimport.Options{}, "sojourn journeys add login --realm /shop", "!orgConfig=NAME")
}

func TestPlaceholderInSettings(t *testing.T) {
	newServer(t).run(inShop(`"service":{"validation":{"validGotoDestinations":["https://&{fqdn}/*"]}}`), amimport.Options{}, "placeholders (fqdn)", "!fromEnv")
}

func TestAuditService(t *testing.T) {
	newServer(t).run(files{"AuditLogging.json": `{"metadata":{"realm":"/shop","entityType":"AuditLogging"},"data":{"auditEnabled":true}}`}, amimport.Options{}, "manual audit logging", "!Keep PingAM")
}

func TestPolicySetThatTheExportLacks(t *testing.T) {
	newServer(t).run(inShop(`"policy":{`+policy("allow", "iPlanetAMWebAgentService", "")+"}"), amimport.Options{}, "added policy: allow", "!policy set:")
}
