//go:build !linux

package fleet

import (
	"errors"
	"syscall"
	"time"
)

var errLinuxOnly = errors.New("supported only on Linux")

// sysProcAttr returns nil, which leaves children in this process's group, so that Ctrl-C stops them
// too.
func sysProcAttr() *syscall.SysProcAttr { return nil }

func (*Process) setFrozen(bool) error                 { return errLinuxOnly }
func (*Process) waitUntilStopped(time.Duration) error { return errLinuxOnly }
