package daemon

import (
	"context"
	"time"

	"sojourn/cluster/clock"
	"sojourn/cluster/placement"
	"sojourn/cts"
)

// newClockGuard returns the clock from which all components of a member take the time.
func newClockGuard(c Config) *clock.Guard {
	wall, boottime := c.WallClock, c.Boottime
	if wall == nil {
		wall = time.Now
	}
	if boottime == nil {
		boottime = cts.Boottime
	}
	return clock.NewGuard(wall, boottime)
}

// ServeClock responds to the other members' requests for this member's time. A request also proves
// that its sender is running.
func (l *memberLinks) ServeClock(guard *clock.Guard) {
	if l.link == nil {
		return
	}
	l.link.Handle(serviceClock, func(_ context.Context, from string, _ []byte) ([]byte, error) {
		if m := l.membership.Load(); m != nil {
			m.NotifyHeard(placement.MemberID(from))
		}
		return guard.Report(), nil
	})
}

// compareClocks compares this member's clock with the others' until ctx is canceled, and passes
// each change on to gossip and the store.
func (d *Daemon) compareClocks(ctx context.Context) {
	announced := false
	d.clock.Run(ctx, clock.Cluster{
		Self: d.links.ID(),
		View: d.links.View,
		Voters: func() []string {
			_, voters := d.store.Cluster.ConfiguredStores()
			return voters
		},
		Call: func(ctx context.Context, m placement.Member) ([]byte, error) {
			return d.links.call(ctx, m, serviceClock, nil)
		},
		OnChange: func(s clock.Status) {
			d.store.NotifyClockChanged()
			if s.Skewed != announced {
				announced = s.Skewed
				d.links.AnnounceClockSkewed(s.Skewed)
			}
		},
		Slow: max(d.config.Cluster.TimeoutFactor, 1),
		Log:  d.config.componentLog("clock"),
	})
}

// awaitClock returns nil if this member may act on its clock. While a comparison is pending it
// waits like a read from the store, whose error also names a more basic cause, such as no quorum.
func (d *Daemon) awaitClock(ctx context.Context) error {
	if d.clock.Err() == nil {
		return nil
	}
	return d.store.AwaitReadLease(ctx)
}
