package daemon

import (
	"flag"
	"fmt"
	"maps"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"

	"sojourn/cmd/internal/config"
	"sojourn/http/api"
	"sojourn/http/console/ui"
	"sojourn/http/forwardauth"
	"sojourn/http/oauth2"
)

const (
	openAPIFile = "../../../docs/reference/openapi.yaml"
	restAPIPage = "../../../docs/reference/rest-api.md"
)

var (
	rewrite       = flag.Bool("rewrite", false, "regenerate the list of endpoints in rest-api.md")
	pathParameter = regexp.MustCompile(`\{\w+\}`)
)

// TestOpenAPI checks openapi.yaml against the OpenAPI 3.1 rules, the route table of a running
// member, that member's responses, and the list of endpoints in rest-api.md.
func TestOpenAPI(t *testing.T) {
	t.Parallel()
	doc, err := openapi3.NewLoader().LoadFromFile(openAPIFile)
	if err != nil {
		t.Fatal(err)
	}
	t.Run("document", func(t *testing.T) {
		if !strings.HasPrefix(doc.OpenAPI, "3.1.") {
			t.Errorf("the OpenAPI version is %s, want 3.1", doc.OpenAPI)
		}
		if err := doc.Validate(t.Context()); err != nil {
			t.Error(err)
		}
	})
	m := start(t, testConfig(t, func(c *config.Config) { c.Dev = true }), nil) // Dev serves metrics without a password
	t.Run("routes", func(t *testing.T) { compareRoutes(t, listServedRoutes(m), listDescribedRoutes(doc)) })
	t.Run("responses", func(t *testing.T) { runExchanges(t, m, doc) })
	t.Run("overview", func(t *testing.T) { checkOverview(t, doc) })
}

// route is a method, a path and a value of _action, which may be empty.
type route struct{ method, path, action string }

func (r route) String() string {
	return strings.TrimSuffix(r.method+" "+r.path+"?_action="+r.action, "?_action=")
}

// normalize removes the names of path parameters, which differ between the server and the document.
func (r route) normalize() route {
	r.path = pathParameter.ReplaceAllString(r.path, "{}")
	return r
}

// listServedRoutes returns the normalized routes of a member, except its HTML pages.
func listServedRoutes(m *member) map[route]bool {
	served := map[route]bool{}
	add := func(prefix string, routes ...api.Route) {
		for _, r := range routes {
			path := prefix + r.Path
			if r.Scope == api.InRealm {
				path = prefix + "realms/{realm}/" + r.Path
			}
			if r.Method != http.MethodHead { // implied by GET
				served[route{r.Method, path, r.Action}.normalize()] = true
			}
		}
	}
	get := func(path string) { add(path, api.Route{Method: http.MethodGet, Scope: api.AllRealms}) }
	for _, mount := range m.server.Mounts() {
		if handler, ok := mount.Handler.(*api.Handler); ok {
			add("/json/", handler.Routes()...)
			continue
		}
		if mount.OutsideContext { // aliases of the discovery document, outside the server URL of the OpenAPI document
			continue
		}
		switch mount.Path {
		case "/", ui.Path, ui.Path + "/":
		case oauth2.Path:
			add(mount.Path, oauth2.Routes()...)
		case forwardauth.Path + "/":
			get(mount.Path + "nginx")
			get(mount.Path + "envoy/{path}")
		case forwardauth.Path, "/isAlive.jsp", "/metrics", "/metrics/prometheus", "/metrics/prometheus/0.0.4", "/json/metrics/prometheus":
			get(mount.Path)
		default:
			add(mount.Path, api.Route{Method: "unknown: list the mount's methods in listServedRoutes", Scope: api.AllRealms})
		}
	}
	return served
}

// listDescribedRoutes returns the routes of the document, each with the parameters of its path.
func listDescribedRoutes(doc *openapi3.T) map[route]openapi3.Parameters {
	described := map[route]openapi3.Parameters{}
	for path, item := range doc.Paths.Map() {
		for method, operation := range item.Operations() {
			for _, action := range listActions(operation) {
				described[route{method, path, action}] = item.Parameters
			}
		}
	}
	return described
}

// listActions returns the values of _action, including "" if the operation works without one.
func listActions(operation *openapi3.Operation) []string {
	p := operation.Parameters.GetByInAndName(openapi3.ParameterInQuery, "_action")
	if p == nil {
		return []string{""}
	}
	if !p.Required {
		return append(listEnum(p), "")
	}
	return listEnum(p)
}

func listEnum(p *openapi3.Parameter) (values []string) {
	for _, value := range p.Schema.Value.Enum {
		values = append(values, fmt.Sprint(value))
	}
	return values
}

func compareRoutes(t *testing.T, served map[route]bool, described map[route]openapi3.Parameters) {
	t.Helper()
	undescribed := maps.Clone(served)
	for r, parameters := range described {
		variants := []route{r}
		if !served[r.normalize()] {
			variants = expandEnum(r, parameters)
		}
		for _, variant := range variants {
			if !served[variant.normalize()] {
				t.Errorf("openapi.yaml describes %s, but the server has no such route", variant)
			}
			delete(undescribed, variant.normalize())
		}
	}
	for r := range undescribed {
		t.Errorf("the server has the route %s, but openapi.yaml does not describe it", r)
	}
}

// expandEnum returns one route for each value of the first path parameter that has an enum. The
// document uses such a parameter for paths that the server lists separately.
func expandEnum(r route, parameters openapi3.Parameters) []route {
	for _, p := range parameters {
		var variants []route
		for _, value := range listEnum(p.Value) {
			variants = append(variants, route{r.method, strings.Replace(r.path, "{"+p.Value.Name+"}", value, 1), r.action})
		}
		if variants != nil {
			return variants
		}
	}
	return []route{r}
}

// checkOverview compares the end of rest-api.md with the paths of the document.
func checkOverview(t *testing.T, doc *openapi3.T) {
	t.Helper()
	const marker = "<!-- Generated from openapi.yaml by: go test ./cmd/internal/daemon -run OpenAPI -rewrite -->\n"
	page, err := os.ReadFile(restAPIPage)
	if err != nil {
		t.Fatal(err)
	}
	intro, got, _ := strings.Cut(string(page), marker)
	switch want := formatOverview(doc); {
	case got == want:
	case *rewrite:
		if err := os.WriteFile(restAPIPage, []byte(intro+marker+want), 0o600); err != nil {
			t.Fatal(err)
		}
	default:
		t.Error("the endpoints in rest-api.md are out of date; run go test ./cmd/internal/daemon -run OpenAPI -rewrite")
	}
}

// formatOverview returns a Markdown table of paths for each tag.
func formatOverview(doc *openapi3.T) string {
	var b strings.Builder
	for _, tag := range doc.Tags {
		fmt.Fprintf(&b, "\n### %s\n\n%s\n\n| Path | Operations |\n| --- | --- |\n", tag.Name, tag.Description)
		for _, path := range slices.Sorted(maps.Keys(doc.Paths.Map())) {
			var cells []string
			for _, method := range []string{http.MethodGet, http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete} {
				if o := doc.Paths.Value(path).GetOperation(method); o != nil && slices.Contains(o.Tags, tag.Name) {
					cells = append(cells, fmt.Sprintf("`%s` %s.", method, o.Summary))
				}
			}
			if cells != nil {
				fmt.Fprintf(&b, "| `%s` | %s |\n", path, strings.Join(cells, " "))
			}
		}
	}
	return b.String()
}
