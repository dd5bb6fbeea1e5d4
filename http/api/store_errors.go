package api

import (
	"errors"
	"net/http"
	"strings"

	"sojourn/http/wire"
	"sojourn/internal/mail"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/password"
)

// ExplainStored says what clients are told of errors about stored things.
func ExplainStored(err error) (Error, bool) {
	var (
		setting   *realm.SettingError
		template  *mail.TemplateError
		attribute *wire.AttributeError
	)
	switch {
	case errors.Is(err, realm.ErrNoDocument), errors.Is(err, identity.ErrNotFound):
		return Error{Status: http.StatusNotFound}, true
	case errors.Is(err, realm.ErrConflict):
		return Error{Status: http.StatusPreconditionFailed}, true
	case errors.Is(err, identity.ErrReadOnly):
		return Error{Status: http.StatusForbidden, Message: "The identity store is read only"}, true
	case errors.Is(err, identity.ErrName), errors.Is(err, identity.ErrPassword),
		errors.Is(err, password.ErrHash), errors.Is(err, password.ErrCost):
		return BadRequest(err.Error()), true
	case errors.As(err, &attribute):
		return BadRequest(attribute.Error()), true
	case errors.As(err, &template):
		return InvalidAttribute(template.Field, template.Detail), true
	case errors.As(err, &setting):
		return InvalidAttribute(setting.Attribute, setting.Detail), true
	}
	return Error{}, false
}

// MaxDetail bounds what is said of a fault beside AM's text, in bytes. The words
// are ours; what they quote is bounded by itself.
const MaxDetail = 500

// InvalidAttribute is AM's text, with the attribute's first letter large, and
// what we know besides.
func InvalidAttribute(attribute, detail string) Error {
	if attribute != "" {
		attribute = strings.ToUpper(attribute[:1]) + attribute[1:]
	}
	message := "Data validation failed for the attribute, " + attribute
	if detail != "" {
		message += ": " + strings.ToValidUTF8(detail[:min(len(detail), MaxDetail)], "")
	}
	return BadRequest(message)
}
