package tree_test

import (
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"testing"

	"sojourn/actors/tree"
	"sojourn/internal/realm"
)

// The parts of a test journey: a page with a scripted node whose script loads a library, and a node that sends an
// email.
const (
	mailID    = "00000000-0000-4000-8000-000000000003"
	scriptID  = "00000000-0000-4000-8000-00000000000f"
	libraryID = "00000000-0000-4000-8000-00000000000e"

	gateTree = `"entryNodeId":"` + string(n1) + `","nodes":{
		"` + string(n1) + `":{"nodeType":"PageNode","displayName":"Page","connections":{"outcome":"` + mailID + `"}},
		"` + mailID + `":{"nodeType":"Mail","displayName":"Mail","connections":{"outcome":"` + string(tree.Success) + `"}}}`
	mailNode     = `"emailTemplateName":"hello"`
	scriptText   = "var tools = require( 'tools' );\noutcome = 'true';\n"
	libraryText  = "exports.one = 1;"
	scriptRest   = `"name":"Gate","language":"JAVASCRIPT","context":"SCRIPTED_DECISION_NODE"`
	libraryRest  = `"name":"tools","language":"JAVASCRIPT","context":"LIBRARY"`
	templateText = `"subject":{"en":"Hello"},"message":{"en":"Hi"}`
)

// gateSections returns the journey's tree, nodes and scripts as sections of a frodo export.
func gateSections(scripts string) string {
	return `"trees":{"Gate":{"tree":{` + gateTree + `},"nodes":{` + page + `,"` + mailID + `":{` + mailNode + `}},"innerNodes":{` + child + `},"scripts":{}}},
		"script":` + scripts
}

const (
	linesOfScripts = `{"` + scriptID + `":{` + scriptRest + `,"script":["var tools = require( 'tools' );","outcome = 'true';",""]},
		"` + libraryID + `":{` + libraryRest + `,"script":["exports.one = 1;"]},"other":{"name":"other","script":["x"]}}`
	namedScripts = `{"` + scriptID + `":{` + scriptRest + `,"script":"file://Gate.script.js"},"` + libraryID + `":{` + libraryRest + `,"script":"FILE://tools.script.js"}}`
)

func entity(realm, kind, id, data string) string {
	return `{"metadata":{"realm":"` + realm + `","amsterVersion":"7.0.0","entityType":"` + kind + `","entityId":"` + id + `"},"data":{"_id":"` + id + `",` + data + `}}`
}

// forms returns the same journey in the directory layouts of several tools. Files that end in ".json" are added to
// the import, and all files can be read from it.
func forms() map[string]map[string]string {
	const alpha = "realm/root-alpha/"
	const conf = "realms/alpha/"
	const fbc = "services/realm/root/"
	return map[string]map[string]string{
		"a deployment of frodo in one file": {"all.json": `{"meta":{},"global":{"emailTemplate":{"hello":{` + templateText + `}},"idm":{"x":{}}},
			"realm":{"root":{"script":{}},"root-alpha":{` + gateSections(linesOfScripts) + `,"saml":{"x":{}}}}}`},
		"a file for each object of frodo": {
			alpha + "journey/Gate.journey.json":            `{"trees":{"Gate":{"tree":{` + gateTree + `},"nodes":{` + page + `,"` + mailID + `":{` + mailNode + `}},"innerNodes":{` + child + `}}}}`,
			alpha + "script/all.script.json":               `{"script":` + namedScripts + `}`,
			alpha + "script/Gate.script.js":                strings.ReplaceAll(scriptText, "\n", "\r\n"),
			alpha + "script/tools.script.js":               libraryText,
			"global/emailTemplate/h.emailTemplate.json":    `{"emailTemplate":{"hello":{"_id":"emailTemplate/hello",` + templateText + `}}}`,
			"global/realm/alpha.realm.json":                `{"realm":{"L2FscGhh":{"name":"alpha","parentPath":"/"}}}`,
			"global/idm/ui.json":                           `{"_id":"ui/configuration","script":{"x":{}}}`,
			"garden.json":                                  `{"trees":["oak"]}`,
			"editor/settings.json":                         "{ // tabs\n}",
			"global/list.json":                             `[1]`,
			alpha + "agent/x.agent.json":                   `{"agent":{"x":{}}}`,
			"realm/root-bravo/script/Gate-too.script.json": `{"script":{"` + scriptID + `":{"name":"Gate","script":["another"]}}}`,
		},
		"fr-config-manager": {
			conf + "journeys/Gate/Gate.json":                                `{"_id":"Gate",` + gateTree + `}`,
			conf + "journeys/Gate/nodes/Page - 1.json":                      pageJSON,
			conf + "journeys/Gate/nodes/Page - 1/x - 2.json":                childJSON,
			conf + "journeys/Gate/nodes/Mail - 3.json":                      `{"_id":"` + mailID + `","_type":{"_id":"Mail"},` + mailNode + `}`,
			conf + "scripts/scripts-config/1.json":                          `{"_id":"` + scriptID + `",` + scriptRest + `,"script":{"file":"scripts-content/SCRIPTED_DECISION_NODE/Gate.js"}}`,
			conf + "scripts/scripts-config/2.json":                          `{"_id":"` + libraryID + `",` + libraryRest + `,"script":{"file":"scripts-content\\LIBRARY\\tools.js"}}`,
			conf + "scripts/scripts-content/SCRIPTED_DECISION_NODE/Gate.js": scriptText,
			conf + "scripts/scripts-content/LIBRARY/tools.js":               libraryText,
			"email-templates/hello/hello.json":                              `{"_id":"emailTemplate/hello","subject":{"en":"Hello"},"message":{"en":{"file":"hello.en.md"}}}`,
			"email-templates/hello/hello.en.md":                             "Hi",
		},
		"Amster": {
			"AuthTree/Gate.json":       entity("/alpha", "AuthTree", "Gate", gateTree),
			"PageNode/1.json":          entity("/alpha", "PageNode", string(n1), `"_type":{"_id":"PageNode"},"nodes":[{"_id":"`+string(n2)+`","nodeType":"X","displayName":"x"}]`),
			"X/2.json":                 entity("/alpha", "X", string(n2), `"script":"`+scriptID+`"`),
			"Mail/3.json":              entity("/alpha", "Mail", mailID, mailNode),
			"Scripts/Gate.json":        entity("/alpha", "Scripts", scriptID, scriptRest+`,"script":"dmFyIHRvb2xzID0gcmVxdWlyZSggJ3Rvb2xzJyApOwpvdXRjb21lID0gJ3RydWUnOwo="`),
			"Scripts/tools.json":       entity("/alpha", "Scripts", libraryID, libraryRest+`,"script":"ZXhwb3J0cy5vbmUgPSAxOw=="`),
			"emailTemplate-hello.json": `{"_id":"emailTemplate/hello",` + templateText + `}`,
		},
		"AM's file-based configuration": {
			fbc + "authenticationtreesservice/gate.json": entity("/alpha", "authenticationTreesService", "default/Gate", gateTree),
			fbc + "pagenode/1.json":                      entity("/alpha", "PageNode", "default/"+string(n1), `"nodes":["`+string(n2)+`:X:x"]`),
			fbc + "x/2.json":                             entity("/alpha", "X", "default/"+string(n2), `"script":"`+scriptID+`"`),
			fbc + "mail/3.json":                          entity("/alpha", "Mail", "default/"+mailID, mailNode),
			fbc + "scriptingservice/1.json":              entity("/alpha", "ScriptingService", "default/scriptConfigurations/"+scriptID, scriptRest+`,"evaluatorVersion":"V1_0","script":{"$base64:encode":{"$inline":"Gate.javascript"}}`),
			fbc + "scriptingservice/2.json":              entity("/alpha", "ScriptingService", "default/scriptConfigurations/"+libraryID, libraryRest+`,"script":{"$base64:encode":"`+libraryText+`"}`),
			fbc + "scriptingservice/Gate.javascript":     scriptText,
			"emailTemplate-hello.json":                   `{"_id":"emailTemplate/hello",` + templateText + `}`,
		},
	}
}

func gather(t *testing.T, folder map[string]string) *tree.Files {
	t.Helper()
	files := &tree.Files{Read: func(name string) ([]byte, error) {
		if text, ok := folder[name]; ok {
			return []byte(text), nil
		}
		return nil, fs.ErrNotExist
	}}
	for _, name := range slices.Sorted(maps.Keys(folder)) {
		if !strings.HasSuffix(name, ".json") {
			continue
		}
		place := ""
		if parts := strings.Split(name, "/"); strings.HasPrefix(parts[0], "realm") {
			place = parts[1]
		}
		if err := files.Add(tree.File{Name: name, Realm: place, Text: []byte(folder[name])}); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
	}
	return files
}

func TestFilesLayouts(t *testing.T) {
	for name, folder := range forms() {
		t.Run(name, func(t *testing.T) {
			files := gather(t, folder)
			if got := files.Realms(); !slices.Equal(got, []realm.Name{"/alpha"}) {
				t.Fatalf("realms %q", got)
			}
			export, err := files.Export("")
			if err != nil || export.Err() != nil || len(export.Journeys) != 1 {
				t.Fatalf("%d journeys, %v, %v", len(export.Journeys), err, export.Err())
			}
			j := export.Journeys[0]
			if j.Tree.Name != "Gate" || len(j.Tree.Nodes) != 2 {
				t.Errorf("tree %+v", j.Tree)
			}
			types := map[tree.NodeID]string{}
			for id, c := range j.Nodes {
				types[id] = c.Type
			}
			if want := map[tree.NodeID]string{n1: "PageNode", n2: "X", mailID: "Mail"}; !maps.Equal(types, want) {
				t.Errorf("nodes %v, want %v", types, want)
			}
			texts := map[string]string{}
			for id, s := range j.Scripts {
				texts[id] = s.Text
				if version := string(s.Attributes["evaluatorVersion"]); version != "" && version != `"1.0"` {
					t.Errorf("evaluatorVersion %s", version)
				}
			}
			if want := map[string]string{scriptID: scriptText, libraryID: libraryText}; !maps.Equal(texts, want) {
				t.Errorf("scripts %q, want %q", texts, want)
			}
			if text := string(j.EmailTemplates["hello"]); !strings.Contains(text, `"message":{"en":"Hi"}`) {
				t.Errorf("email template %s", text)
			}
		})
	}
}

func TestFilesOfSeveralRealms(t *testing.T) {
	folder := map[string]string{
		"realms/alpha/a.json":             `{"_id":"A","entryNodeId":"x"}`,
		"realms/root-first-second/b.json": `{"_id":"B","entryNodeId":"x"}`,
	}
	_, err := gather(t, folder).Export("")
	if several, ok := errors.AsType[*tree.AmbiguousRealmError](err); !ok || !slices.Equal(several.Realms, []realm.Name{"/alpha", "/first-second"}) {
		t.Errorf("got %v, want an AmbiguousRealmError with both realms", err)
	}
	for wanted, want := range map[realm.Name]string{"/alpha": "A", "/Alpha": "A", "/first/second": "B"} {
		export, err := gather(t, folder).Export(wanted)
		if err != nil || len(export.Journeys) != 1 || export.Journeys[0].Tree.Name != want {
			t.Errorf("of %s: %+v, %v", wanted, export, err)
		}
	}
}

func TestFilesErrors(t *testing.T) {
	node := func(more string) string { return `{"_id":"` + string(n1) + `","_type":{"_id":"PageNode"}` + more + `}` }
	withScript := func(script string) map[string]string {
		return map[string]string{
			"a/b/t.json": `{"_id":"Gate",` + gateTree + `}`, "a/1.json": pageJSON, "a/2.json": childJSON,
			"a/b/s.json": `{"_id":"` + scriptID + `",` + scriptRest + `,"script":` + script + `}`, "secret.js": "secret",
		}
	}
	tests := []struct {
		name   string
		folder map[string]string
		want   string
	}{
		{"no journeys", map[string]string{"a.json": `{"name":"package","scripts":{"a":"b"}}`}, "no journeys found"},
		{"a path out of the folder", withScript(`"file://../../../etc/passwd"`), `a/b/t.json: script ` + scriptID + `: the file "../../../etc/passwd" is outside the import directory`},
		{"a path from the top", withScript(`"file:///secret.js"`), `the file "/secret.js" is outside the import directory`},
		{"a path of Windows", withScript(`{"file":"..\\..\\..\\secret.js"}`), `is outside the import directory`},
		{"no such file", withScript(`{"$base64:encode":{"$inline":"none.js"}}`), `file "none.js" not found`},
		{"a node in two ways", map[string]string{"t.json": `{"_id":"Gate",` + gateTree + `}`, "x.json": node(""), "y.json": node(`,"stage":"z"`)}, "is defined differently in x.json and in y.json"},
		{"a node that is none", map[string]string{"t.json": `{"_id":"Gate",` + gateTree + `}`, "x.json": `{"_id":"` + string(n1) + `","_type":"x"}`}, "x.json: _type: expected an object"},
		{"a journey in two ways", map[string]string{"t.json": `{"_id":"Gate",` + gateTree + `}`, "u.json": `{"_id":"Gate","entryNodeId":"x"}`}, "another file defines it differently"},
		{"its script in two ways", map[string]string{
			"t.json": `{"trees":{"Gate":{"tree":{"_id":"Gate","entryNodeId":"x","nodes":{}},"scripts":{"s":{"script":"a"}}}}}`,
			"u.json": `{"trees":{"Gate":{"tree":{"_id":"Gate","entryNodeId":"x","nodes":{}},"scripts":{"s":{"script":"b"}}}}}`,
		}, "another file defines it differently"},
		{"a broken journey", map[string]string{"t.json": `{"trees":{"Gate":{"tree":{"nodes":1}}}}`}, "t.json: /trees/Gate: /tree: nodes: expected an object"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			export, err := gather(t, tt.folder).Export("")
			if err = errors.Join(err, export.Err()); err == nil || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("got %v, want %q", err, tt.want)
			}
		})
	}
	export, err := tree.DecodeExport([]byte(`{"trees":{"Gate":{"tree":{` + gateTree + `},"scripts":{"a":{"script":"file://a.js"}}}}}`))
	if err = errors.Join(err, export.Err()); err == nil || !strings.Contains(err.Error(), `/scripts/a: the contents are in the file "a.js", which was not included`) {
		t.Errorf("a single file that refers to another file: got %v, want an error that names it", err)
	}
}

// FuzzFiles checks that whatever is imported from a directory can be exported and imported again.
func FuzzFiles(f *testing.F) {
	for _, folder := range forms() {
		names := slices.Sorted(maps.Keys(folder))
		for i := range names {
			f.Add(folder[names[i]], folder[names[(i+1)%len(names)]])
		}
	}
	f.Fuzz(func(t *testing.T, one, other string) {
		files := tree.Files{Read: func(name string) ([]byte, error) {
			if !fs.ValidPath(name) {
				t.Fatalf("the import read the invalid path %q", name)
			}
			return []byte(other), nil
		}}
		for name, text := range map[string]string{"realms/alpha/one.json": one, "other.json": other} {
			if files.Add(tree.File{Name: name, Text: []byte(text)}) != nil {
				return
			}
		}
		for _, name := range files.Realms() {
			export, err := files.Export(name)
			if err != nil {
				t.Fatal(err)
			}
			raw, err := tree.EncodeExport(export.Journeys, tree.ExportMeta{}, sampleTypes())
			if err != nil {
				t.Fatal(err)
			}
			if again, err := tree.DecodeExport(raw); err != nil || len(again.Journeys) != len(export.Journeys) {
				t.Fatalf("%d journeys of %d, %v, %v", len(again.Journeys), len(export.Journeys), err, again.Err())
			}
		}
	})
}
