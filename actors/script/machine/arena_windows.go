package machine

// releasePages does nothing on Windows, so the pages stay resident.
func releasePages(_, _ uintptr) {}
