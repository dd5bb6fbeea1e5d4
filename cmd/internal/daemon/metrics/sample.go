package metrics

import (
	"sync"
	"time"

	"sojourn/actors"
	"sojourn/actors/effect"
	"sojourn/actors/outbox"
	"sojourn/cluster/clock"
	"sojourn/cts"
	"sojourn/cts/grant"
	"sojourn/cts/job"
	"sojourn/cts/sessions"
	"sojourn/http/logbook"
	"sojourn/http/server"
	"sojourn/internal/users/ldap"
	"sojourn/internal/users/userstore"
)

// Sample is a snapshot of the counters of all components of a member.
type Sample struct {
	Standby StandbySample
	// FeatureLevel is the cluster's feature level, as far as this member has applied it.
	FeatureLevel int
	// Version is the version of the Sojourn binary.
	Version   string
	Members   MemberCounts
	Clock     clock.Status
	Store     cts.Metrics
	StoreWork cts.WorkStats
	Sessions  sessions.Metrics
	Grants    grant.Metrics
	Journeys  actors.Metrics
	Logins    LoginCounts
	// ByJourney counts finished logins per journey. LoginMedian is the median login duration in
	// seconds, or nil if there were no recent logins.
	ByJourney       []logbook.Count
	LoginMedian     *float64
	Hashing         userstore.HashPoolMetrics
	PasswordChecks  userstore.EmbeddedMetrics
	Server          server.Metrics
	Requests        []server.RouteStats
	Jobs            map[job.Kind]job.Metrics
	RealmFileErrors int
	Mail            outbox.Metrics
	// AuditDropped counts audit events that could not be written. It is nil if the audit log is
	// disabled.
	AuditDropped *int64
	// Directories holds the metrics of the LDAP directories that store users, by realm.
	Directories map[string]ldap.Metrics
	// CertificateExpiry holds the expiry time of each configured certificate, by configuration key.
	CertificateExpiry map[string]time.Time
	// CertificateDue reports whether ACME has yet to issue or renew the certificate. It is nil without ACME.
	CertificateDue *bool
	// Meters holds the measurements of Meter and Timer nodes, by metric name. MetersDropped counts
	// the measurements that were dropped because there were too many names.
	Meters        map[string]effect.Measurement
	MetersDropped int64
}

// MemberCounts counts the cluster's members by state, as seen by this member.
type MemberCounts struct {
	Alive, Dead, Left int
	Voting            int    // voting members, including those that are down
	Tolerance         int    // voters that can fail before the quorum is lost; negative if it is lost
	CriticalZones     int    // zones whose loss would cost the quorum
	ViewChanges       uint64 // number of membership changes that this member has observed
}

// quantileWindow is the period that latency quantiles cover. snapshotInterval is the minimum time
// between the snapshots from which that period can start.
const (
	quantileWindow   = 5 * time.Minute
	snapshotInterval = time.Minute
)

// slidingWindow retains periodic snapshots of cumulative counters, so that quantiles can be
// computed over the last few minutes.
type slidingWindow[T any] struct {
	mu        sync.Mutex
	times     []time.Time
	snapshots []T
}

// advance returns the oldest snapshot that was taken within the last quantileWindow, as a baseline
// for recent statistics, or the zero value if there is none. It also stores the value current as a
// new snapshot, at most once per snapshotInterval.
func (w *slidingWindow[T]) advance(now time.Time, current T) (oldest T) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for len(w.times) > 0 && now.Sub(w.times[0]) > quantileWindow {
		w.times, w.snapshots = w.times[1:], w.snapshots[1:]
	}
	if n := len(w.times); n == 0 || now.Sub(w.times[n-1]) >= snapshotInterval {
		w.times, w.snapshots = append(w.times, now), append(w.snapshots, current)
	}
	if w.times[0].Equal(now) {
		return oldest
	}
	return w.snapshots[0]
}

// StandbySample holds the replication lag of a standby member. It is zero for other members.
type StandbySample struct {
	Flag       float64 // 1 for a standby member
	Lag        time.Duration
	LagEntries uint64
}
