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
	"strings"

	"sojourn/actors/shortform"
	"sojourn/actors/tree"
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
			files.Read = (&fileReader{files: root.FS()}).read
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
// path of fsys, which can contain the realm's name (see realmFromPath).
func readJourneyFS(fsys fs.FS, absDir string, filter JourneyFilter) (tree.Export, error) {
	reader, finder := fileReader{files: fsys}, fileFinder{files: fsys}
	if err := finder.walk(".", 0); err != nil {
		return tree.Export{}, err
	}
	if len(finder.found) == 0 {
		return tree.Export{}, errors.New("the directory contains no JSON or YAML file")
	}
	files := tree.Files{Read: reader.read}
	var errs []error
	for _, name := range finder.found {
		text, skip, err := reader.readExport(name)
		if err == nil && !skip {
			err = files.Add(tree.File{Name: name, Realm: realmFromPath(path.Join(absDir, name)), Text: text})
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

// realmFromPath returns the realm name in the path of an exported file, or "" if there is none. The
// name is the directory below "realm" (frodo, PingAM) or "realms" (fr-config-manager, Amster).
func realmFromPath(file string) string {
	dirs := strings.Split(path.Dir(file), "/")
	for i := len(dirs) - 2; i >= 0; i-- {
		if strings.EqualFold(dirs[i], "realm") || strings.EqualFold(dirs[i], "realms") {
			return dirs[i+1]
		}
	}
	return ""
}

// fileReader reads text files from a directory, with limits on their individual and total size.
type fileReader struct {
	files     fs.FS
	bytesRead int64 // total size of the files read so far
	dirCache  map[string][]fs.DirEntry
}

// readExport returns the named JSON or YAML file as JSON. skip is true for a YAML file without
// journeys, which belongs to another application.
func (r *fileReader) readExport(name string) (export []byte, skip bool, err error) {
	raw, err := r.readRaw(name)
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
	export, err = readJourneyYAML(text, func(other string) ([]byte, error) { return r.read(path.Join(path.Dir(name), other)) })
	return export, false, err
}

// mayHoldJourneys reports whether a YAML file, in any encoding, may have journeys.
func mayHoldJourneys(f realmFile) bool {
	letters := bytes.ReplaceAll(f.raw, []byte{0}, nil) // UTF-16 adds a zero byte to each ASCII letter
	return bytes.Contains(letters, []byte(keyJourneys))
}

// read returns the content of the named file as UTF-8.
func (r *fileReader) read(name string) ([]byte, error) {
	raw, err := r.readRaw(name)
	if err != nil {
		return nil, err
	}
	return textencoding.Decode(raw)
}

// readRaw returns the bytes of the named file. If no file has exactly that name, it falls back to a
// case-insensitive match, because the export may come from a case-insensitive file system.
func (r *fileReader) readRaw(name string) ([]byte, error) {
	info, err := fs.Stat(r.files, name)
	if errors.Is(err, fs.ErrNotExist) {
		if name, err = r.findIgnoringCase(name); err != nil {
			return nil, err
		}
		info, err = fs.Stat(r.files, name)
	}
	switch {
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular():
		return nil, errors.New("not a regular file")
	case info.Size() > tree.MaxFileSize:
		return nil, fmt.Errorf("larger than %d MiB", tree.MaxFileSize>>20)
	}
	if r.bytesRead += info.Size(); r.bytesRead > maxBytes {
		return nil, errTooLarge
	}
	return fs.ReadFile(r.files, name)
}

// findIgnoringCase returns the actual path of the file that matches name case-insensitively.
func (r *fileReader) findIgnoringCase(name string) (string, error) {
	found := "."
	for part := range strings.SplitSeq(name, "/") {
		entries, known := r.dirCache[found]
		if !known {
			var err error
			if entries, err = fs.ReadDir(r.files, found); err != nil {
				return "", err
			}
			if r.dirCache == nil {
				r.dirCache = map[string][]fs.DirEntry{}
			}
			r.dirCache[found] = entries
		}
		i := slices.IndexFunc(entries, func(e fs.DirEntry) bool { return strings.EqualFold(e.Name(), part) })
		if i < 0 {
			return "", &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
		}
		found = path.Join(found, entries[i].Name())
	}
	return found, nil
}
