package cts

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"time"

	"sojourn/cts/internal/disk"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// BackupSummary describes the contents of a backup.
type BackupSummary struct {
	// Created and Release are the backup's creation time and the release that created it. Both are
	// zero for backups from early releases, which did not record them.
	Created time.Time
	Release string
	// LatestWrite is the time of the newest document or session in the backup. The backup was
	// created no earlier than this.
	LatestWrite time.Time
	// Realms summarizes each realm, sorted by name.
	Realms []RealmSummary
}

// RealmSummary counts the objects of one realm in a backup.
type RealmSummary struct {
	Realm realm.Name
	Users, Journeys, Clients,
	Others, // counts nodes, scripts, settings, email templates, webhooks and identity providers
	Sessions int
}

// CheckBackup verifies the backup in src as Restore does, in a single pass, and summarizes its
// contents. keys are the decryption keys to try. It returns ErrBackup if the backup is invalid or
// incomplete.
func CheckBackup(src io.Reader, keys ...[]byte) (BackupSummary, error) {
	ciphers, err := backupCiphers(keys...)
	if err != nil {
		return BackupSummary{}, err
	}
	c := backupCounter{realms: map[realm.Name]*RealmSummary{}}
	c.forRealm(realm.Root)
	note, err := readBackup(src, ciphers, c.count)
	if err != nil {
		return BackupSummary{}, err
	}
	summary := BackupSummary{Created: note.Created, Release: note.Release, LatestWrite: c.latest}
	for _, name := range slices.Sorted(maps.Keys(c.realms)) {
		summary.Realms = append(summary.Realms, *c.realms[name])
	}
	return summary, nil
}

// readBackup reads a whole backup, passes each decoded record to visit, and verifies the key count
// and checksum. It returns the note from the backup's header, which has the creation time and
// release.
func readBackup(src io.Reader, ciphers []*disk.Cipher, visit func(any)) (record.BackupInfo, error) {
	var got record.Totals
	header, want, err := state.ReadStream(src, ciphers, func(_ state.StreamHeader, pairs []record.KeyValue) error {
		for _, p := range pairs {
			decoded, err := record.DecodeKeyValue(p)
			if err != nil {
				return fmt.Errorf("%w: %w", ErrBackup, err)
			}
			state.AddToTotals(&got, p.Key, p.Value)
			visit(decoded)
		}
		return nil
	})
	if err != nil {
		return record.BackupInfo{}, err
	}
	if got != want {
		return record.BackupInfo{}, fmt.Errorf("%w: its keys do not match its checksum", ErrBackup)
	}
	return record.DecodeBackupInfo(header.Config), nil
}

// backupCounter accumulates the counts for a BackupSummary while a backup is read.
type backupCounter struct {
	realms map[realm.Name]*RealmSummary
	latest time.Time
}

// forRealm returns the summary of the named realm, creating it if necessary.
func (c *backupCounter) forRealm(name realm.Name) *RealmSummary {
	if c.realms[name] == nil {
		c.realms[name] = &RealmSummary{Realm: name}
	}
	return c.realms[name]
}

// count adds a user, session or document from the backup to its realm's summary, and ignores other
// records.
func (c *backupCounter) count(decoded any) {
	switch v := decoded.(type) {
	case identity.Identity:
		if !identity.IsPseudoRealm(v.Realm) {
			c.forRealm(v.Realm).Users++
		}
	case session.Session:
		c.forRealm(v.Principal.Realm).Sessions++
		c.updateLatest(v.Created)
	case realm.Document:
		c.countDocument(v)
	}
}

// countDocument adds a configuration document to its realm's summary and updates the time of the
// latest write.
func (c *backupCounter) countDocument(d realm.Document) {
	if micros, err := strconv.ParseInt(d.Rev, 10, 64); err == nil {
		c.updateLatest(time.UnixMicro(micros).UTC())
	}
	switch d.Kind {
	case realm.KindRealm:
		c.forRealm(realm.Name(d.ID))
	case realm.KindTree:
		c.forRealm(d.Realm).Journeys++
	case realm.KindClient:
		c.forRealm(d.Realm).Clients++
	case realm.KindNode, realm.KindScript, realm.KindSettings, realm.KindGlobal, realm.KindEmailTemplate, realm.KindWebhook, realm.KindMailServer,
		realm.KindPublicURL, realm.KindLDAPDirectory, realm.KindIdentityProvider, realm.KindForwardAuthApp, realm.KindGroup,
		realm.KindAuthModule, realm.KindAuthChain, realm.KindResourceType, realm.KindPolicySet, realm.KindPolicy, realm.KindAgent:
		c.forRealm(d.Realm).Others++
	case realm.KindRegistration: // not configuration
	case realm.KindIncarnation, realm.KindBootstrap, realm.KindVersion, realm.KindKeys, realm.KindRealmKeys, realm.KindBackup, realm.KindMigration, realm.KindACME, realm.KindChange: // cluster-internal documents are not counted
	}
}

func (c *backupCounter) updateLatest(at time.Time) {
	if at.After(c.latest) {
		c.latest = at
	}
}
