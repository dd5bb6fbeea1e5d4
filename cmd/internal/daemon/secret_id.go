package daemon

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"sojourn/cmd/internal/secret"
)

// secretFile names, in a member's folder for data, the first secret of the cluster that has used it.
const secretFile = "secret-id"

// OtherSecret reports whether a folder for data was last used with another cluster secret: then
// all that was signed under that is worth nothing, sessions above all.
func OtherSecret(data string, s secret.Secret) (bool, error) {
	text, err := os.ReadFile(filepath.Join(data, secretFile)) //nolint:gosec // the operator names the folder
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("read data directory: %w", err)
	}
	return strings.TrimSpace(string(text)) != s.First().ID(), nil
}

// noteSecret says in the log that the folder was used with another secret, and notes this one.
func noteSecret(c Config) error {
	other, err := OtherSecret(c.Data, c.Secret)
	if err != nil {
		return err
	}
	if other {
		c.Log.Warn("the cluster secret differs from the one last used with this data directory, so all sessions are invalid: if this is unintended, stop this member and start it with the previous secret")
	}
	if err := os.WriteFile(filepath.Join(c.Data, secretFile), []byte(c.Secret.First().ID()+"\n"), 0o600); err != nil {
		return fmt.Errorf("record the secret's ID in the data directory: %w", err)
	}
	return nil
}
