package doctor

import (
	"fmt"

	"golang.org/x/sys/unix"

	"sojourn/cmd/internal/config"
)

// statVolume returns the free space of the file system that contains dir. networkFS is the file
// system's name, such as "NFS", if it is a network file system.
func statVolume(dir string) (free config.Size, networkFS string, err error) {
	var s unix.Statfs_t
	if err := unix.Statfs(dir, &s); err != nil {
		return 0, "", fmt.Errorf("inspect file system: %w", err)
	}
	return config.Size(s.Bavail) * config.Size(s.Bsize), networkFSName(uint32(s.Type)), nil //nolint:gosec // file system magic numbers fit in 32 bits
}

// networkFSName returns the name of the network file system with the given statfs(2) type, or ""
// for any other file system.
func networkFSName(fsType uint32) string {
	return map[uint32]string{
		unix.NFS_SUPER_MAGIC: "NFS", unix.SMB_SUPER_MAGIC: "SMB", unix.CIFS_SUPER_MAGIC: "SMB", unix.SMB2_SUPER_MAGIC: "SMB",
		unix.V9FS_MAGIC: "9p", unix.CEPH_SUPER_MAGIC: "Ceph", unix.AFS_FS_MAGIC: "AFS", unix.CODA_SUPER_MAGIC: "Coda",
	}[fsType]
}
