package daemon

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"sojourn/cluster/quorum"
	"sojourn/cts"
)

// errRemoved is returned by Run if the cluster has declared this process ended while it was still
// running.
var errRemoved = errors.New("this member was removed from the cluster while it was running")

// deregisterTimeout limits the wait for the store to record the end of this incarnation. It can be
// short, because the next start with the same data directory also records that end.
const deregisterTimeout = 2 * time.Second

// Run serves requests until ctx is canceled, and then shuts down gracefully. It announces the
// shutdown, hands over leadership and logins, drains HTTP requests, and closes the journey engine,
// the stores and gossip.
//
// Run shuts down in the same way, and returns the cause, if the store fails, an operator removes
// the member, or its data directory turns out to be a copy. A failed store requires a restart. Run
// must be called at most once.
func (d *Daemon) Run(ctx context.Context) error { return d.run(ctx, d.store) }

// run serves requests until ctx is canceled, the store fails or an operator removes this member,
// and then shuts down gracefully. The store's health is a parameter so that tests can simulate a
// store failure.
func (d *Daemon) run(ctx context.Context, store storeHealth) error {
	ctx, stop := context.WithCancel(ctx)
	serveCtx, stopServing := context.WithCancel(context.WithoutCancel(ctx))
	defer stopServing()
	listenCtx, cancelListen := context.WithCancel(context.WithoutCancel(ctx))
	defer cancelListen()
	var wg sync.WaitGroup
	var removedErr error
	wg.Go(func() {
		select {
		case <-store.Failed():
			d.config.Log.Error("token store failed: shutting down this member", "err", store.Failure())
		case <-d.removed:
			removedErr = errRemoved
			d.config.Log.Error("shutting down this member", "err", removedErr)
		case removedErr = <-d.links.Refused():
			d.config.Log.Error("shutting down this member", "err", removedErr)
		case <-ctx.Done():
		}
		stop()
		// A fenced member must hand nothing to the promoted site, nor a copy to the original's cluster.
		if !errors.Is(store.Failure(), cts.ErrFenced) && !errors.Is(removedErr, errCopy) {
			d.drain(listenCtx)
		}
		stopServing()
	})
	err := d.server.Run(serveCtx)
	cancelListen() // if the HTTP server failed by itself, the network is gone, so abort the handover
	stop()
	wg.Wait()
	d.server = nil
	d.journeys.Close() // stop responding to other members before deregistering
	if store.Failure() == nil && removedErr == nil {
		d.deregister()
	}
	return errors.Join(store.Failure(), removedErr, err, d.Close())
}

// drain announces this member's shutdown and, while it still serves requests, hands its raft
// leadership, its role as a voter and its logins in progress to other members. Unless listenCtx is
// canceled, it takes at least limits.noticeTime, so that load balancers can notice the shutdown.
func (d *Daemon) drain(listenCtx context.Context) {
	d.draining.Store(true)
	d.server.DisableKeepAlives()
	notice := time.NewTimer(d.config.Limits.NoticeTime)
	defer notice.Stop()
	d.links.AnnounceShutdown(listenCtx)
	ctx, cancel := context.WithTimeout(listenCtx, d.config.Limits.HandoverTime)
	defer cancel()
	d.store.Cluster.TransferLeadership(ctx)
	var handover sync.WaitGroup
	defer handover.Wait()
	handover.Go(func() { d.store.Cluster.HandOverVote(ctx) })
	start, held := time.Now(), d.journeys.Metrics().Waiting
	switch err := d.journeys.Drain(ctx); {
	case err == nil:
		d.config.Log.Info("handed over logins in progress to other members", "journeys", held, "took", time.Since(start).Round(time.Millisecond))
	case held > 0:
		d.config.Log.Warn("cannot hand over logins in progress: logins without another replica are lost", "journeys", held, "err", err)
	}
	select {
	case <-notice.C:
	case <-listenCtx.Done():
	}
}

// deregister stops the background tasks and records in the store that this server process has
// ended, so that other members do not wait for it. Call it only after the member has stopped
// serving.
func (d *Daemon) deregister() {
	d.stopBackground()
	ctx, cancel := context.WithTimeout(context.Background(), deregisterTimeout)
	defer cancel()
	if err := d.registry.RetireSelf(ctx, func() bool { return !d.lacksQuorum() }); err != nil {
		d.config.Log.Info("cannot deregister this process: other members may wait for its replicas", "err", err)
	}
}

// closeStore hands over leadership and gives up the read lease, and then closes the store while
// gossip announces that this member is leaving.
func (d *Daemon) closeStore() error {
	d.store.Leave() // release the read lease while the other members can still reach this member
	var wg sync.WaitGroup
	wg.Go(d.links.Leave)
	defer wg.Wait()
	d.links.ReleaseDirectory()
	return d.store.Close()
}

func (d *Daemon) closeServer() error {
	if d.server == nil {
		return nil
	}
	return d.server.Close()
}

// quorumCacheTTL is how long isPartitioned reuses its result, because it is called at the start of
// every login.
const quorumCacheTTL = 20 * time.Millisecond

type quorumCheck struct {
	at          time.Time
	partitioned bool
}

// isPartitioned reports whether this member sees no quorum of voters through gossip. The result is
// cached for quorumCacheTTL.
func (d *Daemon) isPartitioned() bool {
	now := time.Now()
	if last := d.quorumCache.Load(); last != nil && now.Sub(last.at) < quorumCacheTTL {
		return last.partitioned
	}
	partitioned := d.lacksQuorum()
	d.quorumCache.Store(&quorumCheck{now, partitioned})
	return partitioned
}

// lacksQuorum reports whether at most half of the raft voters are in this member's gossip view. It
// returns false if no voters are known yet.
func (d *Daemon) lacksQuorum() bool {
	voters := d.describeVoters()
	return len(voters) > 0 && quorum.Tolerance(voters) < 0
}

// describeVoters returns the raft voters with their zones. A voter is up if it is in this member's
// gossip view.
func (d *Daemon) describeVoters() []quorum.Voter {
	_, ids := d.store.Cluster.ConfiguredStores()
	voters := make([]quorum.Voter, len(ids))
	for _, m := range d.links.View().Members() {
		if i := slices.Index(ids, m.Store); i >= 0 {
			voters[i] = quorum.Voter{Zone: m.Zone, Up: true}
		}
	}
	return voters
}
