package main

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"time"
)

// writeArchive writes the tar.gz archive, whose layout matches /usr/local.
func (r *release) writeArchive(name, binary string) error {
	entries := append([]file{{path: "bin/sojourn", mode: 0o755, source: binary}}, r.reference...)
	for i := range entries {
		entries[i].path = path.Join("sojourn-"+r.version, entries[i].path)
	}
	return r.writeTarGz(name, entries)
}

// writeTarGz writes the files to a gzip-compressed tar archive.
func (r *release) writeTarGz(name string, entries []file) error {
	out, err := os.Create(name)
	if err != nil {
		return err
	}
	zipped, err := gzip.NewWriterLevel(out, gzip.BestCompression)
	if err != nil {
		return errors.Join(err, out.Close())
	}
	return errors.Join(writeTar(zipped, r.modTime, entries), zipped.Close(), out.Close())
}

// writeTar writes a reproducible tar archive: entries have no owner, and all have the same modification
// time.
func writeTar(w io.Writer, modTime time.Time, entries []file) error {
	archive := tar.NewWriter(w)
	for _, f := range entries {
		if err := addTarEntry(archive, modTime, f); err != nil {
			return fmt.Errorf("pack %s: %w", f.path, err)
		}
	}
	return archive.Close()
}

func addTarEntry(archive *tar.Writer, modTime time.Time, f file) error {
	header := &tar.Header{Name: f.path, Mode: int64(f.mode & 0o7777), ModTime: modTime, Typeflag: tar.TypeReg}
	if f.mode.IsDir() {
		header.Name, header.Typeflag = f.path+"/", tar.TypeDir
		return archive.WriteHeader(header)
	}
	source, err := os.Open(f.source)
	if err != nil {
		return err
	}
	defer source.Close() //nolint:errcheck // the file is only read
	info, err := source.Stat()
	if err != nil {
		return err
	}
	header.Size = info.Size()
	if err := archive.WriteHeader(header); err != nil {
		return err
	}
	_, err = io.Copy(archive, source)
	return err
}
