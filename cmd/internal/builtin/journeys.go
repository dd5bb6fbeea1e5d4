// Package builtin provides the built-in journeys, each in a YAML file as an operator would write it.
//
// A file's name is the argument that "sojourn journeys add" takes, and its test cases are in the
// file of the same name in the directory cases. Inner journeys that several files share are in
// journeys/inner, and are installed together with their callers.
//
// PlanUpdate finds stored copies that an earlier release shipped, by the fingerprints in
// versions.txt.
package builtin

import (
	"embed"
	"io/fs"
	"path"
	"slices"
	"strings"

	"sojourn/actors/shortform"
	"sojourn/actors/tree"
)

//go:embed journeys
var files embed.FS

//go:embed dev/journeys.yaml
var devJourneys []byte

// File is an embedded YAML file with one or more related built-in journeys.
type File struct {
	Name string
	// Inner is true if the file's journeys are only called by other journeys, and never started by
	// a user.
	Inner bool
	Text  []byte
}

// Description returns the one-line summary in the comment on the file's first line.
func (f File) Description() string {
	line, _, _ := strings.Cut(string(f.Text), "\n")
	return strings.TrimPrefix(line, "# ")
}

// Files returns all built-in journey files, sorted by name.
func Files() []File {
	var all []File
	err := fs.WalkDir(files, "journeys", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := files.ReadFile(name)
		all = append(all, File{strings.TrimSuffix(entry.Name(), ".yaml"), path.Base(path.Dir(name)) == "inner", data})
		return err
	})
	if err != nil {
		panic(err) // cannot happen: the files are embedded in the binary
	}
	slices.SortFunc(all, func(a, b File) int { return strings.Compare(a.Name, b.Name) })
	return all
}

// Decode parses journeys that are written in Sojourn's compact YAML format. They must not refer to
// other files, such as script sources.
func Decode(data []byte) (tree.Export, error) {
	raw, _, err := shortform.Expand(data)
	if err != nil {
		return tree.Export{}, err
	}
	export, err := tree.DecodeExport(raw)
	if err == nil {
		err = export.Err()
	}
	return export, err
}

// FilesWithDependencies returns the named built-in journey files and the files of all inner
// journeys that they call, directly or indirectly. An unknown name is an error.
func FilesWithDependencies(names ...string) ([]File, error) {
	return newLoader().withDependencies(names)
}

// LoadJourneys returns the journeys in the named built-in files and the inner journeys that they
// call, in the order in which to store them.
func LoadJourneys(names ...string) (tree.Export, error) {
	l := newLoader()
	files, err := l.withDependencies(names)
	if err != nil {
		return tree.Export{}, err
	}
	all := make([]tree.Export, len(files))
	for i, f := range files {
		all[i] = l.decoded[f.Name]
	}
	return tree.MergeExports(all), nil
}

// LoadDevJourneys returns the sample journeys that "serve --dev" stores in addition to the built-in ones.
func LoadDevJourneys() (tree.Export, error) { return Decode(devJourneys) }

// LoadAllJourneys returns all built-in journeys.
func LoadAllJourneys() (tree.Export, error) {
	var names []string
	for _, f := range Files() {
		names = append(names, f.Name)
	}
	return LoadJourneys(names...)
}
