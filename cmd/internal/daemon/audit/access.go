package audit

import (
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"sojourn/actors/journey"
	"sojourn/http/api"
	"sojourn/http/server"
	"sojourn/internal/redact"
)

// OnRequest logs an AM-ACCESS-ATTEMPT audit event before the request is handled.
func (t *Trail) OnRequest(r *api.Request) {
	e := newAccessEvent(r)
	e.Name = "AM-ACCESS-ATTEMPT"
	t.emit(e)
}

// OnResponse logs an AM-ACCESS-OUTCOME audit event with the request's response status and duration.
func (t *Trail) OnResponse(r *api.Request, status int) {
	e := newAccessEvent(r)
	e.Name, e.User = "AM-ACCESS-OUTCOME", r.CallerID
	if r.Journey != (journey.ID{}) {
		e.TrackingIDs = []string{r.Journey.AuditID()}
	}
	e.Response = &Response{Status: resultSuccessful, Code: strconv.Itoa(status), Elapsed: t.now().Sub(r.Now).Milliseconds(), Units: "MILLISECONDS"}
	if status >= http.StatusBadRequest {
		e.Response.Status, e.Response.Detail = resultFailed, map[string]string{"reason": api.ReasonPhrase(status)}
	}
	t.emit(e)
}

// newAccessEvent returns an audit event of the access topic that describes the request, without
// secrets. The caller sets the event name.
func newAccessEvent(r *api.Request) Event {
	req, scheme := r.HTTP, "http://"
	secure := req.TLS != nil || strings.EqualFold(req.Header.Get("X-Forwarded-Proto"), "https")
	if secure {
		scheme = "https://"
	}
	return Event{
		TransactionID: r.TransactionID(), Client: &Client{r.ClientIP()}, Component: componentForRequest(r), Realm: string(r.Realm), Topic: Access,
		HTTP: &HTTP{HTTPRequest{
			Secure: secure, Method: req.Method,
			Path: scheme + req.Host + server.RedactPath(req.URL.Path), Query: filterQuery(r), Headers: filterHeaders(req.Header),
		}},
		Request: &Request{"CREST", operationForMethod(req.Method)},
	}
}

// These allowlists name the headers and query parameters that may appear in the audit log. All
// others are omitted because they may contain secrets, as in PingAM.
var (
	allowedHeaders    = [...]string{"Accept-Api-Version", "Content-Type", "Host", "User-Agent", "X-Forwarded-For", "X-Requested-With"}                                                                                    //nolint:gochecknoglobals // read-only table
	allowedParameters = [...]string{"_action", "_pageSize", "_queryFilter", "ForceAuth", "authIndexType", "authIndexValue", "client_id", "goto", "gotoOnFail", "locale", "noSession", "realm", "redirect_uri", "service"} //nolint:gochecknoglobals // read-only table
)

// maxValueBytes limits the length of one header, query parameter or setting value in an audit
// event.
const maxValueBytes = 512

// filterHeaders returns the headers that are on the audit allowlist, with lowercase names and
// truncated values.
func filterHeaders(header http.Header) map[string][]string {
	var allowed map[string][]string
	for _, name := range allowedHeaders {
		if values := header[name]; len(values) > 0 {
			allowed = appendTruncated(allowed, strings.ToLower(name), values)
		}
	}
	return allowed
}

// filterQuery returns the query parameters that are on the audit allowlist, with truncated values.
func filterQuery(r *api.Request) map[string][]string {
	if r.HTTP.URL.RawQuery == "" {
		return nil
	}
	var allowed map[string][]string
	for name, values := range r.HTTP.URL.Query() {
		if slices.Contains(allowedParameters[:], name) {
			for i, value := range values {
				values[i] = userCodeParameter.ReplaceAllString(value, "${1}"+redact.Mark)
			}
			allowed = appendTruncated(allowed, name, values)
		}
	}
	return allowed
}

// userCodeParameter matches the user code of the device flow in a URL such as the value of goto.
// Anyone who knows a pending user code can approve or cancel the device's request.
var userCodeParameter = regexp.MustCompile(`(user_code(?:=|%3D))[^&]*`)

// appendTruncated appends values to m[name], each truncated to maxValueBytes, and returns m. It
// allocates m if m is nil.
func appendTruncated(m map[string][]string, name string, values []string) map[string][]string {
	if m == nil {
		m = map[string][]string{}
	}
	for _, value := range values {
		m[name] = append(m[name], value[:min(len(value), maxValueBytes)])
	}
	return m
}

// operationForMethod returns the operation name that PingAM's audit log uses for an HTTP method,
// such as READ for GET.
func operationForMethod(method string) string {
	switch method {
	case http.MethodGet, http.MethodHead:
		return "READ"
	case http.MethodPut:
		return "UPDATE"
	case http.MethodPatch:
		return "PATCH"
	case http.MethodDelete:
		return "DELETE"
	}
	return "ACTION"
}

// componentForRequest returns the component name that PingAM's audit log uses for the request's
// endpoint, such as "Session" or "OAuth".
func componentForRequest(r *api.Request) string {
	if strings.HasPrefix(r.HTTP.URL.Path, r.Base+"/oauth2/") {
		return "OAuth"
	}
	switch r.Endpoint() {
	case "authenticate":
		return componentAuthentication
	case "sessions":
		return "Session"
	case "policies":
		return "Policy"
	case "users":
		return "Users"
	case "realm-config", "global-config", "realms", "scripts", "resourcetypes", "applications":
		return "Config"
	}
	return "Server"
}

var _ api.Observer = (*Trail)(nil)
