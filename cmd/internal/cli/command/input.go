package command

import (
	"errors"
	"fmt"
	"io"
	"os"

	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/textfile"
)

// ReadFile reads a file of text, at most limit bytes of UTF-8.
func ReadFile(path string, limit int64) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("%w; check the file's path and permissions", err)
	}
	defer f.Close() //nolint:errcheck // nothing was written
	return readAll(f, path, limit)
}

// ReadInput is ReadFile, or reads the standard input for "-".
func ReadInput(env Env, path string, limit int64) ([]byte, error) {
	if path == "-" {
		return readAll(env.Stdin, InputName(path), limit)
	}
	return ReadFile(path, limit)
}

// InputName is how messages call a file, or the standard input.
func InputName(path string) string {
	if path == "-" {
		return "standard input"
	}
	return path
}

func readAll(r io.Reader, name string, limit int64) ([]byte, error) {
	text, err := io.ReadAll(io.LimitReader(textfile.NewReader(r), limit+1))
	var unread *textfile.Error
	switch {
	case errors.As(err, &unread):
		return nil, fmt.Errorf("%s: %w", name, err)
	case err != nil:
		return nil, fmt.Errorf("read %s: %w", name, err)
	case int64(len(text)) > limit:
		return nil, fmt.Errorf("%s exceeds the size limit of %s: use a smaller file", name, config.Size(limit))
	}
	return text, nil
}

// OpenInput opens a file, or the standard input for "-". size is zero when it
// is not known.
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
