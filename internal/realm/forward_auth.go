package realm

import (
	"cmp"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"unicode"
)

// ForwardAuthApp is an application that a reverse proxy protects with forward auth. Its JSON is the body of a
// document of KindForwardAuthApp.
type ForwardAuthApp struct {
	// ID is the name by which the proxy's configuration selects the application.
	ID string `json:"-"`
	// Name is the display name. The default is the ID.
	Name string `json:"name,omitempty"`
	// URL is the start page. Users may return to any page of its origin after a login.
	URL           string        `json:"url"`
	AllowedGroups AllowedGroups `json:"allowedGroups,omitempty"`
	RequireMFA    bool          `json:"requireMfa,omitempty"`
}

const maxForwardAuthNameBytes = 100

// DecodeForwardAuthApp decodes and validates a document. Its error is a *SettingError.
func DecodeForwardAuthApp(id string, body []byte) (ForwardAuthApp, error) {
	app := ForwardAuthApp{ID: id}
	invalid := func(attribute, detail string) (ForwardAuthApp, error) {
		return app, &SettingError{Attribute: attribute, Detail: detail}
	}
	err := json.Unmarshal(body, &app)
	if wrongType, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return invalid(wrongType.Field, "cannot be a "+wrongType.Value)
	}
	switch {
	case err != nil:
		return invalid("url", "")
	case id == "" || len(id) > maxForwardAuthNameBytes || strings.Trim(id, "abcdefghijklmnopqrstuvwxyz0123456789.-_") != "" || strings.ContainsAny(id[:1], ".-_"):
		return invalid("_id", "must start with a lowercase letter or a digit, and may also contain dots, dashes and underscores")
	case len(app.Name) > maxForwardAuthNameBytes || strings.ContainsFunc(app.Name, unicode.IsControl):
		return invalid("name", "must be one line of at most 100 bytes")
	case app.Host() == "":
		return invalid("url", "must be a web URL with an ASCII host name, such as https://wiki.example.com")
	case slices.ContainsFunc(app.AllowedGroups, func(name string) bool { return name == "" || strings.TrimSpace(name) != name }):
		return invalid("allowedGroups", "has a name that is empty, or starts or ends with a space")
	}
	return app, nil
}

// DisplayName returns the name that users see.
func (a ForwardAuthApp) DisplayName() string { return cmp.Or(a.Name, a.ID) }

// Host returns the lowercase host name of the application, or "" if its URL is invalid.
func (a ForwardAuthApp) Host() string {
	u, ok := parseTarget(a.URL)
	if !ok {
		return ""
	}
	return u.host
}

// ForwardAuthApps holds the forward auth applications of a realm. The zero value is empty.
type ForwardAuthApps struct {
	byID    map[string]ForwardAuthApp
	origins map[parsedURL]bool
}

// NewForwardAuthApps indexes valid applications.
func NewForwardAuthApps(apps ...ForwardAuthApp) (all ForwardAuthApps) {
	if len(apps) == 0 {
		return all
	}
	all.byID = map[string]ForwardAuthApp{}
	all.origins = map[parsedURL]bool{}
	for _, app := range apps {
		all.byID[app.ID] = app
		all.origins[originOf(app.URL)] = true
	}
	return all
}

// originOf returns the scheme, host and port of a URL, or the zero value unless it is absolute and unambiguous.
func originOf(target string) parsedURL {
	u, ok := parseTarget(target)
	if !ok {
		return parsedURL{}
	}
	return parsedURL{scheme: u.scheme, host: u.host, port: u.port}
}

// Find returns the application with an ID.
func (all ForwardAuthApps) Find(id string) (app ForwardAuthApp, exists bool) {
	app, exists = all.byID[id]
	return app, exists
}

// contains reports whether target is a page of one of the applications.
func (all ForwardAuthApps) contains(target string) bool {
	return len(all.origins) > 0 && all.origins[originOf(target)]
}

// AsClients describes the applications as OAuth clients with the same access rules, sorted by ID, for the lists that
// show both kinds. No request can authenticate as such a client.
func (all ForwardAuthApps) AsClients() (clients []*Client) {
	for _, id := range slices.Sorted(maps.Keys(all.byID)) {
		app := all.byID[id]
		clients = append(clients, &Client{
			ID: id, ForwardAuth: true, Name: map[string]string{"": app.DisplayName()}, HomeURL: map[string]string{"": app.URL},
			AllowedGroups: app.AllowedGroups, RequireMFA: app.RequireMFA,
		})
	}
	return clients
}
