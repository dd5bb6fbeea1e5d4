package api

import (
	"errors"
	"net/http"
	"strings"

	"sojourn/http/service"
	"sojourn/http/wire"
	"sojourn/internal/mail"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/password"
)

// MapStoreError converts errors from reading, validating or writing users and configuration
// documents to HTTP errors. It returns false for any other error.
func MapStoreError(err error) (Error, bool) {
	var (
		setting   *realm.SettingError
		template  *mail.TemplateError
		attribute *wire.AttributeError
		field     *service.FieldError
		forbidden *service.ForbiddenError
	)
	switch {
	case errors.Is(err, realm.ErrNoDocument), errors.Is(err, identity.ErrNotFound):
		return Error{Status: http.StatusNotFound}, true
	case errors.Is(err, realm.ErrConflict):
		return Error{Status: http.StatusPreconditionFailed}, true
	case errors.Is(err, realm.ErrGone):
		return Error{Status: http.StatusNotFound, Message: "The realm does not exist, or is being deleted"}, true
	case errors.Is(err, realm.ErrTaken):
		return Error{Status: http.StatusConflict, Message: capitalize(err.Error())}.withCause(wire.CodeTaken, ""), true
	case errors.Is(err, identity.ErrEmailTaken):
		message := err.Error() + "; use another address, or turn off the realm setting account.uniqueEmail"
		return Error{Status: http.StatusConflict, Message: message}.withCause(wire.CodeTaken, identity.AttributeEmail), true
	case errors.Is(err, identity.ErrReadOnly):
		return Error{Status: http.StatusForbidden, Message: "The identity store is read only"}, true
	case errors.As(err, &forbidden):
		return Error{Status: http.StatusForbidden, Message: forbidden.Reason}, true
	case errors.Is(err, identity.ErrName):
		return BadRequest(err.Error()).withCause(wire.CodeInvalid, wire.FieldUsername), true
	case errors.Is(err, identity.ErrPassword):
		return BadRequest(err.Error()).withCause(wire.CodeInvalid, wire.FieldPassword), true
	case errors.Is(err, identity.ErrGroupName):
		return BadRequest(err.Error()).withCause(wire.CodeInvalid, wire.FieldGroupName), true
	case errors.Is(err, password.ErrHash), errors.Is(err, password.ErrCost):
		return BadRequest(err.Error()).withCause(wire.CodeInvalid, "_hash"), true
	case errors.As(err, &attribute):
		return BadRequest(attribute.Error()).withCause(wire.CodeInvalid, attribute.Name), true
	case errors.As(err, &field):
		return InvalidAttribute(field.Field, field.Problem), true
	case errors.As(err, &template):
		return InvalidAttribute(template.Field, template.Detail), true
	case errors.As(err, &setting):
		return InvalidAttribute(setting.Attribute, setting.Detail), true
	}
	return Error{}, false
}

// MaxDetailBytes limits the explanation that is appended to a PingAM error message. Client input
// quoted in the explanation has a separate limit (see Shorten).
const MaxDetailBytes = 500

// InvalidAttribute returns PingAM's 400 error for an invalid attribute value, with the attribute
// name capitalized as in PingAM. A non-empty detail is appended to the message.
func InvalidAttribute(attribute, detail string) Error {
	e := BadRequest("Data validation failed for the attribute, "+capitalize(attribute)).withCause(wire.CodeInvalid, attribute)
	if detail != "" {
		e.Cause.Problem = strings.ToValidUTF8(detail[:min(len(detail), MaxDetailBytes)], "")
		e.Message += ": " + e.Cause.Problem
	}
	return e
}

// capitalize returns text with an initial ASCII letter in upper case.
func capitalize(text string) string {
	if text == "" {
		return ""
	}
	return strings.ToUpper(text[:1]) + text[1:]
}
