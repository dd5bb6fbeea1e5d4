package realmdir

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"sojourn/internal/amexport"
	"sojourn/internal/realm"
)

// isYAML reports whether name has the extension .yaml or .yml, in any case.
func isYAML(name string) bool {
	ext := path.Ext(name)
	return strings.EqualFold(ext, ".yaml") || strings.EqualFold(ext, ".yml")
}

func isConfigFile(name string) bool { return amexport.IsJSON(name) || isYAML(name) }

// fileFinder recursively lists the JSON and YAML files in a realms directory. That directory may hold any number of
// unrelated files, and its symbolic links are followed, because Kubernetes updates a volume by swapping a link.
type fileFinder struct {
	files fs.FS
	found []string
}

// walk adds the JSON and YAML files below dir to f.found. It skips hidden entries and all other
// extensions, which excludes editor backups and git metadata.
func (f *fileFinder) walk(dir string, depth int) error {
	entries, err := fs.ReadDir(f.files, dir)
	if err != nil {
		return fmt.Errorf("read directory: %w", err)
	}
	if depth > amexport.MaxDepth {
		return fmt.Errorf("%s: directories are nested deeper than %d levels", dir, amexport.MaxDepth)
	}
	for _, entry := range entries {
		name, kind := path.Join(dir, entry.Name()), entry.Type()
		if strings.HasPrefix(entry.Name(), ".") {
			continue
		}
		if kind&fs.ModeSymlink != 0 {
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
		case isConfigFile(name):
			if f.found = append(f.found, name); len(f.found) > amexport.MaxFiles {
				return amexport.ErrTooManyFiles
			}
		}
	}
	return nil
}

type realmFile struct {
	path string // relative to the realms directory
	raw  []byte
}

// readRealmFiles reads the JSON and YAML files of a realms directory.
func readRealmFiles(fsys fs.FS) ([]realmFile, error) {
	finder := fileFinder{files: fsys}
	if err := finder.walk(".", 0); err != nil {
		return nil, err
	}
	var files []realmFile
	size := int64(0)
	for _, name := range finder.found {
		info, err := fs.Stat(fsys, name)
		if err == nil && !info.Mode().IsRegular() || path.Base(name) == schemaFileName {
			continue
		}
		var raw []byte
		if err == nil {
			if size += info.Size(); size > amexport.MaxBytes {
				return nil, amexport.ErrTooLarge
			}
			raw, err = fs.ReadFile(fsys, name)
		}
		if errors.Is(err, fs.ErrNotExist) {
			continue // the file was removed after it was listed
		}
		if err != nil {
			return nil, fmt.Errorf("read directory: %w", err)
		}
		files = append(files, realmFile{name, raw})
	}
	return files, nil
}

// readReference returns the text of a file that a configuration file refers to, which may be outside the directory.
func readReference(name string) ([]byte, error) {
	return newDir(os.DirFS(filepath.Dir(name))).Read(filepath.Base(name))
}

var errNoFiles = errors.New("the directory must contain at least one JSON file, realm.yaml or YAML journey file")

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

// scope identifies what a file configures: one realm, or the global settings.
type scope struct {
	realm  realm.Name
	global bool // the file has settings for all realms
}

// dir returns the subdirectory for the files of s.
func (s scope) dir() string {
	if s.global {
		return GlobalDir
	}
	return cmp.Or(strings.TrimPrefix(string(s.realm), "/"), rootRealmDir)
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

// lineOfJSONError returns the line of text at which decoding it has failed, or 0.
func lineOfJSONError(text []byte, err error) int {
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		return lineAt(text, int(syntax.Offset))
	}
	if mismatch, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return lineAt(text, int(mismatch.Offset))
	}
	return 0
}

// lineAt returns the line number, counted from 1, of the byte before offset in text.
func lineAt(text []byte, offset int) int {
	return 1 + strings.Count(string(text[:min(max(offset-1, 0), len(text))]), "\n")
}

// findKeyLine finds the line for an error message. From firstLine on, it searches text for each of keys in
// turn, as a JSON string or YAML key, each after the previous match. It returns the line of the last match, or
// 0 if no key is found.
func findKeyLine(text []byte, firstLine int, keys ...string) int {
	offset := 0
	found := false
	for range firstLine - 1 {
		offset += bytes.IndexByte(text[offset:], '\n') + 1
	}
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
