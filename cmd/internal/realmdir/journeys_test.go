package realmdir

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"

	"golang.org/x/text/encoding/unicode"

	"sojourn/actors/tree"
	"sojourn/internal/amexport"
)

const (
	nodeID      = "5050501e-0000-4000-8000-000000000001"
	scriptID    = "5050501e-0000-4000-8000-000000000002"
	gateJourney = `{"_id":"Gate","entryNodeId":"` + nodeID + `","nodes":{"` + nodeID + `":{"nodeType":"ScriptedDecisionNode","connections":{}}}}`
	gateNode    = `{"_id":"` + nodeID + `","_type":{"_id":"ScriptedDecisionNode"},"script":"` + scriptID + `"}`
	gateScript  = `{"_id":"` + scriptID + `","name":"Größe","context":"LIBRARY","script":{"file":"scripts-content/LIBRARY/Größe.js"}}`
	gateText    = "// Größe\noutcome = 'true';\n"
)

// sample returns the files of a directory in fr-config-manager's format.
func sample() map[string]string {
	return map[string]string{
		"realms/alpha/journeys/Gate/Gate.json":                  gateJourney,
		"realms/alpha/journeys/Gate/nodes/1.json":               gateNode,
		"realms/alpha/scripts/scripts-config/1.json":            gateScript,
		"realms/alpha/scripts/scripts-content/LIBRARY/Größe.js": gateText,
	}
}

func write(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		file := filepath.Join(dir, filepath.FromSlash(name))
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// checkGate checks that an export contains the sample's journey with its script.
func checkGate(t *testing.T, export tree.Export, err error) {
	t.Helper()
	if err = errors.Join(err, export.Err()); err != nil || len(export.Journeys) != 1 {
		t.Fatalf("%d journeys, %v", len(export.Journeys), err)
	}
	if got := export.Journeys[0].Scripts[scriptID].Text; got != gateText {
		t.Errorf("script %q, want %q", got, gateText)
	}
}

func TestDirectoryInAnyEncoding(t *testing.T) {
	wide := func(order unicode.Endianness) func(string) string {
		return func(text string) string {
			out, err := unicode.UTF16(order, unicode.UseBOM).NewEncoder().String(text)
			if err != nil {
				t.Fatal(err)
			}
			return out
		}
	}
	for name, as := range map[string]func(string) string{
		"UTF-8": strings.Clone, "UTF-8 with a mark": func(text string) string { return "\ufeff" + text },
		"UTF-16LE": wide(unicode.LittleEndian), "UTF-16BE": wide(unicode.BigEndian),
	} {
		for _, end := range []string{"\n", "\r\n"} {
			t.Run(name+strconv.Quote(end), func(t *testing.T) {
				folder := sample()
				for file, text := range folder {
					folder[file] = as(strings.ReplaceAll(strings.ReplaceAll(text, ",", ",\n"), "\n", end))
				}
				export, err := ReadJourneyDir(write(t, folder), JourneyFilter{})
				checkGate(t, export, err)
			})
		}
	}
}

// A directory can be read if it was copied from a case-insensitive file system, and if the given path is inside
// the export.
func TestDirectoryIsCaseInsensitive(t *testing.T) {
	folder := fstest.MapFS{}
	for name, text := range sample() {
		folder[strings.ToUpper(strings.TrimPrefix(name, "realms/alpha/"))] = &fstest.MapFile{Data: []byte(text)}
	}
	export, err := readJourneyFS(folder, "/home/me/realms/alpha", JourneyFilter{})
	checkGate(t, export, err)
}

// A journey file refers to its scripts by paths that are relative to the file.
func TestScriptPathsAreRelativeToJourneyFile(t *testing.T) {
	journey := `{"tree":` + gateJourney + `,"nodes":{"` + nodeID + `":` + gateNode + `},"scripts":{"` + scriptID + `":{"script":"file://Gate.js"}}}`
	dir := write(t, map[string]string{"a/Gate.js": gateText, "Out.js": "secret"})
	export, err := ReadJourneyFile([]byte(journey), filepath.Join(dir, "a", "gate.json"), JourneyFilter{})
	checkGate(t, export, err)
	if _, err := ReadJourneyFile([]byte(journey), "", JourneyFilter{}); err == nil || !strings.Contains(err.Error(), "was not included") {
		t.Errorf("without a directory: %v", err)
	}
	out := strings.Replace(journey, "Gate.js", "../Out.js", 1)
	if _, err := ReadJourneyFile([]byte(out), filepath.Join(dir, "a", "gate.json"), JourneyFilter{}); err == nil || !strings.Contains(err.Error(), "outside the import directory") {
		t.Errorf("a script outside the file's directory: %v", err)
	}
}

func TestDirectorySymlinks(t *testing.T) {
	outside := write(t, map[string]string{"secret.js": "secret", "x.json": gateJourney})
	const content = "realms/alpha/scripts/scripts-content/LIBRARY/Größe.js"
	for _, tt := range []struct{ link, to, want string }{
		{content, filepath.Join(outside, "secret.js"), "Größe.js"},
		{"x.json", filepath.Join(outside, "x.json"), "x.json: "},
		{"more", outside, ""}, // is skipped
	} {
		folder := sample()
		delete(folder, tt.link)
		folder["realms/alpha/scripts/scripts-content/LIBRARY/other.js"] = ""
		dir := write(t, folder)
		if err := os.Symlink(tt.to, filepath.Join(dir, filepath.FromSlash(tt.link))); err != nil {
			t.Skip(err)
		}
		export, err := ReadJourneyDir(dir, JourneyFilter{})
		if tt.want == "" {
			checkGate(t, export, err)
			continue
		}
		if err = errors.Join(err, export.Err()); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: %v", tt.link, err)
		}
	}
}

func TestDirectoryLimits(t *testing.T) {
	many, large, deep := fstest.MapFS{}, fstest.MapFS{}, fstest.MapFS{}
	for i := range amexport.MaxFiles + 1 {
		many[strconv.Itoa(i)] = &fstest.MapFile{}
	}
	large["a.json"] = &fstest.MapFile{Data: make([]byte, tree.MaxFileSize+1)}
	deep[strings.Repeat("a/", amexport.MaxDepth+2)+"a.json"] = &fstest.MapFile{}
	broken := fstest.MapFS{"good.json": {Data: []byte(gateJourney)}, "old.json": {Data: []byte("{\n\"\xe4\":1}")}, "half.json": {Data: []byte(`{"_id":`)}}
	for _, tt := range []struct {
		name   string
		folder fstest.MapFS
		want   []string
	}{
		{"many files", many, []string{"the directory contains more than 20000 files"}},
		{"a large file", large, []string{"a.json: larger than 8 MiB"}},
		{"deep folders", deep, []string{"deeper than 32"}},
		{"broken files", broken, []string{"old.json: line 2 is not UTF-8", "half.json: /_id: unexpected end of JSON input"}},
		{"nothing", fstest.MapFS{}, []string{"the directory contains no JSON or YAML file"}},
	} {
		_, err := readJourneyFS(tt.folder, "/", JourneyFilter{})
		for _, want := range tt.want {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %v, want %q", tt.name, err, want)
			}
		}
	}
	many["root/a.json"] = &fstest.MapFile{Data: []byte("{}")}
	if found, err := readRealmFiles(many); err != nil || len(found) != 1 { // a checkout may contain many unrelated files
		t.Errorf("a realms directory with many unrelated files: %d found, %v", len(found), err)
	}
	for i := range amexport.MaxFiles {
		many[strconv.Itoa(i)+".json"] = &fstest.MapFile{}
	}
	if _, err := readRealmFiles(many); err == nil || !strings.Contains(err.Error(), "more than 20000") {
		t.Errorf("a realms directory with too many files: %v", err)
	}
}
