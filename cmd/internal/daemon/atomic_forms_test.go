package daemon

import (
	"cmp"
	"maps"
	"net/http"
	"net/url"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"sojourn/http/console"
	"sojourn/http/console/consoletest"
	"sojourn/http/console/ui"
	"sojourn/http/page"
)

// listForms returns the routes of the pages and of the console that accept POST.
func listForms() map[route]bool {
	forms := map[route]bool{}
	for _, path := range page.Paths() {
		forms[route{method: http.MethodPost, path: path}] = true
	}
	for _, screen := range console.Screens(nil, nil) {
		for _, r := range screen.Routes {
			if r.Post != nil {
				forms[route{method: http.MethodPost, path: ui.Path + r.Path}] = true
			}
		}
	}
	return forms
}

// fillForm returns e with the fields of the form that has e's button, except for those that e's body sets.
// The form is on the previous page, or else on the page at e's path.
func fillForm(t *testing.T, m *simulatedMember, e exchange, previousPage string, variables map[string]string) exchange {
	t.Helper()
	current := must(exchange{caller: e.caller, method: http.MethodGet, path: e.path}.send(t.Context(), m.transport, m.member, variables))
	forms := slices.Concat(consoletest.Page{HTML: previousPage}.Forms(), consoletest.Page{HTML: current.body}.Forms())
	i := slices.IndexFunc(forms, func(f consoletest.Form) bool { return f.Button == e.button })
	if i < 0 {
		t.Fatalf("%s: no form has the button %q: %.500s", e.position, e.button, current.text())
	}
	changes := os.Expand(strings.Join(e.body, "\n"), func(name string) string { return variables[name] })
	maps.Copy(forms[i].Fields, must(url.ParseQuery(changes)))
	e.body = []string{forms[i].Fields.Encode()}
	return e
}

// text returns the body of the response, or the visible text of a page.
func (r recording) text() string { return cmp.Or(consoletest.Page{HTML: r.body}.Text(), r.body) }

// The pages and the console may not import a store (see TestImports), and get no dependency that writes
// except the REST API. Each of their writes is therefore a request to a route that TestEveryRouteIsAtomic
// covers.
func TestPagesWriteOnlyThroughTheAPI(t *testing.T) {
	t.Parallel()
	for config, readOnly := range map[reflect.Type][]string{
		reflect.TypeFor[page.Config](): {"FormCipher", "Site", "TreeLinks", "Client", "AllowedClients", "OnFormRejected"},
		reflect.TypeFor[ui.Config]():   {"Site", "LoginPreview"},
	} {
		for field := range config.Fields() {
			if field.Name != "API" && !slices.Contains(readOnly, field.Name) {
				t.Errorf("%s has the new field %s: list it here if it cannot write to the store, and otherwise use the API", config, field.Name)
			}
		}
	}
}
