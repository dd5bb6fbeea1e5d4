package ui

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"sojourn/http/api"
	"sojourn/internal/realm"
)

// Path is the console's URL path, relative to the context path.
const Path = "/operate"

// Config holds the console's dependencies.
type Config struct {
	// API is the REST API handler, which the console calls in-process like any other client.
	API http.Handler
	// LoginPreview renders a realm's login page with an unsaved theme, as page.Pages.RenderPreview does.
	LoginPreview func(r *api.Request, realmName realm.Name, theme realm.Theme, language, problem string) ([]byte, error)
}

// Handler serves the console.
type Handler struct {
	cfg     Config
	screens []*loadedScreen
	// fallback renders errors that occur before a screen is known.
	fallback *loadedScreen
}

// NewHandler returns a handler for the given screens. Their order is the order of the tabs.
func NewHandler(cfg Config, screens ...Screen) (*Handler, error) {
	h := &Handler{cfg: cfg}
	var err error
	if h.fallback, err = loadScreen(Screen{}); err != nil {
		return nil, fmt.Errorf("console: %w", err)
	}
	for _, screen := range screens {
		loaded, err := loadScreen(screen)
		if err != nil {
			return nil, fmt.Errorf("console: screen %q: %w", screen.Tab, err)
		}
		h.screens = append(h.screens, loaded)
	}
	return h, nil
}

// Serve handles a console request. routingErr is the error, if any, with which the API's router has
// refused the request (see api.Handler.MountPage).
func (h *Handler) Serve(raw *api.Request, routingErr error) {
	r := &Request{Raw: raw, handler: h, screen: h.fallback, query: raw.HTTP.URL.Query()}
	err := routingErr
	if err == nil {
		err = h.dispatch(r)
	}
	if err != nil && r.renderError(err) != nil {
		raw.Writer.WriteHeader(http.StatusInternalServerError)
	}
}

// dispatch checks a request and runs its route. An unknown path is reported only to viewers who are
// signed in, so that its page can offer the navigation.
func (h *Handler) dispatch(r *Request) error {
	if r.Raw.IsCrossOriginForm() {
		return &Error{Status: http.StatusForbidden, Title: "This form was sent by another site", Message: "Nothing was changed. Reload the page and try again."}
	}
	screen, route := h.findRoute(r.path(), r.query)
	r.route = route
	if err := r.authenticate(); err != nil {
		return err
	}
	if screen == nil {
		return NotFound("This page does not exist", "Check the URL, or choose a page from the navigation.")
	}
	r.screen = screen
	if err := r.selectRealm(); err != nil {
		return err
	}
	handle, err := r.selectMethod()
	if err != nil {
		return err
	}
	if r.IsPost() {
		if err := r.parseForm(); err != nil {
			return err
		}
		if r.isFormSpent() {
			return r.renderSpentForm()
		}
	}
	return handle(r)
}

// findRoute returns the route for a path and query, and its screen. The screen is nil if there is
// no such route.
func (h *Handler) findRoute(path string, query url.Values) (foundScreen *loadedScreen, found Route) {
	hasParam := func(name string) bool { return strings.TrimSpace(query.Get(name)) != "" }
	for _, screen := range h.screens {
		for _, route := range screen.Routes {
			switch {
			case route.Path != path:
			case len(route.Params) == 0:
				foundScreen, found = screen, route
			case slices.ContainsFunc(route.Params, hasParam):
				return screen, route
			}
		}
	}
	return foundScreen, found
}

// selectMethod returns the route's function for the request's method.
func (r *Request) selectMethod() (func(*Request) error, error) {
	handlers := map[string]func(*Request) error{http.MethodGet: r.route.Get, http.MethodHead: r.route.Get, http.MethodPost: r.route.Post}
	if handle := handlers[r.Raw.HTTP.Method]; handle != nil {
		return handle, nil
	}
	for _, method := range []string{http.MethodGet, http.MethodHead, http.MethodPost} {
		if handlers[method] != nil {
			r.Raw.Writer.Header().Add("Allow", method)
		}
	}
	return nil, &Error{Status: http.StatusMethodNotAllowed, Title: "This page does not accept the request method", Message: "Choose a page from the navigation."}
}

// renderError responds with a page that explains err, or asks the viewer to sign in.
func (r *Request) renderError(err error) error {
	if errors.Is(err, errMissingFactor) {
		return r.askToSignIn(missingFactor)
	}
	if errors.Is(err, errRender) {
		r.screen = r.handler.fallback
	}
	problem := r.Explain(err)
	return r.Render(Page{Title: problem.Title, Template: "error", Data: problem, Status: problem.Status})
}
