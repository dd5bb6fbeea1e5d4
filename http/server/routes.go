package server

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"slices"
	"time"

	"sojourn/internal/telemetry"
)

// otherRoute is what requests are counted as of which nobody says more.
const otherRoute = "other"

// routes count requests. Which there are is decided at the start, so that no request can
// make one more.
type routes struct {
	named map[string]*route
	other route
}

// route counts by the first digit of the status, from 2 to 5.
type route struct {
	fixed  bool // by its mount
	counts [4]telemetry.Histogram
}

func newRoutes(cfg Config) *routes {
	all := &routes{named: map[string]*route{}}
	for _, name := range cfg.Routes {
		all.named[name] = &route{}
	}
	for _, m := range cfg.Mounts {
		if m.Route != "" {
			all.named[m.Route] = &route{fixed: true}
		}
	}
	return all
}

// of is what a request to a mount is counted as until its handler says more. One that
// lasts as long as its client likes says nothing of this member and is not counted.
func (a *routes) of(m *Mount) *route {
	if m.Streaming {
		return nil
	}
	if named := a.named[m.Route]; named != nil {
		return named
	}
	return &a.other
}

func (r *route) count(status int, took time.Duration) {
	class := min(max(cmp.Or(status, http.StatusOK)/100, 2), 5)
	r.counts[class-2].Observe(took)
}

// Route says what the request of ctx is counted as: one of Config.Routes. Where the
// request's mount has a Route, that one holds.
func Route(ctx context.Context, name string) {
	c, ok := ctx.Value(requestKey{}).(*requestContext)
	if !ok || c.exchange.route == nil || c.exchange.route.fixed {
		return
	}
	if named := c.door.routes.named[name]; named != nil {
		c.exchange.route = named
	}
}

// Requests are those of one route that were answered, by the first digit of the status:
// 2xx, 3xx, 4xx and 5xx.
type Requests struct {
	Route   string
	ByClass [4]telemetry.Snapshot
}

// Requests returns the counts of all routes, in the order of their names. Answers that
// last, such as streams, are not among them.
func (s *Server) Requests() []Requests {
	a := s.front.routes
	all := make([]Requests, 0, len(a.named)+1)
	for _, name := range slices.Sorted(maps.Keys(a.named)) {
		all = append(all, a.named[name].requests(name))
	}
	return append(all, a.other.requests(otherRoute))
}

func (r *route) requests(name string) Requests {
	all := Requests{Route: name}
	for i := range r.counts {
		all.ByClass[i] = r.counts[i].Snapshot()
	}
	return all
}
