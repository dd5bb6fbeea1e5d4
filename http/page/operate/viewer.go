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

// viewer is the signed-in user of the console. The REST API enforces what the viewer may see and
// do.
type viewer struct {
	r         *api.Request
	api       http.Handler
	idle      api.Trigger
	session   session.Session
	apiFailed atomic.Bool // an API call for this page failed with a server error
}

var errNoRole = errors.New("no role")

// authorize loads the viewer's session and returns errNoRole unless the viewer has at least the
// reader role. It resets the session's idle time only if userActive is true, so that automatic
// refreshes do not keep the session alive.
func (v *viewer) authorize(userActive bool) (err error) {
	if v.session, err = v.r.CallerSession(); err != nil {
		return err
	}
	switch allowed, err := v.r.HasRole(v.session, realm.Reader, v.HomeRealm()); {
	case err != nil:
		return err
	case !allowed:
		return errNoRole
	}
	v.r.CallerID = v.session.Principal.UniversalID
	if userActive {
		v.r.Touch(v.session)
	}
	return nil
}

// HomeRealm returns the viewer's realm. The viewer's role applies to that realm and its sub-realms.
func (v *viewer) HomeRealm() realm.Name { return v.session.Principal.Realm }

// SeesCluster reports whether the viewer belongs to the top-level realm and can therefore see the
// whole cluster.
func (v *viewer) SeesCluster() bool { return v.HomeRealm() == realm.Root }

// Username returns the viewer's username.
func (v *viewer) Username() string { return v.session.Principal.Username }

// callAPI calls the REST API in-process with the viewer's credentials. A non-nil body is sent as
// JSON.
func (v *viewer) callAPI(method, path string, query url.Values, body any) *api.InternalResponse {
	q := api.InternalRequest{Method: method, Path: path, Query: query.Encode(), Version: "protocol=1.0", Trigger: v.idle}
	if body != nil {
		var err error
		if q.Body, err = json.Marshal(body); err != nil {
			panic(err) // the body contains only strings, so encoding cannot fail
		}
	}
	return v.r.CallAPI(v.api, q)
}

// getJSON fetches path from the REST API, decodes a successful response into dst, and returns the
// HTTP status. A server error is recorded for IsIncomplete.
func (v *viewer) getJSON(path string, query url.Values, dst any) int {
	resp := v.callAPI(http.MethodGet, path, query, nil)
	if resp.Status >= http.StatusInternalServerError {
		v.apiFailed.Store(true)
	}
	if resp.Status == http.StatusOK && json.Unmarshal(resp.Body.Bytes(), dst) != nil {
		return http.StatusInternalServerError
	}
	return resp.Status
}

// resultPage is one page of a list response from the API.
type resultPage[T any] struct {
	Result []T     `json:"result"`
	Cookie *string `json:"pagedResultsCookie"`
}

// IsIncomplete reports whether an API call for this page failed with a server error, in which case
// the displayed data may be incomplete.
func (v *viewer) IsIncomplete() bool { return v.apiFailed.Load() }

// fetchList returns the first page of results of an API query. The result is empty if the viewer
// lacks permission or the API fails; v.IsIncomplete reports the latter case.
func fetchList[T any](v *viewer, path string, query url.Values) []T {
	var page resultPage[T]
	v.getJSON(path, query, &page)
	return page.Result
}

// errorMessage returns the message in an API error response, or the HTTP status text if there is
// none.
func errorMessage(resp *api.InternalResponse) string {
	var body struct {
		Message string `json:"message"`
	}
	if json.Unmarshal(resp.Body.Bytes(), &body) != nil || body.Message == "" {
		return http.StatusText(resp.Status)
	}
	return body.Message
}

// realmPath returns the API path of a resource in a realm, such as
// "realms/root/realms/alpha/users".
func realmPath(realmName realm.Name, path string) string {
	var b strings.Builder
	b.WriteString("realms/root")
	for _, part := range realmName.Segments() {
		b.WriteString("/realms/" + url.PathEscape(part))
	}
	return b.String() + "/" + path
}
