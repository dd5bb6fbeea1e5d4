package daemon

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"time"

	"sojourn/actors/nodes"
	"sojourn/cmd/internal/builtin"
	"sojourn/cmd/internal/config"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
	"sojourn/internal/shellword"
)

// defaultJourney names the built-in journey that is installed in a new cluster.
const defaultJourney = "login"

// bootstrapTimeout limits the wait for the default journey to be stored. A member can serve
// requests without that journey.
const bootstrapTimeout = 30 * time.Second

// bootstrapMarkerPath returns the path of the marker file which records that a new cluster may
// still need its default journey. The file exists from the first start until the member is ready.
// If that start fails, for example on a port conflict, the next start installs the journey.
func bootstrapMarkerPath(c config.Config) string { return filepath.Join(c.Data, "unfounded") }

// createBootstrapMarker creates a marker file which records that a new cluster still needs its
// default journey, so that the installation is retried if the first start fails. It does so only if
// this member has no stored data yet and may bootstrap a cluster. It must be called before the
// store is opened.
func createBootstrapMarker(c config.Config) error {
	expect, join := c.BootstrapRole()
	joinsOnly := c.Cluster.Standby || c.Cluster.Addr != "" && join && expect == 1
	if _, err := os.Stat(filepath.Join(c.Data, "store")); c.Dev || joinsOnly || !errors.Is(err, fs.ErrNotExist) {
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

// finishBootstrap installs the default journey in a newly bootstrapped cluster and logs how to add
// an administrator. It acts only if the marker file from createBootstrapMarker exists, and removes
// that file on success. If several members try at once, only one installs the journey. Nothing is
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
		err = os.Remove(marker)
	}
	if err != nil {
		d.config.Log.Warn("cannot install the default journey: the next start will try again", "err", err)
		return
	}
	name := realm.DefaultSettings().DefaultTree
	usesLDAP := slices.ContainsFunc(d.config.LDAP, func(c config.LDAP) bool { return c.Realm == string(realm.Root) })
	switch {
	case installed && usesLDAP: // no command can add an administrator to an LDAP directory
		d.config.Log.Info("new cluster: installed the default journey", "tree", name)
	case installed:
		d.config.Log.Info("new cluster: installed the default journey; add the first administrator with this command", "tree", name, "command", d.addAdminCommand())
	}
}

// defaultLockoutSettings returns the global settings that enable account lockout in a new cluster.
// Without this document, PingAM's default applies, which is no lockout.
func defaultLockoutSettings() realm.Document {
	return realm.Document{Kind: realm.KindGlobal, Realm: realm.Root, ID: realm.DocumentAuthentication, Body: json.RawMessage(
		`{"defaults":{"accountlockout":{"loginFailureLockoutMode":true,"lockoutDuration":5,"lockoutDurationMultiplier":2}}}`)}
}

// initialSettings returns the writes of a new cluster's global settings.
func initialSettings() ([]realm.DocumentWrite, error) {
	body, err := settings.InitialGlobalDocument()
	baseline := realm.Document{Kind: realm.KindGlobal, Realm: realm.Root, ID: realm.DocumentSojourn, Body: body}
	return []realm.DocumentWrite{{Document: defaultLockoutSettings()}, {Document: baseline}}, err
}

// installDefaultJourney stores the default journey and the default settings if the cluster is new and
// has no journeys. It reports whether this member installed the journey.
func (d *Daemon) installDefaultJourney(ctx context.Context) (installed bool, err error) {
	if established, err := d.registry.IsClusterEstablished(ctx); err != nil || established {
		return false, err
	}
	trees, err := d.store.Documents(ctx, realm.KindTree, realm.Root)
	if err != nil || len(trees) > 0 {
		return false, err
	}
	documents, err := defaultJourneyDocuments(realm.Root)
	if err != nil {
		return false, err
	}
	dependencies, treeDoc := documents[:len(documents)-1], documents[len(documents)-1] // the tree refers to the other documents, so it is stored last
	writes, err := initialSettings()
	if err != nil {
		return false, err
	}
	for _, doc := range dependencies {
		writes = append(writes, realm.DocumentWrite{Document: doc})
	}
	if _, err := d.store.WriteDocuments(ctx, writes); err != nil {
		return false, err
	}
	_, installed, err = d.store.PutDocument(ctx, treeDoc, realm.Precondition{IfNoneMatch: true})
	if errors.Is(err, realm.ErrConflict) {
		return false, nil
	}
	return installed, err
}

func defaultJourneyDocuments(r realm.Name) ([]realm.Document, error) {
	export, err := builtin.LoadJourneys(defaultJourney)
	if err != nil {
		return nil, err
	}
	return export.Journeys[0].Documents(r, nodes.Builtin())
}

// addAdminCommand returns the shell command with which an operator on this machine can add the
// first administrator.
func (d *Daemon) addAdminCommand() string {
	c := d.config
	host, port, _ := net.SplitHostPort(d.Addr().String())
	if ip := net.ParseIP(host); ip != nil && ip.IsUnspecified() {
		host = "127.0.0.1"
	}
	base := "http://" + net.JoinHostPort(host, port)
	if c.HTTP.TLSCert != "" { // the certificate may be valid only for the public host name
		base = cmp.Or(c.HTTP.PublicURL, "https://"+net.JoinHostPort(host, port))
	}
	command := "sojourn users add " + DemoAdmin + " --admin --password-stdin --server " + shellword.Quote(base+c.HTTP.Path)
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
