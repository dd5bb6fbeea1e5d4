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
	"sojourn/internal/users/identity"
)

// Reseal writes a backup that was made under one cluster secret as one under another.
func Reseal(to io.Writer, from io.Reader, was, is secret.Secret) error {
	return cts.ReencryptBackup(to, from, was.Derive(secret.Backup), is.Derive(secret.Backup))
}

// CheckBackup judges a backup as a restore does in a cluster of this secret, and says what it has.
func CheckBackup(from io.Reader, s secret.Secret) (cts.BackupSummary, error) {
	return cts.CheckBackup(from, backupKeys(s)...)
}

// backupKeys are the key of backups that are made, and those of others that are restored.
func backupKeys(s secret.Secret) (keys [][]byte) {
	for _, one := range s.All() {
		keys = append(keys, one.Derive(secret.Backup))
	}
	return keys
}

// OpenBackup implements admin.Archive.
func (a audited) OpenBackup(ctx context.Context, from io.Reader) (admin.BackupReader, error) {
	opened, err := a.Store.OpenBackup(ctx, from)
	if err != nil {
		return nil, explained(err)
	}
	return opened, nil
}

// ReturnIdentity implements admin.Users.
func (a audited) ReturnIdentity(ctx context.Context, who identity.Identity) error {
	before, there := a.known(ctx, who.Realm, who.Name)
	err := explained(a.people.PutIdentity(ctx, who, false))
	switch {
	case err != nil:
	case there:
		a.tellUser(ctx, "MODIFY", before, who)
	default:
		a.tellUser(ctx, "CREATE", identity.Identity{}, who)
	}
	return err
}

// BackupFolder writes a backup of what a member that does not run has in its folder for data,
// under the cluster secret. release is the version of this program. keyFile is its
// encryption.keyFile, empty for none. A copy of the folder lies below temp meanwhile.
func BackupFolder(ctx context.Context, data string, s secret.Secret, release, keyFile, temp string, to io.Writer) error {
	c := Config{Config: config.Config{Data: data}, Secret: s}
	dir := filepath.Join(data, storeFolder)
	encrypted, err := cts.IsEncrypted(dir)
	if err != nil {
		return err
	}
	c.Encryption = config.Encryption{Enabled: encrypted, KeyFile: keyFile}
	atRest, err := atRestKey(c)
	if err != nil {
		return err
	}
	return cts.BackupDataDir(ctx, cts.Config{
		Dir: dir, Key: atRest, BackupKey: s.Derive(secret.Backup), Release: release, Now: time.Now, Log: slog.New(slog.DiscardHandler),
	}, temp, to)
}
