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

// secretIDFile is the file in the data directory that holds the ID of the cluster's first secret.
const secretIDFile = "secret-id"

// UsedDifferentSecret reports whether a data directory was last used with a cluster secret other
// than s. If so, everything that was signed with the old secret is invalid, including all sessions.
func UsedDifferentSecret(dataDir string, s secret.Secret) (bool, error) {
	stored, err := os.ReadFile(filepath.Join(dataDir, secretIDFile)) //nolint:gosec // the operator configures the data directory
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("read data directory: %w", err)
	}
	return strings.TrimSpace(string(stored)) != s.Original().ID(), nil
}

// recordSecretID writes the cluster secret's ID to the data directory. It logs a warning if the
// directory was last used with a different secret.
func recordSecretID(c Config) error {
	differs, err := UsedDifferentSecret(c.Data, c.Secret)
	if err != nil {
		return err
	}
	if differs {
		c.Log.Warn("the cluster secret differs from the one last used with this data directory, so all sessions are invalid: if this is unintended, stop this member and start it with the previous secret")
	}
	if err := os.WriteFile(filepath.Join(c.Data, secretIDFile), []byte(c.Secret.Original().ID()+"\n"), 0o600); err != nil {
		return fmt.Errorf("record the secret's ID in the data directory: %w", err)
	}
	return nil
}
