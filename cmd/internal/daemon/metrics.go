package daemon

import (
	"context"
	"fmt"
	"net"
	"slices"

	"sojourn/actors/effect"
	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/daemon/logins"
	"sojourn/cmd/internal/daemon/metrics"
	"sojourn/cmd/internal/textfile"
	"sojourn/http/server"
	"sojourn/internal/mail/smtp"
	"sojourn/internal/users/ldap"
)

// measured is what metrics are made of that no other part keeps.
type measured struct {
	logins  metrics.LoginCounter
	meters  effect.Meters
	senders []*smtp.Sender
	pace    metrics.Pace
	server  *server.Server // also when it serves no more
	port    net.Addr       // of metrics alone, nil for none
}

// countEmails adds up the counters of all SMTP senders.
func (m *measured) countEmails() (total smtp.Metrics) {
	for _, sender := range m.senders {
		one := sender.Metrics()
		total.Waiting += one.Waiting
		total.Sent += one.Sent
		total.Failed += one.Failed
	}
	return total
}

// sample asks all parts what they have counted.
func (d *Daemon) sample() metrics.Sample {
	s := metrics.Sample{
		Version: d.config.Build.Version, Members: d.countMembers(),
		Store: d.store.Metrics(), Work: d.store.WorkStats(), Sessions: d.sessions.Metrics(), Grants: d.grants.Metrics(),
		Journeys: d.journeys.Metrics(), Logins: d.measured.logins.Counts(), ByJourney: d.logins.Book.Journeys(),
		Hashing: d.hashing.Metrics(), Checks: d.passwords.Metrics(),
		Server: d.measured.server.Metrics(), Requests: d.measured.server.RouteStats(), Webhooks: d.webhooks.Metrics(), Mail: d.measured.countEmails(),
		Directories: map[string]ldap.Metrics{}, Certificates: certificateEnds(d.config.Config),
	}
	s.Median, _ = d.measured.pace.Medians()
	s.Meters, s.MetersLost = d.measured.meters.Metrics()
	if d.audit.Wanted() {
		lost := d.audit.Lost.Load()
		s.AuditLost = &lost
	}
	for _, directory := range d.directories {
		s.Directories[string(directory.realm)] = directory.Metrics()
	}
	return s
}

// pace is what shows how quick this member is.
func (d *Daemon) pace() metrics.Measured {
	work := d.store.WorkStats()
	m := metrics.Measured{Password: d.hashing.Metrics().VerifyLatency, Flush: work.Flushes}
	for _, task := range work.Operations {
		if task.Token == "session" && task.Operation == "create" {
			m.Session = task.Completed
		}
	}
	return m
}

// tell is what this member says of itself to the others.
func (d *Daemon) tell() logins.Member {
	m := logins.Member{ID: d.links.ID(), Version: d.config.Build.Version}
	m.Median, m.Flush = d.measured.pace.Medians()
	return m
}

// countMembers counts those that the cluster is configured to have, by what gossip says.
func (d *Daemon) countMembers() metrics.Members {
	view := d.links.View()
	var alive []string
	for _, m := range view.Members() {
		alive = append(alive, m.Store)
	}
	all, voters := d.store.Cluster.ConfiguredStores()
	count := metrics.Members{Voting: len(voters), Views: view.Version}
	for _, id := range all {
		was, _, _ := d.links.Met(id)
		switch {
		case slices.Contains(alive, id):
			count.Alive++
		case was.Draining:
			count.Left++
		default:
			count.Dead++
		}
	}
	return count
}

// guardOf says who may read metrics, by their configuration.
func guardOf(c config.Metrics) (metrics.Guard, error) {
	g := metrics.Guard{User: c.User}
	if c.PasswordFile == "" {
		return g, nil
	}
	password, err := textfile.ReadPassword(c.PasswordFile)
	if err != nil {
		return g, &misconfigured{"metrics.passwordFile", err}
	}
	g.Password = password
	return g, nil
}

// metricsBesideAPI are the mounts of metrics at the port for clients. With --dev, which serves
// this machine alone, nobody needs a password that was not set.
func (d *Daemon) metricsBesideAPI() ([]server.Mount, error) {
	guard, err := guardOf(d.config.Metrics)
	if err != nil {
		return nil, err
	}
	guard.Log, guard.Anybody = d.config.part("metrics"), d.config.Dev
	return d.metrics.Mounts("", guard), nil
}

// Limits of the port for metrics, where monitoring asks now and then.
const (
	metricsConnections = 64
	metricsRequests    = 8
)

// MetricsAddr is where the member answers requests for metrics and nothing else; nil if
// nowhere.
func (d *Daemon) MetricsAddr() net.Addr { return d.measured.port }

// openMetrics opens the port that answers requests for metrics and nothing else.
func (d *Daemon) openMetrics() error {
	c := d.config.Metrics
	if c.Addr == "" {
		return nil
	}
	guard, err := guardOf(c)
	if err != nil {
		return err
	}
	guard.Log = d.config.part("metrics")
	if c.WithoutPassword {
		guard.Password, guard.Anybody = "", true
	}
	port, err := d.config.Net.Listen(c.Addr)
	if err != nil {
		return fmt.Errorf("listen on %s for metrics: %w", c.Addr, err)
	}
	served, err := server.Listen(server.Config{
		Listener: port, Log: guard.Log,
		Mounts: append(d.metrics.Mounts("", guard), d.metrics.Mounts(d.config.HTTP.Path, guard)...),
		Limits: server.Limits{Connections: metricsConnections, InFlight: metricsRequests},
	})
	if err != nil {
		_ = port.Close()
		return err
	}
	d.measured.port = served.Addr()
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- served.Run(ctx) }()
	d.atEnd(func() error {
		stop()
		return <-ended
	})
	return nil
}
