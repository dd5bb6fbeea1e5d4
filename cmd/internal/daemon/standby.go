package daemon

import (
	"context"
	"slices"
	"time"

	"sojourn/cluster/incarnation"
	"sojourn/cmd/internal/daemon/metrics"
	"sojourn/http/wire"
)

// IsStandby reports whether this member is a standby member whose site has not been promoted.
func (d *Daemon) IsStandby() bool { return d.store.Site.IsStandby() }

// standbyAdmin promotes the standby site for the REST API.
type standbyAdmin struct{ d *Daemon }

// Promote performs a disaster recovery failover: it turns the standby site, whose members have only
// replicated data so far, into the serving cluster. It returns a report of the new cluster's
// members and of how far their data lagged behind. Unless force is true, it refuses while the
// primary site is alive.
func (a standbyAdmin) Promote(ctx context.Context, force bool) (wire.Promotion, error) {
	p, repeated, err := a.d.store.Site.Promote(ctx, force)
	if err != nil {
		return wire.Promotion{}, toMemberAPIError(err)
	}
	a.d.registry.WaitRegistered(ctx, registrationTimeout)
	report := wire.Promotion{AlreadyPromoted: repeated, PromotedAt: p.At.UTC(), Source: p.SourceName, MissingEntries: p.MissingEntries}
	if !p.SyncedAt.IsZero() {
		report.SyncedAt, report.Behind = wire.Moment(p.SyncedAt), wire.Seconds(max(0, p.At.Sub(p.SyncedAt)))
	}
	for _, store := range p.Members {
		report.Members = append(report.Members, a.d.newMemberAdmin().displayName(nil, store))
	}
	slices.Sort(report.Members)
	return report, nil
}

// recordStandbysInterval is how often the leader looks for new standby members.
const recordStandbysInterval = time.Second

// recordStandbys periodically records in the replicated store which live members are standby
// members (replicas for disaster recovery), so that other members recognize them as such even while
// they are down. It writes only while this member is the leader, and runs until ctx is canceled.
func (d *Daemon) recordStandbys(ctx context.Context, isLeader func() bool) {
	for d.ClusterAddr() != "" && sleepContext(ctx, recordStandbysInterval) {
		for _, m := range d.links.View().Members() {
			if !m.Standby || m.ID == d.links.ID() || !isLeader() {
				continue
			}
			if err := d.registry.updateEntry(ctx, m.Store, func(entry incarnation.Entry) (incarnation.Entry, bool) {
				changed := !entry.Standby && entry.Current != m.ID // a registered process still serves, until its vote has moved
				entry.Standby, entry.Protocol = true, m.Protocol
				return entry, changed
			}); err != nil {
				d.config.Log.Debug("cannot record a standby member yet", "member", m.ID, "err", err)
			}
		}
	}
}

// sampleStandby returns the metrics of how far this member's data lags behind if it is a standby
// member (a replica for disaster recovery), and the zero value otherwise. If the member has never
// caught up, the lag is the time since it started.
func (d *Daemon) sampleStandby() metrics.StandbySample {
	if !d.IsStandby() {
		return metrics.StandbySample{}
	}
	lag := d.store.Site.Lag()
	if lag.SyncedAt.IsZero() {
		lag.SyncedAt = d.startedAt
	}
	return metrics.StandbySample{Flag: 1, Lag: max(0, time.Since(lag.SyncedAt)), LagEntries: lag.Entries}
}
