package ui

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/client"
	"sojourn/internal/realm"
	"sojourn/internal/shellword"
)

// Request is one request to the admin console. The signed-in user (the viewer) has the role that the
// request's route requires.
type Request struct {
	// Raw is the underlying request, for routes that write a response other than a page.
	Raw *api.Request
	// Client calls the REST API in-process with the viewer's credentials. It is safe for concurrent
	// use until the route's function returns.
	Client *client.Client
	// Realm is the selected realm: the realm parameter, or else the viewer's own realm.
	Realm realm.Name
	// Viewer is the session of the signed-in user.
	Viewer session.Session

	handler   *Handler
	screen    *loadedScreen
	route     Route
	role      realm.Role // the viewer's role, which applies to the viewer's realm and its sub-realms
	query     url.Values
	fromFiles *bool // the result of FromFiles, once it is known
	// needsNewLogin is true once the API has refused the viewer's login as too old or too weak.
	needsNewLogin bool
	// showsInput is true once Form.Reject has put the viewer's input into the page.
	showsInput bool
}

// Context returns the request's context.
func (r *Request) Context() context.Context { return r.Raw.Context() }

// Now returns the time of the request.
func (r *Request) Now() time.Time { return r.Raw.Now }

// IsPost reports whether the request submits a form.
func (r *Request) IsPost() bool { return r.Raw.HTTP.Method == http.MethodPost }

// Query returns the first value of a query parameter.
func (r *Request) Query(name string) string { return r.query.Get(name) }

// RealmPath returns the selected realm as a string, as the methods of r.Client expect it.
func (r *Request) RealmPath() string { return string(r.Realm) }

// Has reports whether the viewer has at least the given role in the selected realm.
func (r *Request) Has(role realm.Role) bool { return r.role >= role }

// IsAdministrator reports whether the viewer is an administrator of the selected realm.
func (r *Request) IsAdministrator() bool { return r.Has(realm.Administrator) }

// HomeRealm returns the viewer's realm.
func (r *Request) HomeRealm() realm.Name { return r.Viewer.Principal.Realm }

// SeesCluster reports whether the viewer belongs to the top-level realm, and can therefore see all
// realms and the cluster.
func (r *Request) SeesCluster() bool { return r.HomeRealm() == realm.Root }

// FromFiles reports whether the realms' configuration is managed from files, and is therefore
// read-only in the console. Users and groups can still be changed.
func (r *Request) FromFiles() bool {
	if r.fromFiles == nil {
		source, _ := r.Client.ConfigSource(r.Context(), r.RealmPath()) // if this fails, the API still refuses changes
		r.fromFiles = &source.FromFiles
	}
	return *r.fromFiles
}

// CanConfigure reports whether the viewer can change the selected realm's configuration.
func (r *Request) CanConfigure() bool { return r.IsAdministrator() && !r.FromFiles() }

// PreviewLogin renders the selected realm's login page with an unsaved theme. An empty language selects
// the realm's language. If the argument problem is not empty, the page shows it as an error message.
func (r *Request) PreviewLogin(theme realm.Theme, language, problem string) ([]byte, error) {
	return r.handler.cfg.LoginPreview(r.Raw, r.Realm, theme, language, problem)
}

// Base returns the server's context path, such as "/am".
func (r *Request) Base() string { return r.Raw.Base }

// path returns the request's path relative to the console's, without a trailing slash.
func (r *Request) path() string {
	return strings.TrimSuffix(strings.TrimPrefix(r.Raw.HTTP.URL.Path, r.Raw.Base+Path), "/")
}

// URL returns the URL of a console page in the selected realm. params are pairs of a query
// parameter's name and value. Parameters with an empty value are omitted, and a "realm" parameter
// replaces the selected realm.
func (r *Request) URL(path string, params ...string) string {
	query := url.Values{"realm": {r.RealmPath()}}
	for i := 0; i+1 < len(params); i += 2 {
		if params[i+1] != "" {
			query.Set(params[i], params[i+1])
		}
	}
	return r.Raw.Base + Path + path + "?" + query.Encode()
}

// URLWith returns the URL of the current page with one query parameter replaced, or removed if
// value is empty.
func (r *Request) URLWith(name, value string) string {
	query := r.Raw.HTTP.URL.Query()
	query.Del(name)
	if value != "" {
		query.Set(name, value)
	}
	return r.Raw.Base + Path + r.path() + "?" + query.Encode()
}

// Command returns the command line "sojourn ARGS", with --realm unless the top-level realm is
// selected.
func (r *Request) Command(args ...string) string {
	if r.Realm == realm.Root {
		return GlobalCommand(args...)
	}
	return GlobalCommand(args...) + " " + shellword.Join("--realm", r.RealmPath())
}

// CommandOn is like Command, for a subcommand such as "users rename" whose operands are names that people
// have chosen. If a name starts with a dash, the operands come last, after "--".
func (r *Request) CommandOn(subcommand string, operands []string, flags ...string) string {
	words := strings.Fields(subcommand)
	if slices.ContainsFunc(operands, func(operand string) bool { return strings.HasPrefix(operand, "-") }) {
		return r.Command(append(words, flags...)...) + " -- " + shellword.Join(operands...)
	}
	return r.Command(slices.Concat(words, operands, flags)...)
}

// GlobalCommand returns the command line "sojourn ARGS" for a command that has no --realm flag.
func GlobalCommand(args ...string) string { return "sojourn " + shellword.Join(args...) }
