package coherence

import (
	"time"

	"golang.org/x/sys/windows"
)

// Boottime returns the time since boot, including time spent in suspend.
func Boottime() time.Duration { return windows.DurationSinceBoot() }
