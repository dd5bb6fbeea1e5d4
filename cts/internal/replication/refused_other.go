//go:build !windows

package replication

import "syscall"

// ErrRefused is this platform's "connection refused" error.
const ErrRefused = syscall.ECONNREFUSED
