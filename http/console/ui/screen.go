package ui

import (
	"bytes"
	"crypto/sha256"
	"embed"
	"encoding/base64"
	"fmt"
	"html/template"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"sync"

	"sojourn/internal/realm"
)

//go:embed *.html *.css *.js
var sharedFiles embed.FS

// Screen is one area of the console, such as users or applications.
type Screen struct {
	// Tab is the screen's label in the navigation. The tab links to the first route, and is shown
	// to viewers who may open that route. A screen without a label has no tab.
	Tab string
	// ParentTab is the label of the tab that is selected on a screen without a tab of its own.
	ParentTab string
	Routes    []Route
	// Files holds the screen's templates (*.html), styles (*.css) and scripts (*.js). Styles and
	// scripts are appended to the shared ones on all pages of the screen.
	Files []fs.FS
	// Funcs are the screen's template functions, in addition to the shared ones.
	Funcs template.FuncMap
	// Sources maps a Content-Security-Policy directive, such as "img-src", to the sources that the
	// screen needs in addition to the defaults.
	Sources map[string]string
}

// Route is one page or action of a screen.
type Route struct {
	// Path is relative to the console's path, such as "/users/edit". It is empty for the console's
	// path itself.
	Path string
	// Params, if set, limits the route to requests that have one of these query parameters. Such a
	// route is preferred to a route with the same path and no Params.
	Params []string
	// Get and Post handle the two methods. Either may be nil. Get must not change anything.
	Get, Post func(*Request) error
	// Role is the lowest role that may use the route. The check gives an early, clear refusal: the
	// REST API checks each call again.
	Role realm.Role
	// Global is true if the role is required in the top-level realm, whichever realm is selected.
	Global bool
	// ShowsUsers is true if the page shows data about specific users. Its automatic refreshes are
	// then written to the audit log like any other request.
	ShowsUsers bool
	// MaxBodyBytes limits the size of a submitted form. Zero means defaultMaxBodyBytes.
	MaxBodyBytes int64
}

// loadedScreen is a Screen with its assets assembled.
type loadedScreen struct {
	Screen

	templates func() (*template.Template, error) // parses them on first use, since most members never show the console
	style     template.CSS
	script    template.JS
	csp       string
}

// loadScreen assembles the stylesheet, script and Content-Security-Policy of a screen. Assets are
// inlined, so a page never depends on a second request, which could reach a member of another
// release.
func loadScreen(screen Screen) (*loadedScreen, error) {
	sources := append([]fs.FS{sharedFiles}, screen.Files...)
	templates := sync.OnceValues(func() (*template.Template, error) { return parseTemplates(sources, screen.Funcs) })
	var style, script bytes.Buffer
	for _, files := range sources {
		if err := appendFiles(&style, files, "*.css"); err != nil {
			return nil, err
		}
		if err := appendFiles(&script, files, "*.js"); err != nil {
			return nil, err
		}
	}
	for _, route := range screen.Routes {
		if route.Role < realm.Reader {
			return nil, fmt.Errorf("route %q requires no role", route.Path)
		}
	}
	return &loadedScreen{
		Screen: screen, templates: templates, csp: buildCSP(style.Bytes(), script.Bytes(), screen.Sources),
		style: template.CSS(style.String()), script: template.JS(script.String()), //nolint:gosec // both are embedded in the binary
	}, nil
}

// parseTemplates parses the templates in all sources, some of which may have none.
func parseTemplates(sources []fs.FS, funcs template.FuncMap) (*template.Template, error) {
	templates := template.New("").Funcs(sharedFuncs()).Funcs(funcs)
	for _, files := range sources {
		names, err := fs.Glob(files, "*.html")
		if err == nil && len(names) > 0 {
			_, err = templates.ParseFS(files, names...)
		}
		if err != nil {
			return nil, err
		}
	}
	return templates, nil
}

// appendFiles appends the content of all files that match pattern to dst, in the order of their
// names.
func appendFiles(dst *bytes.Buffer, files fs.FS, pattern string) error {
	names, err := fs.Glob(files, pattern)
	if err != nil {
		return err
	}
	for _, name := range names {
		content, err := fs.ReadFile(files, name)
		if err != nil {
			return err
		}
		dst.Write(bytes.ReplaceAll(content, []byte("\r\n"), []byte("\n"))) // as browsers do before they hash it
	}
	return nil
}

// buildCSP returns a Content-Security-Policy that allows only the given inline stylesheet and
// script, and requests to the console's own origin.
func buildCSP(style, script []byte, extraSources map[string]string) string {
	sources := map[string]string{
		"default-src": "'none'", "base-uri": "'none'", "frame-ancestors": "'none'",
		"style-src": hashSource(style), "script-src": hashSource(script),
		"img-src": "'self' data:", "connect-src": "'self'", "form-action": "'self'",
	}
	for directive, extra := range extraSources {
		sources[directive] = strings.TrimSpace(sources[directive] + " " + extra)
	}
	var directives []string
	for _, name := range slices.Sorted(maps.Keys(sources)) {
		directives = append(directives, name+" "+sources[name])
	}
	return strings.Join(directives, "; ")
}

func hashSource(content []byte) string {
	sum := sha256.Sum256(content)
	return "'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
}
