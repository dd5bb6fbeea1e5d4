package disk

import (
	"errors"
	"fmt"
	"strings"
)

// DamagedError reports a file or directory that is corrupt, missing or not part of the store, with
// advice on how to recover. The store never repairs such damage silently, because a repair could
// lose acknowledged writes.
type DamagedError struct {
	Path   string
	Err    error
	Remedy string
}

// DefaultRemedy is the recovery advice in a DamagedError that has no more specific advice.
const DefaultRemedy = "move the data directory aside and start with an empty one; then restore the latest backup, or let the member rejoin its cluster"

func (e *DamagedError) Error() string {
	remedy := e.Remedy
	if remedy == "" {
		if _, hasRemedy := errors.AsType[errorWithRemedy](e.Err); hasRemedy {
			return fmt.Sprintf("%s: %v", e.Path, e.Err)
		}
		remedy = DefaultRemedy
	}
	return fmt.Sprintf("%s: %v: %s", e.Path, e.Err, remedy)
}

// errorWithRemedy is an error whose message already includes recovery advice, so DefaultRemedy is
// not appended. For example, data written by a newer release needs an upgrade, not a restore.
type errorWithRemedy interface {
	error
	Remedy() string
}

func (e *DamagedError) Unwrap() error { return e.Err }

// WrapDamaged wraps err in a DamagedError for path. It returns err unchanged if err is nil or is
// already a DamagedError.
func WrapDamaged(path string, err error) error {
	if err == nil {
		return nil
	}
	if _, ok := err.(*DamagedError); ok { //nolint:errorlint // only the outermost error matters
		return err
	}
	return &DamagedError{Path: path, Err: err}
}

// RecoverAsDamaged recovers from a panic and stores it in *err as a DamagedError for path. Defer it
// around calls to libraries that panic on corrupt files.
func RecoverAsDamaged(path string, err *error) {
	if panicValue := recover(); panicValue != nil {
		firstLine, _, _ := strings.Cut(strings.TrimSpace(fmt.Sprint(panicValue)), "\n") // Badger's panic messages can be pages long
		*err = &DamagedError{Path: path, Err: fmt.Errorf("cannot be read: %s", firstLine)}
	}
}
