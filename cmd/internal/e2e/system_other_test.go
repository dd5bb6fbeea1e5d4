//go:build !linux

package e2e

import (
	"syscall"
	"testing"
)

func processAttributes() *syscall.SysProcAttr { return nil }

func (*member) freeze(t *testing.T) { onLinux(t) }
func (*member) thaw(t *testing.T)   { onLinux(t) }

func openFileLimit(t *testing.T) uint64 { onLinux(t); return 0 }

func smallDisk(t *testing.T, _ string) string { onLinux(t); return "" }

func fillDiskLeaving(t *testing.T, _ string, _ int64) { onLinux(t) }

func onLinux(t *testing.T) {
	t.Helper()
	t.Skip("requires Linux")
}
