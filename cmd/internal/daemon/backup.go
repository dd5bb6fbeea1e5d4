package daemon

import (
	"context"
	"io"
	"log/slog"
	"path/filepath"
	"time"

	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/secret"
	"sojourn/cts"
	"sojourn/http/api/admin"
	"sojourn/http/service"
)

// ReencryptBackup copies a backup from src to dst, and changes its encryption from the old cluster
// secret to the new one.
func ReencryptBackup(dst io.Writer, src io.Reader, oldSecret, newSecret secret.Secret) error {
	return cts.ReencryptBackup(dst, src, oldSecret.Derive(secret.Backup), newSecret.Derive(secret.Backup))
}

// CheckBackup validates a backup as a restore would in a cluster with secret s, and returns a
// summary of its contents.
func CheckBackup(src io.Reader, s secret.Secret) (cts.BackupSummary, error) {
	return cts.CheckBackup(src, backupKeys(s)...)
}

// backupKeys derives a backup key from each version of the cluster secret. The first key encrypts
// new backups, and the others only decrypt older backups.
func backupKeys(s secret.Secret) (keys [][]byte) {
	for _, version := range s.All() {
		keys = append(keys, version.Derive(secret.Backup))
	}
	return keys
}

// backupStore gives the REST API access to backups.
type backupStore struct {
	*cts.Store

	changes changeHistory
}

// Restore replaces the whole store with a backup, and retains the change history.
func (a backupStore) Restore(ctx context.Context, backup io.Reader) error {
	reauthorize := func() error { return service.Reauthorize(ctx) }
	return a.changes.RecordRestore(ctx, requestOrigin(ctx), func() error { return toAPIError(a.Store.Restore(ctx, backup, reauthorize)) })
}

// OpenBackup opens a backup so that the REST API can read its contents. An invalid backup is
// reported as an API error.
func (a backupStore) OpenBackup(ctx context.Context, src io.Reader) (admin.BackupReader, error) {
	opened, err := a.Store.OpenBackup(ctx, src)
	if err != nil {
		return nil, toAPIError(err)
	}
	return opened, nil
}

// BackupDataDir writes a backup of a stopped member's data directory to dst, encrypted with the
// cluster secret s. release is the version of this binary. keyFile is the member's
// encryption.keyFile setting, and may be empty. The function makes a temporary copy of the data
// under tempDir.
func BackupDataDir(ctx context.Context, dataDir string, s secret.Secret, release, keyFile, tempDir string, dst io.Writer) error {
	c := Config{Config: config.Config{Data: dataDir}, Secret: s}
	dir := filepath.Join(dataDir, storeDir)
	encrypted, err := cts.IsEncrypted(dir)
	if err != nil {
		return err
	}
	c.Encryption = config.Encryption{Enabled: encrypted, KeyFile: keyFile}
	key, err := loadAtRestKey(c)
	if err != nil {
		return err
	}
	return cts.BackupDataDir(ctx, cts.Config{
		Dir: dir, Key: key, BackupKey: s.Derive(secret.Backup), Release: release, Now: time.Now, Log: slog.New(slog.DiscardHandler),
	}, tempDir, dst)
}
