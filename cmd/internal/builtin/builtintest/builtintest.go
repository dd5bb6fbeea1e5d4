// Package builtintest provides the built-in journeys of earlier releases, for tests of upgrades.
// Its files are exact copies of what those releases shipped. Do not edit them.
package builtintest

import (
	"embed"
	"io/fs"
	"testing"

	"sojourn/actors/tree"
	"sojourn/cmd/internal/builtin"
)

//go:embed 0.2.0 0.3.0
var releases embed.FS

// LoadJourneys returns the built-in journeys of a release, "0.2.0" or "0.3.0", with inner journeys
// before their callers.
func LoadJourneys(t testing.TB, release string) tree.Export {
	t.Helper()
	var all []tree.Export
	err := fs.WalkDir(releases, release+"/journeys", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			all = append(all, loadFile(t, name))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return tree.MergeExports(all)
}

// LoadDevJourneys returns the journeys that "serve --dev" of release 0.3.0 stored in addition to
// the built-in ones. Its Login replaced the built-in Login.
func LoadDevJourneys(t testing.TB) tree.Export {
	t.Helper()
	return loadFile(t, "0.3.0/dev.yaml")
}

// loadFile decodes an embedded JSON or YAML file with journeys of an earlier release. It fails the
// test on any error.
func loadFile(t testing.TB, name string) tree.Export {
	t.Helper()
	data, err := releases.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	decode := builtin.Decode
	if data[0] == '{' {
		decode = func(data []byte) (tree.Export, error) { return tree.DecodeExport(data) }
	}
	export, err := decode(data)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return export
}
