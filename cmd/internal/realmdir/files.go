package realmdir

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"sojourn/actors/shortform"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
	"sojourn/internal/textencoding"
	"sojourn/internal/textfile"
)

// These limits apply to a directory of realm or journey files.
const (
	maxFiles = 20_000    // counts JSON and YAML files in a realms directory, and all entries in a journey directory
	maxBytes = 256 << 20 // total size of the files that are read
	maxDepth = 32
)

// isYAML reports whether name has the extension .yaml or .yml, in any case.
func isYAML(name string) bool {
	ext := path.Ext(name)
	return strings.EqualFold(ext, ".yaml") || strings.EqualFold(ext, ".yml")
}

// isUnrelatedYAML reports whether a file is YAML that does not mention journeys, and so belongs to
// another application. The content raw may be in any encoding, even an invalid one.
func isUnrelatedYAML(name string, raw []byte) bool {
	if !isYAML(name) {
		return false
	}
	withoutZeros := bytes.ReplaceAll(raw, []byte{0}, nil) // UTF-16 adds a zero byte to each ASCII letter
	return !bytes.Contains(withoutZeros, []byte("journeys"))
}

// fileFinder recursively lists the JSON and YAML files in a directory.
type fileFinder struct {
	files fs.FS
	// isRealmsDir is true when scanning the directory from which the server loads its realms (the
	// realmsDir setting). That directory may hold any number of unrelated files, and its symbolic
	// links are followed, because Kubernetes updates a volume by swapping a link. Other scans skip
	// links to directories, but list links to files.
	isRealmsDir bool
	found       []string
	entryCount  int
}

// walk adds the JSON and YAML files below dir to f.found. It skips hidden entries and all other
// extensions, which excludes editor backups and git metadata.
func (f *fileFinder) walk(dir string, depth int) error {
	entries, err := fs.ReadDir(f.files, dir)
	if err != nil {
		return fmt.Errorf("read directory: %w", err)
	}
	if depth > maxDepth {
		return fmt.Errorf("%s: directories are nested deeper than %d levels", dir, maxDepth)
	}
	if f.entryCount += len(entries); f.entryCount > maxFiles && !f.isRealmsDir {
		return errTooManyFiles
	}
	for _, entry := range entries {
		name, kind := path.Join(dir, entry.Name()), entry.Type()
		if strings.HasPrefix(entry.Name(), ".") {
			continue
		}
		if f.isRealmsDir && kind&fs.ModeSymlink != 0 {
			info, err := fs.Stat(f.files, name)
			if errors.Is(err, fs.ErrNotExist) {
				continue // the link's target was removed during the scan
			}
			if err != nil {
				return fmt.Errorf("read directory: %w", err)
			}
			kind = info.Mode().Type()
		}
		switch {
		case kind.IsDir():
			if err := f.walk(name, depth+1); err != nil {
				return err
			}
		case strings.EqualFold(path.Ext(name), ".json"), isYAML(name):
			if f.found = append(f.found, name); len(f.found) > maxFiles {
				return errTooManyFiles
			}
		}
	}
	return nil
}

type realmFile struct {
	path string // relative to the realms directory
	raw  []byte
}

// readRealmFiles reads the JSON files and YAML journey files of a realms directory. It returns an
// error if there are none.
func readRealmFiles(fsys fs.FS) ([]realmFile, error) {
	finder := fileFinder{files: fsys, isRealmsDir: true}
	if err := finder.walk(".", 0); err != nil {
		return nil, err
	}
	var files []realmFile
	size := int64(0)
	for _, name := range finder.found {
		info, err := fs.Stat(fsys, name)
		if err == nil && !info.Mode().IsRegular() {
			continue
		}
		var raw []byte
		if err == nil {
			if size += info.Size(); size > maxBytes {
				return nil, errTooLarge
			}
			raw, err = fs.ReadFile(fsys, name)
		}
		if errors.Is(err, fs.ErrNotExist) {
			continue // the file was removed after it was listed
		}
		if err != nil {
			return nil, fmt.Errorf("read directory: %w", err)
		}
		if isUnrelatedYAML(name, raw) {
			continue
		}
		files = append(files, realmFile{name, raw})
	}
	if len(files) == 0 {
		return nil, errors.New("the directory must contain at least one JSON file or YAML journey file")
	}
	return files, nil
}

// These errors are returned for a directory that exceeds maxFiles or maxBytes.
var (
	errTooManyFiles = fmt.Errorf("the directory contains more than %d files: specify the subdirectory with the configuration", maxFiles)
	errTooLarge     = fmt.Errorf("the files are larger than %d MiB in total", maxBytes>>20)
)

// hashFiles returns a SHA-256 hash of the paths and contents of the files, which is used to detect
// changes.
func hashFiles(files ...[]realmFile) [32]byte {
	h := sha256.New()
	for _, f := range slices.Concat(files...) {
		fmt.Fprintf(h, "%d %s %d ", len(f.path), f.path, len(f.raw))
		h.Write(f.raw) //nolint:errcheck // writing to a hash never fails
	}
	return [32]byte(h.Sum(nil))
}

// fileError is an error in one file of a realms directory.
type fileError struct {
	file string
	line int // 0 if the error concerns the whole file
	err  error
}

// scope identifies what a file configures: one realm, or the global settings.
type scope struct {
	realm  realm.Name
	global bool // the file has settings for all realms
}

// parseScope determines which realm a file configures from its directory: "alpha/eu" is the realm
// /alpha/eu, "root" or no directory is the top-level realm, and "@global" is the global settings.
// With frodoLayout, it also accepts frodo's "realm/root-alpha/…" and "global/…", which have a
// subdirectory for each kind of object.
func parseScope(file string, frodoLayout bool) (scope, error) {
	dirs := strings.Split(path.Dir(file), "/")
	switch {
	case dirs[0] == "." || dirs[0] == rootRealmDir && len(dirs) == 1:
		return scope{realm: realm.Root}, nil
	case dirs[0] == GlobalDir, frodoLayout && dirs[0] == "global":
		return scope{realm: realm.Root, global: true}, nil
	case frodoLayout && dirs[0] == "realm" && len(dirs) > 1:
		name, err := realm.Parse(strings.TrimPrefix(strings.TrimPrefix(dirs[1], "root"), "-"))
		return scope{realm: name}, err
	}
	name, err := realm.Parse(strings.Join(dirs, "/"))
	return scope{realm: name}, err
}

// decodedFile is a realm configuration file after conversion to UTF-8 and JSON.
type decodedFile struct {
	text     []byte // original JSON or YAML source, used to find line numbers
	export   []byte // JSON form of the file, with short-form journeys expanded
	sections map[string]json.RawMessage
}

// decodeFile decodes a configuration file into its top-level JSON sections, such as "trees".
// Journeys in Sojourn's compact YAML format are first converted to JSON. Any other YAML file is
// skipped, with neither sections nor errors.
func decodeFile(f realmFile) (d decodedFile, errs []fileError) {
	singleError := func(line int, err error) []fileError { return []fileError{{f.path, line, err}} }
	if len(f.raw) > tree.MaxFileSize {
		return d, singleError(0, fmt.Errorf("larger than %d bytes", tree.MaxFileSize))
	}
	text, err := textencoding.Decode(f.raw)
	if encodingErr, ok := errors.AsType[*textencoding.Error](err); ok {
		return d, singleError(encodingErr.Line, encodingErr.Err)
	}
	if err != nil {
		return d, singleError(0, err)
	}
	d.text, d.export = text, text
	export, isShortForm, err := shortform.Expand(text)
	switch {
	case isShortForm && err != nil:
		for _, yamlErr := range textfile.SplitErrors(err) {
			errs = append(errs, fileError{f.path, yamlErr.Line, errors.New(yamlErr.Message)})
		}
		return d, errs
	case isShortForm:
		d.export = export
	case isYAML(f.path):
		return d, nil
	}
	if err = json.Unmarshal(d.export, &d.sections); err == nil {
		return d, nil
	}
	line := 0
	var syntax *json.SyntaxError
	var typeErr *json.UnmarshalTypeError
	switch {
	case errors.As(err, &syntax):
		line = lineAt(text, int(syntax.Offset))
	case errors.As(err, &typeErr):
		line = lineAt(text, int(typeErr.Offset))
	}
	return d, singleError(line, err)
}

// lineAt returns the line number, counted from 1, of the byte before offset in text.
func lineAt(text []byte, offset int) int {
	return 1 + strings.Count(string(text[:min(max(offset-1, 0), len(text))]), "\n")
}

// findKeyLine finds the line for an error message. It searches text for each of keys in turn, as a
// JSON string or YAML key, each after the previous match. It returns the line of the last match, or
// 0 if no key is found.
func findKeyLine(text []byte, keys ...string) int {
	offset, found := 0, false
	for _, key := range keys {
		quoted, err := json.Marshal(key)
		if err != nil || key == "" {
			continue
		}
		pattern := regexp.MustCompile(regexp.QuoteMeta(string(quoted)) + `|(?m:^ *['"]?` + regexp.QuoteMeta(key) + `['"]? *:)`)
		if match := pattern.FindIndex(text[offset:]); match != nil {
			offset, found = offset+match[1], true
		}
	}
	if !found {
		return 0
	}
	return lineAt(text, offset)
}
