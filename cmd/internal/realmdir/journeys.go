package realmdir

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"

	"sojourn/actors/shortform"
	"sojourn/actors/tree"
	"sojourn/internal/amexport"
	"sojourn/internal/realm"
	"sojourn/internal/textencoding"
)

// maxReportedErrors is the maximum number of unreadable files that an error message lists.
const maxReportedErrors = 10

// JourneyFilter selects which journeys to load from a file or directory.
type JourneyFilter struct {
	Realm realm.Name // realm to load if the files contain several; may be empty
	Names []string   // journey names; empty selects all journeys
}

// IsDir reports whether path is an existing directory.
func IsDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// ReadJourneyFile parses the journeys in data, which is a JSON export or Sojourn's compact YAML
// format. Script files that they refer to are read relative to the file's location, path, which is
// empty if data does not come from a file.
func ReadJourneyFile(data []byte, path string, filter JourneyFilter) (tree.Export, error) {
	var files tree.Files
	if path != "" {
		// A journey file can refer to other files in its directory, such as script sources. If the
		// directory cannot be opened, continue without it: only a journey file with such references
		// then fails.
		if root, err := os.OpenRoot(filepath.Dir(path)); err == nil {
			defer root.Close() //nolint:errcheck // the directory is only read
			files.Read = newDir(root.FS()).Read
		}
	}
	if _, isShortForm, err := shortform.Expand(data); isShortForm || err != nil {
		if data, err = readJourneyYAML(data, files.Read); err != nil {
			return tree.Export{}, err
		}
	} else if isYAML(path) {
		return tree.Export{}, errors.New(`the file contains no journeys: define them under the key "journeys"`)
	}
	if err := files.Add(tree.File{Text: data}); err != nil {
		return tree.Export{}, fmt.Errorf("journey file: %w", err)
	}
	export, err := files.Export(filter.Realm, filter.Names...)
	if err != nil {
		return tree.Export{}, fmt.Errorf("journey file: %w", err)
	}
	return export, nil
}

// ReadJourneyDir loads the journeys from the JSON and YAML files in dir and its subdirectories. It
// never reads outside dir.
func ReadJourneyDir(dir string, filter JourneyFilter) (tree.Export, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return tree.Export{}, fmt.Errorf("open directory: %w", err)
	}
	defer root.Close() //nolint:errcheck // the directory is only read
	absDir, err := filepath.Abs(dir)
	if err != nil {
		return tree.Export{}, fmt.Errorf("resolve directory: %w", err)
	}
	return readJourneyFS(root.FS(), filepath.ToSlash(absDir), filter)
}

// readJourneyFS loads the journeys from the JSON and YAML files in fsys. absDir is the absolute
// path of fsys, which can contain the realm's name.
func readJourneyFS(fsys fs.FS, absDir string, filter JourneyFilter) (tree.Export, error) {
	dir := newDir(fsys)
	dir.Path = absDir
	names, err := dir.List()
	if err != nil {
		return tree.Export{}, err
	}
	names = slices.DeleteFunc(names, func(name string) bool { return !isConfigFile(name) })
	if len(names) == 0 {
		return tree.Export{}, errors.New("the directory contains no JSON or YAML file")
	}
	files := tree.Files{Read: dir.Read}
	var errs []error
	for _, name := range names {
		text, skip, err := readExport(dir, name)
		if err == nil && !skip {
			err = files.Add(dir.Locate(name, text))
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", name, err))
		}
	}
	if more := len(errs) - maxReportedErrors; more > 0 {
		errs = append(errs[:maxReportedErrors], fmt.Errorf("and %d other files", more))
	}
	if len(errs) > 0 {
		return tree.Export{}, fmt.Errorf("some files cannot be read, and journeys may need them: %w", errors.Join(errs...))
	}
	return files.Export(filter.Realm, filter.Names...)
}

// newDir returns a reader for a directory of realm or journey files.
func newDir(files fs.FS) *amexport.Dir {
	return &amexport.Dir{FS: files, MaxFileBytes: tree.MaxFileSize}
}

// readExport returns the named JSON or YAML file as JSON. skip is true for a YAML file without
// journeys, which belongs to another application.
func readExport(dir *amexport.Dir, name string) (export []byte, skip bool, err error) {
	raw, err := dir.ReadRaw(name)
	if err != nil || isYAML(name) && !mayHoldJourneys(realmFile{path: name, raw: raw}) {
		return nil, err == nil, err
	}
	text, err := textencoding.Decode(raw)
	if err != nil {
		return nil, false, err
	}
	if _, isShortForm, _ := shortform.Expand(text); !isShortForm {
		return text, isYAML(name), nil
	}
	export, err = readJourneyYAML(text, func(other string) ([]byte, error) { return dir.Read(path.Join(path.Dir(name), other)) })
	return export, false, err
}

// mayHoldJourneys reports whether a YAML file, in any encoding, may have journeys.
func mayHoldJourneys(f realmFile) bool {
	letters := bytes.ReplaceAll(f.raw, []byte{0}, nil) // UTF-16 adds a zero byte to each ASCII letter
	return bytes.Contains(letters, []byte(keyJourneys))
}
