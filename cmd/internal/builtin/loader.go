package builtin

import (
	"fmt"
	"maps"
	"slices"

	"sojourn/actors/tree"
	"sojourn/internal/textfile"
)

// loader follows the calls between built-in journey files. It decodes a file only when it is
// needed, and only once. Both maps are keyed by the file's name.
type loader struct {
	files   map[string]File
	decoded map[string]tree.Export
}

func newLoader() loader {
	l := loader{files: map[string]File{}, decoded: map[string]tree.Export{}}
	for _, f := range Files() {
		l.files[f.Name] = f
	}
	return l
}

// withDependencies decodes and returns the named files, followed by those of their inner journeys.
func (l loader) withDependencies(names []string) ([]File, error) {
	var found []File
	for queue := slices.Clone(names); len(queue) > 0; queue = queue[1:] {
		f, ok := l.files[queue[0]]
		if !ok {
			return nil, fmt.Errorf("there is no built-in journey %q%s", queue[0], textfile.DidYouMean(queue[0], l.files))
		}
		if slices.ContainsFunc(found, func(other File) bool { return other.Name == f.Name }) {
			continue
		}
		found = append(found, f)
		export, err := l.decode(f)
		if err != nil {
			return nil, err
		}
		for _, j := range export.Journeys {
			for _, id := range slices.Sorted(maps.Keys(j.Nodes)) { // sorted to make the order of the result deterministic
				inner, err := l.fileCalledBy(j.Nodes[id])
				if err != nil {
					return nil, err
				}
				if inner != "" {
					queue = append(queue, inner)
				}
			}
		}
	}
	return found, nil
}

// fileCalledBy returns the name of the file with the shared inner journey that a node calls, or ""
// if it calls none.
func (l loader) fileCalledBy(node tree.Config) (string, error) {
	called := tree.InnerTreeName(node)
	if called == "" {
		return "", nil
	}
	for _, name := range slices.Sorted(maps.Keys(l.files)) {
		f := l.files[name]
		if !f.Inner {
			continue
		}
		export, err := l.decode(f)
		if err != nil {
			return "", err
		}
		if slices.ContainsFunc(export.Journeys, func(j tree.Journey) bool { return j.Tree.Name == called }) {
			return f.Name, nil
		}
	}
	return "", nil
}

func (l loader) decode(f File) (tree.Export, error) {
	if export, ok := l.decoded[f.Name]; ok {
		return export, nil
	}
	export, err := Decode(f.Text)
	if err != nil {
		return tree.Export{}, fmt.Errorf("%s: %w", f.Name, err)
	}
	l.decoded[f.Name] = export
	return export, nil
}
