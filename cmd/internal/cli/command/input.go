package command

import (
	"errors"
	"fmt"
	"io"
	"os"

	"sojourn/cmd/internal/config"
	"sojourn/internal/textencoding"
)

// ReadFile returns the text in the file at path as UTF-8. It returns an error if the content
// exceeds limit bytes.
func ReadFile(path string, limit int64) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("%w; check the file's path and permissions", err)
	}
	defer f.Close() //nolint:errcheck // the file is only read, so a close error is irrelevant
	return readText(f, path, limit)
}

// ReadInput returns the text in the file at path, or on standard input if path is "-", as UTF-8. It
// returns an error if the content exceeds limit bytes.
func ReadInput(env Env, path string, limit int64) ([]byte, error) {
	if path == "-" {
		return readText(env.Stdin, InputName(path), limit)
	}
	return ReadFile(path, limit)
}

// InputName returns the name to use for path in messages: "standard input" for "-", and otherwise
// path itself.
func InputName(path string) string {
	if path == "-" {
		return "standard input"
	}
	return path
}

// readText reads r as text, converted to UTF-8, and returns an error if it exceeds limit bytes.
// name identifies the input in errors.
func readText(r io.Reader, name string, limit int64) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(textencoding.NewReader(r), limit+1))
	var encodingErr *textencoding.Error
	switch {
	case errors.As(err, &encodingErr):
		return nil, fmt.Errorf("%s: %w", name, err)
	case err != nil:
		return nil, fmt.Errorf("read %s: %w", name, err)
	case int64(len(data)) > limit:
		return nil, fmt.Errorf("%s exceeds the size limit of %s: use a smaller file", name, config.Size(limit))
	}
	return data, nil
}

// OpenInput opens the file at path, or standard input if path is "-". size is the file's size in
// bytes, or 0 if it is unknown.
func OpenInput(env Env, path string) (r io.ReadCloser, size int64, err error) {
	if path == "-" {
		return io.NopCloser(env.Stdin), 0, nil
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, 0, fmt.Errorf("%w; check the file's path and permissions", err)
	}
	if info, err := f.Stat(); err == nil && info.Mode().IsRegular() {
		size = info.Size()
	}
	return f, size, nil
}
