package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"time"

	"sojourn/cmd/internal/config"
	"sojourn/internal/realm"
	"sojourn/internal/shellword"
)

// bootstrapTimeout limits the wait for the default journey to be stored. A member can serve
// requests without that journey.
const bootstrapTimeout = 30 * time.Second

// bootstrapMarkerPath returns the path of the marker file which records that a new cluster may
// still need its default journey. The file exists from the first start until the member is ready.
// If that start fails, for example on a port conflict, the next start installs the journey.
func bootstrapMarkerPath(c config.Config) string { return filepath.Join(c.Data, "unfounded") }

// HasStore reports whether a member may have stored data in a data directory.
func HasStore(dataDir string) bool {
	_, err := os.Stat(filepath.Join(dataDir, storeDir))
	return !errors.Is(err, fs.ErrNotExist)
}

// createBootstrapMarker creates a marker file which records that a new cluster still needs its
// default journey, so that the installation is retried if the first start fails. It does so only if
// this member has no stored data yet and may bootstrap a cluster. It must be called before the
// store is opened.
func createBootstrapMarker(c config.Config) error {
	expect, join := c.BootstrapRole()
	joinsOnly := c.Cluster.Standby || c.Cluster.Addr != "" && join && expect == 1
	if c.Dev || joinsOnly || HasStore(c.Data) {
		return nil
	}
	err := os.MkdirAll(c.Data, 0o700)
	if err == nil {
		err = os.WriteFile(bootstrapMarkerPath(c), nil, 0o600)
	}
	if err != nil {
		return fmt.Errorf("create data directory: %w", err)
	}
	return nil
}

// finishBootstrap installs the default journey and the setup link in a new cluster, and logs how to add
// an administrator. It acts only if the marker file from createBootstrapMarker exists, and removes
// that file on success. If several members try at once, only one installs the journey. No journey is
// installed if realms are loaded from files (realmsDir).
func (d *Daemon) finishBootstrap(ctx context.Context) {
	marker := bootstrapMarkerPath(d.config.Config)
	if _, err := os.Stat(marker); err != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, bootstrapTimeout)
	defer cancel()
	installed, err := false, error(nil)
	if d.realmsDir == nil {
		installed, err = d.installDefaultJourney(ctx)
	}
	if err == nil {
		err = d.inviteFirstAdministrator(ctx)
	}
	if err == nil {
		err = os.Remove(marker)
	}
	if err != nil {
		d.config.Log.Warn("cannot install the default journey or the setup link: the next start will try again", "err", err)
		return
	}
	name := realm.DefaultSettings().DefaultTree
	switch {
	case d.config.UsesLDAPAtTopLevel() && d.realmsDir != nil:
		d.config.Log.Info("new cluster: " + noSetupLinkForLDAP + "; list the administrators' LDAP group in roles.administrators " +
			"in the top-level realm's settings \"sojourn\" in realmsDir")
	case installed && d.config.UsesLDAPAtTopLevel():
		d.config.Log.Info("new cluster: installed the default journey; "+noSetupLinkForLDAP+"; make an LDAP group the administrators with this command",
			"tree", name, "command", d.operatorCommand(`realms set / sojourn 'roles.administrators=["GROUP_DN"]' mfa.role=administrator`))
	case installed && d.config.Setup.Administrator != "":
		d.config.Log.Info("new cluster: installed the default journey; open the link that \"sojourn init\" printed", "tree", name)
	case installed:
		d.config.Log.Info("new cluster: installed the default journey; add the first administrator with this command",
			"tree", name, "command", d.operatorCommand("users add "+DemoAdmin+" --admin --password-stdin"))
	}
}

const noSetupLinkForLDAP = "a setup link does not work, because the top-level realm's users are in an LDAP directory"

// operatorCommand returns the shell command that runs "sojourn" with the given arguments against this member, for
// an operator on this machine.
func (d *Daemon) operatorCommand(arguments string) string {
	c := d.config
	host, port, _ := net.SplitHostPort(d.Addr().String())
	if ip := net.ParseIP(host); ip != nil && ip.IsUnspecified() {
		host = "127.0.0.1"
	}
	base := "http://" + net.JoinHostPort(host, port)
	if c.HTTP.TLSCert != "" || c.ACME.Enabled { // the certificate may be valid only for the public host name
		base = cmp.Or(c.HTTP.PublicURL, "https://"+net.JoinHostPort(host, port))
	}
	command := "sojourn " + arguments + " --server " + shellword.Quote(base+c.HTTP.Path)
	if c.SecretFile != "" { // without a file, the secret comes from the environment
		file, err := filepath.Abs(c.SecretFile)
		if err != nil {
			file = c.SecretFile
		}
		command += " --secret " + shellword.Quote(file)
	}
	if c.SecretShared {
		command += " --secret-shared"
	}
	return command
}
