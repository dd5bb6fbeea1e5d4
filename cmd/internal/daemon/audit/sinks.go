package audit

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// files are AM's: access.audit.json and so on.
type files map[Topic]*rotated

func openFiles(w Where, now func() time.Time) (files, error) {
	if err := os.MkdirAll(w.Folder, 0o700); err != nil {
		return nil, fmt.Errorf("create audit log directory: %w", err)
	}
	f := files{}
	for _, t := range [...]Topic{Access, Activity, Authentication, Config} {
		f[t] = &rotated{name: filepath.Join(w.Folder, string(t)+".audit.json"), most: int64(w.Size) << 20, keep: w.Keep, now: now}
		if err := f[t].open(); err != nil {
			return nil, errors.Join(err, f.Close())
		}
	}
	return f, nil
}

func (f files) write(t Topic, line []byte) error { return f[t].write(line) }

func (f files) Close() error {
	var errs []error
	for _, file := range f {
		errs = append(errs, file.Close())
	}
	return errors.Join(errs...)
}

// rotated is a file that is put aside when it has grown to most bytes. Of those that were, the
// latest are kept.
type rotated struct {
	name string
	most int64
	keep int
	now  func() time.Time

	file *os.File // nil when it could not be opened again
	size int64
}

func (r *rotated) open() error {
	file, err := os.OpenFile(r.name, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return fmt.Errorf("open audit log: %w", err)
	}
	about, err := file.Stat()
	if err != nil {
		return errors.Join(err, file.Close())
	}
	r.file, r.size = file, about.Size()
	return nil
}

func (r *rotated) write(line []byte) error {
	var fault error // of putting the file aside, which keeps no line from being written
	if r.file != nil && r.size > 0 && r.size+int64(len(line)) > r.most {
		fault = r.putAside()
	}
	if r.file == nil {
		if err := r.open(); err != nil {
			return errors.Join(fault, err)
		}
	}
	n, err := r.file.Write(line)
	if r.size += int64(n); err != nil && n > 0 { // half a line would spoil the next one
		_ = r.file.Truncate(r.size - int64(n))
		r.size -= int64(n)
	}
	return errors.Join(fault, err)
}

// putAside gives the file a name with the time, and removes the oldest of such a name.
func (r *rotated) putAside() error {
	err := r.Close()
	r.file = nil
	moved := os.Rename(r.name, r.name+r.now().UTC().Format(".20060102T150405.000000000"))
	if !errors.Is(moved, fs.ErrNotExist) { // else somebody has taken it away
		err = errors.Join(err, moved)
	}
	old, _ := filepath.Glob(r.name + ".*") // the name is no pattern that could be wrong
	slices.Sort(old)
	for _, name := range old[:max(len(old)-r.keep, 0)] {
		err = errors.Join(err, os.Remove(name))
	}
	return err
}

func (r *rotated) Close() error {
	if r.file == nil {
		return nil
	}
	return r.file.Close()
}

// output is the process's own, which is not ours to close.
type output struct{ io.Writer }

func (o output) write(_ Topic, line []byte) error {
	_, err := o.Write(line)
	return err
}

func (output) Close() error { return nil }
