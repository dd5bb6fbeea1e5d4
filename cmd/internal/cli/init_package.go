package cli

import (
	"fmt"
	"reflect"

	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/daemon"
)

// packagePaths holds the paths that the systemd service of the deb and rpm packages uses.
type packagePaths struct{ config, secret, data, audit string }

func installedPackage() packagePaths {
	return packagePaths{
		config: "/etc/sojourn/sojourn.yaml",
		secret: "/etc/sojourn/secret",
		data:   "/var/lib/sojourn",
		audit:  "/var/log/sojourn",
	}
}

// checkUnused returns an error unless the package's configuration can be replaced without loss: it has the
// values that it was installed with, and the service has never run.
func (p packagePaths) checkUnused() error {
	text, err := command.ReadFile(p.config, config.MaxFileBytes)
	if err != nil {
		return fmt.Errorf("--package needs the deb or rpm package: %w", err)
	}
	installed := config.Default()
	installed.Data = p.data
	installed.SecretFile = p.secret
	installed.Audit.Dir = p.audit
	if current, err := config.Load(config.Sources{File: text}); err != nil || !reflect.DeepEqual(current.Config, installed) {
		return fmt.Errorf("%s was changed after the installation: edit that file instead", p.config)
	}
	if daemon.HasStore(p.data) {
		return fmt.Errorf("the service has already stored data in %s: edit %s instead", p.data, p.config)
	}
	return nil
}
