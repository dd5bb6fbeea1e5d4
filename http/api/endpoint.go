package api

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"sojourn/cts/session"
)

// Endpoint is an API resource, named by the first path segment after the realm. Several modules can
// add operations to the same endpoint.
type Endpoint struct {
	Name string
	// Versions lists the supported resource versions, oldest first. Each entry is the highest minor
	// version of one major version, such as "2.1".
	Versions []string
	// MaxBody, if not zero, is this endpoint's request body limit in bytes, and can only lower the
	// default of Config.MaxBody. LargeBody instead raises the limit to Config.MaxAdminBody, for
	// configuration requests.
	MaxBody   int
	LargeBody bool
	Style     ResponseStyle
	Scope     Scope
	// Operations lists the methods, paths and actions that the endpoint supports, and requests are
	// normally dispatched to them. If the Serve function is set, Operations only documents the
	// routes: Serve receives every request, and must check the path, method and caller itself.
	Operations []Operation
	Serve      func(*Request) error
}

// ResponseStyle selects the headers and the error format of an endpoint's responses.
type ResponseStyle int

// The response styles, which match those of PingAM's endpoints.
const (
	DocumentStyle ResponseStyle = iota // adds Content-Security-Policy and cross-origin isolation headers
	ActionStyle                        // omits Content-Security-Policy and cross-origin isolation headers
	LoginStyle                         // no charset in Content-Type, and PingAM's legacy error format for API version 1
)

// Scope specifies whether an endpoint applies to one realm, the whole cluster or one member.
type Scope int

const (
	InRealm    Scope = iota // applies to the realm named by the path, the query or the host
	AllRealms               // applies to the whole cluster and uses the global settings
	ThisMember              // applies only to this process and never reads a store
)

type endpoint struct {
	Endpoint

	versions  versions
	longQuery bool // exempts the query string from maxQueryBytes
	exact     bool // see PrefixEndpoint.Exact
}

// mount registers an endpoint. If another module has registered the same name, mount merges the
// operations, and returns an error if the two definitions conflict.
func (h *Handler) mount(e Endpoint) error {
	for i := range e.Operations {
		if path := e.Operations[i].Path; path != "" {
			e.Operations[i].segments = strings.Split(path, "/")
		}
	}
	existing := h.jsonRoutes.endpoints[e.Name]
	if existing == nil {
		versions, err := newVersions(e.Versions)
		h.jsonRoutes.endpoints[e.Name] = &endpoint{Endpoint: e, versions: versions}
		return err
	}
	if e.Scope != existing.Scope || e.Style != existing.Style || e.MaxBody != existing.MaxBody || e.LargeBody != existing.LargeBody ||
		!slices.Equal(e.Versions, existing.Versions) || e.Serve != nil || existing.Serve != nil {
		return fmt.Errorf("api: conflicting definitions of endpoint %s", e.Name)
	}
	existing.Operations = append(existing.Operations, e.Operations...)
	return nil
}

// Operation maps an HTTP method, path and action to a handler and its access policy.
type Operation struct {
	Method string
	// Path is the part of the operation's URL path that follows the endpoint's name, such as "{id}"
	// in /users/{id}. A segment in braces matches any one segment.
	Path string
	// Action is the value of the _action query parameter that selects this POST operation.
	Action string
	Access Access
	// UnauthenticatedErr, if not nil, replaces the default 401 error for requests without a valid
	// session.
	UnauthenticatedErr error
	// Major, if not zero, restricts the operation to one major API version.
	Major uint16
	Run   func(*Request) error

	segments []string
}

// dispatch finds the operation that matches the request, checks its access policy and runs it. If
// no operation matches, it returns PingAM's error for an unknown path, action or method.
func (r *Request) dispatch(operations []Operation) error {
	method := r.HTTP.Method
	if method == http.MethodHead {
		method = http.MethodGet
	}
	var action string
	if method == http.MethodPost {
		action = r.Query.Get("_action")
	}
	pathFound, hasPost := false, false
	for i := range operations {
		o := &operations[i]
		if !o.matches(r.Path) {
			continue
		}
		pathFound = true
		hasPost = hasPost || o.Method == http.MethodPost
		if o.Method != method || o.Action != action || (o.Major != 0 && o.Major != r.Major) {
			continue
		}
		if err := r.Authorize(o.Access); err != nil {
			if o.UnauthenticatedErr != nil && errors.Is(err, session.ErrNotFound) {
				return o.UnauthenticatedErr
			}
			return err
		}
		if method != http.MethodGet && o.Access < TokenHolder {
			r.withCaller()
		}
		return o.Run(r)
	}
	switch {
	case !pathFound:
		return NotFound(strings.Join(r.Path, "/"))
	case method == http.MethodPost && hasPost && action == "":
		return BadRequest("The _action parameter is missing")
	case method == http.MethodPost && hasPost:
		return Error{Status: http.StatusNotImplemented, Message: "Action " + Shorten(action) + " not implemented for this resource"}
	}
	r.Writer.Header()["Allow"] = []string{allowedMethods(operations, r.Path)}
	return ErrMethod
}

// matches reports whether the path segments of a request match the operation's path pattern.
func (o *Operation) matches(path []string) bool {
	if len(path) != len(o.segments) {
		return false
	}
	for i, segment := range o.segments {
		if segment != path[i] && segment[0] != '{' {
			return false
		}
	}
	return true
}

// allowedMethods returns the value of the Allow header for a path: the methods of all matching
// operations.
func allowedMethods(operations []Operation, path []string) string {
	var methods string
	for i := range operations {
		if o := &operations[i]; o.matches(path) && !strings.Contains(methods, o.Method) {
			methods += ", " + o.Method
		}
	}
	return strings.TrimPrefix(methods, ", ")
}
