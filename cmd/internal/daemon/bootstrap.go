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
	"regexp"
	"slices"
	"strings"
	"time"

	"sojourn/actors/nodes"
	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/ready"
	"sojourn/internal/realm"
)

// firstJourney is the ready journey that a new cluster lets people log in with.
const firstJourney = "login"

// firstPatience bounds the wait for the first journey to be stored, which no member has to
// have before it answers.
const firstPatience = 30 * time.Second

// unfounded is a file beside the store, from before a folder is used for the first time
// until its member has answered: the cluster that it founds may lack a journey. A start
// that fails in between, for a port is taken, leaves it to the next.
func unfounded(c config.Config) string { return filepath.Join(c.Data, "unfounded") }

// mayFound notes that this member has an empty folder and may found a cluster with it. It
// is called before the store is opened.
func mayFound(c config.Config) error {
	joins := c.Cluster.Addr != "" && len(c.Cluster.Join) > 0 && c.Cluster.Expect == 1
	if _, err := os.Stat(filepath.Join(c.Data, "store")); c.Dev || joins || !errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	err := os.MkdirAll(c.Data, 0o700)
	if err == nil {
		err = os.WriteFile(unfounded(c), nil, 0o600)
	}
	if err != nil {
		return fmt.Errorf("create data directory: %w", err)
	}
	return nil
}

// found gives a cluster its first journey if it was just founded and has none, and says how
// to go on from there. Of members that do so at once, one succeeds. A folder of realms has
// the journeys that it has.
func (d *Daemon) found(ctx context.Context) {
	note := unfounded(d.config.Config)
	if _, err := os.Stat(note); err != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, firstPatience)
	defer cancel()
	made, err := false, error(nil)
	if d.folder == nil {
		made, err = d.putFirstJourney(ctx)
	}
	if err == nil {
		err = os.Remove(note)
	}
	if err != nil {
		d.config.Log.Warn("cannot install the default journey: the next start will try again", "err", err)
		return
	}
	name := realm.DefaultSettings().DefaultTree
	elsewhere := slices.ContainsFunc(d.config.LDAP, func(c config.LDAP) bool { return c.Realm == string(realm.Root) })
	switch {
	case made && elsewhere: // where no command can add anybody
		d.config.Log.Info("new cluster: installed the default journey", "tree", name)
	case made:
		d.config.Log.Info("new cluster: installed the default journey; add the first administrator with this command", "tree", name, "command", d.addAdministrator())
	}
}

// firstLockout is what a new cluster does about guessed passwords. AM's default, which holds
// where this document is not, is nothing.
func firstLockout() realm.Document {
	return realm.Document{Kind: realm.KindGlobal, Realm: realm.Root, ID: realm.DocumentAuthentication, Body: json.RawMessage(
		`{"defaults":{"accountlockout":{"loginFailureLockoutMode":true,"lockoutDuration":5,"lockoutDurationMultiplier":2}}}`)}
}

// putFirstJourney reports whether a new cluster had none, and this member stored one.
func (d *Daemon) putFirstJourney(ctx context.Context) (made bool, err error) {
	if joined, err := d.registry.Established(ctx); err != nil || joined {
		return false, err
	}
	have, err := d.store.Documents(ctx, realm.KindTree, realm.Root)
	if err != nil || len(have) > 0 {
		return false, err
	}
	export, err := ready.Journeys(firstJourney)
	if err != nil {
		return false, err
	}
	documents, err := export.Journeys[0].Documents(realm.Root, nodes.Builtin())
	if err != nil {
		return false, err
	}
	parts, whole := documents[:len(documents)-1], documents[len(documents)-1] // the tree names the others
	writes := []realm.DocumentWrite{{Document: firstLockout()}}
	for _, one := range parts {
		writes = append(writes, realm.DocumentWrite{Document: one})
	}
	if _, err := d.store.WriteDocuments(ctx, writes); err != nil {
		return false, err
	}
	_, made, err = d.store.PutDocument(ctx, whole, realm.Precondition{IfNoneMatch: true})
	if errors.Is(err, realm.ErrConflict) {
		return false, nil
	}
	return made, err
}

// addAdministrator is the command that adds one, for a shell on this machine.
func (d *Daemon) addAdministrator() string {
	c := d.config
	host, port, _ := net.SplitHostPort(d.Addr().String())
	if ip := net.ParseIP(host); ip != nil && ip.IsUnspecified() {
		host = "127.0.0.1"
	}
	base := "http://" + net.JoinHostPort(host, port)
	if c.HTTP.TLSCert != "" { // which may be for the public name alone
		base = cmp.Or(c.HTTP.PublicURL, "https://"+net.JoinHostPort(host, port))
	}
	command := "sojourn users add " + demoAdmin + " --admin --password-stdin --server " + shellWord(base+c.HTTP.Path)
	if c.SecretFile != "" { // else it is in the environment
		file, err := filepath.Abs(c.SecretFile)
		if err != nil {
			file = c.SecretFile
		}
		command += " --secret " + shellWord(file)
	}
	if c.SecretShared {
		command += " --secret-shared"
	}
	return command
}

// shellWord quotes a text that a shell would take apart.
func shellWord(text string) string {
	if regexp.MustCompile(`^[A-Za-z0-9_./:@%+=,-]+$`).MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
