package amimport_test

import (
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"sojourn/http/api/apitest"
	"sojourn/http/changelog"
	"sojourn/http/client"
	"sojourn/http/console/consoletest"
	"sojourn/http/manage/amimport"
	"sojourn/http/manage/migration"
	"sojourn/http/wire"
	"sojourn/internal/amexport"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

type server struct {
	*consoletest.Server

	client *client.Client
}

func newServer(t testing.TB) server {
	s := server{Server: consoletest.New(t, consoletest.Config{API: func(c *apitest.Config) { c.Admin.Sandbox = consoletest.NewSandbox() }})}
	if _, _, err := s.Docs.PutDocument(t.Context(), realm.Document{Kind: realm.KindRealm, Realm: "/", ID: "/alpha", Body: []byte("{}")}, realm.Precondition{}); err != nil {
		t.Fatal(err)
	}
	return s.as("/", "chief")
}

func (s server) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	s.Mux.ServeHTTP(w, r)
	declared, _ := s.Docs.Documents(r.Context(), realm.KindRealm, realm.Root)
	for _, d := range declared { // the fixture's router does not read them
		s.Realms[realm.Name(d.ID)] = s.Realms[realm.Root]
	}
	return w.Result(), nil
}

func (s server) as(realmName realm.Name, user string) server {
	token, _ := s.Login(realmName, user)
	c, err := client.New(client.Config{Base: "http://localhost/am", Session: wire.TokenID(token), Transport: s})
	if err != nil {
		s.T.Fatal(err)
	}
	return server{Server: s.Server, client: c}
}

// files holds an export by file name.
type files map[string]string

func (f files) fs() fs.FS {
	dir := fstest.MapFS{}
	for name, text := range f {
		dir[name] = &fstest.MapFile{Data: []byte(text)}
	}
	return dir
}

func (s server) try(dir fs.FS, o amimport.Options) (migration.Report, error) {
	export, err := amimport.ReadDir(&amexport.Dir{FS: dir, MaxFileBytes: amexport.MaxFileBytes})
	if err != nil {
		return migration.Report{}, err
	}
	return amimport.Import(s.T.Context(), s.client, export, o)
}

// run imports files, and checks that the report has the texts, or lacks those that begin with "!".
func (s server) run(f files, o amimport.Options, texts ...string) migration.Report {
	s.T.Helper()
	report, err := s.try(f.fs(), o)
	if err != nil {
		s.T.Fatal(err)
	}
	expect(s.T, strings.Join(strings.Fields(strings.Join(report.Lines(true), " ")), " "), texts...)
	return report
}

func expect(t testing.TB, got string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if wanted, isNegated := strings.CutPrefix(text, "!"); strings.Contains(got, wanted) == isNegated {
			t.Errorf("want %q in: %s", text, got)
		}
	}
}

func (s server) stored(kind realm.DocumentKind, r realm.Name, id string) string {
	d, _ := s.Docs.Document(s.T.Context(), kind, r, id)
	return string(d.Body)
}

// inShop returns frodo's full export of a realm /shop with these sections.
func inShop(sections ...string) files {
	return files{"all.json": `{"meta":{},"realm":{"root-shop":{` + strings.Join(sections, ",") + `}}}`}
}

func defaultLogin(name string) string {
	return `"authentication":{"core":{"orgConfig":"` + name + `"},"security":{"moduleBasedAuthEnabled":true,"sharedSecret":"&{am.secret}"}}`
}

func chainOf(name, module string) string {
	return fmt.Sprintf(`"authenticationChains":{%q:{"authChainConfiguration":[{"module":%q,"criteria":"REQUIRED"}]}}`, name, module)
}

const modules = `"authenticationModules":{"datastore":{"_type":{"_id":"datastore"}},"radius":{"_type":{"_id":"radius"}},
	"ldap":{"_type":{"_id":"ldap"},"primaryLdapServer":["ds.example.com:389"],"userSearchStartDN":["o=a"],"userBindDN":"cn=am","userBindPassword-encrypted":"AQIC"}}`

// journeyOf returns a journey with one node, which leads to failure.
func journeyOf(name, nodeType string) string {
	const id, failure = "11111111-2222-4333-8444-555555555555", "e301438c-0bd0-429c-ab0c-66126501069a"
	return fmt.Sprintf(`"trees":{%q:{"tree":{"entryNodeId":%[2]q,"nodes":{%[2]q:{"nodeType":%[3]q,"connections":{"outcome":%[4]q}}}},"nodes":{%[2]q:{"_type":{"_id":%[3]q}}}}}`,
		name, id, nodeType, failure)
}

func TestChainBecomesDefaultLogin(t *testing.T) {
	s := newServer(t)
	export := inShop(defaultLogin("main"), chainOf("main", "DataStore"), modules, `"novelty":{"x":{}}`, `"saml":{"remote":{"x":{"entityId":"urn:crm"}}}`)
	texts := []string{
		"added chain: main", "added module: DataStore", "unused module: ldap, radius", "works default login: main", "enables module-based login",
		"blocked novelty: x", "blocked SAML entity: urn:crm", "!Placeholders",
	}
	s.run(export, amimport.Options{DryRun: true}, texts...)
	if s.stored(realm.KindRealm, "/", "/shop") != "" {
		t.Fatal("a dry run has created the realm")
	}
	s.run(export, amimport.Options{}, texts...)
	s.run(export, amimport.Options{}, "0 added, 0 changed, 4 unchanged")
}

func TestMissingDefaultLogin(t *testing.T) {
	s := newServer(t)
	s.run(inShop(defaultLogin("ldapService")), amimport.Options{}, "blocked default login: ldapService", "--stock-chain", "!added chain")
	s.run(inShop(defaultLogin("ldapService")), amimport.Options{StockChain: true}, "works default login: ldapService", "0 blocked")
	s.run(inShop(defaultLogin("other"), chainOf("other", "RADIUS"), modules), amimport.Options{},
		"blocked module: RADIUS", "blocked chain: other", `remains "ldapService"`, "works default login: ldapService")
}

func TestTopLevelRealmKeepsItsLogin(t *testing.T) {
	s := newServer(t)
	toRoot := amimport.Options{Target: "/"}
	s.run(inShop(defaultLogin("main"), chainOf("main", "DataStore"), modules), toRoot, "works default login: main")
	s.run(inShop(defaultLogin("directory"), chainOf("directory", "LDAP"), modules), toRoot, `remains "main"`, "blocked secret of module: LDAP")
	s.run(inShop(journeyOf("main", "UsernameCollectorNode")), toRoot, "blocked journey: main", "!blocked realm", "works default login: main")
	s.run(inShop(chainOf("main", "LDAP"), modules), toRoot, "blocked chain: main", "works default login: main")
}

func TestUnsupportedJourney(t *testing.T) {
	newServer(t).run(inShop(defaultLogin("Risk"), journeyOf("Risk", "VendorNode")), amimport.Options{}, "blocked journey: Risk", "VendorNode", `Resolve the blocker of the journey "Risk"`)
}

func TestJourneyWithSeparateParts(t *testing.T) {
	const node, script, success = "11111111-2222-4333-8444-555555555555", "21111111-2222-4333-8444-555555555555", "70e691a5-1e33-4ac3-a356-e7b6d60d92e0"
	scriptWith := func(source string) string {
		return fmt.Sprintf(`{"script":{%q:{"name":"Gate","default":true,"language":"JAVASCRIPT","context":"AUTHENTICATION_TREE_DECISION_NODE","script":%s}}}`, script, source)
	}
	export := files{
		"realm/root-shop/authentication/a.json": "{" + defaultLogin("Gate") + "}",
		"realm/root-shop/journey/Gate.json": fmt.Sprintf(`{"trees":{"Gate":{"tree":{"entryNodeId":%[1]q,"nodes":{%[1]q:{"nodeType":"ScriptedDecisionNode","connections":{"true":%[2]q}}}},
			"nodes":{%[1]q:{"_type":{"_id":"ScriptedDecisionNode"},"script":%[3]q,"outcomes":["true"]}}}}}`, node, success, script),
	}
	s := newServer(t)
	s.run(export, amimport.Options{}, "added journey: Gate", "blocked part of journey: Gate", "fails default login: Gate")
	export["realm/root-shop/script/Gate.json"] = scriptWith(`"file://Gate.js"`)
	export["realm/root-shop/script/Gate.js"] = "throw new Error('closed')"
	export["realm/root-shop/script/Copy.json"] = scriptWith(`["throw new Error('closed')"]`)
	s.run(export, amimport.Options{}, "added script: Gate", "unchanged journey: Gate", "!part of journey", "closed")
}

func policy(name, set, more string) string {
	return fmt.Sprintf(`%q:{"active":true,"applicationName":%q,"resourceTypeUuid":"76656a38-5f8e-401b-83aa-4ccb74ce88d2","resources":["https://a.example/*"],"actionValues":{"GET":true}%s}`, name, set, more)
}

func TestPolicySetIsWhole(t *testing.T) {
	const stock = "iPlanetAMWebAgentService"
	s := newServer(t)
	allow := policy("allow", stock, `,"subject":{"type":"Identity","subjectValues":["id=ops,ou=group,o=shop,ou=services,dc=am"]}`)
	s.run(inShop(`"policy":{`+allow+","+policy("deny", stock, `,"condition":{"type":"LDAPFilter"}`)+"}"), amimport.Options{}, "blocked policy: allow", "LDAPFilter")
	export := inShop(`"policy":{` + allow + "}")
	export["realm/root-shop/policy/deny.policy.json"] = `{"policy":`
	s.run(export, amimport.Options{}, "blocked policy: allow", "blocked file: realm/root-shop/policy/deny.policy.json it cannot be read")
	expect(t, s.stored(realm.KindPolicy, "/shop", "allow"), "!GET")
	s.run(inShop(`"policy":{`+allow+"}"), amimport.Options{Target: "/eu/store"}, "added policy: allow", "added realm: /eu, /eu/store")
	expect(t, s.stored(realm.KindPolicy, "/eu/store", "allow"), "id=ops,ou=group,o=store,o=eu,ou=services,dc=am")
}

func clientOf(core, more string) string {
	return `"application":{"app":{"coreOAuth2ClientConfig":{"clientType":"Confidential",` + core + `}` + more + `}}`
}

func TestPlaceholders(t *testing.T) {
	s := newServer(t)
	export := inShop(clientOf(`"redirectionUris":["&{scheme|https}://&{fqdn}/${APP_PATH}"],"accessTokenLifetime":{"$int":"&{esv.life}"}`, ""))
	export["global/variable/life.json"] = `{"variable":{"esv-life":{"valueBase64":"NzA="}}}`
	s.run(export, amimport.Options{}, "blocked client: app", "Placeholders without a value: APP_PATH, fqdn ")
	values := amimport.Values{}
	if err := values.Parse("# hosts\r\nexport FQDN=\"a.example\"\r\nAPP_PATH=cb"); err != nil {
		t.Fatal(err)
	}
	s.run(export, amimport.Options{Values: values}, "added client: app")
	expect(t, s.stored(realm.KindClient, "/shop", "app"), `"https://a.example/cb"`, `"accessTokenLifetime":70`)
}

func TestSecrets(t *testing.T) {
	s := newServer(t)
	for _, secret := range []string{`"redacted"`, `"&{app.secret}"`, `"AQICAAAABBBBCCCCDDDDEEEE=="`, `{"$crypto":{}}`, `null,"userpassword-encrypted":"x"`} {
		s.run(inShop(clientOf(`"userpassword":`+secret, "")), amimport.Options{}, "blocked secret of client: app", "clients set NAME --client-secret-file FILE --realm /shop")
		expect(t, s.stored(realm.KindClient, "/shop", "app"), "!userpassword")
	}
	if err := s.client.PutOAuthClient(t.Context(), "/shop", "app", []byte(`{"coreOAuth2ClientConfig":{"clientType":"Confidential","userpassword":"set-afterwards"}}`)); err != nil {
		t.Fatal(err)
	}
	before := s.stored(realm.KindClient, "/shop", "app")
	s.run(inShop(clientOf(`"userpassword":"from-the-export"`, `,"sojournConfig":{"role":"administrator"}`)), amimport.Options{}, "unchanged client: app", "keeps its stored secret", "!secret of client")
	if s.stored(realm.KindClient, "/shop", "app") != before {
		t.Error("the import has changed the client")
	}
}

func TestGlobalSettings(t *testing.T) {
	s := newServer(t)
	export := files{"all.json": `{"realm":{},"global":{"authentication":{"defaults":{"core":{"orgConfig":"ldapService"},"accountlockout":{"loginFailureCount":9}}},
		"service":{"session":{"dynamic":{"maxIdleTime":77}},"platform":{"cookieDomains":["a.example"]}},"server":{"defaultProperties":{"com.iplanet.am.cookie.name":"sso"}}}}`}
	s.run(export, amimport.Options{}, "manual global settings: authentication, session", `The export has "sso"`, "a.example")
	s.run(export, amimport.Options{Global: true}, "added global settings: authentication, session")
	s.run(export, amimport.Options{Global: true}, "0 added, 0 changed")
	expect(t, s.stored(realm.KindGlobal, "/", "authentication")+s.stored(realm.KindGlobal, "/", "session")+s.stored(realm.KindGlobal, "/", "platform"), ":9", ":77", "!ldapService", "!a.example")
}

func TestConfigManagerDirectory(t *testing.T) {
	const claims = "21111111-2222-4333-8444-555555555555"
	s := newServer(t)
	s.run(files{
		"realms/shop/services/oauth-oidc.json":           `{"_id":"","_type":{"_id":"oauth-oidc"},"coreOIDCConfig":{"oidcClaimsScript":"` + claims + `"}}`,
		"realms/shop/scripts/scripts-config/claims.json": `{"_id":"` + claims + `","name":"Claims","context":"OIDC_CLAIMS","language":"JAVASCRIPT","default":true,"script":{"file":"scripts-content/claims.js"}}`,
		"realms/shop/scripts/scripts-content/Claims.js":  "({})",
		"realms/shop/services/id-repositories/ds.json":   `{"_id":"ds","ldapsettings":{"sun-idrepo-ldapv3-config-ldap-server":["ds:636|01"],"sun-idrepo-ldapv3-config-connection-mode":"LDAPS"}}`,
		"terms-conditions/terms-conditions.json":         `{"_id":"selfservice.terms","active":"2","versions":[{"version":"1"},{"version":"2","termsTranslations":{"en":{"file":"2/en.html"}}}]}`,
		"terms-conditions/2/en.html":                     "Be kind.",
		"email-templates/welcome/welcome.json":           `{"_id":"emailTemplate/welcome"}`,
		"managed-objects/user/user.json":                 `{"name":"user"}`,
		"setup.amster":                                   "connect",
	}, amimport.Options{}, "added script: Claims", "added terms and conditions: 2", `servers ["ldaps://ds:636"]`, "unused email template: welcome", "manual PingIDM configuration", "unused file: setup.amster (")
	expect(t, s.stored(realm.KindSettings, "/shop", "sojourn")+s.stored(realm.KindSettings, "/shop", "oauth-oidc"), "Be kind.", `"pluginsConfig":{"oidcClaimsScript":"`+claims)
}

func TestRealms(t *testing.T) {
	s := newServer(t)
	export := files{"all.json": `{"global":{"realm":{"a":{"parentPath":"/","name":"a","aliases":["a","a.example"]},"off":{"parentPath":"/","name":"off","active":false}}},
		"realm":{"root-a":{"service":{"session":{}}},"root-a-b":{"service":{"session":{}}},"root-c-d":{"service":{"session":{}}}}}`}
	s.run(export, amimport.Options{}, "Realm /a/b ", "Realm /c-d ", "blocked realm: /off")
	expect(t, s.stored(realm.KindRealm, "/", "/a"), `"aliases":["a.example"]`)
	s.run(export, amimport.Options{Source: "/a", Target: "/copy"}, "added realm: /copy", "blocked aliases of realm: /copy", "unused realm: /a/b, /c-d, /off")
	for name, f := range map[realm.Name]files{"/x": export, "": {"a.json": `{"service":{"session":{}}}`}} {
		if _, err := s.try(f.fs(), amimport.Options{Target: name}); !errors.As(err, new(*amimport.SelectionError)) {
			t.Errorf("target %q: %v", name, err)
		}
	}
}

func TestAliasOfTheServer(t *testing.T) {
	s := newServer(t)
	s.run(files{"a.json": `{"realm":{"a":{"parentPath":"/","name":"a","aliases":["LocalHost"]}}}`}, amimport.Options{}, "added realm: /a", "blocked aliases of realm: /a")
	expect(t, s.stored(realm.KindRealm, "/", "/a"), "!LocalHost")
}

func TestAdministratorOfOneRealm(t *testing.T) {
	local := newServer(t).as("/alpha", "local")
	export := inShop(defaultLogin("main"), chainOf("main", "DataStore"), modules)
	local.run(export, amimport.Options{Target: "/alpha"}, "added chain: main")
	for _, target := range []realm.Name{"/", "/alpha/new"} {
		if _, err := local.try(export.fs(), amimport.Options{Target: target}); !client.IsStatus(err, http.StatusForbidden) {
			t.Errorf("import into %s: %v", target, err)
		}
	}
}

// TestPublishedDeployments checks that each realm has a login or a blocker for it, and that a second import changes nothing.
func TestPublishedDeployments(t *testing.T) {
	if _, isPublished := testenv.JourneyFiles(t, "deployments"); !isPublished {
		t.Skip("CORPUS is not set")
	}
	dirs, _ := filepath.Glob(filepath.Join(os.Getenv("CORPUS"), "deployments", "*", "LICENSE"))
	for _, license := range dirs {
		s := newServer(t)
		first, errFirst := s.try(os.DirFS(filepath.Dir(license)), amimport.Options{})
		second, errSecond := s.try(os.DirFS(filepath.Dir(license)), amimport.Options{})
		if errFirst != nil || errSecond != nil || first.Count(migration.Added) == 0 || second.Count(migration.Added, migration.Changed) > 0 {
			t.Fatalf("%s: %s %v, then %s %v", license, first.Summary(), errFirst, second.Summary(), errSecond)
		}
		for _, section := range first.Sections {
			if section.Target != "" && section.Login.Result != changelog.LoginWorks {
				expect(t, fmt.Sprint(section.Groups(migration.Blocked)), "The export lacks it")
			}
		}
	}
}

// FuzzImport checks that a dry run of any file ends with a status for each item.
func FuzzImport(f *testing.F) {
	f.Add(inShop(defaultLogin("main"), chainOf("main", "LDAP"), modules, journeyOf("J", "UsernameCollectorNode"))["all.json"])
	f.Add(inShop(clientOf(`"scopes":{"$list":"&{a|b}"}`, ""), `"policy":{`+policy("p", "s", "")+"}", `"script":{"s":{"name":"n","script":["x"]}}`)["all.json"])
	f.Fuzz(func(t *testing.T, text string) {
		export, err := amimport.ReadFile("a.json", []byte(text), 1<<20)
		if err != nil {
			return
		}
		report, _ := amimport.Import(t.Context(), newServer(t).client, export, amimport.Options{DryRun: true, Global: true, StockChain: true})
		if report.Count("") > 0 {
			t.Errorf("an item has no status: %+v", report)
		}
	})
}
