package daemon

import (
	"context"
	"time"

	"sojourn/cluster/clock"
	"sojourn/cluster/placement"
	"sojourn/cts"
)

// newClockGuard returns the clock that all components of a member use. The guard also reports
// whether its time can be trusted, based on comparisons with the other members' clocks.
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

// ServeClock registers the handler that returns this member's time to other members, which compare
// it with their own to detect clock skew. The handler also tells gossip that the sender is alive.
// ServeClock does nothing on a standalone server.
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

// compareClocks detects clock skew by comparing this member's clock with the other members' clocks
// until ctx is canceled. When the result changes, it notifies the replicated store, and announces
// through gossip whether this member's clock is skewed.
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

// awaitClock returns nil if a comparison with the other members' clocks has confirmed this
// member's clock. Otherwise it waits until the replicated store can serve reads, which
// requires a trusted clock. If that wait fails, the store's error may name a more basic cause, such
// as a lost quorum.
func (d *Daemon) awaitClock(ctx context.Context) error {
	if d.clock.Err() == nil {
		return nil
	}
	return d.store.AwaitReadLease(ctx)
}
