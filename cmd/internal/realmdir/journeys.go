package realmdir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"sojourn/actors/tree"
	"sojourn/cmd/internal/shortform"
	"sojourn/cmd/internal/textfile"
	"sojourn/internal/realm"
)

// maxFaults is how many files at fault are named.
const maxFaults = 10

// WantedJourneys says which journeys are asked for.
type WantedJourneys struct {
	Realm realm.Name // where there are several; empty for none
	Names []string   // all when there are none
}

// IsFolder reports whether path is one.
func IsFolder(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// JourneyFile reads the journeys of a file. Its text is given; path says where the scripts lie
// that it names, and is empty when nobody knows.
func JourneyFile(text []byte, path string, wanted WantedJourneys) (tree.Export, error) {
	var files tree.Files
	if path != "" {
		// A folder that may not be opened matters only to a file that names others.
		if root, err := os.OpenRoot(filepath.Dir(path)); err == nil {
			defer root.Close() //nolint:errcheck // nothing was written
			files.Read = (&journeyFolder{files: root.FS()}).read
		}
	}
	expanded, short, err := shortform.Expand(text)
	if err != nil {
		return tree.Export{}, err
	}
	if short {
		text = expanded
	} else if isYAML(path) {
		return tree.Export{}, errors.New(`the file contains no journeys: define them under the key "journeys"`)
	}
	if err := files.Add(tree.File{Text: text}); err != nil {
		return tree.Export{}, fmt.Errorf("journey file: %w", err)
	}
	export, err := files.Export(wanted.Realm, wanted.Names...)
	if err != nil {
		return tree.Export{}, fmt.Errorf("journey file: %w", err)
	}
	return export, nil
}

// JourneyFolder reads the journeys of a folder.
func JourneyFolder(dir string, wanted WantedJourneys) (tree.Export, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return tree.Export{}, fmt.Errorf("open directory: %w", err)
	}
	defer root.Close() //nolint:errcheck // nothing was written
	above, err := filepath.Abs(dir)
	if err != nil {
		return tree.Export{}, fmt.Errorf("resolve directory: %w", err)
	}
	return readFolder(root.FS(), filepath.ToSlash(above), wanted)
}

// readFolder reads a folder that lies at a place, which may say the realm.
func readFolder(from fs.FS, at string, wanted WantedJourneys) (tree.Export, error) {
	f, all := journeyFolder{files: from}, finder{files: from}
	if err := all.find(".", 0); err != nil {
		return tree.Export{}, err
	}
	if len(all.found) == 0 {
		return tree.Export{}, errors.New("the directory contains no JSON or YAML file")
	}
	files := tree.Files{Read: f.read}
	var faults []error
	for _, name := range all.found {
		text, err := f.read(name)
		short := false
		if err == nil {
			var expanded []byte
			if expanded, short, err = shortform.Expand(text); short {
				text = expanded
			}
		}
		if isYAML(name) && !short {
			continue // it belongs to another program
		}
		if err == nil {
			err = files.Add(tree.File{Name: name, Realm: realmOf(path.Join(at, name)), Text: text})
		}
		if err != nil {
			faults = append(faults, fmt.Errorf("%s: %w", name, err))
		}
	}
	if more := len(faults) - maxFaults; more > 0 {
		faults = append(faults[:maxFaults], fmt.Errorf("and %d other files", more))
	}
	if len(faults) > 0 {
		return tree.Export{}, fmt.Errorf("some files cannot be read, and journeys may need them: %w", errors.Join(faults...))
	}
	return files.Export(wanted.Realm, wanted.Names...)
}

// realmOf is the realm that a file's place means: the folder below "realm" (frodo, AM) or
// "realms" (fr-config-manager, Amster).
func realmOf(file string) string {
	folders := strings.Split(path.Dir(file), "/")
	for i := len(folders) - 2; i >= 0; i-- {
		if strings.EqualFold(folders[i], "realm") || strings.EqualFold(folders[i], "realms") {
			return folders[i+1]
		}
	}
	return ""
}

// journeyFolder is a folder that is being read.
type journeyFolder struct {
	files  fs.FS
	bytes  int64 // that were read
	listed map[string][]fs.DirEntry
}

// read returns a file as UTF-8. Where none has just this name, one counts whose name
// differs in the case of letters: not every system tells them apart.
func (f *journeyFolder) read(name string) ([]byte, error) {
	info, err := fs.Stat(f.files, name)
	if errors.Is(err, fs.ErrNotExist) {
		if name, err = f.alike(name); err != nil {
			return nil, err
		}
		info, err = fs.Stat(f.files, name)
	}
	switch {
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular():
		return nil, errors.New("not a regular file")
	case info.Size() > tree.MaxFileSize:
		return nil, fmt.Errorf("larger than %d MiB", tree.MaxFileSize>>20)
	}
	if f.bytes += info.Size(); f.bytes > maxBytes {
		return nil, errTooLarge
	}
	raw, err := fs.ReadFile(f.files, name)
	if err != nil {
		return nil, err
	}
	return textfile.Decode(raw)
}

// alike finds a file without regard to the case of letters.
func (f *journeyFolder) alike(name string) (string, error) {
	found := "."
	for part := range strings.SplitSeq(name, "/") {
		entries, known := f.listed[found]
		if !known {
			var err error
			if entries, err = fs.ReadDir(f.files, found); err != nil {
				return "", err
			}
			if f.listed == nil {
				f.listed = map[string][]fs.DirEntry{}
			}
			f.listed[found] = entries
		}
		i := slices.IndexFunc(entries, func(e fs.DirEntry) bool { return strings.EqualFold(e.Name(), part) })
		if i < 0 {
			return "", &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
		}
		found = path.Join(found, entries[i].Name())
	}
	return found, nil
}
