package replication

import "golang.org/x/sys/windows"

// ErrRefused is this platform's "connection refused" error.
const ErrRefused = windows.WSAECONNREFUSED
