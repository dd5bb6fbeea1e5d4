package doctor

import (
	"fmt"

	"golang.org/x/sys/unix"

	"sojourn/cmd/internal/config"
)

// volume is how much is free where a folder is, and what network file system it is on, if any.
func volume(folder string) (free config.Size, network string, err error) {
	var s unix.Statfs_t
	if err := unix.Statfs(folder, &s); err != nil {
		return 0, "", fmt.Errorf("inspect file system: %w", err)
	}
	return config.Size(s.Bavail) * config.Size(s.Bsize), networkSystem(uint32(s.Type)), nil //nolint:gosec // types have 32 bits
}

// networkSystem names the file systems whose data is on other machines, by statfs(2).
func networkSystem(kind uint32) string {
	return map[uint32]string{
		unix.NFS_SUPER_MAGIC: "NFS", unix.SMB_SUPER_MAGIC: "SMB", unix.CIFS_SUPER_MAGIC: "SMB", unix.SMB2_SUPER_MAGIC: "SMB",
		unix.V9FS_MAGIC: "9p", unix.CEPH_SUPER_MAGIC: "Ceph", unix.AFS_FS_MAGIC: "AFS", unix.CODA_SUPER_MAGIC: "Coda",
	}[kind]
}
