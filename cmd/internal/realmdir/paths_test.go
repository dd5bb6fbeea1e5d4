package realmdir

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/http/api/apitest"
	"sojourn/http/changelog"
	"sojourn/http/client"
	"sojourn/http/service/config"
	"sojourn/internal/realm"
)

// specimen is a document in the form of each write path.
type specimen struct {
	config.Address

	isValid bool
	// route is the REST request without its body, such as "PUT /realm-config/webhooks/a".
	route string
	body  string
	// file is the document in a JSON file, and yaml in a realm.yaml. Both are in the subdirectory dir.
	dir, file, yaml string
}

// newSpecimen returns a document whose JSON file follows from its kind's form.
func newSpecimen(kind realm.DocumentKind, id, route, body, yaml string) specimen {
	return specimen{
		Address: config.Address{Kind: kind, Realm: realm.Root, ID: id}, route: route, body: body, dir: rootRealmDir, yaml: yaml,
		file: fmt.Sprintf(`{%q:{%q:%s}}`, config.Kinds().Of(kind).Form.Section, id, body),
	}
}

// specimens returns a valid and an invalid document of each kind.
func specimens() (all []specimen) {
	add := func(build func(value string) specimen, valid string, invalid ...string) {
		for _, value := range append(invalid, valid) {
			s := build(value)
			s.isValid = value == valid
			all = append(all, s)
		}
	}
	add(func(alias string) specimen {
		body := `{"name":"beta","parentPath":"/","aliases":["` + alias + `"]}`
		s := newSpecimen(realm.KindRealm, "/beta", "POST /global-config/realms?_action=create", body, `aliases: ["`+alias+`"]`)
		s.dir = "beta"
		s.file = `{"realm":{"/beta":` + body + `}}`
		return s
	}, "beta.example.com", strings.Repeat("a", 300))
	add(func(mfa string) specimen {
		s := newSpecimen(realm.KindSettings, "sojourn", "PUT /realm-config/services/sojourn", mfa, "settings: {sojourn: "+mfa+"}")
		s.file = `{"service":{"sojourn":` + mfa + `}}`
		return s
	}, `{"mfa":{"mode":"always"}}`, `{"mfa":{"mode":"required"}}`, `{"mfaa":{"mode":"always"}}`)
	add(func(minutes string) specimen {
		body := `{"dynamic":{"maxIdleTime":` + minutes + `}}`
		s := newSpecimen(realm.KindGlobal, "session", "PUT /global-config/services/session", body, "settings: {session: "+body+"}")
		s.dir = GlobalDir
		s.file = `{"service":{"session":` + body + `}}`
		return s
	}, "7", `"soon"`)
	add(func(name string) specimen {
		return newSpecimen(realm.KindGroup, realm.GroupKey(name), "POST /groups?_action=create", `{"name":"`+name+`"}`, `groups: {"`+name+`": {}}`)
	}, "staff", strings.Repeat("x", 300))
	add(func(pair string) specimen {
		key, value, _ := strings.Cut(pair, "=")
		stored := strings.Replace(key, "secret", "userpassword", 1)
		return newSpecimen(realm.KindClient, "wiki", "PUT /realm-config/agents/OAuth2Client/wiki", `{"coreOAuth2ClientConfig":{"`+stored+`":`+value+`}}`, "clients: {wiki: {"+key+": "+value+"}}")
	}, `redirectionUris=["https://wiki.example.com/cb"]`, `redirectionUris=["/cb"]`, `secret="&{esv.unset}"`)
	add(func(key string) specimen {
		body := `{"_type":{"_id":"googleConfig"},"` + key + `":"1"}`
		return newSpecimen(realm.KindIdentityProvider, "google", "PUT /realm-config/services/SocialIdentityProviders/googleConfig/google", body, "identityProviders: {google: {type: googleConfig, "+key+`: "1"}}`)
	}, "clientId", "clientID")
	add(func(more string) specimen {
		return newSpecimen(realm.KindAgent, "gate", "PUT /realm-config/agents/WebAgent/gate", `{"_type":{"_id":"WebAgent"},`+more+`}`, "agents: {gate: {type: WebAgent, "+more+"}}")
	}, `"globalWebAgentConfig":{"status":"Inactive","fqdnDefault":"&{fqdn}"}`, `"status":"off"`, `"staus":"Inactive"`, `"userpassword":"&{esv.unset}"`, `"userpassword":7`)
	add(func(body string) specimen {
		return newSpecimen(realm.KindWebhook, "bye", "PUT /realm-config/webhooks/bye", body, "webhooks: {bye: "+body+"}")
	}, `{"url":"https://example.com/bye"}`, `{"url":"ftp://example.com"}`, `{"url":"https://example.com/bye","heders":{}}`)
	add(func(more string) specimen {
		body := `{"name":"Door","uuid":"door",` + more + `}`
		return newSpecimen(realm.KindResourceType, "door", "POST /resourcetypes?_action=create", body, "resourceTypes: {door: "+body+"}")
	}, `"patterns":["door://*"]`, `"patterns":[]`, `"patterns":["/*/-*-"]`)
	add(func(more string) specimen {
		body := `{"name":"shop",` + more + `}`
		return newSpecimen(realm.KindPolicySet, "shop", "POST /applications?_action=create", body, "policySets: {shop: "+body+"}")
	}, `"editable":true`, `"resourceTypeUuids":["door"]`, `"entitlementCombiner":"PermitOverride"`)
	add(func(more string) specimen {
		body := `{"active":true,"resources":["https://a.example/*"],` + more + `}`
		return newSpecimen(realm.KindPolicy, "all", "PUT /policies/all", body, "policies: {all: "+body+"}")
	}, `"actionValues":{"GET":true}`, `"actionValues":{"get":false}`, `"applicationName":"shop"`, `"condition":{"type":"Script"}`, `"conditions":{}`)
	add(func(more string) specimen {
		body := `{"url":"https://wiki.example.com",` + more + `}`
		return newSpecimen(realm.KindForwardAuthApp, "wiki", "PUT /realm-config/forwardAuthApps/wiki", body, "forwardAuthApps: {wiki: "+body+"}")
	}, `"allowedGroups":["staff"]`, `"allowedGroups":[""]`, `"requireMfa":"yes"`, `"alowedGroups":["staff"]`)
	add(func(more string) specimen {
		body := `{"host":"smtp.example.com","from":"a@example.com","user":"a",` + more + `}`
		return newSpecimen(realm.KindMailServer, "default", "PUT /realm-config/mailServers/default", body, "mailServers: {default: "+body+"}")
	}, `"password":"b"`, `"password":"&{esv.unset}"`, `"port":"high"`, `"tls":"none"`, `"pasword":"b"`)
	add(func(more string) specimen {
		body := `{"url":"https://login.example.com` + more + `}`
		return newSpecimen(realm.KindPublicURL, "default", "PUT /realm-config/publicUrls/default", body, "publicUrls: {default: "+body+"}")
	}, `/","cookieDomains":["example.com"]`, `/am"`, `","cookieDomains":["exmaple.com"]`, `","cookieDomains":["com"]`, `","cookieDomain":[]`)
	add(func(more string) specimen {
		body := `{"servers":["ldaps://ldap.example.com"],"baseDN":"o=example",` + more + `}`
		return newSpecimen(realm.KindLDAPDirectory, "default", "PUT /realm-config/ldapDirectories/default", body, "ldapDirectories: {default: "+body+"}")
	}, `"nestedGroups":true,"bindDN":"cn=a","password":"b"`, `"startTLS":true`, `"filter":"(()"`, `"caFile":"ca.pem"`, `"caCertificate":"ca.pem"`, `"timeout":"5"`)
	add(func(body string) specimen {
		return newSpecimen(realm.KindEmailTemplate, "hi", "PUT /realm-config/emailTemplates/hi", body, "emailTemplates: {hi: "+body+"}")
	}, `{"subject":{"en":"Hi"},"message":{"en":"Hi"}}`, `{"subject":7,"message":{"en":"Hi"}}`)
	add(func(id string) specimen {
		body := `{"name":"s","language":"JAVASCRIPT","script":"` + base64.StdEncoding.EncodeToString([]byte("var a;")) + `"}`
		return newSpecimen(realm.KindScript, id, "PUT /scripts/"+id, body, "scripts: {s: {id: "+id+", source: var a;}}")
	}, folderNode, "short")
	add(func(more string) specimen {
		settings := `"userSearchStartDN":["o=example"],"primaryLdapServer":["ldap.example.com:636"],` + more + `}`
		return newSpecimen(realm.KindAuthModule, "LDAP", "PUT /realm-config/authentication/modules/ldap/LDAP", `{"_type":{"_id":"ldap"},`+settings, "authModules: {LDAP: {type: ldap, "+settings+"}")
	}, `"searchScope":"ONELEVEL"`, `"searchScope":"DEEP"`, `"authenticationLevel":"high"`)
	add(func(entry string) specimen {
		body := `{"authChainConfiguration":[` + entry + `]}`
		return newSpecimen(realm.KindAuthChain, "agents", "PUT /realm-config/authentication/chains/agents", body, "authChains: {agents: {modules: ["+entry+"]}}")
	}, `{"module":"Application","criteria":"REQUIRED"}`, `{"module":"Missing","criteria":"REQUIRED"}`, `{"module":"Application","criteria":"ALWAYS"}`)
	id := string(tree.DerivedID("J", "N"))
	journey := func(s specimen, nodeType, attributes, entry string) specimen {
		definition := fmt.Sprintf(`{"entryNodeId":%q,"nodes":{%q:{"displayName":"N","nodeType":%q,"connections":{"outcome":%q}}}}`, entry, id, nodeType, folderEnd)
		node := `{"_type":{"_id":"` + nodeType + `"}` + attributes + "}"
		s.body = map[realm.DocumentKind]string{realm.KindTree: definition, realm.KindNode: node}[s.Kind]
		s.file = fmt.Sprintf(`{"trees":{"J":{"tree":%s,"nodes":{%q:%s}}}}`, definition, id, node)
		return s
	}
	add(func(level string) specimen {
		s := newSpecimen(realm.KindNode, id, "PUT /realm-config/authentication/authenticationtrees/nodes/ModifyAuthLevelNode/"+id, "",
			"journeys: {J: {nodes: {N: {type: ModifyAuthLevelNode, authLevelIncrement: "+level+", then: success}}}}")
		return journey(s, "ModifyAuthLevelNode", `,"authLevelIncrement":`+level, id)
	}, "5", `"high"`)
	add(func(entry string) specimen {
		nodes := map[bool]string{true: "{N: {type: UsernameCollectorNode, then: success}}", false: "{}"}[entry == id]
		s := newSpecimen(realm.KindTree, "J", "PUT /realm-config/authentication/authenticationtrees/trees/J", "", "journeys: {J: {nodes: "+nodes+"}}")
		return journey(s, "UsernameCollectorNode", "", entry)
	}, id, folderNode)
	return all
}

// writePaths returns the ways to store a document. Each reports whether it was accepted.
func writePaths() map[string]func(*installation, specimen) bool {
	inJSON := func(in *installation, s specimen) string {
		return writeFiles(in.t, map[string]string{s.dir + "/a.json": s.file})
	}
	inYAML := func(in *installation, s specimen) string {
		return writeFiles(in.t, map[string]string{s.dir + "/realm.yaml": s.yaml})
	}
	apply := func(in *installation, dir string) bool {
		_, errs := in.apply(dir, client.ApplyOptions{})
		return errs == nil
	}
	return map[string]func(*installation, specimen) bool{
		"REST": func(in *installation, s specimen) bool {
			method, route, _ := strings.Cut(s.route, " ")
			status := in.Do(apitest.Request{Method: method, Path: route, Body: s.body, Header: apitest.Bearer(apitest.OperatorToken)}).Code
			return status < http.StatusBadRequest || method == http.MethodPost && status == http.StatusConflict // another path has created it
		},
		"documents": func(in *installation, s specimen) bool {
			d := config.ForAPI(realm.Document{Kind: s.Kind, Realm: s.Realm, ID: s.ID, Body: json.RawMessage(s.body)})
			_, err := in.client.ApplyConfiguration(in.t.Context(), "/", changelog.Configuration{Documents: []changelog.Document{d}}, client.ApplyOptions{})
			return err == nil
		},
		"apply JSON":     func(in *installation, s specimen) bool { return apply(in, inJSON(in, s)) },
		"apply YAML":     func(in *installation, s specimen) bool { return apply(in, inYAML(in, s)) },
		"realmsDir JSON": func(in *installation, s specimen) bool { return in.load(inJSON(in, s)) == nil },
		"realmsDir YAML": func(in *installation, s specimen) bool { return in.load(inYAML(in, s)) == nil },
	}
}

func TestEveryWritePathGivesTheSameVerdict(t *testing.T) {
	for _, kind := range config.Kinds() {
		if !slices.ContainsFunc(specimens(), func(s specimen) bool { return s.Kind == kind.Name }) {
			t.Errorf("there is no specimen of the kind %s", kind.Name)
		}
	}
	for _, s := range specimens() {
		check := func(in *installation, when string) {
			stored, _ := in.Service.Document(t.Context(), s.Kind, s.Realm, s.ID)
			if isStored := stored.Body != nil && (s.Kind != realm.KindRealm || len(realm.AliasesOf(stored)) > 0); isStored != s.isValid {
				t.Errorf("%s %s, %s: the store has %q", s.Kind, s.body, when, stored.Body)
			}
		}
		shared := newInstallation(t)
		var together sync.WaitGroup
		for name, write := range writePaths() {
			alone := newInstallation(t)
			if write(alone, s) != s.isValid {
				t.Errorf("%s %s, by %s: accepted is %v", s.Kind, s.body, name, !s.isValid)
			}
			check(alone, name)
			together.Go(func() {
				if write(shared, s) != s.isValid {
					t.Errorf("%s %s, by %s among others: accepted is %v", s.Kind, s.body, name, !s.isValid)
				}
			})
		}
		together.Wait()
		check(shared, "after all paths")
		if problems := Check(t.Context(), writeFiles(t, map[string]string{s.dir + "/realm.yaml": s.yaml}), shared.Service.Environment); (problems == nil) != s.isValid {
			t.Errorf("%s %s: the check finds %v", s.Kind, s.body, problems)
		}
	}
}

// A realms directory is left out, because it replaces the other library instead of competing with it.
func TestOnlyOneWritePathGetsAUniqueName(t *testing.T) {
	for range 10 {
		in := newInstallation(t)
		var together sync.WaitGroup
		for i, name := range []string{"REST", "documents", "apply JSON", "apply YAML"} {
			id := folderNode[:len(folderNode)-1] + fmt.Sprint(i)
			body := `{"name":"lib","language":"JAVASCRIPT","context":"LIBRARY","evaluatorVersion":"2.0","script":["var a;"]}`
			s := newSpecimen(realm.KindScript, id, "PUT /scripts/"+id, body, "scripts: {lib: {id: "+id+", context: LIBRARY, source: var a;}}")
			together.Go(func() { writePaths()[name](in, s) })
		}
		together.Wait()
		if stored, err := in.Service.Documents(t.Context(), realm.KindScript, realm.Root); err != nil || len(stored) != 1 {
			t.Fatalf("%d libraries have one name: %v", len(stored), err)
		}
	}
}

func TestOneDeclarationAddsAKind(t *testing.T) {
	const kindBadge realm.DocumentKind = "badge"
	field := func(body []byte, name string) string {
		value, _ := config.DecodeObject(body)[name].(string)
		return value
	}
	badge := config.Kind{
		Name: kindBadge, Noun: "badge", InFiles: true, Resource: config.Resource{Path: "badges", Title: "Badges"},
		Form: config.Form{Section: "badge", Suffix: ".badge.json", Key: "badges", Shape: func() *config.Shape {
			return &config.Shape{Fields: map[string]*config.Shape{"color": {}, "needs": {}, "pin": {}}}
		}},
		Prepare: func(d config.Draft) (json.RawMessage, error) {
			if field(d.Body, "color") == "" {
				return nil, &realm.SettingError{Attribute: "color"}
			}
			return slices.Clone(d.Body), nil
		},
		Keys: func(d realm.Document) []config.Key {
			return []config.Key{{Field: "color", Value: field(d.Body, "color")}}
		},
		References: func(d realm.Document) []config.Key {
			return []config.Key{{Field: "color", Value: field(d.Body, "needs")}}
		},
		Secrets: func([]byte, *node.Registry) []string { return []string{"pin"} },
	}
	withBadges := func(c *apitest.Config) { c.Admin.Service.Kinds = append(c.Admin.Service.Kinds, badge) }
	in := newInstallation(t, withBadges)
	for _, step := range []struct {
		method, id, body string
		status           int
		response         string
	}{
		{method: http.MethodPut, id: "a", body: `{}`, status: 400, response: "Color"},
		{method: http.MethodPut, id: "a", body: `{"color":"red","pin":"2580"}`, status: 201},
		{method: http.MethodPut, id: "b", body: `{"color":"red"}`, status: 409, response: "badge a"},
		{method: http.MethodPut, id: "b", body: `{"color":"blue","needs":"red"}`, status: 201},
		{method: http.MethodDelete, id: "a", status: 409, response: "used by badge b"},
		{method: http.MethodGet, id: "b", status: 200, response: "blue"},
	} {
		got := in.Do(apitest.Request{Method: step.method, Path: "/realm-config/badges/" + step.id, Body: step.body, Header: apitest.Bearer(apitest.OperatorToken)})
		if got.Code != step.status || !strings.Contains(got.Body.String(), step.response) {
			t.Errorf("%s %s %s: got %d %s", step.method, step.id, step.body, got.Code, got.Body)
		}
	}
	page, err := in.Service.History.Changes(t.Context(), changelog.Query{Within: "/", Limit: 10})
	if history := string(config.EncodeValue(page)); err != nil || len(page.Changes) != 2 || !strings.Contains(history, "blue") || strings.Contains(history, `"2580"`) {
		t.Errorf("the history is %s: %v", history, err)
	}
	if !slices.Contains(in.Service.Kinds.OfRealms(), kindBadge) {
		t.Error("restoring and deleting a realm would skip the badges")
	}
	for _, asYAML := range []bool{false, true} {
		dir := in.export(asYAML)
		applied := newInstallation(t, withBadges)
		applied.mustApply(dir, client.ApplyOptions{})
		loaded := newInstallation(t, withBadges)
		errs := loaded.load(dir)
		if b := (config.Address{Kind: kindBadge, Realm: realm.Root, ID: "b"}); errs != nil || !applied.has(b) || !loaded.has(b) {
			t.Errorf("YAML %v: the badge is missing: %v", asYAML, errs)
		}
		if schema, err := os.ReadFile(filepath.Join(dir, schemaFileName)); asYAML && !strings.Contains(string(schema), `"needs"`) || !asYAML && !errors.Is(err, os.ErrNotExist) {
			t.Errorf("YAML %v: the schema is wrong: %v", asYAML, err)
		}
	}
	if _, errs := in.apply(writeFiles(t, map[string]string{"realm.yaml": "badges:\n  c: {colr: green}"}), client.ApplyOptions{}); !strings.Contains(fmt.Sprint(errs), "realm.yaml:2: unknown key") {
		t.Errorf("a misspelling results in %v", errs)
	}
}
