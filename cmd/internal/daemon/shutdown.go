package daemon

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"sojourn/cluster/placement"
)

// errRemoved ends a member whose run others take to be over.
var errRemoved = errors.New("this member was removed from the cluster while it was running")

// goodbye bounds the wait for the store to note the end of this run, which is
// worth no more: the next run of the folder notes it as well.
const goodbye = 2 * time.Second

// Run serves until ctx ends, then stops: the others are told that it leaves and
// are given its journeys, no new connections, running requests to their end,
// journeys, stores, gossip. A store that has failed stops the member in the same
// way, and is the error: only another start can help. So does an operator who
// removes it. Run may be called once.
func (d *Daemon) Run(ctx context.Context) error { return d.run(ctx, d.store) }

func (d *Daemon) run(ctx context.Context, store condition) error {
	ctx, stop := context.WithCancel(ctx)
	serving, end := context.WithCancel(context.WithoutCancel(ctx))
	defer end()
	listening, deaf := context.WithCancel(context.WithoutCancel(ctx))
	defer deaf()
	var watch sync.WaitGroup
	var removed error
	watch.Go(func() {
		select {
		case <-store.Failed():
			d.config.Log.Error("token store failed: shutting down this member", "err", store.Failure())
		case <-d.removed:
			removed = errRemoved
			d.config.Log.Error("shutting down this member", "err", removed)
		case <-ctx.Done():
		}
		stop()
		d.leave(listening)
		end()
	})
	err := d.server.Run(serving)
	deaf() // if not by end, its network is gone, and nothing can be given away
	stop()
	watch.Wait()
	d.server = nil
	d.journeys.Close() // and answers nobody any more
	if store.Failure() == nil && removed == nil {
		d.retire()
	}
	return errors.Join(store.Failure(), removed, err, d.Close())
}

// leave tells the others that this member goes, and gives them leadership and its
// journeys, for as long as it still answers requests.
func (d *Daemon) leave(listening context.Context) {
	d.leaving.Store(true)
	d.server.DisableKeepAlives()
	notice := time.NewTimer(d.config.Limits.NoticeTime)
	defer notice.Stop()
	d.links.Announce(func(m *placement.Member) { m.Draining = true })
	ctx, cancel := context.WithTimeout(listening, d.config.Limits.HandoverTime)
	defer cancel()
	d.store.Cluster.TransferLeadership(ctx)
	begun, had := time.Now(), d.journeys.Metrics().Waiting
	switch err := d.journeys.Drain(ctx); {
	case err == nil:
		d.config.Log.Info("handed over logins in progress to other members", "journeys", had, "took", time.Since(begun).Round(time.Millisecond))
	case had > 0:
		d.config.Log.Warn("cannot hand over logins in progress: logins without another replica are lost", "journeys", had, "err", err)
	}
	select {
	case <-notice.C:
	case <-listening.Done():
	}
}

// retire notes that this run is over, when it will answer nobody any more.
func (d *Daemon) retire() {
	d.rest()
	ctx, cancel := context.WithTimeout(context.Background(), goodbye)
	defer cancel()
	if err := d.registry.Retire(ctx); err != nil {
		d.config.Log.Info("cannot deregister this process: other members may wait for its replicas", "err", err)
	}
}

// closeStore closes the store while gossip says good-bye.
func (d *Daemon) closeStore() error {
	d.store.Leave() // while the others still know where this member is
	var told sync.WaitGroup
	told.Go(d.links.Leave)
	defer told.Wait()
	return d.store.Close()
}

func (d *Daemon) closeServer() error {
	if d.server == nil {
		return nil
	}
	return d.server.Close()
}

// cutOffTime is for how long a member takes itself for cut off, or not, before it
// looks again: each start asks.
const cutOffTime = 20 * time.Millisecond

type glance struct {
	at     time.Time
	cutOff bool
}

// cutOff reports whether this member sees no majority of those that vote, or did
// a moment ago.
func (d *Daemon) cutOff() bool {
	now := time.Now()
	if last := d.seen.Load(); last != nil && now.Sub(last.at) < cutOffTime {
		return last.cutOff
	}
	cutOff := d.lacksMajority()
	d.seen.Store(&glance{now, cutOff})
	return cutOff
}

func (d *Daemon) lacksMajority() bool {
	_, voters := d.store.Cluster.ConfiguredStores()
	view := d.links.View()
	seen := 0
	for _, m := range view.Members() {
		if slices.Contains(voters, m.Store) {
			seen++
		}
	}
	return len(voters) > 0 && 2*seen <= len(voters)
}
