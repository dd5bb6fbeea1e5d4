package e2e

import (
	"encoding/json"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"sojourn/http/client"
)

const shopTypeID = "5e0f1c52-0000-4000-8000-000000000001"

// frodoExports holds a file for each of frodo's commands, in the order of their imports. key is the file's top-level key.
var frodoExports = []struct{ command, key, objects string }{
	{"authz type", "resourcetype", `{"` + shopTypeID + `":{"uuid":"` + shopTypeID + `","name":"Paths","description":"Paths of the shop","patterns":["/*"],"actions":{"GET":true}}}`},
	{"authz set", "policyset", `{"shop":{"name":"shop","applicationType":"iPlanetAMWebAgentService","entitlementCombiner":"DenyOverride","resourceTypeUuids":["` + shopTypeID + `"]}}`},
	{"authz policy", "policy", `{
		"open":{"_id":"open","name":"open","active":true,"applicationName":"shop","resourceTypeUuid":"` + shopTypeID + `","resources":["/*"],"actionValues":{"GET":true},"subject":{"type":"AuthenticatedUsers"}},
		"closed":{"_id":"closed","name":"closed","active":true,"applicationName":"shop","resourceTypeUuid":"` + shopTypeID + `","resources":["/shop/admin/*"],"actionValues":{"GET":false},"subject":{"type":"AuthenticatedUsers"}}}`},
	{"agent", "agent", `{
		"gate":{"_id":"gate","_type":{"_id":"IdentityGatewayAgent","name":"Identity Gateway Agents","collection":true},"agentgroup":null,"igCdssoRedirectUrls":[],"status":"Active"},
		"web":{"_id":"web","_type":{"_id":"WebAgent","name":"Web Agents","collection":true},"globalWebAgentConfig":{"status":"Inactive","fqdnMapping":{"a":"b"}}}}`},
}

// TestPoliciesWithFrodoAndAgent imports policies and agent profiles with frodo, copies them to another realm through its
// exports, and enforces them there with PingAM's Node.js agent. Each request goes to the next of three members.
func TestPoliciesWithFrodoAndAgent(t *testing.T) {
	programs := appsDir(t)
	front := newLoadBalancer(t)
	members := bootstrapCluster(t, 3, "--set", "http.publicURL="+front.site)
	for _, m := range members {
		front.hosts = append(front.hosts, m.HTTP)
	}
	m := members[0]
	sojourn := func(stdin string, args ...string) {
		m.env.run(t, 0, stdin, append(args, "--server", m.base(), "--secret", m.env.secretFile)...)
	}
	const adminPassword, agentPassword = "the administrator's own", "the gateway's own"
	sojourn(adminPassword, "users", "add", "chief", "--admin", "--password-stdin")
	importUsersTo(t, m.client(t), "/alpha", "user", 1)

	dir := t.TempDir()
	frodo := func(realm, command string) {
		run := exec.CommandContext(t.Context(), filepath.Join(programs, "node_modules/.bin/frodo"),
			append(strings.Fields(command), front.site+"/am", realm, "chief", adminPassword, "-m", "classic", "--no-cache")...)
		run.Dir = dir
		run.Env = append(os.Environ(), "HOME="+dir)
		if output, err := run.CombinedOutput(); err != nil {
			t.Fatalf("frodo %s: %v\n%s", command, err, output)
		}
	}
	for _, file := range frodoExports {
		content := strings.Replace(`{"script":{},"resourcetype":{},"policyset":{},"policy":{},"agent":{}}`, `"`+file.key+`":{}`, `"`+file.key+`":`+file.objects, 1)
		must(t, os.WriteFile(filepath.Join(dir, "in.json"), []byte(content), 0o600))
		frodo("/", file.command+" import -a -f in.json")
		frodo("/", file.command+" export -a -f root.json")
		frodo("/alpha", file.command+" import -a -f root.json")
		frodo("/alpha", file.command+" export -a -f alpha.json")
		requireObjects(t, filepath.Join(dir, "alpha.json"), file.key, file.objects)
	}

	sojourn(agentPassword, "agents", "passwd", "gate", "--realm", "/alpha", "--password-stdin")
	frodo("/alpha", "agent export -i gate -f gate.json")
	frodo("/alpha", "agent import -i gate -f gate.json") // retains the password
	login, err := m.client(t).Login(t.Context(), client.Journey{Realm: "/alpha"}, client.Credentials("user0", cheapPassword))
	must(t, err)
	user := string(login.TokenID)
	agent := exec.CommandContext(t.Context(), "node", filepath.Join(programs, "openam-agent.mjs"), front.site+"/am", "/alpha", "gate", agentPassword,
		"/shop/cart", user, "/shop/admin/users", user, "/shop/cart", "", "/only-policy", "", "/only-policy", "forged")
	agent.Stderr = t.Output()
	output, err := agent.Output()
	must(t, err)
	// The policy shield turns any refusal of its request into 500.
	if got, want := strings.Fields(string(output)), []string{"200", "403", "401", "500", "500"}; !slices.Equal(got, want) {
		t.Errorf("the application responded with %q, want %q", got, want)
	}
}

// requireObjects checks that each object in want is in an export of frodo, which may add attributes.
func requireObjects(t *testing.T, file, key, want string) {
	t.Helper()
	raw, err := os.ReadFile(file)
	must(t, err)
	var export map[string]json.RawMessage
	var got, wanted map[string]map[string]any
	must(t, json.Unmarshal(raw, &export))
	must(t, json.Unmarshal(export[key], &got))
	must(t, json.Unmarshal([]byte(want), &wanted))
	for id, attributes := range wanted {
		maps.DeleteFunc(attributes, func(name string, value any) bool { return reflect.DeepEqual(got[id][name], value) })
		if len(attributes) > 0 {
			t.Fatalf("the export of %s %s lacks %v: %s", key, id, attributes, export[key])
		}
	}
}
