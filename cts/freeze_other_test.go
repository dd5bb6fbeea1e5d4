//go:build !linux

package cts

import (
	"os"
	"testing"
)

func freeze(t *testing.T, _ *os.Process) {
	t.Helper()
	t.Skip("only Linux reports when a process has stopped")
}
