package daemon

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"sojourn/cmd/internal/textfile"
)

// operatorValues are what an operator sets for scripts and for the placeholders of nodes: a
// file each in a folder, none when it is empty.
type operatorValues struct {
	folder string
	log    *slog.Logger
	host   string // by which people know this server, if it was said
}

// placeholder stands for "&{am.server.fqdn}" in a node, and AM_SERVER_FQDN in the
// environment, which has other things too: those alone that begin as AM's do can be read.
func (v operatorValues) placeholder(name string) (string, bool) {
	if strings.HasPrefix(name, "esv.") || strings.HasPrefix(name, "am.") {
		if value, ok := os.LookupEnv(inEnvironment(name)); ok {
			return value, true
		}
	}
	if value, ok := v.secret(name); ok {
		return value, true
	}
	if name == "am.server.fqdn" && v.host != "" {
		return v.host, true
	}
	return "", false
}

func inEnvironment(name string) string {
	return strings.ToUpper(strings.NewReplacer(".", "_", "-", "_").Replace(name))
}

// variable is one that scripts call esv.mail.host, and the environment ESV_MAIL_HOST.
func (v operatorValues) variable(name string) (string, bool) {
	if !strings.HasPrefix(name, "esv.") {
		return "", false
	}
	return v.placeholder(name)
}

// valueName is what values may be called, in maxValueName bytes.
var valueName = regexp.MustCompile(`^\w[\w.-]*$`)

const maxValueName = 200

// secret is the text of a file, without the line end behind it.
func (v operatorValues) secret(name string) (string, bool) {
	if v.folder == "" || len(name) > maxValueName || !valueName.MatchString(name) {
		return "", false
	}
	value, err := textfile.ReadPassword(filepath.Join(v.folder, name))
	if errors.Is(err, fs.ErrNotExist) {
		return "", false
	}
	if err != nil {
		v.log.Error("cannot read a value from scripts.values", "err", err)
		return "", false
	}
	return value, true
}
