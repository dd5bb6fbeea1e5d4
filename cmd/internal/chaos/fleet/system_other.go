//go:build !linux

package fleet

import (
	"errors"
	"syscall"
	"time"
)

var errSystem = errors.New("supported only on Linux")

// attributes leave members in our group: an interrupt ends all together.
func attributes() *syscall.SysProcAttr { return nil }

func (*Process) stand(bool) error            { return errSystem }
func (*Process) stopped(time.Duration) error { return errSystem }
