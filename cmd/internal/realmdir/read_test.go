package realmdir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"sojourn/http/service/config"
	"sojourn/internal/realm"
)

const (
	folderNode = "5050501e-0000-4000-8000-000000000001"
	folderEnd  = "70e691a5-1e33-4ac3-a356-e7b6d60d92e0"
)

// folderJourney returns a journey file in frodo's export format.
func folderJourney(name, kind string) string {
	id := strings.Replace(folderNode, "0001", "00"+string("abcdef"[len(name)%6])+"1", 1)
	return `{"trees":{"` + name + `":{"tree":{"entryNodeId":"` + id + `","nodes":{
  "` + id + `":{"nodeType":"` + kind + `","connections":{"outcome":"` + folderEnd + `"}}}},
 "nodes":{"` + id + `":{"_type":{"_id":"` + kind + `"}}}}}}`
}

// handwritten is a journey in the YAML short form, whose script is in a separate file.
const handwritten = `journeys:
  Gate:
    nodes:
      Look:
        type: ScriptedDecisionNode
        script: file://gate.js
        outcomes: [in]
        then: success
`

func TestReadRealms(t *testing.T) {
	good := folderJourney("Login", "UsernameCollectorNode")
	tests := []struct {
		name   string
		files  map[string]string
		want   []config.Address
		faults []string
	}{
		{"one file", map[string]string{"journeys.json": good}, []config.Address{{Kind: realm.KindTree, Realm: "/", ID: "Login"}}, nil},
		{"the same twice", map[string]string{"journeys.json": good, "root/journeys.json": good}, []config.Address{{Kind: realm.KindTree, Realm: "/", ID: "Login"}}, nil},
		{"realms below realms", map[string]string{"alpha/eu/a.json": good}, []config.Address{
			{Kind: realm.KindRealm, Realm: "/", ID: "/alpha"}, {Kind: realm.KindRealm, Realm: "/", ID: "/alpha/eu"}, {Kind: realm.KindTree, Realm: "/alpha/eu", ID: "Login"},
		}, nil},
		{"frodo's folders", map[string]string{
			"realm/root-alpha/journey/Login.journey.json": good, "realm/root/journey/Login.journey.json": good,
			"global/service/session.service.json": `{"service":{"session":{"dynamic":{"maxIdleTime":7}}}}`,
		}, []config.Address{{Kind: realm.KindTree, Realm: "/alpha", ID: "Login"}, {Kind: realm.KindTree, Realm: "/", ID: "Login"}, {Kind: realm.KindGlobal, Realm: "/", ID: "session"}}, nil},
		{"a mark, and what lies about", map[string]string{
			"a.json": "\ufeff" + good, ".DS_Store": "\x00", "a.json~": "{", ".a.json.swp": "{", "README.md": "#", "..data/a.json": "{",
		}, []config.Address{{Kind: realm.KindTree, Realm: "/", ID: "Login"}}, nil},
		{"a script and a template", map[string]string{
			"alpha/s.json": `{"script":{"` + folderNode + `":{"name":"s","script":["1"]}}}`,
			"alpha/t.json": `{"emailTemplate":{"welcome":{"subject":{"en":"Hi"},"message":{"en":"Hi"}}}}`,
		}, []config.Address{{Kind: realm.KindScript, Realm: "/alpha", ID: folderNode}, {Kind: realm.KindEmailTemplate, Realm: "/alpha", ID: "welcome"}}, nil},
		{"clients and a provider", map[string]string{
			"alpha/grafana.oauth2.app.json": `{"meta":{},"script":{},"application":{"grafana":{"_id":"grafana","_provider":{},"coreOAuth2ClientConfig":{"scopes":{"inherited":false,"value":["openid"]}}}}}`,
			"alpha/settings.json":           `{"service":{"oauth-oidc":{}}}`,
		}, []config.Address{{Kind: realm.KindClient, Realm: "/alpha", ID: "grafana"}, {Kind: realm.KindSettings, Realm: "/alpha", ID: "oauth-oidc"}}, nil},
		{"identity providers", map[string]string{
			"alpha/all.idp.json": `{"idp":{"google":{"_type":{"_id":"googleConfig"},"clientId":"1"},` + "\n" + `"x":{"_type":{"_id":"twitterConfig"}}}}`,
		}, []config.Address{{Kind: realm.KindIdentityProvider, Realm: "/alpha", ID: "google"}}, []string{"alpha/all.idp.json:2 "}},
		{
			"a client that nobody comes back to",
			map[string]string{"alpha/a.json": "{\"application\":{\n\"a\":{\"coreOAuth2ClientConfig\":{\"redirectionUris\":[\"/cb\"]}}}}"},
			nil,
			[]string{`alpha/a.json:2 client "a": coreOAuth2ClientConfig.redirectionUris: "/cb" is not an absolute URI`},
		},
		{
			"half a file",
			map[string]string{"a.json": good, "alpha/b.json": "{\n\"trees\":\n"},
			[]config.Address{{Kind: realm.KindTree, Realm: "/", ID: "Login"}},
			[]string{"alpha/b.json:2 unexpected end"},
		},
		{
			"an older encoding",
			map[string]string{"a.json": good, "b.json": "{\n\"a\":\"\xe4\"}"},
			[]config.Address{{Kind: realm.KindTree, Realm: "/", ID: "Login"}},
			[]string{"b.json:2 is not UTF-8"},
		},
		{
			"a journey with errors",
			map[string]string{"a.json": good, "b.json": folderJourney("Bad", "NoSuchNode")},
			[]config.Address{{Kind: realm.KindTree, Realm: "/", ID: "Login"}},
			[]string{"b.json:2 journey \"Bad\""},
		},
		{"two that differ", map[string]string{"a.json": good, "b.json": folderJourney("Login", "PasswordCollectorNode")}, nil, []string{"journey \"Login\": another file defines it differently"}},
		{"journeys that people write", map[string]string{
			"alpha/gate.yaml": handwritten, "alpha/gate.js": `action.goTo("in")`, "compose.yaml": "services: {}", "tests.yaml": "journeys: gate.yaml\ncases: []",
		}, []config.Address{{Kind: realm.KindTree, Realm: "/alpha", ID: "Gate"}}, nil},
		{"mistakes of people", map[string]string{
			"a.json": good, "alpha/gate.yaml": strings.Replace(handwritten, "outcomes", "outcome", 1),
		}, []config.Address{{Kind: realm.KindTree, Realm: "/", ID: "Login"}}, []string{`alpha/gate.yaml:7 ScriptedDecisionNode has no attribute "outcome"; did you mean outcomes?`}},
		{
			"an inner tree that is not there",
			map[string]string{"a.json": good, "b.yaml": "journeys:\n  Gate:\n    nodes:\n      Look:\n        type: InnerTreeEvaluatorNode\n        tree: Nowhere\n        then: {true: success, false: failure}\n"},
			[]config.Address{{Kind: realm.KindTree, Realm: "/", ID: "Login"}},
			[]string{"b.yaml:4 journey \"Gate\""},
		},
		{"YAML of other programs", map[string]string{
			"a.json": good, "values.yaml": "settings: {debug: true}\nreplicas: 2", "map.yaml": "apiVersion: v1\nclients: {a: {}}", "ci.yml": "scripts: [lint]",
		}, []config.Address{{Kind: realm.KindTree, Realm: "/", ID: "Login"}}, nil},
		{"a misspelled section", map[string]string{"a.json": good, "policy.yaml": "setings:\n  session: {}"}, nil, []string{`policy.yaml:1 unknown key "setings"`}},
		{"a misspelled service", map[string]string{"a.json": good, "settings.json": `{"service":{"sojurn":{}}}`}, nil, []string{"did you mean sojourn"}},
		{"a misspelled JSON section", map[string]string{"a.json": good, "settings.json": `{"services":{"sojourn":{}}}`}, nil, []string{"did you mean service"}},
		{"a value in realm.yaml", map[string]string{"a.json": good, "realm.yaml": "settings:\n  sojourn:\n    mfa:\n      mode: required"}, nil, []string{"realm.yaml:4 "}},
		{"a key without a value", map[string]string{"a.json": good, "realm.yaml": "settings:\n  sojourn:\n    mfa.mode:"}, nil, []string{"realm.yaml:3 the key has no value"}},
		{"a group without a value", map[string]string{"realm.yaml": "clients:\n  a:\n    allowedGroups:"}, nil, []string{"realm.yaml:3 the key has no value"}},
		{"an empty realm.yaml", map[string]string{"a.json": good, "realm.yaml": "# nothing\n"}, nil, []string{"realm.yaml:0 the file is empty"}},
		{"another empty file", map[string]string{"a.json": good, "policy.yaml": ""}, []config.Address{{Kind: realm.KindTree, Realm: "/", ID: "Login"}}, []string{"policy.yaml:0 the file is empty"}},
		{"a key of Kubernetes", map[string]string{"a.json": good, "realm.yaml": "apiVersion: v1"}, nil, []string{`realm.yaml:1 unknown key "apiVersion"`}},
		{"a misspelled group with a dot", map[string]string{"realm.yaml": "settings: {sojourn: {mfaa.mode: always}}"}, nil, []string{"did you mean mfa.mode?"}},
		{"a variable of the shell", map[string]string{"realm.yaml": "clients: {a: {secret: '${WIKI_SECRET}'}}"}, nil, []string{"fromEnv"}},
		{"a number as a description", map[string]string{"realm.yaml": "groups: {a: {description: 2024}}"}, nil, []string{"description: "}},
		{"a reserved name", map[string]string{"a.json": good, "users/a.json": good}, []config.Address{{Kind: realm.KindTree, Realm: "/", ID: "Login"}}, []string{"reserved"}},
		{"a placeholder without a value", map[string]string{"realm.yaml": "webhooks:\n  a: {url: 'https://example.com/&{esv.none}'}"}, nil, []string{"realm.yaml:2 webhook"}},
		{"a setting", map[string]string{"alpha/settings.json": "{\"service\":{\"session\":\n{\"dynamic\":{\n\"maxIdleTime\":\"x\"}}}}"}, nil, []string{"alpha/settings.json:"}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			in := newInstallation(t)
			dir := writeFiles(t, tt.files)
			var said strings.Builder
			for _, f := range in.load(dir) {
				fmt.Fprintf(&said, "%s:%d %v\n", strings.TrimPrefix(f.File, dir+"/"), f.Line, f.Err)
			}
			for _, address := range tt.want {
				if !in.has(address) {
					t.Errorf("%v is not stored", address)
				}
			}
			for _, d := range in.documents(false) {
				if d.Kind == string(realm.KindTree) && tt.want == nil {
					t.Errorf("%v is stored, want no journey", d.Address)
				}
			}
			for _, want := range tt.faults {
				if !strings.Contains(said.String(), want) {
					t.Errorf("got the errors %q, want %q", said.String(), want)
				}
			}
			if len(tt.faults) == 0 && said.Len() > 0 {
				t.Errorf("got the errors %s, want none", said.String())
			}
		})
	}
	if errs := Check(t.Context(), writeFiles(t, map[string]string{"README.md": "", "compose.yaml": "services: {}"}), config.NewEnvironment(realm.DefaultDeployment())); errs == nil {
		t.Error("a directory without realm files was accepted")
	}
}

// In a Kubernetes volume, files and directories are symbolic links through another link, ..data, which is replaced
// when they change.
func TestKubernetesVolumeSymlinks(t *testing.T) {
	dir := t.TempDir()
	for _, version := range []string{"..1", "..2"} {
		if err := os.MkdirAll(filepath.Join(dir, version, "alpha"), 0o700); err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{"root.json", "alpha/a.json"} {
			if err := os.WriteFile(filepath.Join(dir, version, name), []byte(version), 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
	for from, to := range map[string]string{"..data": "..1", "root.json": "..data/root.json", "alpha": "..data/alpha"} {
		if err := os.Symlink(to, filepath.Join(dir, from)); err != nil {
			t.Fatal(err)
		}
	}
	for _, version := range []string{"..1", "..2"} {
		if err := errors.Join(os.Remove(filepath.Join(dir, "..data")), os.Symlink(version, filepath.Join(dir, "..data"))); err != nil {
			t.Fatal(err)
		}
		files, err := readRealmFiles(os.DirFS(dir))
		if err != nil || len(files) != 2 || files[0].path != "alpha/a.json" || string(files[0].raw) != version || string(files[1].raw) != version {
			t.Errorf("read %q, %v", files, err)
		}
	}
}
