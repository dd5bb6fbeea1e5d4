package journeytest

import (
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"sojourn/actors/node"
	"sojourn/actors/nodes"
	"sojourn/internal/testenv"
)

// listenForNothing returns the address of a server that fails the test if anything connects to it.
func listenForNothing(t *testing.T) *net.TCPAddr {
	t.Helper()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	first := make(chan string, 1)
	go func() {
		defer listener.Close()
		if conn, err := listener.Accept(); err == nil {
			first <- conn.RemoteAddr().String()
			conn.Close()
		}
	}()
	t.Cleanup(func() { // connections are accepted in order, so the first must be this one
		conn, err := net.DialTCP("tcp", nil, listener.Addr().(*net.TCPAddr))
		if err != nil {
			t.Fatalf("the sandbox has connected to a server: %v", err)
		}
		defer conn.Close()
		if <-first != conn.LocalAddr().String() {
			t.Error("the sandbox has connected to a server")
		}
	})
	return listener.Addr().(*net.TCPAddr)
}

// exampleNode returns the documented example of a node type as JSON, with every server replaced by
// the given one.
func exampleNode(t *testing.T, nodeType *node.Type, server *net.TCPAddr) string {
	t.Helper()
	config := map[string]any{}
	example := regexp.MustCompile(`&\{.*?\}`).ReplaceAllString(strings.Join(nodeType.Help.Example, "\n"), "value")
	if err := yaml.Unmarshal([]byte(example), &config); err != nil {
		t.Fatal(err)
	}
	config["type"], config["then"] = nodeType.Name, map[string]string{"else": "success"}
	for _, p := range nodeType.Properties() {
		switch {
		case p.Name == "hostName":
			config["hostName"], config["hostPort"] = server.IP.String(), server.Port
		case strings.HasSuffix(p.Name, "Servers"):
			config[p.Name] = []string{server.String()}
		case p.Name == "script":
			config["script"] = fmt.Sprintf("httpClient.send('http://%s/', {method: 'POST'}).get()", server)
		case regexp.MustCompile(`(?i)(url|uri|endpoint)$`).MatchString(p.Name) && p.Type == "string":
			config[p.Name] = fmt.Sprintf("http://%s/", server)
		}
	}
	raw, err := json.Marshal(config)
	if err != nil {
		t.Fatal(err)
	}
	return string(raw)
}

// Each node type runs with all its servers set to a listener, which must receive no connection.
func TestNoNodeTypeContactsAServer(t *testing.T) {
	testenv.SkipUnlessSlow(t, "tries many cases")
	server := listenForNothing(t)
	provider := fmt.Sprintf(`{"_type":{"_id":"oidcConfig"},"clientId":"c","clientSecret":"&{unset}","issuer":"http://%s"}`, server)
	prepare := scriptNode(`nodeState.putShared('oneTimePassword', '123456'); nodeState.putShared('selectedIdp', 'idp'); nodeState.putShared('userIdentifier', '+15550100')`, "Node")
	simulated := map[string]bool{}
	for _, nodeType := range nodes.Builtin().Types() {
		if nodeType.Name == "designer-" { // a template for custom types, which run scripts
			continue
		}
		subject, err := parseSubject(`Sign in: {type: PageNode, nodes: [UsernameCollectorNode, PasswordCollectorNode], then: Script}, ` + prepare + ", Node: " + exampleNode(t, nodeType, server))
		if err != nil {
			t.Errorf("%s: %v", nodeType.Name, err)
			continue
		}
		subject.Tests = "journey: T\ncases: [name: n]\nusers: {all: {password: Secret1!, mail: a@example.com, telephoneNumber: '+15550100', devices: [app, passkey, phone]}}"
		subject.Journeys[0].Providers = map[string]json.RawMessage{"idp": json.RawMessage(provider)}
		attempt := Attempt{Actions: []Action{signIn("all", "Secret1!")}}
		trial := startTrial(t, subject, attempt)
		if len(trial.Shortcuts) > 0 {
			attempt.Actions = append(attempt.Actions, Action{Shortcut: trial.Shortcuts[0]})
			trial = startTrial(t, subject, attempt)
		}
		if len(trial.Calls)+len(trial.Emails) > 0 || len(trial.Path) > 2 {
			simulated[nodeType.Name] = true
		}
	}
	for _, name := range []string{
		"CaptchaNode", "ReCaptchaNode", "LdapDecisionNode", "OneTimePasswordSmtpSenderNode", "OneTimePasswordSmsSenderNode",
		"PushAuthenticationSenderNode", "ScriptedDecisionNode", "SocialProviderHandlerNode",
	} {
		if !simulated[name] {
			t.Errorf("%s did not get as far as its server; these did: %v", name, slices.Sorted(maps.Keys(simulated)))
		}
	}
	for _, nodeType := range nodes.Builtin().Types() {
		sendsSecret := slices.ContainsFunc(nodeType.Properties(), func(p node.Property) bool { return len(p.Destination) > 0 })
		if sendsSecret && !simulated[nodeType.Name] {
			t.Errorf("%s did not get as far as its server", nodeType.Name)
		}
	}
}
