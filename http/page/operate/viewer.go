package operate

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"

	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/internal/realm"
)

// visitor is who looks at the page. What that one may is for the API to say.
type visitor struct {
	r      *api.Request
	api    http.Handler
	idle   api.Trigger
	self   session.Session
	silent atomic.Bool // the API could not tell of something
}

var errNoRole = errors.New("no role")

// enter lets in who has a role. used says that a person has asked, and not the page by itself.
func (v *visitor) enter(used bool) (err error) {
	if v.self, err = v.r.CallerSession(); err != nil {
		return err
	}
	switch may, err := v.r.HasRole(v.self, realm.Reader, v.Home()); {
	case err != nil:
		return err
	case !may:
		return errNoRole
	}
	v.r.CallerID = v.self.Principal.UniversalID
	if used {
		v.r.Touch(v.self)
	}
	return nil
}

// Home is the realm in which the visitor has a role, as in all below it.
func (v *visitor) Home() realm.Name { return v.self.Principal.Realm }

// Everything says that the visitor sees the whole cluster.
func (v *visitor) Everything() bool { return v.Home() == realm.Root }

// Who is the visitor's name.
func (v *visitor) Who() string { return v.self.Principal.Username }

// ask asks the API in the visitor's name.
func (v *visitor) ask(method, path string, query url.Values, body any) *api.InternalResponse {
	q := api.InternalRequest{Method: method, Path: path, Query: query.Encode(), Version: "protocol=1.0", Trigger: v.idle}
	if body != nil {
		var err error
		if q.Body, err = json.Marshal(body); err != nil {
			panic(err) // texts
		}
	}
	return v.r.CallAPI(v.api, q)
}

// read asks for what into points at, and returns the status of the answer.
func (v *visitor) read(path string, query url.Values, into any) int {
	out := v.ask(http.MethodGet, path, query, nil)
	if out.Status >= http.StatusInternalServerError {
		v.silent.Store(true)
	}
	if out.Status == http.StatusOK && json.Unmarshal(out.Body.Bytes(), into) != nil {
		return http.StatusInternalServerError
	}
	return out.Status
}

// listed is what the API answers who asks for a list.
type listed[T any] struct {
	Result []T     `json:"result"`
	Cookie *string `json:"pagedResultsCookie"`
}

// Silent says that nobody could tell of something that was asked for.
func (v *visitor) Silent() bool { return v.silent.Load() }

// list asks for a list. One that the visitor may not see is empty, and so is one that nobody can
// tell of now: then the visitor is Silent.
func list[T any](v *visitor, path string, query url.Values) []T {
	var page listed[T]
	v.read(path, query, &page)
	return page.Result
}

// why is what the API says of a request that came to nothing.
func why(out *api.InternalResponse) string {
	var told struct {
		Message string `json:"message"`
	}
	if json.Unmarshal(out.Body.Bytes(), &told) != nil || told.Message == "" {
		return http.StatusText(out.Status)
	}
	return told.Message
}

// within is where the API has what belongs to a realm.
func within(in realm.Name, path string) string {
	var b strings.Builder
	b.WriteString("realms/root")
	for _, part := range in.Segments() {
		b.WriteString("/realms/" + url.PathEscape(part))
	}
	return b.String() + "/" + path
}
