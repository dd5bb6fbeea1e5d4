package ui

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"unicode"
	"unicode/utf8"

	"sojourn/http/client"
	"sojourn/http/wire"
)

// Error is a failure as the console shows it: as a page if a route returns it, or in a form if it
// is passed to Request.RenderDialog or Form.Reject.
type Error struct {
	Status int
	// Title is the heading of the error page. Forms show only Message.
	Title   string
	Message string
	// Field is the name of the form field that Message is about, if any.
	Field string
	// Cause is what the API has reported, if anything. Its Field is not the name of a form field.
	Cause wire.Cause
}

func (e *Error) Error() string { return e.Message }

// NotFound returns the error for an object or page that does not exist.
func NotFound(title, message string) error {
	return &Error{Status: http.StatusNotFound, Title: title, Message: message}
}

// Forbidden returns the error for a page or action that the viewer's role does not allow.
func Forbidden(message string) error {
	return &Error{Status: http.StatusForbidden, Title: errorTitle(http.StatusForbidden), Message: message}
}

// Invalid returns the error for input that cannot be accepted. field may be empty.
func Invalid(field, message string) error {
	return &Error{Status: http.StatusBadRequest, Title: errorTitle(http.StatusBadRequest), Message: toSentence(message), Field: field}
}

// Explain converts any error to the status and text that the viewer sees. An unexpected error is
// logged, and its details are not shown. If the error asks for a recent login, the page offers one.
func (r *Request) Explain(err error) *Error {
	if known, ok := errors.AsType[*Error](err); ok {
		return known
	}
	var status int
	var message string
	var cause wire.Cause
	var needsNewLogin bool
	if response, ok := errors.AsType[*client.Error](err); ok {
		status = response.Status
		message = response.Message
		cause = response.Cause()
		needsNewLogin = response.NeedsNewLogin()
	} else if errors.Is(err, context.DeadlineExceeded) {
		status = http.StatusServiceUnavailable
	} else {
		apiErr := r.Raw.PrepareError(err)
		status = apiErr.Status
		message = apiErr.Message
		cause = apiErr.Cause
		needsNewLogin = wire.AsksForNewLogin(apiErr.Detail)
	}
	if needsNewLogin {
		r.needsNewLogin = true
		return &Error{Status: status, Title: "Confirm that it is you", Message: "This action requires a recent sign-in."}
	}
	return &Error{Status: status, Title: errorTitle(status), Message: r.errorMessage(status, message), Cause: cause}
}

// errorMessage returns the message that the viewer sees for an API error with the given status and
// message.
func (r *Request) errorMessage(status int, message string) string {
	if message == http.StatusText(status) {
		message = ""
	}
	message = toSentence(message)
	switch {
	case status == http.StatusPreconditionFailed:
		return "Someone else changed this after you opened the page, so your change was not saved. Reload the page to see the current values."
	case status == http.StatusServiceUnavailable && r.IsPost():
		return strings.TrimSpace(message + " The change may or may not have been saved. Check in a moment, and try again if it is missing.")
	case status == http.StatusServiceUnavailable:
		return strings.TrimSpace(message + " Try again in a moment.")
	case status == http.StatusInternalServerError:
		return "The server's log has the details."
	case message == "" && status == http.StatusNotFound:
		return "It may have been deleted or renamed."
	case message == "":
		return errorTitle(status) + "."
	}
	return message
}

func errorTitle(status int) string {
	switch status {
	case http.StatusForbidden:
		return "You are not allowed to do this"
	case http.StatusNotFound:
		return "Not found"
	case http.StatusServiceUnavailable:
		return "This is not available right now"
	case http.StatusInternalServerError:
		return "Something went wrong"
	}
	return "The request was refused"
}

// toSentence returns message with a capital letter at its start and a period at its end.
func toSentence(message string) string {
	first, size := utf8.DecodeRuneInString(message)
	if size == 0 {
		return ""
	}
	return string(unicode.ToUpper(first)) + strings.TrimSuffix(message[size:], ".") + "."
}
