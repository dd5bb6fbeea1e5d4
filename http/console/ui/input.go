package ui

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"unicode/utf8"
)

// defaultMaxBodyBytes limits a form whose route sets no limit.
const defaultMaxBodyBytes = 256 << 10

// parseForm reads a URL-encoded or multipart form. Uploaded files stay in memory, because they may
// contain passwords.
func (r *Request) parseForm() error {
	req, limit := r.Raw.HTTP, cmp.Or(r.route.MaxBodyBytes, defaultMaxBodyBytes)
	tooLarge := &Error{
		Status: http.StatusRequestEntityTooLarge, Title: "The form or file is too large",
		Message: fmt.Sprintf("The limit is %s KB. Nothing was changed. Go back and send less.", Number(int(limit>>10))),
	}
	if req.ContentLength > limit {
		return tooLarge
	}
	req.Body = http.MaxBytesReader(r.Raw.Writer, req.Body, limit)
	err := req.ParseForm()
	if err == nil && strings.HasPrefix(req.Header.Get("Content-Type"), "multipart/form-data") {
		err = req.ParseMultipartForm(limit)
	}
	if _, exceeded := errors.AsType[*http.MaxBytesError](err); exceeded {
		return tooLarge
	}
	isValid := err == nil
	for _, values := range req.PostForm {
		isValid = isValid && !slices.ContainsFunc(values, func(value string) bool { return !utf8.ValidString(value) })
	}
	if !isValid {
		return Invalid("", "The form data is invalid. Reload the page and try again.")
	}
	return nil
}

// Field returns the value of a submitted form field, without surrounding white space.
func (r *Request) Field(name string) string { return strings.TrimSpace(r.RawField(name)) }

// RawField returns the value of a submitted form field as it was typed, for passwords and
// multi-line text. Line breaks are returned as "\n".
func (r *Request) RawField(name string) string {
	return strings.ReplaceAll(r.Raw.HTTP.PostForm.Get(name), "\r\n", "\n")
}

// Fields returns all values of a submitted form field, such as a group of checkboxes.
func (r *Request) Fields(name string) []string { return r.Raw.HTTP.PostForm[name] }

// Checked reports whether a submitted checkbox was checked.
func (r *Request) Checked(name string) bool { return r.Field(name) != "" }

// Lines returns the non-empty lines of a submitted text area, without surrounding white space.
func (r *Request) Lines(name string) []string { return SplitLines(r.RawField(name)) }

// SplitLines returns the non-empty lines of all texts, without surrounding white space. The result is not nil.
func SplitLines(texts ...string) []string {
	lines := []string{}
	for line := range strings.Lines(strings.Join(texts, "\n")) {
		if line = strings.TrimSpace(line); line != "" {
			lines = append(lines, line)
		}
	}
	return lines
}

// File returns the name and content of an uploaded file. The name is empty if no file was chosen.
func (r *Request) File(field string) (name string, content []byte, err error) {
	form := r.Raw.HTTP.MultipartForm
	if form == nil || len(form.File[field]) == 0 {
		return "", nil, nil
	}
	upload := form.File[field][0]
	file, err := upload.Open()
	if err != nil {
		return "", nil, err
	}
	content, err = io.ReadAll(file)
	return upload.Filename, content, errors.Join(err, file.Close())
}
