package daemon

import (
	"context"
	"fmt"
	"net"
	"slices"

	"sojourn/actors/effect"
	"sojourn/cluster/quorum"
	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/daemon/logins"
	"sojourn/cmd/internal/daemon/metrics"
	"sojourn/http/server"
	"sojourn/internal/textfile"
	"sojourn/internal/users/ldap"
)

// monitoring holds the counters and metric sources that no other component owns.
type monitoring struct {
	logins      metrics.LoginCounter
	meters      effect.Meters
	latency     metrics.LatencyTracker
	server      *server.Server // unlike Daemon.server, stays set after the HTTP server has stopped
	metricsAddr net.Addr       // address of the dedicated metrics port; nil if there is none
}

// sampleMetrics collects the current counters of all components for a scrape.
func (d *Daemon) sampleMetrics() metrics.Sample {
	s := metrics.Sample{
		Version: d.config.Build.Version, Members: d.countMembers(), Clock: d.clock.Status(),
		Store: d.store.Metrics(), StoreWork: d.store.WorkStats(), Sessions: d.sessions.Metrics(), Grants: d.grants.Metrics(),
		Journeys: d.journeys.Metrics(), Logins: d.monitoring.logins.Counts(), ByJourney: d.logins.History.JourneyCounts(),
		Hashing: d.hashing.Metrics(), PasswordChecks: d.passwords.Metrics(),
		Server: d.monitoring.server.Metrics(), Requests: d.monitoring.server.RouteStats(), Mail: d.outbox.Metrics(),
		Directories: map[string]ldap.Metrics{}, CertificateExpiry: certificateExpiries(d.config.Config),
	}
	if status := d.describeACME(); status != nil {
		s.CertificateDue = &status.Due
		if !status.Expires.IsZero() {
			s.CertificateExpiry[acmeCertificateKey] = status.Expires
		}
	}
	s.Jobs = d.jobs.Metrics()
	s.RealmFileErrors = d.realmsDir.Errors()
	s.FeatureLevel = d.store.FeatureLevel()
	s.Standby = d.sampleStandby()
	s.LoginMedian, _ = d.monitoring.latency.Medians()
	s.Meters, s.MetersDropped = d.monitoring.meters.Metrics()
	if d.audit.Enabled() {
		dropped := d.audit.Dropped.Load()
		s.AuditDropped = &dropped
	}
	for _, directory := range d.directories.all() {
		s.Directories[string(directory.Realm)] = directory.Metrics()
	}
	return s
}

// readLatencies returns the cumulative latency histograms of password checks, session writes and
// disk flushes.
func (d *Daemon) readLatencies() metrics.Latencies {
	work := d.store.WorkStats()
	m := metrics.Latencies{Password: d.hashing.Metrics().VerifyLatency, Flush: work.Flushes}
	for _, task := range work.Operations {
		if task.Token == "session" && task.Operation == "create" {
			m.Session = task.Completed
		}
	}
	return m
}

// localStatus returns the version and median latencies that this member reports to other members.
func (d *Daemon) localStatus() logins.MemberStatus {
	m := logins.MemberStatus{ID: d.links.ID(), Version: d.config.Build.Version}
	m.Median, m.Flush = d.monitoring.latency.Medians()
	if roundTrip, readIndex := d.store.Distance(); roundTrip > 0 {
		m.RoundTrip, m.ReadIndex = new(roundTrip.Seconds()), readIndex
	}
	return m
}

// countMembers counts the members in the raft configuration as alive, left or dead, according to
// gossip.
func (d *Daemon) countMembers() metrics.MemberCounts {
	view := d.links.View()
	var alive []string
	for _, m := range view.Members() {
		alive = append(alive, m.Store)
	}
	quorumVoters := d.describeVoters()
	all, voters := d.store.Cluster.ConfiguredStores()
	count := metrics.MemberCounts{Voting: len(voters), ViewChanges: view.Version}
	count.Tolerance, count.CriticalZones = quorum.Tolerance(quorumVoters), len(quorum.CriticalZones(quorumVoters))
	for _, id := range all {
		last, _, _ := d.links.LastSeen(id)
		switch {
		case slices.Contains(alive, id):
			count.Alive++
		case last.Draining:
			count.Left++
		default:
			count.Dead++
		}
	}
	return count
}

// loadMetricsAuth returns the credentials that protect the metrics endpoints, and reads the
// password file if one is configured.
func loadMetricsAuth(c config.Metrics) (metrics.Auth, error) {
	auth := metrics.Auth{User: c.User}
	if c.PasswordFile == "" {
		return auth, nil
	}
	password, err := textfile.ReadPassword(c.PasswordFile)
	if err != nil {
		return auth, &settingError{"metrics.passwordFile", err}
	}
	auth.Password = password
	return auth, nil
}

// metricsMounts returns the metrics endpoints for the main HTTP port. In development mode, which
// serves only the local machine, they need no password unless one is configured.
func (d *Daemon) metricsMounts() ([]server.Mount, error) {
	auth, err := loadMetricsAuth(d.config.Metrics)
	if err != nil {
		return nil, err
	}
	auth.Log, auth.AllowAnonymous = d.config.componentLog("metrics"), d.config.Dev
	return d.metrics.Mounts("", auth), nil
}

// Limits of the dedicated metrics port, which serves only occasional scrapes.
const (
	maxMetricsConnections = 64
	maxMetricsRequests    = 8
)

// MetricsAddr returns the address of the dedicated metrics port, or nil if none is configured.
func (d *Daemon) MetricsAddr() net.Addr { return d.monitoring.metricsAddr }

// startMetricsServer starts a separate HTTP server that serves only metrics, if metrics.addr is
// set.
func (d *Daemon) startMetricsServer() error {
	c := d.config.Metrics
	if c.Addr == "" {
		return nil
	}
	auth, err := loadMetricsAuth(c)
	if err != nil {
		return err
	}
	auth.Log = d.config.componentLog("metrics")
	if c.WithoutPassword {
		auth.Password, auth.AllowAnonymous = "", true
	}
	listener, err := d.config.Net.Listen(c.Addr)
	if err != nil {
		return fmt.Errorf("listen on %s for metrics: %w", c.Addr, err)
	}
	srv, err := server.Listen(server.Config{
		Listener: listener, Log: auth.Log,
		Mounts: append(d.metrics.Mounts("", auth), d.metrics.Mounts(d.config.HTTP.Path, auth)...),
		Limits: server.Limits{Connections: maxMetricsConnections, InFlight: maxMetricsRequests},
	})
	if err != nil {
		_ = listener.Close()
		return err
	}
	d.monitoring.metricsAddr = srv.Addr()
	ctx, stop := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- srv.Run(ctx) }()
	d.addCleanup(func() error {
		stop()
		return <-done
	})
	return nil
}
