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

// topicFiles is a sink that writes one file per topic, named as in PingAM: access.audit.json and so
// on.
type topicFiles map[Topic]*rotatingFile

// openTopicFiles opens one rotating audit log file in c.Dir for each topic: access, activity,
// authentication and config.
func openTopicFiles(c Options, now func() time.Time) (topicFiles, error) {
	if err := os.MkdirAll(c.Dir, 0o700); err != nil {
		return nil, fmt.Errorf("create audit log directory: %w", err)
	}
	f := topicFiles{}
	for _, t := range [...]Topic{Access, Activity, Authentication, Config} {
		f[t] = &rotatingFile{name: filepath.Join(c.Dir, string(t)+".audit.json"), maxBytes: int64(c.MaxSizeMiB) << 20, maxBackups: c.MaxBackups, now: now}
		if err := f[t].open(); err != nil {
			return nil, errors.Join(err, f.Close())
		}
	}
	return f, nil
}

func (f topicFiles) write(t Topic, line []byte) error { return f[t].write(line) }

func (f topicFiles) Close() error {
	var errs []error
	for _, file := range f {
		errs = append(errs, file.Close())
	}
	return errors.Join(errs...)
}

// rotatingFile is a log file that is rotated when it reaches maxBytes. Only the newest maxBackups
// rotated files are retained.
type rotatingFile struct {
	name       string
	maxBytes   int64
	maxBackups int
	now        func() time.Time

	file *os.File // nil if reopening after a rotation failed
	size int64
}

func (r *rotatingFile) open() error {
	file, err := os.OpenFile(r.name, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return fmt.Errorf("open audit log: %w", err)
	}
	info, err := file.Stat()
	if err != nil {
		return errors.Join(err, file.Close())
	}
	r.file, r.size = file, info.Size()
	return nil
}

// write appends a line to the file, and first rotates the file if the line would exceed the size
// limit.
func (r *rotatingFile) write(line []byte) error {
	var rotateErr error // a failed rotation does not prevent the write
	if r.file != nil && r.size > 0 && r.size+int64(len(line)) > r.maxBytes {
		rotateErr = r.rotate()
	}
	if r.file == nil {
		if err := r.open(); err != nil {
			return errors.Join(rotateErr, err)
		}
	}
	n, err := r.file.Write(line)
	if r.size += int64(n); err != nil && n > 0 { // remove the partial line, which would corrupt the next line
		_ = r.file.Truncate(r.size - int64(n))
		r.size -= int64(n)
	}
	return errors.Join(rotateErr, err)
}

// rotate closes the log file, renames it with a timestamp suffix, and deletes the oldest rotated
// files in excess of maxBackups.
func (r *rotatingFile) rotate() error {
	err := r.Close()
	r.file = nil
	renameErr := os.Rename(r.name, r.name+r.now().UTC().Format(".20060102T150405.000000000"))
	if !errors.Is(renameErr, fs.ErrNotExist) { // ErrNotExist means that another program moved or deleted the file
		err = errors.Join(err, renameErr)
	}
	dir := filepath.Dir(r.name)
	backups, _ := fs.Glob(os.DirFS(dir), filepath.Base(r.name)+".*") // Glob fails only for a malformed pattern
	slices.Sort(backups)
	for _, name := range backups[:max(len(backups)-r.maxBackups, 0)] {
		err = errors.Join(err, os.Remove(filepath.Join(dir, name)))
	}
	return err
}

func (r *rotatingFile) Close() error {
	if r.file == nil {
		return nil
	}
	return r.file.Close()
}

// writerSink writes all topics to one writer, normally standard output. It does not own the writer,
// so Close does nothing.
type writerSink struct{ io.Writer }

func (w writerSink) write(_ Topic, line []byte) error {
	_, err := w.Write(line)
	return err
}

func (writerSink) Close() error { return nil }
