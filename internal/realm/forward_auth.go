package realm

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"sojourn/internal/urlmatch"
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
	Rules         []PathRule    `json:"rules,omitempty"`
	// PolicySet, if set, must also allow each request.
	PolicySet string `json:"policySet,omitempty"`
	// AllowAmbiguousPaths accepts the paths of urlmatch.ErrAmbiguous although there are rules or a policy set.
	AllowAmbiguousPaths bool `json:"allowAmbiguousPaths,omitempty"`

	origin string
	paths  urlmatch.Index // of Rules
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
	case app.AllowedGroups.hasInvalidName():
		return invalid("allowedGroups", invalidGroupName)
	}
	for i := range app.Rules {
		patterns, field, err := app.Rules[i].compile()
		if err != nil {
			return invalid(fmt.Sprintf("rules.%d.%s", i, field), err.Error())
		}
		for _, pattern := range patterns {
			app.paths.Add(pattern, i)
		}
	}
	app.origin = WebOrigin(app.URL)
	return app, nil
}

// Origin returns the scheme, host and port of a decoded application.
func (a ForwardAuthApp) Origin() string { return a.origin }

// DependsOnPath reports whether access to the application depends on a request's path and method.
func (a ForwardAuthApp) DependsOnPath() bool { return len(a.Rules) > 0 || a.PolicySet != "" }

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

// Sorted returns the applications in the order of their IDs.
func (all ForwardAuthApps) Sorted() []ForwardAuthApp {
	return slices.SortedFunc(maps.Values(all.byID), func(a, b ForwardAuthApp) int { return cmp.Compare(a.ID, b.ID) })
}

// AsClients returns the result of AsClient for each application, sorted by ID.
func (all ForwardAuthApps) AsClients() (clients []*Client) {
	for _, app := range all.Sorted() {
		clients = append(clients, app.AsClient())
	}
	return clients
}

// AsClient describes the application as an OAuth client with the same groups and MFA requirement, for the lists that
// show both kinds. No request can authenticate as such a client.
func (a ForwardAuthApp) AsClient() *Client {
	return &Client{
		ID: a.ID, ForwardAuth: true, Name: map[string]string{"": a.DisplayName()}, HomeURL: map[string]string{"": a.URL},
		AllowedGroups: a.AllowedGroups, RequireMFA: a.RequireMFA,
	}
}
