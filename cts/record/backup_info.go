package record

import "time"

// BackupInfo is the metadata in a backup: when it was created, and by which release.
type BackupInfo struct {
	Created time.Time
	Release string // the Sojourn release that created the backup
}

// backupInfoVersion is the format version of BackupInfo. A backup whose metadata has a newer
// version can still be restored.
const backupInfoVersion = 1

func (info *BackupInfo) serialize(c *recordCodec) {
	c.serializeTime(&info.Created)
	c.Serialize(&info.Release)
}

// Encode returns the binary form of the backup metadata, which DecodeBackupInfo reads.
func (info BackupInfo) Encode() []byte {
	c := newRecordEncoder(backupInfoVersion, 32)
	info.serialize(&c)
	return c.Bytes()
}

// DecodeBackupInfo decodes a backup's metadata. It returns the zero value if the metadata is in an
// unknown format or is missing, as in backups from earlier releases.
func DecodeBackupInfo(b []byte) BackupInfo {
	var info BackupInfo
	c, err := newRecordDecoder("a note", backupInfoVersion, b)
	if err != nil {
		return BackupInfo{}
	}
	if info.serialize(&c); c.Finish() != nil {
		return BackupInfo{}
	}
	return info
}
