package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
)

// processAttributes puts a member in its own process group, so that signals to the tests do not reach it. It also makes
// the kernel kill the member when the test process exits.
func processAttributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}

// freeze suspends a member with SIGSTOP, and thaw resumes it.
func (m *member) freeze(t *testing.T) { m.signal(t, syscall.SIGSTOP) }
func (m *member) thaw(t *testing.T)   { m.signal(t, syscall.SIGCONT) }

// openFileLimit is how many files this process may open.
func openFileLimit(t *testing.T) uint64 {
	t.Helper()
	var files syscall.Rlimit
	must(t, syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files))
	return files.Cur
}

// smallDisk mounts a tmpfs of the given size until the test ends, and returns its path.
func smallDisk(t *testing.T, size string) string {
	t.Helper()
	dir := t.TempDir()
	must(t, syscall.Mount("tmpfs", dir, "tmpfs", 0, "size="+size))
	t.Cleanup(func() {
		// Cleanups run in reverse order, so the members have already exited.
		if err := syscall.Unmount(dir, 0); err != nil {
			t.Errorf("unmount %s: %v", dir, err)
		}
	})
	return dir
}

// fillDiskLeaving fills a file system until only free bytes remain.
func fillDiskLeaving(t *testing.T, dir string, free int64) {
	t.Helper()
	filler := filepath.Join(dir, "filler")
	if free == 0 {
		// dd is expected to fail when the disk is full.
		_ = exec.CommandContext(t.Context(), "dd", "if=/dev/zero", "of="+filler, "oflag=append", "conv=notrunc", "bs=64k", "status=none").Run()
		return
	}
	var s syscall.Statfs_t
	must(t, syscall.Statfs(dir, &s))
	f, err := os.OpenFile(filler, os.O_CREATE|os.O_WRONLY, 0o600)
	must(t, err)
	must(t, syscall.Fallocate(int(f.Fd()), 0, 0, int64(s.Bavail)*s.Bsize-free))
	must(t, f.Close())
}
