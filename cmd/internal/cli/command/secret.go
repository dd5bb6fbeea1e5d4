package command

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"

	"sojourn/cmd/internal/secret"
	"sojourn/cmd/internal/textfile"
)

// ReadSecret reads the cluster secret from a file that only its owner may read,
// or from any file when shared.
func ReadSecret(path string, shared bool) (secret.Secret, error) {
	f, err := os.Open(path)
	if errors.Is(err, os.ErrNotExist) {
		return secret.Secret{}, fmt.Errorf("open secret: %w; check the path, or create a secret for a new cluster with \"sojourn keys new FILE\"", err)
	}
	if err != nil {
		return secret.Secret{}, fmt.Errorf("open secret: %w", err)
	}
	defer f.Close() //nolint:errcheck // nothing was written
	info, err := f.Stat()
	if err != nil {
		return secret.Secret{}, fmt.Errorf("open secret: %w", err)
	}
	if err := secret.CheckMode(info.Mode()); err != nil && !shared && info.Mode().IsRegular() {
		return secret.Secret{}, fmt.Errorf("%s: %w, or pass --secret-shared", path, err)
	}
	text, err := io.ReadAll(io.LimitReader(f, 4*secret.MaxSize))
	if err != nil {
		return secret.Secret{}, fmt.Errorf("read secret: %w", err)
	}
	return ParseSecret(path, text)
}

// ParseSecret reads the cluster secret from a text that comes from a place of this
// name.
func ParseSecret(from string, text []byte) (secret.Secret, error) {
	s, err := secret.Parse(textfile.Armour(text))
	if err != nil {
		return secret.Secret{}, fmt.Errorf("%s: %w; create a valid secret with \"sojourn keys new FILE\"", from, err)
	}
	return s, nil
}

// ChangeSecret takes the next step to another secret in a file, and tells which that was.
func ChangeSecret(path string) (step int, err error) {
	if _, err := ReadSecret(path, true); err != nil {
		return 0, err
	}
	text, err := textfile.ReadArmour(path)
	if err != nil {
		return 0, fmt.Errorf("read secret: %w", err)
	}
	changed, step, err := secret.Change(text, rand.Reader)
	if err != nil {
		return 0, fmt.Errorf("%s: %w", path, err)
	}
	info, err := os.Stat(path)
	if err != nil {
		return 0, fmt.Errorf("read secret: %w", err)
	}
	beside := path + ".next"
	f, err := os.OpenFile(beside, os.O_WRONLY|os.O_CREATE|os.O_EXCL, info.Mode().Perm()) //nolint:gosec // the operator names it
	if err != nil {
		return 0, fmt.Errorf("write secret: %w", err)
	}
	_, err = io.WriteString(f, changed)
	if err = errors.Join(err, f.Sync(), f.Close()); err == nil {
		err = os.Rename(beside, path)
	}
	if err != nil {
		return 0, errors.Join(fmt.Errorf("write secret: %w", err), os.Remove(beside))
	}
	return step, nil
}

// WriteSecret puts a new secret into a file that must not exist yet.
func WriteSecret(path string) error {
	text, err := secret.Generate(rand.Reader)
	if err != nil {
		return err
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return fmt.Errorf("create secret: %w", err)
	}
	_, err = io.WriteString(f, text+"\n")
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return fmt.Errorf("write secret: %w", err)
	}
	return nil
}
