package realm

import (
	"errors"
	"fmt"
)

// ErrTaken means that a write would give a second owner to a value that must be unique, such as an
// account ID or a realm's alias.
var ErrTaken = errors.New("already belongs to")

// Taken returns an error that wraps ErrTaken. It quotes at most 100 characters of the value.
func Taken(kind, value, holder string) error {
	return fmt.Errorf("the %s %.100s %w %s", kind, value, ErrTaken, holder)
}
