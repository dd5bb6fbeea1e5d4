package disk

import (
	"errors"
	"fmt"
	"strings"
)

// DamagedError says that a file or folder is damaged, missing or foreign, and what to
// do about it. It is never repaired silently: that could lose what was
// acknowledged.
type DamagedError struct {
	Path   string
	Err    error
	Remedy string
}

// Remedy is the way out for a store whose data cannot be trusted.
const Remedy = "move the data directory aside and start with an empty one; then restore the latest backup, or let the member rejoin its cluster"

func (e *DamagedError) Error() string {
	remedy := e.Remedy
	if remedy == "" {
		if _, own := errors.AsType[remedied](e.Err); own {
			return fmt.Sprintf("%s: %v", e.Path, e.Err)
		}
		remedy = Remedy
	}
	return fmt.Sprintf("%s: %v: %s", e.Path, e.Err, remedy)
}

// remedied is an error that says itself what to do about it: what a later release
// wrote is not damaged.
type remedied interface {
	error
	Remedy() string
}

func (e *DamagedError) Unwrap() error { return e.Err }

// Damaged returns err as damage of path, as it is when it says so already.
func Damaged(path string, err error) error {
	if err == nil {
		return nil
	}
	if _, ok := err.(*DamagedError); ok { //nolint:errorlint // only the outermost counts
		return err
	}
	return &DamagedError{Path: path, Err: err}
}

// Catch turns a panic of a library that reads damaged files into damage of
// path. Use it deferred.
func Catch(path string, err *error) {
	if fault := recover(); fault != nil {
		text, _, _ := strings.Cut(strings.TrimSpace(fmt.Sprint(fault)), "\n") // Badger's go on for pages
		*err = &DamagedError{Path: path, Err: fmt.Errorf("cannot be read: %s", text)}
	}
}
