package api

import (
	"context"
	"net/http"

	"sojourn/cts/session"
	"sojourn/internal/realm"
)

// Beside serves what stands beside /json, such as pages. serve gets each request with its
// query, and InRealm in the realm that its realm parameter or its host names; or why that
// cannot be.
func (h *Handler) Beside(scope Scope, serve func(*Request, error)) http.Handler {
	e := &endpoint{Endpoint: Endpoint{Scope: scope}}
	return http.HandlerFunc(func(w http.ResponseWriter, in *http.Request) {
		r := h.begin(w, in)
		defer h.end(r)
		r.endpoint = e
		var err error
		if r.Query, err = parseQuery(in.URL.RawQuery); err == nil {
			err = h.enter(r, place{realm: realm.Root}, e) //nolint:contextcheck // the Request holds the context
		}
		serve(r, err)
	})
}

// Requery makes a request beside /json one with another query, and in the realm which that names.
func (r *Request) Requery(query string) (err error) {
	r.HTTP = r.HTTP.Clone(r.Context())
	r.HTTP.URL.RawQuery = query
	if r.Query, err = parseQuery(query); err != nil {
		return err
	}
	return r.h.enter(r, place{realm: realm.Root}, r.endpoint)
}

// Below serves what stands below another path than /json, with the realm in the path as there.
// names are the first parts behind it. serve gets each request, or why it means nothing.
func (h *Handler) Below(path string, names []string, serve func(*Request, error)) http.Handler {
	in := area{h.cfg.Path + path, map[string]*endpoint{}}
	for _, name := range names {
		in.endpoints[name] = &endpoint{Endpoint: Endpoint{Name: name, Form: Calls}}
	}
	return http.HandlerFunc(func(w http.ResponseWriter, asked *http.Request) {
		r := h.begin(w, asked)
		defer h.end(r)
		e, err := h.route(r, &in) //nolint:contextcheck // the Request holds the context
		if err == nil {
			r.endpoint = e
		}
		if !r.watched() {
			serve(r, err)
			return
		}
		told := &told{ResponseWriter: w, status: http.StatusOK}
		r.Writer = told
		h.cfg.Watch.Asked(r)
		serve(r, err)
		h.cfg.Watch.Answered(r, told.status)
	})
}

// told remembers which status was answered, also by a page.
type told struct {
	http.ResponseWriter

	status int
}

func (w *told) WriteHeader(status int) {
	w.status = status
	w.ResponseWriter.WriteHeader(status)
}

// CORS lets pages of other origins read the answer: of those that are configured, and of those
// that also says. It answers a preflight itself, and returns true.
func (r *Request) CORS(also func(origin string) bool) bool {
	return r.h.cors.handle(r.Writer, r.HTTP, also)
}

// TransactionID is the request's id in the log.
func (r *Request) TransactionID() string { return r.h.cfg.TransactionID(r.Context()) }

// Acting is the context of what ends sessions: the audit has from it where the request came from.
func (r *Request) Acting(ctx context.Context) context.Context {
	return session.WithClient(ctx, r.ClientIP(), r.TransactionID()) //nolint:contextcheck // the id is of the request that ctx outlives
}
