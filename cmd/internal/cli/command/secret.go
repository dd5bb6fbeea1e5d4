package command

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"

	"sojourn/cmd/internal/secret"
	"sojourn/internal/textfile"
)

// ReadSecret reads the cluster secret from the file at path. Unless shared is true, it rejects a
// regular file that other users can read.
func ReadSecret(path string, shared bool) (secret.Secret, error) {
	f, err := os.Open(path)
	if errors.Is(err, os.ErrNotExist) {
		return secret.Secret{}, fmt.Errorf("open secret: %w; check the path, or create a secret for a new cluster with \"sojourn keys new FILE\"", err)
	}
	if err != nil {
		return secret.Secret{}, fmt.Errorf("open secret: %w", err)
	}
	defer f.Close() //nolint:errcheck // the file is only read, so a close error is irrelevant
	info, err := f.Stat()
	if err != nil {
		return secret.Secret{}, fmt.Errorf("open secret: %w", err)
	}
	if err := secret.CheckFileMode(info.Mode()); err != nil && !shared && info.Mode().IsRegular() {
		return secret.Secret{}, fmt.Errorf("%s: %w, or pass --secret-shared", path, err)
	}
	data, err := io.ReadAll(io.LimitReader(f, 4*secret.MaxSize))
	if err != nil {
		return secret.Secret{}, fmt.Errorf("read secret: %w", err)
	}
	return ParseSecret(path, data)
}

// ParseSecret parses a cluster secret. source names the file or environment variable that data came
// from, for error messages.
func ParseSecret(source string, data []byte) (secret.Secret, error) {
	s, err := secret.Parse(textfile.DecodeArmored(data))
	if err != nil {
		return secret.Secret{}, fmt.Errorf("%s: %w; create a valid secret with \"sojourn keys new FILE\"", source, err)
	}
	return s, nil
}

// RotateSecret atomically rewrites the cluster secret file at path for the next step of a secret
// rotation, and returns that step's number. In step 1 members also accept the new secret, in step 2
// they use it, and in step 3 the old secret stops granting access.
func RotateSecret(path string) (step int, err error) {
	if _, err := ReadSecret(path, true); err != nil {
		return 0, err
	}
	data, err := textfile.ReadArmoredFile(path)
	if err != nil {
		return 0, fmt.Errorf("read secret: %w", err)
	}
	changed, step, err := secret.AdvanceRotation(data, rand.Reader)
	if err != nil {
		return 0, fmt.Errorf("%s: %w", path, err)
	}
	info, err := os.Stat(path)
	if err != nil {
		return 0, fmt.Errorf("read secret: %w", err)
	}
	tempPath := path + ".next"
	f, err := os.OpenFile(tempPath, os.O_WRONLY|os.O_CREATE|os.O_EXCL, info.Mode().Perm()) //nolint:gosec // the operator chooses the path
	if err != nil {
		return 0, fmt.Errorf("write secret: %w", err)
	}
	_, err = io.WriteString(f, changed)
	if err = errors.Join(err, f.Sync(), f.Close()); err == nil {
		err = os.Rename(tempPath, path)
	}
	if err != nil {
		return 0, errors.Join(fmt.Errorf("write secret: %w", err), os.Remove(tempPath))
	}
	return step, nil
}

// CreateSecretFile generates a cluster secret and writes it to a new file with mode 0600. It fails
// if the file exists.
func CreateSecretFile(path string) error {
	generated, err := secret.Generate(rand.Reader)
	if err != nil {
		return err
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return fmt.Errorf("create secret: %w", err)
	}
	_, err = io.WriteString(f, generated+"\n")
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return fmt.Errorf("write secret: %w", err)
	}
	return nil
}
