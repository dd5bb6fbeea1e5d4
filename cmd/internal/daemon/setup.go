package daemon

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"time"

	"sojourn/actors/catalog"
	"sojourn/http/api/admin"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// setupChecker finds out which steps of setting up a new installation are done.
type setupChecker struct {
	daemon  *Daemon
	catalog *catalog.Catalog
}

func (s setupChecker) checkSetup(ctx context.Context) (wire.Setup, error) {
	c := s.daemon.config
	setup := wire.Setup{Email: s.daemon.canSendEmail()}
	setup.InFile = wire.SetupInFile{PublicURL: c.HTTP.PublicURL != "", CookieDomains: len(c.Cookie.Domains) > 0}
	for _, directory := range s.daemon.directories.fromFile {
		setup.InFile.LDAPRealms = append(setup.InFile.LDAPRealms, string(directory.Realm))
	}
	slices.Sort(setup.InFile.LDAPRealms)
	setup.Certificate = s.daemon.describeACME()
	settings, err := s.catalog.Settings(ctx, realm.Root)
	if err != nil {
		return setup, err
	}
	setup.PublicURL = settings.Deployment.PublicOrigin
	setup.CookieDomains = settings.Deployment.Cookies.Domains
	setup.AdministratorMFA = settings.MFA.IsRequired(realm.Administrator, nil)
	if setup.Application, err = s.hasAnyClient(ctx); err != nil {
		return setup, err
	}
	setup.LastBackup, err = s.readLastBackup(ctx)
	return setup, err
}

func (s setupChecker) hasAnyClient(ctx context.Context) (found bool, err error) {
	store := s.daemon.store
	subrealms, err := store.Documents(ctx, realm.KindRealm, realm.Root)
	if err != nil {
		return false, err
	}
	for _, declaration := range append(subrealms, realm.Document{ID: string(realm.Root)}) {
		err := store.ScanDocuments(ctx, realm.KindClient, realm.Name(declaration.ID), "", func(realm.Document) bool {
			found = true
			return false
		})
		if found || err != nil {
			return found, err
		}
	}
	return false, nil
}

// lastBackupID is the ID of the only document of kind realm.KindBackup. Its body is a backupRecord.
const lastBackupID = "last"

type backupRecord struct {
	Time time.Time `json:"time"`
}

func (s setupChecker) readLastBackup(ctx context.Context) (*time.Time, error) {
	doc, err := s.daemon.store.Document(ctx, realm.KindBackup, realm.Root, lastBackupID)
	if errors.Is(err, realm.ErrNoDocument) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var record backupRecord
	return &record.Time, json.Unmarshal(doc.Body, &record)
}

// recordedBackups stores the time of each complete backup, so that every member can report it.
type recordedBackups struct {
	admin.Backups

	daemon *Daemon
}

// recordBackupTimeout limits how long the end of a backup waits for its time to be stored.
const recordBackupTimeout = 2 * time.Second

// Backup implements admin.Backups. A backup is valid even if its time cannot be stored, for example
// because the disks are full or this is a standby member, which cannot write.
func (b recordedBackups) Backup(ctx context.Context, w io.Writer) error {
	if err := b.Backups.Backup(ctx, w); err != nil || b.daemon.IsStandby() {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, recordBackupTimeout)
	defer cancel()
	body, err := json.Marshal(backupRecord{b.daemon.clock.Now().UTC().Truncate(time.Second)})
	if err == nil {
		_, _, err = b.daemon.store.PutDocument(ctx, realm.Document{Kind: realm.KindBackup, Realm: realm.Root, ID: lastBackupID, Body: body}, realm.Precondition{})
	}
	if err != nil {
		b.daemon.config.componentLog("http").Info("the backup is complete, but its time could not be stored for the admin console", "err", err)
	}
	return nil
}
