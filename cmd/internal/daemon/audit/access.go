package audit

import (
	"net/http"
	"slices"
	"strconv"
	"strings"

	"sojourn/actors/journey"
	"sojourn/http/api"
	"sojourn/http/server"
)

// Asked tells of a request before it is done.
func (t *Trail) OnRequest(r *api.Request) {
	e := accessOf(r)
	e.Name = "AM-ACCESS-ATTEMPT"
	t.tell(e)
}

// Answered tells of a request and of what came of it.
func (t *Trail) OnResponse(r *api.Request, status int) {
	e := accessOf(r)
	e.Name, e.User = "AM-ACCESS-OUTCOME", r.CallerID
	if r.Journey != (journey.ID{}) {
		e.Tracking = []string{r.Journey.AuditID()}
	}
	e.Response = &Response{Status: successful, Code: strconv.Itoa(status), Elapsed: t.now().Sub(r.Now).Milliseconds(), Units: "MILLISECONDS"}
	if status >= http.StatusBadRequest {
		e.Response.Status, e.Response.Detail = failed, map[string]string{"reason": api.ReasonPhrase(status)}
	}
	t.tell(e)
}

func accessOf(r *api.Request) Event {
	in, scheme := r.HTTP, "http://"
	secure := in.TLS != nil || strings.EqualFold(in.Header.Get("X-Forwarded-Proto"), "https")
	if secure {
		scheme = "https://"
	}
	return Event{
		Transaction: r.TransactionID(), Client: &Client{r.ClientIP()}, Component: component(r), Realm: string(r.Realm), Topic: Access,
		HTTP: &HTTP{HTTPRequest{
			Secure: secure, Method: in.Method,
			Path: scheme + in.Host + server.RedactPath(in.URL.Path), Query: query(r), Headers: headers(in.Header),
		}},
		Request: &Request{"CREST", operation(in.Method)},
	}
}

// shown are the headers and parameters that may be written down. AM has such lists too: what is
// not on them may be a secret.
var (
	shownHeaders    = [...]string{"Accept-Api-Version", "Content-Type", "Host", "User-Agent", "X-Forwarded-For", "X-Requested-With"}                                                                                    //nolint:gochecknoglobals // never changed
	shownParameters = [...]string{"_action", "_pageSize", "_queryFilter", "ForceAuth", "authIndexType", "authIndexValue", "client_id", "goto", "gotoOnFail", "locale", "noSession", "realm", "redirect_uri", "service"} //nolint:gochecknoglobals // as above
)

// longest is how much of one value is written down.
const longest = 512

func headers(all http.Header) map[string][]string {
	var some map[string][]string
	for _, name := range shownHeaders {
		if values := all[name]; len(values) > 0 {
			some = with(some, strings.ToLower(name), values)
		}
	}
	return some
}

func query(r *api.Request) map[string][]string {
	if r.HTTP.URL.RawQuery == "" {
		return nil
	}
	var some map[string][]string
	for name, values := range r.HTTP.URL.Query() {
		if slices.Contains(shownParameters[:], name) {
			some = with(some, name, values)
		}
	}
	return some
}

func with(all map[string][]string, name string, values []string) map[string][]string {
	if all == nil {
		all = map[string][]string{}
	}
	for _, value := range values {
		all[name] = append(all[name], value[:min(len(value), longest)])
	}
	return all
}

func operation(method string) string {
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

// component is AM's name for a part of the API.
func component(r *api.Request) string {
	if strings.HasPrefix(r.HTTP.URL.Path, r.Base+"/oauth2/") {
		return "OAuth"
	}
	switch r.Endpoint() {
	case "authenticate":
		return authentication
	case "sessions":
		return "Session"
	case "users":
		return "Users"
	case "realm-config", "global-config", "realms", "scripts":
		return "Config"
	}
	return "Server"
}

var _ api.Observer = (*Trail)(nil)
