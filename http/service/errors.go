// Package service holds the errors with which the services in its subdirectories refuse a request. The REST API
// turns each into a status code. It also carries a request's authorization to their commits.
package service

import (
	"fmt"

	"sojourn/http/wire"
)

// InvalidError wraps an error caused by invalid input, such as a value that is too large for the store. Its message
// is meant for the caller. Field may name the invalid value.
type InvalidError struct {
	Err   error
	Field string
}

func (e *InvalidError) Error() string { return e.Err.Error() }
func (e *InvalidError) Unwrap() error { return e.Err }

// Invalid returns an *InvalidError with a formatted message.
func Invalid(field, format string, args ...any) error {
	return &InvalidError{Err: fmt.Errorf(format, args...), Field: field}
}

// FieldError refuses the value of one field. Problem says why, without naming the field.
type FieldError struct{ Field, Problem string }

func (e *FieldError) Error() string { return e.Field + ": " + e.Problem }

// ConflictError refuses an operation that conflicts with the current state, such as removing a member that the
// quorum needs. Reason is meant for the caller. Cause is optional.
type ConflictError struct {
	Reason string
	Cause  wire.Cause
}

func (e *ConflictError) Error() string { return e.Reason }

// ForbiddenError refuses an operation that a limit does not allow. Reason is meant for the caller.
type ForbiddenError struct{ Reason string }

func (e *ForbiddenError) Error() string { return e.Reason }

// Taken returns the *ConflictError for a field whose value must be unique and is in use.
func Taken(field, reason string) error {
	return &ConflictError{Reason: reason, Cause: wire.Cause{Code: wire.CodeTaken, Field: field}}
}
