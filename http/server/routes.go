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

// otherRoute is the metrics label for requests that have no specific route.
const otherRoute = "other"

// routeTable holds the request metrics for each route label. The labels are fixed at startup, so
// that requests cannot increase metric cardinality.
type routeTable struct {
	named map[string]*routeMetrics
	other routeMetrics
}

// routeMetrics holds the latency histograms of one route, one for each status class from 2xx to
// 5xx.
type routeMetrics struct {
	fixed  bool // the label comes from Mount.Route, so SetRoute cannot override it
	counts [4]telemetry.Histogram
}

// newRouteTable creates empty metrics for each label in cfg.Routes and in the mounts.
func newRouteTable(cfg Config) *routeTable {
	table := &routeTable{named: map[string]*routeMetrics{}}
	for _, name := range cfg.Routes {
		table.named[name] = &routeMetrics{}
	}
	for _, m := range cfg.Mounts {
		if m.Route != "" {
			table.named[m.Route] = &routeMetrics{fixed: true}
		}
	}
	return table
}

// forMount returns the metrics under which a request to the mounted handler m is counted, unless
// the handler later calls SetRoute. It returns nil for streaming mounts, whose request durations
// depend on the client rather than on the server.
func (table *routeTable) forMount(m *Mount) *routeMetrics {
	if m.Streaming {
		return nil
	}
	if named := table.named[m.Route]; named != nil {
		return named
	}
	return &table.other
}

func (r *routeMetrics) observe(status int, duration time.Duration) {
	class := min(max(cmp.Or(status, http.StatusOK)/100, 2), 5)
	r.counts[class-2].Observe(duration)
}

// SetRoute sets the route label under which the request of ctx is counted in metrics. It has no
// effect if name is not a configured label or the request's mount has a fixed Route.
func SetRoute(ctx context.Context, name string) {
	c, ok := ctx.Value(requestKey{}).(*requestContext)
	if !ok || c.exchange.route == nil || c.exchange.route.fixed {
		return
	}
	if named := c.middleware.routes.named[name]; named != nil {
		c.exchange.route = named
	}
}

// RouteStats holds the latency histograms of one route's completed requests, by status class: 2xx,
// 3xx, 4xx and 5xx.
type RouteStats struct {
	Route   string
	ByClass [4]telemetry.Snapshot
}

// RouteStats returns the request metrics of all routes, sorted by name and followed by the route
// "other". Streaming responses are not included.
func (s *Server) RouteStats() []RouteStats {
	table := s.middleware.routes
	stats := make([]RouteStats, 0, len(table.named)+1)
	for _, name := range slices.Sorted(maps.Keys(table.named)) {
		stats = append(stats, table.named[name].snapshot(name))
	}
	return append(stats, table.other.snapshot(otherRoute))
}

// snapshot returns a copy of the route's current metrics for each HTTP status class, labeled with
// the given name.
func (r *routeMetrics) snapshot(name string) RouteStats {
	stats := RouteStats{Route: name}
	for i := range r.counts {
		stats.ByClass[i] = r.counts[i].Snapshot()
	}
	return stats
}
