package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"sojourn/cts/session"
)

// Endpoint is a resource of the API, named by the first path part after the
// realm. Rooms may share one: each brings operations of its own.
type Endpoint struct {
	Name string
	// Versions of the resource that exist, oldest first: the highest minor of each
	// major, as in "2.1".
	Versions []string
	// MaxBody bounds the request's body in bytes, where Config.MaxBody allows as
	// much; zero is Config.MaxBody. Large takes as much as Config.MaxAdminBody.
	MaxBody int
	Large   bool
	Form    Form
	Scope   Scope
	// Operations are what the endpoint offers. Serve stands in their place where
	// it judges path, method and caller itself; Operations then only list its routes.
	Operations []Operation
	Serve      func(*Request) error
}

// Form is how an endpoint's answers look.
type Form int

// The forms, by am-contract sections 1.5 and 1.7.
const (
	Documents Form = iota // with the headers that only concern documents
	Calls                 // without these
	Login                 // a plain type, and errors of AM's old shape when version 1 is asked for
)

// Scope is what a request to an endpoint is about.
type Scope int

// The scopes.
const (
	InRealm    Scope = iota // the realm of the path, the query or the host
	AllRealms               // no realm: what all share, by their common settings
	ThisMember              // the process alone: nothing is asked of any store
)

type endpoint struct {
	Endpoint

	versions versions
}

// mount adds an endpoint, or the operations that a second room has for it.
func (h *Handler) mount(e Endpoint) error {
	for i := range e.Operations {
		if path := e.Operations[i].Path; path != "" {
			e.Operations[i].parts = strings.Split(path, "/")
		}
	}
	there := h.json.endpoints[e.Name]
	if there == nil {
		versions, err := newVersions(e.Versions)
		h.json.endpoints[e.Name] = &endpoint{e, versions}
		return err
	}
	if e.Scope != there.Scope || e.Form != there.Form || e.MaxBody != there.MaxBody || e.Large != there.Large ||
		!slices.Equal(e.Versions, there.Versions) || e.Serve != nil || there.Serve != nil {
		return fmt.Errorf("api: conflicting definitions of endpoint %s", e.Name)
	}
	there.Operations = append(there.Operations, e.Operations...)
	return nil
}

// Operation is one thing that can be done with a resource.
type Operation struct {
	Method string
	// Path below the endpoint's name; a part in braces matches any one part.
	Path string
	// Action is the _action parameter of a POST.
	Action string
	Access Access
	// Stranger is what a request without a valid session is told; nil stands
	// for 401.
	Stranger error
	// Major, when not zero, is the only major version that has the operation.
	Major uint16
	Run   func(*Request) error

	parts []string
}

// perform finds the operation that a request means, lets its access policy judge
// who asks, and runs it.
func (r *Request) perform(operations []Operation) error {
	method := r.HTTP.Method
	if method == http.MethodHead {
		method = http.MethodGet
	}
	var action string
	if method == http.MethodPost {
		action = r.Query.Get("_action")
	}
	known, posts := false, false
	for i := range operations {
		o := &operations[i]
		if !o.matches(r.Path) {
			continue
		}
		known = true
		posts = posts || o.Method == http.MethodPost
		if o.Method != method || o.Action != action || (o.Major != 0 && o.Major != r.Major) {
			continue
		}
		if err := r.Admit(o.Access); err != nil {
			if o.Stranger != nil && errors.Is(err, session.ErrNotFound) {
				return o.Stranger
			}
			return err
		}
		if method != http.MethodGet && o.Access < Holder && r.watched() {
			r.HTTP = r.HTTP.WithContext(context.WithValue(r.HTTP.Context(), byKey{}, r.By))
		}
		return o.Run(r)
	}
	switch {
	case !known:
		return NotFound(strings.Join(r.Path, "/"))
	case method == http.MethodPost && posts && action == "":
		return BadRequest("The _action parameter is missing")
	case method == http.MethodPost && posts:
		return Error{Status: http.StatusNotImplemented, Message: "Action " + Shorten(action) + " not implemented for this resource"}
	}
	r.Writer.Header()["Allow"] = []string{allowed(operations, r.Path)}
	return ErrMethod
}

func (o *Operation) matches(path []string) bool {
	if len(path) != len(o.parts) {
		return false
	}
	for i, part := range o.parts {
		if part != path[i] && part[0] != '{' {
			return false
		}
	}
	return true
}

func allowed(operations []Operation, path []string) string {
	var verbs string
	for i := range operations {
		if o := &operations[i]; o.matches(path) && !strings.Contains(verbs, o.Method) {
			verbs += ", " + o.Method
		}
	}
	return strings.TrimPrefix(verbs, ", ")
}
