package realmdir

import (
	"bytes"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"sojourn/http/service/config"
)

type exportFile struct {
	data      []byte
	isPrivate bool // it contains secrets
}

// exportFiles holds the files of one directory. The zero value is empty.
type exportFiles struct {
	byName map[string]exportFile
	taken  map[string]bool // the names in lower case, because some file systems ignore case
}

// add turns a user-chosen name into a portable file name that ends in suffix. It percent-encodes unsafe characters,
// and appends a number if the name is taken.
func (f *exportFiles) add(name, suffix string, file exportFile) {
	if f.byName == nil {
		*f = exportFiles{byName: map[string]exportFile{}, taken: map[string]bool{}}
	}
	var b strings.Builder
	for _, r := range name {
		if r < ' ' || strings.ContainsRune(`/\:*?"<>|%~`, r) || r == '.' && b.Len() == 0 {
			fmt.Fprintf(&b, "%%%02X", r)
			continue
		}
		b.WriteRune(r)
	}
	base := strings.ToValidUTF8(b.String()[:min(b.Len(), 180)], "")
	name = base + suffix
	for n := 2; f.taken[strings.ToLower(name)]; n++ {
		name = fmt.Sprintf("%s (%d)%s", base, n, suffix)
	}
	f.taken[strings.ToLower(name)] = true
	f.byName[name] = file
}

// writeExportDir writes each of files atomically to dir, and removes the other files of an earlier export.
func writeExportDir(dir string, files exportFiles, kinds config.Table) error {
	old, err := os.ReadDir(dir)
	if err != nil && !os.IsNotExist(err) {
		return fmt.Errorf("write directory: %w", err)
	}
	for _, entry := range old {
		name := filepath.Join(dir, entry.Name())
		if _, keep := files.byName[entry.Name()]; !keep && entry.Type().IsRegular() && isExportFile(name, kinds) {
			if err := os.Remove(name); err != nil {
				return fmt.Errorf("remove obsolete file: %w", err)
			}
		}
	}
	for name, file := range files.byName {
		if err := replaceFile(filepath.Join(dir, name), file); err != nil {
			return err
		}
	}
	return nil
}

// isExportFile reports whether an export may have written a file.
func isExportFile(name string, kinds config.Table) bool {
	return filepath.Base(name) == settingsFileName || strings.HasSuffix(name, journeySuffix) || declaresRealm(name) ||
		slices.ContainsFunc(kinds, func(k config.Kind) bool { return k.Form.Suffix != "" && strings.HasSuffix(name, k.Form.Suffix) })
}

// declaresRealm reports whether a file is the realm.json or realm.yaml of an export.
func declaresRealm(name string) bool {
	base := filepath.Base(name)
	if base != realmFileName && base != yamlFileName {
		return false
	}
	raw, _ := readReference(name) // an unreadable file is not from an export
	if base == yamlFileName {
		_, mark, _ := strings.Cut(yamlHeader(""), "\n")
		return bytes.Contains(raw, []byte(mark))
	}
	for id := range objectWithout(objectWithout(raw)[sectionRealm]) {
		return strings.HasPrefix(id, "/") && strings.HasSuffix(filepath.ToSlash(filepath.Dir(name)), id[1:])
	}
	return false
}

// removeDeletedRealms removes what an earlier export wrote for the realms whose directory is not in exported.
// Other files stay, and so do their directories.
func removeDeletedRealms(dir string, exported map[string]bool, kinds config.Table) error {
	finder := fileFinder{files: os.DirFS(dir)}
	if err := finder.walk(".", 0); err != nil {
		return err
	}
	slices.SortFunc(finder.found, func(a, b string) int { return len(b) - len(a) }) // sub-realms first
	for _, name := range finder.found {
		realmDir := filepath.Join(dir, filepath.FromSlash(path.Dir(name)))
		if exported[realmDir] || !declaresRealm(filepath.Join(realmDir, path.Base(name))) {
			continue
		}
		if err := writeExportDir(realmDir, exportFiles{}, kinds); err != nil {
			return err
		}
		_ = os.Remove(realmDir) // fails if other files remain
	}
	return nil
}

// replaceFile writes a file atomically. The file gets its mode even if it already existed with another one.
func replaceFile(name string, file exportFile) error {
	mode := os.FileMode(0o644)
	if file.isPrivate {
		mode = 0o600
	}
	temporary := filepath.Join(filepath.Dir(name), ".new")
	_ = os.Remove(temporary)                      // WriteFile would keep the mode of a leftover file
	err := os.MkdirAll(filepath.Dir(name), 0o755) //nolint:gosec // files with secrets get mode 0600
	if err == nil {
		err = os.WriteFile(temporary, file.data, mode)
	}
	if err == nil {
		err = os.Rename(temporary, name)
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", name, err)
	}
	return nil
}
