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

	"sojourn/actors/tree"
	"sojourn/cmd/internal/shortform"
	"sojourn/cmd/internal/textfile"
	"sojourn/internal/realm"
)

// Limits on a folder.
const (
	maxFiles = 20_000    // of JSON and YAML; for journeys, of any kind
	maxBytes = 256 << 20 // of those that are read
	maxDepth = 32
)

// isYAML reports whether a file has YAML by its name: journeys as people write them, or anything else.
func isYAML(name string) bool {
	ext := path.Ext(name)
	return strings.EqualFold(ext, ".yaml") || strings.EqualFold(ext, ".yml")
}

// finder looks for the JSON and YAML files of a folder.
type finder struct {
	files fs.FS
	// realms says that the folder is one of realms: links are followed, as in volumes that are
	// replaced by moving one, and it may hold any number of other files. Else links to folders are
	// passed over, and those to files are found.
	realms bool
	found  []string
	all    int
}

// find passes over what editors, file systems and git keep beside the files: hidden ones,
// copies, and whatever is neither JSON nor YAML by its name.
func (f *finder) find(dir string, depth int) error {
	entries, err := fs.ReadDir(f.files, dir)
	if err != nil {
		return fmt.Errorf("read directory: %w", err)
	}
	if depth > maxDepth {
		return fmt.Errorf("%s: directories are nested deeper than %d levels", dir, maxDepth)
	}
	if f.all += len(entries); f.all > maxFiles && !f.realms {
		return errTooMany
	}
	for _, entry := range entries {
		name, kind := path.Join(dir, entry.Name()), entry.Type()
		if strings.HasPrefix(entry.Name(), ".") {
			continue
		}
		if f.realms && kind&fs.ModeSymlink != 0 {
			info, err := fs.Stat(f.files, name)
			if errors.Is(err, fs.ErrNotExist) {
				continue // it was there a moment ago
			}
			if err != nil {
				return fmt.Errorf("read directory: %w", err)
			}
			kind = info.Mode().Type()
		}
		switch {
		case kind.IsDir():
			if err := f.find(name, depth+1); err != nil {
				return err
			}
		case strings.EqualFold(path.Ext(name), ".json"), isYAML(name):
			if f.found = append(f.found, name); len(f.found) > maxFiles {
				return errTooMany
			}
		}
	}
	return nil
}

type realmFile struct {
	path string // within the folder
	raw  []byte
}

// readFiles reads the JSON and YAML files of a folder of realms.
func readFiles(folder fs.FS) ([]realmFile, error) {
	all := finder{files: folder, realms: true}
	if err := all.find(".", 0); err != nil {
		return nil, err
	}
	var files []realmFile
	size := int64(0)
	for _, name := range all.found {
		info, err := fs.Stat(folder, name)
		if err == nil && !info.Mode().IsRegular() {
			continue
		}
		var raw []byte
		if err == nil {
			if size += info.Size(); size > maxBytes {
				return nil, errTooLarge
			}
			raw, err = fs.ReadFile(folder, name)
		}
		if errors.Is(err, fs.ErrNotExist) {
			continue // it was there a moment ago
		}
		if err != nil {
			return nil, fmt.Errorf("read directory: %w", err)
		}
		if isYAML(name) && !bytes.Contains(raw, []byte("journeys")) {
			continue // it belongs to another program
		}
		files = append(files, realmFile{name, raw})
	}
	if len(files) == 0 {
		return nil, errors.New("the directory must contain at least one JSON file or YAML journey file")
	}
	return files, nil
}

// A folder is refused with these.
var (
	errTooMany  = fmt.Errorf("the directory contains more than %d files: specify the subdirectory with the configuration", maxFiles)
	errTooLarge = fmt.Errorf("the files are larger than %d MiB in total", maxBytes>>20)
)

func sumOf(files ...[]realmFile) [32]byte {
	h := sha256.New()
	for _, f := range slices.Concat(files...) {
		fmt.Fprintf(h, "%d %s %d ", len(f.path), f.path, len(f.raw))
		h.Write(f.raw) //nolint:errcheck // a hash takes everything
	}
	return [32]byte(h.Sum(nil))
}

// fileFault is what keeps a part of a folder from holding.
type fileFault struct {
	file string
	line int // 0 when it is the whole file
	err  error
}

// place is whose definitions a file has.
type place struct {
	realm  realm.Name
	global bool // all realms
}

// placeOf reads it from the file's folder: "alpha/eu" is the realm /alpha/eu, "root" or
// none the top level, "@global" all realms. frodo has "realm/root-alpha/…" and "global/…",
// with folders by kind below.
func placeOf(file string, frodo bool) (place, error) {
	dirs := strings.Split(path.Dir(file), "/")
	switch {
	case dirs[0] == "." || dirs[0] == root && len(dirs) == 1:
		return place{realm: realm.Root}, nil
	case dirs[0] == Global, frodo && dirs[0] == "global":
		return place{realm: realm.Root, global: true}, nil
	case frodo && dirs[0] == "realm" && len(dirs) > 1:
		name, err := realm.Parse(strings.TrimPrefix(strings.TrimPrefix(dirs[1], "root"), "-"))
		return place{realm: name}, err
	}
	name, err := realm.Parse(strings.Join(dirs, "/"))
	return place{realm: name}, err
}

// decoded is a file of realms, as UTF-8, whatever editor has saved it.
type decoded struct {
	text    []byte // as it was written
	export  []byte // the same in JSON
	members map[string]json.RawMessage
}

// decodeFile reads a file. It has no members, and no faults, where it belongs to another program.
func decodeFile(f realmFile) (d decoded, faults []fileFault) {
	one := func(line int, err error) []fileFault { return []fileFault{{f.path, line, err}} }
	if len(f.raw) > tree.MaxFileSize {
		return d, one(0, fmt.Errorf("larger than %d bytes", tree.MaxFileSize))
	}
	text, err := textfile.Decode(f.raw)
	if unread, ok := errors.AsType[*textfile.Error](err); ok {
		return d, one(unread.Line, unread.Err)
	}
	if err != nil {
		return d, one(0, err)
	}
	d.text, d.export = text, text
	export, short, err := shortform.Expand(text)
	switch {
	case short && err != nil:
		for _, fault := range textfile.Faults(err) {
			faults = append(faults, fileFault{f.path, fault.Line, errors.New(fault.Text)})
		}
		return d, faults
	case short:
		d.export = export
	case isYAML(f.path):
		return d, nil
	}
	if err = json.Unmarshal(d.export, &d.members); err == nil {
		return d, nil
	}
	line := 0
	var syntax *json.SyntaxError
	var kind *json.UnmarshalTypeError
	switch {
	case errors.As(err, &syntax):
		line = lineAt(text, int(syntax.Offset))
	case errors.As(err, &kind):
		line = lineAt(text, int(kind.Offset))
	}
	return d, one(line, err)
}

func lineAt(text []byte, offset int) int {
	return 1 + strings.Count(string(text[:min(max(offset-1, 0), len(text))]), "\n")
}

// lineOf finds the names one after the other and tells the line of the last that is
// there; 0 when none is. In YAML they are keys.
func lineOf(text []byte, names ...string) int {
	at, found := 0, false
	for _, name := range names {
		quoted, err := json.Marshal(name)
		if err != nil || name == "" {
			continue
		}
		key := regexp.MustCompile(regexp.QuoteMeta(string(quoted)) + `|(?m:^ *['"]?` + regexp.QuoteMeta(name) + `['"]? *:)`)
		if place := key.FindIndex(text[at:]); place != nil {
			at, found = at+place[1], true
		}
	}
	if !found {
		return 0
	}
	return lineAt(text, at)
}
