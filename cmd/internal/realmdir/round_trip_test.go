package realmdir

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"sojourn/actors/catalog"
	"sojourn/actors/shortform"
	"sojourn/actors/tree"
	"sojourn/http/api/apitest"
	"sojourn/http/changelog"
	"sojourn/http/client"
	"sojourn/http/service/config"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

// generator fills an installation through PingAM's routes. It ignores the refusals of values that do not fit.
type generator struct {
	*installation
	*rand.Rand
}

func (g generator) send(method, route string, body any) {
	g.Do(apitest.Request{Method: method, Path: route, Body: string(config.EncodeValue(body)), Header: apitest.Bearer(apitest.OperatorToken)})
}

func (g generator) text() string {
	texts := []string{"a", "true", "007", "Größe", "a: b # c", "two\nlines \n", "null", "https://example.com/x?a=1&b=2", "~", " padded "}
	return texts[g.IntN(len(texts))]
}

// change returns a merge patch that gives one of the settings its default or another value.
func (g generator) change(all []settings.Setting) (settings.Setting, config.Object) {
	s := all[g.IntN(len(all))]
	values := []any{s.Default, g.IntN(2) == 0, 1 + g.IntN(600), g.text(), []string{g.text()}}
	for _, choice := range s.Choices {
		values = append(values, choice)
	}
	patch := config.Object{s.Name(): values[g.IntN(len(values))]}
	if s.Group != "" {
		patch = config.Object{s.Group: patch}
	}
	return s, patch
}

func (g generator) fill() {
	effective := slices.DeleteFunc(settings.Reference(), func(s settings.Setting) bool { return s.Ignored })
	g.send(http.MethodPost, "/global-config/realms?_action=create", config.Object{"name": "alpha", "aliases": []string{"a.example.com"}[:g.IntN(2)]})
	for range 30 {
		s, patch := g.change(effective)
		if wrapper := settings.GlobalWrapperKey(s.Document); wrapper != "" {
			patch = config.Object{wrapper: patch}
		}
		g.send(http.MethodPatch, "/global-config/"+settings.DocumentPath(s.Document), patch)
	}
	g.send(http.MethodPost, "/resourcetypes?_action=create", config.Object{"uuid": "door", "name": "Door", "patterns": []string{"door://*"}, "actions": config.Object{"OPEN": false}})
	g.send(http.MethodPost, "/applications?_action=create", config.Object{"name": "My house", "resourceTypeUuids": []string{"door"}})
	g.send(http.MethodPut, "/policies/front", config.Object{
		"active": g.IntN(2) == 0, "applicationName": "My house", "resourceTypeUuid": "door", "resources": []string{"door://front"}, "actionValues": config.Object{"OPEN": false},
	})
	g.send(http.MethodPut, "/realm-config/forwardAuthApps/wiki", config.Object{"url": "https://wiki.example.com", "requireMfa": g.IntN(2) == 0})
	g.send(http.MethodPut, "/realm-config/authentication/modules/hotp/Code", config.Object{"authenticationLevel": g.IntN(5), "otpLength": "8"})
	g.send(http.MethodPut, "/realm-config/authentication/chains/codeService", config.Object{"authChainConfiguration": []config.Object{{"module": "Code", "criteria": "REQUIRED"}}})
	g.send(http.MethodPut, "/realm-config/agents/WebAgent/gate", config.Object{"globalWebAgentConfig": config.Object{"status": "Inactive", "agentgroup": nil, "fqdnCheck": g.IntN(2) == 0}})
	g.send(http.MethodPut, "/realm-config/mailServers/default", config.Object{"host": "smtp.example.com", "port": g.IntN(600), "from": "a@example.com"})
	for _, prefix := range []string{"", "/realms/root/realms/alpha"} {
		g.send(http.MethodPut, prefix+"/realm-config/ldapDirectories/default", config.Object{"servers": []string{"ldaps://h"}, "baseDN": "o=a", "loginAttributes": []string{}, "nestedGroups": "true"})
		if g.IntN(3) > 0 {
			g.send(http.MethodPut, prefix+"/realm-config/services/oauth-oidc", config.Object{})
		}
		for range 40 {
			s, patch := g.change(effective)
			g.send(http.MethodPatch, prefix+"/realm-config/"+settings.DocumentPath(s.Document), patch)
		}
		g.addObjects(prefix)
	}
}

func (g generator) addObjects(prefix string) {
	ofClients := slices.DeleteFunc(settings.ClientReference(), func(s settings.Setting) bool { return s.Ignored || s.Secret })
	for i := range 1 + g.IntN(2) {
		put := func(route string, body config.Object) { g.send(http.MethodPut, fmt.Sprint(prefix, route, i), body) }
		put("/realm-config/agents/OAuth2Client/app", config.Object{})
		for range 20 {
			_, patch := g.change(ofClients)
			g.send(http.MethodPatch, fmt.Sprint(prefix, "/realm-config/agents/OAuth2Client/app", i), patch)
		}
		put("/realm-config/webhooks/hook", config.Object{"url": "https://example.com/", "body": g.text(), "headers": config.Object{"X-Key": fmt.Sprint(g.Int())}})
		put("/realm-config/emailTemplates/mail", config.Object{"subject": config.Object{"en": "Hi"}, "message": config.Object{"en": g.text()}})
		put("/realm-config/services/SocialIdentityProviders/googleConfig/google", config.Object{"clientId": g.text(), "enabled": g.IntN(2) == 0})
		g.send(http.MethodPost, prefix+"/groups?_action=create", config.Object{"name": fmt.Sprint("Team ", i), "description": g.text()})
		scriptID := fmt.Sprintf("5050501e-0000-4000-8000-%012d", g.IntN(1e9))
		g.send(http.MethodPut, prefix+"/scripts/"+scriptID, config.Object{"name": fmt.Sprint("s", i), "language": "JAVASCRIPT", "script": []string{"outcome = 'in';", "// " + g.text()}})
		nodeID := fmt.Sprintf("6060601e-0000-4000-8000-%012d", g.IntN(1e9))
		const trees = "/realm-config/authentication/authenticationtrees/"
		g.send(http.MethodPut, prefix+trees+"nodes/ScriptedDecisionNode/"+nodeID, config.Object{"script": scriptID, "outcomes": []string{"in"}})
		put(trees+"trees/J", config.Object{"entryNodeId": nodeID, "description": g.text(), "nodes": config.Object{
			nodeID: config.Object{"displayName": "Gate", "nodeType": "ScriptedDecisionNode", "x": g.IntN(500), "connections": config.Object{"in": folderEnd}},
		}})
	}
}

// effective returns the configuration as the code that serves logins decodes it, by address.
func (in *installation) effective() map[string]any {
	all := map[string]any{}
	for _, name := range []realm.Name{realm.Root, "/alpha"} {
		layers, err := in.Service.Layers(in.t.Context(), in.Service, name)
		all["settings of "+string(name)], _ = layers.Settings()
		for _, kind := range append(in.Service.Kinds.OfRealms(), realm.KindRealm) {
			documents, listErr := in.Service.Documents(in.t.Context(), kind, name)
			if err != nil || listErr != nil {
				in.t.Fatal(err, listErr)
			}
			for _, d := range documents {
				if value := in.decode(d); value != nil {
					all[fmt.Sprint(config.AddressOf(d))] = value
				}
			}
		}
	}
	return all
}

func (in *installation) decode(d realm.Document) (value any) {
	switch d.Kind { //nolint:exhaustive // the others are used as they are stored
	case realm.KindSettings, realm.KindNode: // part of the realm's settings, or of a journey
	case realm.KindClient:
		c, _ := settings.DecodeStoredClient(d.ID, d.Body)
		return c
	case realm.KindIdentityProvider:
		value, _ = realm.DecodeIdentityProvider(d.ID, d.Body)
	case realm.KindGroup:
		return fmt.Sprint(config.DecodeObject(d.Body)["name"], config.DecodeObject(d.Body)["description"])
	case realm.KindResourceType, realm.KindPolicySet, realm.KindPolicy: // YAML has no authors or dates
		fields := config.DecodeObject(d.Body)
		maps.DeleteFunc(fields, func(key string, _ any) bool { return strings.HasSuffix(key, "By") || strings.HasSuffix(key, "Date") })
		return fields
	case realm.KindScript:
		s, _ := tree.DecodeScript(d.Body)
		definition := catalog.ScriptDefinition(s)
		definition.Evaluator = cmp.Or(definition.Evaluator, "1.0")
		return definition
	case realm.KindTree:
		j, _ := DecodeSet(d.Realm, DocumentsOf(in.documents(true))).Journey(d.ID)
		text, err := shortform.Encode([]tree.Journey{j})
		return fmt.Sprint(string(text), err)
	default:
		return config.DecodeObject(d.Body)
	}
	return value
}

// describe returns a text for a decoded value, in which empty and nil lists are the same.
func describe(value any) string {
	encoded, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	return strings.NewReplacer(":[]", ":null", ":{}", ":null").Replace(string(encoded))
}

func TestExportAppliesToTheSameEffectiveConfiguration(t *testing.T) {
	for seed := range uint64(5) {
		source := newInstallation(t)
		generator{installation: source, Rand: rand.New(rand.NewPCG(seed, 57))}.fill() //nolint:gosec // a reproducible test
		want := source.effective()
		if len(want) < 17 {
			t.Fatalf("seed %d: the generator has only stored %v", seed, slices.Sorted(maps.Keys(want)))
		}
		for _, asYAML := range []bool{false, true} {
			dir := source.export(asYAML)
			target := newInstallation(t)
			target.mustApply(dir, client.ApplyOptions{})
			got := target.effective()
			for key := range want {
				if describe(got[key]) != describe(want[key]) || len(got) != len(want) {
					t.Errorf("seed %d, YAML %v: %s\n got %s\nwant %s", seed, asYAML, key, describe(got[key]), describe(want[key]))
				}
			}
			for name, in := range map[string]*installation{"source": source, "target": target} {
				if again := in.mustApply(dir, client.ApplyOptions{Prune: true}); len(again.Changes) > 0 {
					t.Fatalf("seed %d, YAML %v: applying again changes the %s: %s", seed, asYAML, name, config.EncodeValue(again.Changes))
				}
			}
		}
	}
}

// eachKey calls visit with the path of every key in a JSON Schema. Chosen names are "x".
func eachKey(schema config.Object, path []string, visit func(path []string)) {
	properties, _ := schema["properties"].(config.Object)
	for key, property := range properties {
		inner, _ := property.(config.Object)
		visit(append(slices.Clone(path), key))
		eachKey(inner, append(slices.Clone(path), key), visit)
	}
	if each, isObject := schema["additionalProperties"].(config.Object); isObject {
		eachKey(each, append(slices.Clone(path), "x"), visit)
	}
}

func TestEveryMisspelledKeyIsReported(t *testing.T) {
	environment := config.NewEnvironment(realm.DefaultDeployment())
	shapes := map[bool]*config.Shape{false: fileShape(environment.Kinds, false), true: fileShape(environment.Kinds, true)}
	count := 0
	eachKey(Schema(environment), nil, func(path []string) {
		key := path[len(path)-1]
		typo := key + key[len(key)-1:]
		text := ""
		for depth, name := range append(path[:len(path)-1], typo) {
			text += strings.Repeat("  ", depth) + name + ":\n"
		}
		var reports []string
		for global, shape := range shapes {
			reports = append(reports, fmt.Sprint((&yamlReader{kinds: environment.Kinds, shape: shape, scope: scope{global: global}}).read([]byte(text))))
		}
		want := fmt.Sprintf("line %d: unknown key %q", len(path), typo)
		if slices.Contains(reports, "<nil>") || !strings.Contains(strings.Join(reports, "\n"), want) {
			t.Errorf("%s: got %q", strings.Join(path, "/"), reports)
		}
		count++
	})
	if count < 500 {
		t.Errorf("the schema has only %d keys", count)
	}
}

const exampleRealm = `aliases: [größe]
settings:
  sojourn:
    mfa.mode: always
clients:
  wiki:
    secret: {fromFile: wiki.secret}
    redirectionUris: [https://wiki.example.com/cb]
webhooks:
  bye: {url: "https://example.com/bye", headers: {X-Key: {fromEnv: HOOK_KEY}}}
journeys:
  Gate:
    nodes:
      Look:
        type: ScriptedDecisionNode
        outcomes: [in]
        then: success
        script: |
          // Größe
          action.goTo("in")
`

func TestFilesOfOtherEditorsGiveTheSameResult(t *testing.T) {
	const secret = "a-long-enough-secret-for-the-wiki"
	wide := func(order unicode.Endianness) func(string) string {
		return func(text string) string {
			encoded, _ := unicode.UTF16(order, unicode.UseBOM).NewEncoder().String(text)
			return encoded
		}
	}
	in := newInstallation(t)
	in.env["HOOK_KEY"] = "k"
	apply := func(save func(string) string) (changelog.Outcome, []FileError) {
		return in.apply(writeFiles(t, map[string]string{"beta/realm.yaml": save(exampleRealm), "beta/wiki.secret": save(secret + "\n")}), client.ApplyOptions{Prune: true})
	}
	if first, errs := apply(strings.Clone); errs != nil || len(first.Changes) == 0 || strings.Contains(string(config.EncodeValue(first)), secret) {
		t.Fatalf("got %s, %v", config.EncodeValue(first), errs)
	}
	for name, save := range map[string]func(string) string{
		"BOM": func(text string) string { return "\ufeff" + text }, "CRLF": strings.NewReplacer("\n", "\r\n").Replace,
		"UTF-16LE": wide(unicode.LittleEndian), "UTF-16BE": wide(unicode.BigEndian),
	} {
		if outcome, errs := apply(save); errs != nil || len(outcome.Changes) > 0 {
			t.Errorf("%s: got %s, %v", name, config.EncodeValue(outcome.Changes), errs)
		}
	}
	if _, errs := apply(strings.NewReplacer("ö", "\xf6").Replace); !strings.Contains(fmt.Sprint(errs), "realm.yaml:1: is not UTF-8") {
		t.Errorf("Latin-1: got %v", errs)
	}
	in.env["HOOK_KEY"] = ""
	if _, errs := apply(strings.Clone); !strings.Contains(fmt.Sprint(errs), `realm.yaml:10: fromEnv "HOOK_KEY"`) {
		t.Errorf("a missing variable: got %v", errs)
	}
}

func TestExportedJourneysShowNoDrift(t *testing.T) {
	in := newInstallation(t)
	in.env["BIND"] = "first"
	const journey = `journeys:
  J:
    nodes:
      Name: {type: UsernameCollectorNode, then: Check}
      Late: {type: UsernameCollectorNode, then: success}
      Check:
        type: LdapDecisionNode
        primaryServers: ["ldap.example.com:636"]
        accountSearchBaseDn: ["dc=example"]
        adminDn: cn=admin
        adminPassword: {fromEnv: BIND}
        userProfileAttribute: uid
        searchFilterAttributes: [uid]
        then: {TRUE: Early, FALSE: Late, else: failure}
      Early: {type: UsernameCollectorNode, then: success}
`
	for _, isDrawn := range []bool{false, true} {
		dir := writeFiles(t, map[string]string{"realm.yaml": journey})
		in.mustApply(dir, client.ApplyOptions{})
		if isDrawn { // gives the nodes IDs that do not follow from their names
			drawn := strings.NewReplacer(string(tree.DerivedID("J", "Check")), folderNode).Replace(string(config.EncodeValue(changelog.Configuration{Documents: in.documents(true)})))
			var c changelog.Configuration
			if err := json.Unmarshal([]byte(drawn), &c); err != nil {
				t.Fatal(err)
			}
			if _, err := in.client.ApplyConfiguration(t.Context(), "/", c, client.ApplyOptions{}); err != nil {
				t.Fatal(err)
			}
		}
		withoutSecrets := t.TempDir()
		if err := Export(withoutSecrets, in.documents(false), ExportOptions{Environment: in.Service.Environment, YAML: true, Report: func(string, int, []string) {}}); err != nil {
			t.Fatal(err)
		}
		for _, files := range []string{withoutSecrets, in.export(true), dir} {
			if outcome := in.mustApply(files, client.ApplyOptions{}); len(outcome.Changes) > 0 {
				t.Errorf("drawn %v: got %s", isDrawn, config.EncodeValue(outcome.Changes))
			}
		}
		in.env["BIND"] += " and next"
		in.mustApply(dir, client.ApplyOptions{})
		if stored := string(config.EncodeValue(in.documents(true))); !strings.Contains(stored, in.env["BIND"]) {
			t.Errorf("drawn %v: the new secret is missing from %s", isDrawn, stored)
		}
	}
}

func TestOnlyPruningDeletes(t *testing.T) {
	in := newInstallation(t)
	dir := writeFiles(t, map[string]string{"beta/realm.yaml": "groups: {staff: {}}\nclients: {a: {}, b: {}}", "gamma/realm.yaml": "clients: {c: {}}"})
	in.mustApply(dir, client.ApplyOptions{})
	if err := errors.Join(os.RemoveAll(filepath.Join(dir, "gamma")), os.WriteFile(filepath.Join(dir, "beta", "realm.yaml"), []byte("clients: {a: {}}"), 0o600)); err != nil {
		t.Fatal(err)
	}
	b := config.Address{Kind: realm.KindClient, Realm: "/beta", ID: "b"}
	for _, o := range []client.ApplyOptions{{}, {Prune: true, DryRun: true}, {Prune: true}} {
		outcome := in.mustApply(dir, o)
		isListed := slices.ContainsFunc(outcome.LeftOver, func(r changelog.Remark) bool { return r.ID == "b" })
		if in.has(b) != (!o.Prune || o.DryRun) || isListed == o.Prune || (len(outcome.Changes) > 0) != o.Prune {
			t.Errorf("%+v: stored is %v after %s", o, in.has(b), config.EncodeValue(outcome))
		}
	}
	if !in.has(config.Address{Kind: realm.KindGroup, Realm: "/beta", ID: "staff"}) || !in.has(config.Address{Kind: realm.KindClient, Realm: "/gamma", ID: "c"}) {
		t.Error("pruning has deleted a group, or touched a realm without files")
	}
	if effective, _ := in.Service.Layers(t.Context(), in.Service, "/beta"); effective.Realm[realm.DocumentSojourn] == nil {
		t.Error("pruning has deleted the security baseline")
	}
}

func TestRequestToASubRealmStaysWithinIt(t *testing.T) {
	in := newInstallation(t)
	in.mustApply(writeFiles(t, map[string]string{"alpha/realm.yaml": "{}"}), client.ApplyOptions{})
	one := func(kind realm.DocumentKind, r realm.Name, id, body string) changelog.Configuration {
		return config.Desired{Documents: []realm.Document{{Kind: kind, Realm: r, ID: id, Body: []byte(body)}}}.ForAPI()
	}
	for name, c := range map[string]changelog.Configuration{
		"another realm's client":  one(realm.KindClient, "/", "a", "{}"),
		"global settings":         one(realm.KindGlobal, "/", "session", `{"dynamic":{"maxIdleTime":7}}`),
		"global ones of its own":  one(realm.KindGlobal, "/alpha", "session", `{"dynamic":{"maxIdleTime":7}}`),
		"aliases":                 one(realm.KindRealm, "/", "/alpha", `{"aliases":["login.example.com"]}`),
		"signing keys":            one(realm.KindRealmKeys, "/alpha", "keys", "{}"),
		"a realm that is missing": one(realm.KindClient, "/alpha/none", "a", "{}"),
		"pruning the parent":      {Realms: []string{"/"}},
		"pruning global settings": {Global: true},
	} {
		if _, err := in.client.ApplyConfiguration(t.Context(), "/alpha", c, client.ApplyOptions{Prune: true}); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
	if _, err := in.client.ApplyConfiguration(t.Context(), "/alpha", one(realm.KindClient, "/alpha", "a", "{}"), client.ApplyOptions{}); err != nil {
		t.Error(err)
	}
}
