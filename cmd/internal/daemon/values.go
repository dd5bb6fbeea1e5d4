package daemon

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"sojourn/internal/textfile"
)

// configuredValues provides the variables and secrets that an operator sets for scripts and node
// placeholders. Each value is an environment variable or a file in dir. dir is empty if no such
// directory is configured.
type configuredValues struct {
	dir  string
	log  *slog.Logger
	host func() string // returns the host name in the public URL, or ""
}

// resolvePlaceholder returns the value of a placeholder in a node's configuration, such as
// "&{am.server.fqdn}". It tries the environment (AM_SERVER_FQDN), then a file of that name in the
// scripts.values directory, then the built-in value, if any. Only names that start with "esv." or
// "am." can read the environment, so that other variables stay private.
func (v configuredValues) resolvePlaceholder(name string) (string, bool) {
	if strings.HasPrefix(name, "esv.") || strings.HasPrefix(name, "am.") {
		if value, ok := os.LookupEnv(envVarName(name)); ok {
			return value, true
		}
	}
	if value, ok := v.readValueFile(name); ok {
		return value, true
	}
	if name == "am.server.fqdn" && v.host() != "" {
		return v.host(), true
	}
	return "", false
}

func envVarName(name string) string {
	return strings.ToUpper(strings.NewReplacer(".", "_", "-", "_").Replace(name))
}

// lookupVariable returns the value of a script variable, whose name must start with "esv.". For
// example, esv.mail.host comes from the environment variable ESV_MAIL_HOST or from a file named
// esv.mail.host.
func (v configuredValues) lookupVariable(name string) (string, bool) {
	if !strings.HasPrefix(name, "esv.") {
		return "", false
	}
	return v.resolvePlaceholder(name)
}

// valueNamePattern matches the names that are safe to use as file names in the values directory.
var valueNamePattern = regexp.MustCompile(`^\w[\w.-]*$`)

const maxValueNameBytes = 200

// readValueFile returns the value of a variable or secret for scripts, read from the named file in
// the scripts.values directory, without the trailing newline. It returns false if the name is
// invalid or the file cannot be read.
func (v configuredValues) readValueFile(name string) (string, bool) {
	if v.dir == "" || len(name) > maxValueNameBytes || !valueNamePattern.MatchString(name) {
		return "", false
	}
	value, err := textfile.ReadPassword(filepath.Join(v.dir, name))
	if errors.Is(err, fs.ErrNotExist) {
		return "", false
	}
	if err != nil {
		v.log.Error("cannot read a value from scripts.values", "err", err)
		return "", false
	}
	return value, true
}
