package ui

import (
	"net/http"
	"net/url"
	"slices"
)

// secretsField lists the names of a form's secret fields. The template "field" adds it.
const secretsField = "secret-fields"

// maxUnsentValues and defaultMaxBodyBytes limit what is read and returned for a request without a session.
const maxUnsentValues = 1000

// unsentForm is the data of the page that holds a submitted form while the viewer signs in again.
type unsentForm struct {
	SignInURL string
	// Values is nil if the page cannot hold the form. The browser still has it, and sends it again on a reload.
	Values url.Values
}

// renderUnsentForm responds to a form that was refused for its session, in a way that retains the viewer's input.
func (r *Request) renderUnsentForm(reason signInReason) error {
	form := unsentForm{SignInURL: r.signInURL(reason, r.Raw.Base+Path)}
	if r.canReturnForm() {
		form.Values = r.Raw.HTTP.PostForm
	}
	r.Client = nil // the session may have ended during the request
	r.screen = r.handler.fallback
	return r.renderPage(Page{Title: "Sign in to send this form", Template: "unsent-form", Data: form, Status: http.StatusUnauthorized})
}

// canReturnForm reports whether the submitted form is small, and has no file and no secret.
func (r *Request) canReturnForm() bool {
	req := r.Raw.HTTP
	if req.ContentLength < 0 || req.ContentLength > defaultMaxBodyBytes || r.parseForm() != nil {
		return false
	}
	count := 0
	for _, values := range req.PostForm {
		count += len(values)
	}
	hasFile := req.MultipartForm != nil && len(req.MultipartForm.File) > 0
	hasSecret := slices.ContainsFunc(r.Fields(secretsField), func(name string) bool { return req.PostForm.Get(name) != "" })
	return count <= maxUnsentValues && !hasFile && !hasSecret
}
