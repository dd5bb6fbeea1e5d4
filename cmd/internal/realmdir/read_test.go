package realmdir

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"sojourn/actors/nodes"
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
		want   []documentKey
		faults []string
	}{
		{"one file", map[string]string{"journeys.json": good}, []documentKey{{realm.KindTree, "/", "Login"}}, nil},
		{"the same twice", map[string]string{"journeys.json": good, "root/journeys.json": good}, []documentKey{{realm.KindTree, "/", "Login"}}, nil},
		{"realms below realms", map[string]string{"alpha/eu/a.json": good}, []documentKey{
			{realm.KindRealm, "/", "/alpha"}, {realm.KindRealm, "/", "/alpha/eu"}, {realm.KindTree, "/alpha/eu", "Login"},
		}, nil},
		{"frodo's folders", map[string]string{
			"realm/root-alpha/journey/Login.journey.json": good, "realm/root/journey/Login.journey.json": good,
			"global/service/session.service.json": `{"service":{"session":{"dynamic":{"maxIdleTime":7}}}}`,
		}, []documentKey{{realm.KindTree, "/alpha", "Login"}, {realm.KindTree, "/", "Login"}, {realm.KindGlobal, "/", "session"}}, nil},
		{"a mark, and what lies about", map[string]string{
			"a.json": "\ufeff" + good, ".DS_Store": "\x00", "a.json~": "{", ".a.json.swp": "{", "README.md": "#", "..data/a.json": "{",
		}, []documentKey{{realm.KindTree, "/", "Login"}}, nil},
		{"a script and a template", map[string]string{
			"alpha/s.json": `{"script":{"` + folderNode + `":{"name":"s","script":["1"]}}}`,
			"alpha/t.json": `{"emailTemplate":{"welcome":{"subject":{"en":"Hi"},"message":{"en":"Hi"}}}}`,
		}, []documentKey{{realm.KindScript, "/alpha", folderNode}, {realm.KindEmailTemplate, "/alpha", "welcome"}}, nil},
		{"clients and a provider", map[string]string{
			"alpha/grafana.oauth2.app.json": `{"meta":{},"script":{},"application":{"grafana":{"_id":"grafana","_provider":{},"coreOAuth2ClientConfig":{"scopes":{"inherited":false,"value":["openid"]}}}}}`,
			"alpha/settings.json":           `{"service":{"oauth-oidc":{}}}`,
		}, []documentKey{{realm.KindClient, "/alpha", "grafana"}, {realm.KindSettings, "/alpha", "oauth-oidc"}}, nil},
		{"identity providers", map[string]string{
			"alpha/all.idp.json": `{"idp":{"google":{"_type":{"_id":"googleConfig"},"clientId":"1"},` + "\n" + `"x":{"_type":{"_id":"twitterConfig"}}}}`,
		}, []documentKey{{realm.KindIdentityProvider, "/alpha", "google"}}, []string{"alpha/all.idp.json:2 "}},
		{
			"a client that nobody comes back to",
			map[string]string{"alpha/a.json": "{\"application\":{\n\"a\":{\"coreOAuth2ClientConfig\":{\"redirectionUris\":[\"/cb\"]}}}}"},
			nil,
			[]string{`alpha/a.json:2 "a": settings OAuth2Client: coreOAuth2ClientConfig.redirectionUris: "/cb" is not an absolute URI`},
		},
		{
			"half a file",
			map[string]string{"a.json": good, "alpha/b.json": "{\n\"trees\":\n"},
			[]documentKey{{realm.KindTree, "/", "Login"}},
			[]string{"alpha/b.json:2 unexpected end"},
		},
		{
			"an older encoding",
			map[string]string{"a.json": good, "b.json": "{\n\"a\":\"\xe4\"}"},
			[]documentKey{{realm.KindTree, "/", "Login"}},
			[]string{"b.json:2 is not UTF-8"},
		},
		{
			"a journey with errors",
			map[string]string{"a.json": good, "b.json": folderJourney("Bad", "NoSuchNode")},
			[]documentKey{{realm.KindTree, "/", "Login"}},
			[]string{"b.json:2 journey \"Bad\""},
		},
		{"two that differ", map[string]string{"a.json": good, "b.json": folderJourney("Login", "PasswordCollectorNode")}, nil, []string{"journey \"Login\": another file defines it differently"}},
		{"journeys that people write", map[string]string{
			"alpha/gate.yaml": handwritten, "alpha/gate.js": `action.goTo("in")`, "compose.yaml": "services: {}", "tests.yaml": "journeys: gate.yaml\ncases: []",
		}, []documentKey{{realm.KindTree, "/alpha", "Gate"}}, nil},
		{"mistakes of people", map[string]string{
			"a.json": good, "alpha/gate.yaml": strings.Replace(handwritten, "outcomes", "outcome", 1),
		}, []documentKey{{realm.KindTree, "/", "Login"}}, []string{`alpha/gate.yaml:7 ScriptedDecisionNode has no attribute "outcome"; did you mean outcomes?`}},
		{
			"an inner tree that is not there",
			map[string]string{"a.json": good, "b.yaml": "journeys:\n  Gate:\n    nodes:\n      Look:\n        type: InnerTreeEvaluatorNode\n        tree: Nowhere\n        then: {true: success, false: failure}\n"},
			[]documentKey{{realm.KindTree, "/", "Login"}},
			[]string{"b.yaml:4 journey \"Gate\""},
		},
		{"a setting", map[string]string{"alpha/settings.json": "{\"service\":{\"session\":\n{\"dynamic\":{\n\"maxIdleTime\":\"x\"}}}}"}, nil, []string{"alpha/settings.json:"}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			folder := fstest.MapFS{}
			for name, text := range tt.files {
				folder[name] = &fstest.MapFile{Data: []byte(text)}
			}
			files, err := readRealmFiles(folder)
			if err != nil {
				t.Fatal(err)
			}
			state := buildDesiredState(folder, files, nodes.Builtin(), realm.DefaultDeployment())
			for _, key := range tt.want {
				if !state.defined[key] {
					t.Errorf("no %v among %v", key, state.defined)
				}
			}
			for key := range state.defined {
				if key.kind == realm.KindTree && tt.want == nil {
					t.Errorf("%v is defined, want no journey", key)
				}
			}
			var said strings.Builder
			for _, f := range state.errs {
				said.WriteString(f.file + ":" + string(rune('0'+f.line%10)) + " " + f.err.Error() + "\n")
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
	if _, err := readRealmFiles(fstest.MapFS{"README.md": {}}); err == nil {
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
