// Package ready has journeys that people want on the first day, each in a file as an operator would
// write it.
//
// A file of journeys has the name by which "sojourn journeys add" knows it, and in cases the file of
// the same name tries it. What several of them ask in the same way stands in journeys/inner, and
// comes with them.
//
// PlanUpdate finds stored copies that an earlier release shipped, by the fingerprints in versions.txt.
package ready

import (
	"embed"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"sojourn/actors/tree"
	"sojourn/cmd/internal/shortform"
	"sojourn/cmd/internal/textfile"
)

//go:embed journeys
var files embed.FS

//go:embed dev/journeys.yaml
var devJourneys []byte

// File has one or several journeys that belong together.
type File struct {
	Name string
	// Inner says that nobody begins them: others need them.
	Inner bool
	Text  []byte
}

// About says in a line what the file is for.
func (f File) About() string {
	line, _, _ := strings.Cut(string(f.Text), "\n")
	return strings.TrimPrefix(line, "# ")
}

// Files are all that there are, by name.
func Files() []File {
	var all []File
	err := fs.WalkDir(files, "journeys", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := files.ReadFile(name)
		all = append(all, File{strings.TrimSuffix(entry.Name(), ".yaml"), path.Base(path.Dir(name)) == "inner", text})
		return err
	})
	if err != nil {
		panic(err) // they are part of the program
	}
	slices.SortFunc(all, func(a, b File) int { return strings.Compare(a.Name, b.Name) })
	return all
}

// Decode reads journeys in the short form that need no other file.
func Decode(text []byte) (tree.Export, error) {
	raw, _, err := shortform.Expand(text)
	if err != nil {
		return tree.Export{}, err
	}
	export, err := tree.DecodeExport(raw)
	if err == nil {
		err = export.Err()
	}
	return export, err
}

// With are the named files and those with the inner trees that they call. The error names a file that
// there is not.
func With(names ...string) ([]File, error) {
	known, owners := map[string]File{}, map[string]string{}
	for _, f := range Files() {
		known[f.Name] = f
		if !f.Inner {
			continue
		}
		export, err := Decode(f.Text)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", f.Name, err)
		}
		for _, j := range export.Journeys {
			owners[j.Tree.Name] = f.Name
		}
	}
	var found []File
	for wanted := slices.Clone(names); len(wanted) > 0; wanted = wanted[1:] {
		f, ok := known[wanted[0]]
		if !ok {
			return nil, fmt.Errorf("there is no built-in journey %q%s", wanted[0], textfile.Nearest(wanted[0], known))
		}
		if slices.ContainsFunc(found, func(other File) bool { return other.Name == f.Name }) {
			continue
		}
		found = append(found, f)
		export, err := Decode(f.Text)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", f.Name, err)
		}
		for _, j := range export.Journeys {
			for _, id := range slices.Sorted(maps.Keys(j.Nodes)) { // the same order each time
				if inner := owners[tree.InnerTreeName(j.Nodes[id])]; inner != "" {
					wanted = append(wanted, inner)
				}
			}
		}
	}
	return found, nil
}

// Journeys are those of the files that With returns, in the order in which they are stored.
func Journeys(names ...string) (tree.Export, error) {
	files, err := With(names...)
	if err != nil {
		return tree.Export{}, err
	}
	all := make([]tree.Export, len(files))
	for i, f := range files {
		if all[i], err = Decode(f.Text); err != nil {
			return tree.Export{}, fmt.Errorf("%s: %w", f.Name, err)
		}
	}
	return tree.MergeExports(all), nil
}

// Dev returns the journeys that "serve --dev" stores in addition to the built-in ones, and instead
// of those with the same name.
func Dev() (tree.Export, error) { return Decode(devJourneys) }

// All are the journeys of all files.
func All() (tree.Export, error) {
	var names []string
	for _, f := range Files() {
		names = append(names, f.Name)
	}
	return Journeys(names...)
}
