//go:build !linux

package workers

import (
	"os"
	"os/exec"
	"time"
)

func executablePath() (string, error) { return os.Executable() }

func setProcessAttributes(*exec.Cmd) {}

var started = time.Now() //nolint:gochecknoglobals // reference point for processCPUTime

// processCPUTime estimates a process's CPU time as a tenth of the elapsed time, because the real
// value is not available on this platform.
func processCPUTime(int) time.Duration { return time.Since(started) / 10 }

func raiseOOMScore() {}

func threadID() int { return 0 }

func setIdlePriority(int) bool { return false }
