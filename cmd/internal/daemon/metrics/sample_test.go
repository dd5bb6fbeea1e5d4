package metrics

import (
	"fmt"
	"time"

	"sojourn/actors/effect"
	"sojourn/cts"
	"sojourn/cts/job"
	"sojourn/http/logbook"
	"sojourn/http/server"
	"sojourn/internal/telemetry"
	"sojourn/internal/users/ldap"
)

// fullSample returns the sample of a member on which every feature is configured and has been used.
func fullSample(routes ...string) Sample {
	var h telemetry.Histogram
	for _, d := range []time.Duration{30 * time.Microsecond, 4 * time.Millisecond, 80 * time.Millisecond, time.Minute} {
		h.Observe(d)
	}
	counts := h.Snapshot()
	s := Sample{
		Version: "1", ByJourney: []logbook.Count{{Realm: "/", Name: "Login", Succeeded: 9, Failed: 1}}, LoginMedian: new(0.04), AuditDropped: new(int64), CertificateDue: new(true), CertificateExpiry: map[string]time.Time{"http.tlsCert": time.Unix(1, 0)}, Directories: map[string]ldap.Metrics{"/alpha": {Busy: 1}},
		Jobs:      map[job.Kind]job.Metrics{},
		Meters:    map[string]effect.Measurement{"logins": {Count: 2, Total: time.Second}},
		StoreWork: cts.WorkStats{LeaseRemaining: time.Second, RoundTrip: time.Millisecond, Tables: []int{1, 2}, TableBytes: []int64{3, 4}, QueueLatency: counts, Sweeps: counts, Flushes: counts},
	}
	for _, operation := range []string{"create", "read", "update", "delete", "query"} {
		s.StoreWork.Operations = append(s.StoreWork.Operations, cts.OperationStats{Token: "session", Operation: operation, Completed: counts, Unavailable: counts})
	}
	for _, kind := range []string{"session-blacklist", "authentication-session", "suspended-auth-session", "transaction", "authentication-whitelist", "other"} {
		s.StoreWork.Operations = append(s.StoreWork.Operations, cts.OperationStats{Token: kind, Operation: "read", Completed: counts, Unavailable: counts})
	}
	for _, kind := range []job.Kind{
		"backchannel-logout", "group-removal", "invitation", "journey-email", "key-rotation", "login-message", "logout-webhook", "realm-deletion", "security-notification", "session-cleanup", "user-message", "user-store-change",
	} {
		s.Jobs[kind] = job.Metrics{Done: 2, Pending: 1}
	}
	for _, name := range routes {
		s.Requests = append(s.Requests, server.RouteStats{Route: name, ByClass: [4]telemetry.Snapshot{counts, {}, counts, {}}})
	}
	return s
}

// manyRoutes returns enough route names to produce at least the given number of request series.
func manyRoutes(series int) []string {
	const each = 4 * (13 + 3) // 4 status classes, each with 13 buckets, +Inf, sum and count
	names := make([]string, series/each+1)
	for i := range names {
		names[i] = fmt.Sprint("route", i)
	}
	return names
}
