package amexport

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"sojourn/internal/textencoding"
)

// Limits of a Dir.
const (
	MaxFiles     = 20_000
	MaxFileBytes = 64 << 20
	MaxBytes     = 256 << 20 // total size of the files that are read
	MaxDepth     = 32
)

// Errors for a Dir that exceeds a limit.
var (
	ErrTooManyFiles = fmt.Errorf("the directory contains more than %d files: specify the subdirectory with the configuration", MaxFiles)
	ErrTooLarge     = fmt.Errorf("the files are larger than %d MiB in total", MaxBytes>>20)
)

// Dir reads the text files of a directory. It is not safe for concurrent use.
type Dir struct {
	FS fs.FS
	// Path is the slash-separated location of FS, which can contain the name of a realm. It may be empty.
	Path string
	// MaxFileBytes limits each file.
	MaxFileBytes int64

	bytesRead int64
	wasRead   map[string]bool
	entries   map[string][]fs.DirEntry // by directory
}

// IsZip reports whether data begins like a zip archive.
func IsZip(data []byte) bool { return bytes.HasPrefix(data, []byte("PK")) }

// OpenZip returns the files of a zip archive, unless they expand to more than maxBytes. Reading a file fails as
// soon as it exceeds the size that the archive declares.
func OpenZip(data []byte, maxBytes uint64) (fs.FS, error) {
	archive, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return nil, fmt.Errorf("read the zip archive: %w", err)
	}
	if len(archive.File) > MaxFiles {
		return nil, ErrTooManyFiles
	}
	remaining := maxBytes
	for _, f := range archive.File {
		if f.UncompressedSize64 > remaining {
			return nil, fmt.Errorf("the zip archive expands to more than %d MiB", maxBytes>>20)
		}
		remaining -= f.UncompressedSize64
		f.Name = strings.ReplaceAll(f.Name, `\`, "/") // as PowerShell writes it
		if strings.Count(f.Name, "/") > MaxDepth {
			return nil, fmt.Errorf("the directories in the zip archive are nested deeper than %d levels", MaxDepth)
		}
	}
	return archive, nil
}

// List returns the sorted paths of all files. It omits hidden entries, such as git's, and node_modules, and follows
// no link to a directory.
func (d *Dir) List() (names []string, err error) {
	count := 0
	err = fs.WalkDir(d.FS, ".", func(name string, entry fs.DirEntry, err error) error {
		if name == "." || err != nil {
			return err
		}
		count++
		isSkipped := strings.HasPrefix(entry.Name(), ".") || entry.Name() == "node_modules"
		switch {
		case count > MaxFiles:
			return ErrTooManyFiles
		case isSkipped && entry.IsDir():
			return fs.SkipDir
		case strings.Count(name, "/") > MaxDepth:
			return fmt.Errorf("%s: directories are nested deeper than %d levels", path.Dir(name), MaxDepth)
		case !isSkipped && !entry.IsDir():
			names = append(names, name)
		}
		return nil
	})
	return names, err
}

// IsJSON reports whether a file's name has the extension .json, in any case.
func IsJSON(name string) bool { return strings.EqualFold(path.Ext(name), ".json") }

// Read returns the content of the named file as UTF-8.
func (d *Dir) Read(name string) ([]byte, error) {
	raw, err := d.ReadRaw(name)
	if err != nil {
		return nil, err
	}
	return textencoding.Decode(raw)
}

// ReadRaw returns the bytes of the named file. If no file has exactly that name, it falls back to a
// case-insensitive match, because the export may come from a case-insensitive file system.
func (d *Dir) ReadRaw(name string) ([]byte, error) {
	info, err := fs.Stat(d.FS, name)
	if errors.Is(err, fs.ErrNotExist) {
		if name, err = d.findIgnoringCase(name); err != nil {
			return nil, err
		}
		info, err = fs.Stat(d.FS, name)
	}
	switch {
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular():
		return nil, errors.New("not a regular file")
	case info.Size() > d.MaxFileBytes:
		return nil, fmt.Errorf("larger than %d MiB", d.MaxFileBytes>>20)
	}
	if d.bytesRead += info.Size(); d.bytesRead > MaxBytes {
		return nil, ErrTooLarge
	}
	if d.wasRead == nil {
		d.wasRead = map[string]bool{}
	}
	d.wasRead[name] = true
	return fs.ReadFile(d.FS, name)
}

// WasRead reports whether the named file has been read.
func (d *Dir) WasRead(name string) bool { return d.wasRead[name] }

// findIgnoringCase returns the actual path of the file that matches name case-insensitively.
func (d *Dir) findIgnoringCase(name string) (string, error) {
	found := "."
	for part := range strings.SplitSeq(name, "/") {
		entries, known := d.entries[found]
		if !known {
			var err error
			if entries, err = fs.ReadDir(d.FS, found); err != nil {
				return "", err
			}
			if d.entries == nil {
				d.entries = map[string][]fs.DirEntry{}
			}
			d.entries[found] = entries
		}
		i := slices.IndexFunc(entries, func(e fs.DirEntry) bool { return strings.EqualFold(e.Name(), part) })
		if i < 0 {
			return "", &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
		}
		found = path.Join(found, entries[i].Name())
	}
	return found, nil
}

// Locate returns a file of d with what its path implies. The name of a realm is the directory below "realm"
// (frodo, PingAM) or "realms" (fr-config-manager, Amster).
func (d *Dir) Locate(name string, text []byte) File {
	const globalDepth = 3 // a directory further up that is named "global" is the user's
	file := File{Name: name, Text: text}
	dirs := strings.Split(path.Dir(path.Join(d.Path, name)), "/")
	for i, dir := range slices.Backward(dirs) {
		switch {
		case i > 0 && (strings.EqualFold(dirs[i-1], "realm") || strings.EqualFold(dirs[i-1], "realms")):
			file.Realm = dir
			return file
		case i >= len(dirs)-globalDepth && strings.EqualFold(dir, "global"):
			file.IsGlobal = true
			return file
		}
	}
	return file
}

// Objects returns the objects in the named files. A file that cannot be read becomes an object with an Err. The
// error is ErrTooLarge.
func (d *Dir) Objects(names []string) (all []Object, _ error) {
	for _, name := range names {
		text, err := d.Read(name)
		if errors.Is(err, ErrTooLarge) {
			return nil, err
		}
		file := d.Locate(name, text)
		var objects []Object
		if err == nil {
			objects, err = Split(file, MaxFileBytes)
		}
		if err != nil {
			broken := file.newObject()
			broken.ID = name
			broken.Err = err
			objects = []Object{broken}
		}
		all = append(all, objects...)
	}
	return all, nil
}
