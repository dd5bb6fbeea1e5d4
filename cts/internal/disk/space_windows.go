package disk

import (
	"fmt"

	"golang.org/x/sys/windows"
)

// Free is the space that this process may still use on dir's file system.
func Free(dir string) (uint64, error) {
	name, err := windows.UTF16PtrFromString(dir)
	var free uint64
	if err == nil {
		err = windows.GetDiskFreeSpaceEx(name, &free, nil, nil)
	}
	if err != nil {
		return 0, fmt.Errorf("get free disk space of %s: %w", dir, err)
	}
	return free, nil
}
