package api

import (
	"context"
	"net/http"

	"sojourn/cts/session"
	"sojourn/internal/realm"
)

// MountPage returns an HTTP handler for content outside /json, such as HTML pages. The handler
// parses the query and, if scope is InRealm, selects the realm from the realm parameter or the
// host. It then calls the function serve with the request and any error from these steps.
func (h *Handler) MountPage(scope Scope, serve func(*Request, error)) http.Handler {
	e := &endpoint{Endpoint: Endpoint{Scope: scope}}
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		r := h.acquireRequest(w, req)
		defer h.releaseRequest(r)
		r.endpoint = e
		var err error
		if r.Query, err = parseQuery(req.URL.RawQuery); err == nil {
			err = h.loadRealm(r, pathRealm{realm: realm.Root}, e) //nolint:contextcheck // the Request holds the context
		}
		serve(r, err)
	})
}

// ReplaceQuery replaces the query string of a page request (see Handler.MountPage) and selects the
// realm again from the new query.
func (r *Request) ReplaceQuery(query string) (err error) {
	r.HTTP = r.HTTP.Clone(r.Context())
	r.HTTP.URL.RawQuery = query
	if r.Query, err = parseQuery(query); err != nil {
		return err
	}
	return r.handler.loadRealm(r, pathRealm{realm: realm.Root}, r.endpoint)
}

// PrefixEndpoint describes an endpoint for MountPrefix.
type PrefixEndpoint struct {
	// Name is the first path segment after the realm, or the endpoint's whole path.
	Name string
	// LongQuery leaves the server's limit on headers as the only bound on the query string.
	LongQuery bool
	// Exact selects the endpoint only if nothing follows Name, so that a realm can have that name.
	Exact bool
}

// MountPrefix returns a handler for the given endpoints under a prefix other than /json, such as
// /oauth2/. Paths specify the realm in the same ways as under /json. The handler calls serve with
// each request and its routing error, if any.
func (h *Handler) MountPrefix(prefix string, endpoints []PrefixEndpoint, serve func(*Request, error)) http.Handler {
	group := routeGroup{h.cfg.Path + prefix, map[string]*endpoint{}}
	for _, e := range endpoints {
		group.endpoints[e.Name] = &endpoint{Endpoint: Endpoint{Name: e.Name, Style: ActionStyle}, longQuery: e.LongQuery, exact: e.Exact}
	}
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		r := h.acquireRequest(w, req)
		defer h.releaseRequest(r)
		e, err := h.route(r, &group) //nolint:contextcheck // the Request holds the context
		if err == nil {
			r.endpoint = e
		}
		if !r.isObserved() {
			serve(r, err)
			return
		}
		recorder := &statusRecorder{ResponseWriter: w, status: http.StatusOK}
		r.Writer = recorder
		h.cfg.Observer.OnRequest(r)
		serve(r, err)
		h.cfg.Observer.OnResponse(r, recorder.status)
	})
}

// statusRecorder is an http.ResponseWriter that records the response status, for handlers that
// bypass Request.Write.
type statusRecorder struct {
	http.ResponseWriter

	status int
}

func (w *statusRecorder) WriteHeader(status int) {
	w.status = status
	w.ResponseWriter.WriteHeader(status)
}

// HandleCORS adds CORS headers if the request's origin is configured or allowExtra accepts it. It
// returns true if the request was a preflight, to which it has then responded.
func (r *Request) HandleCORS(allowExtra func(origin string) bool) bool {
	return r.handler.cors.handle(r.Writer, r.HTTP, allowExtra)
}

// TransactionID returns the ID that identifies this request in logs.
func (r *Request) TransactionID() string { return r.handler.cfg.TransactionID(r.Context()) }

// AuditContext adds the client's IP address and the transaction ID to ctx, so that audit records of
// session changes show which request caused them.
func (r *Request) AuditContext(ctx context.Context) context.Context {
	return session.WithClient(ctx, r.ClientIP(), r.TransactionID()) //nolint:contextcheck // the transaction ID comes from the request's context, which ctx may outlive
}
