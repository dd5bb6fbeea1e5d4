package daemon

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"sojourn/actors/catalog"
	"sojourn/cluster/placement"
	"sojourn/cts/session"
	"sojourn/cts/sessions"
	"sojourn/http/outbound"
	"sojourn/internal/realm"
)

// startBackgroundTasks starts the member's maintenance goroutines, and returns a function that
// stops them and waits for them. Once this process is registered in the cluster, it announces that
// it can hold replicas of logins.
func (d *Daemon) startBackgroundTasks(catalog *catalog.Catalog) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	isLeader := func() bool { return d.store.Metrics().Leader }
	if d.realmsDir != nil {
		wg.Go(func() { d.realmsDir.Watch(ctx, isLeader) })
	}
	wg.Go(func() { d.compareClocks(ctx) })
	listener := d.sessionFeed.Listen()
	wg.Go(func() { d.auditSessionEvents(ctx, listener) })
	wg.Go(func() { catalog.RunVersionGC(ctx) })
	wg.Go(func() { d.registry.Run(ctx) })
	wg.Go(func() { d.recordStandbys(ctx, isLeader) })
	wg.Go(func() { d.watchCertificateExpiry(ctx) })
	wg.Go(func() { d.monitoring.latency.Run(ctx) })
	wg.Go(func() { d.keys.RunKeyGeneration(ctx, isLeader) })
	wg.Go(func() { d.registry.RunSweeper(ctx, isLeader, d.storesInCluster) })
	wg.Go(func() {
		select {
		case <-d.registry.Registered():
			d.links.Announce(func(m *placement.Member) { m.Starting = false })
		case <-ctx.Done():
		}
	})
	return func() {
		cancel()
		wg.Wait()
	}
}

// storesInCluster maps each store ID (one per data directory) to whether the store is part of the
// cluster or its member is alive.
func (d *Daemon) storesInCluster(ctx context.Context) (map[string]bool, error) {
	all, err := d.store.Cluster.Members(ctx)
	inCluster := map[string]bool{}
	for _, m := range all {
		inCluster[m.ID] = m.InConfiguration || m.Alive
	}
	return inCluster, err
}

// configuredStores returns the store IDs of all members in the raft configuration.
func (d *Daemon) configuredStores() []string {
	all, _ := d.store.Cluster.ConfiguredStores()
	return all
}

// auditSessionEvents passes session changes to the session service until ctx is canceled, so that
// events without a request, such as timeouts, reach the audit log.
func (d *Daemon) auditSessionEvents(ctx context.Context, listener *sessions.Listener) {
	for {
		change, err := listener.Next(ctx)
		switch {
		case errors.Is(err, sessions.ErrMissed):
			d.config.Log.Warn("session events were missed: the audit log may lack some session timeouts")
		case err != nil:
			return
		default:
			d.sessions.HandleEvent(change.Event)
		}
	}
}

// storeEventDispatcher forwards the store's notifications about documents and sessions to the
// member's components. Notifications that arrive before the components exist are dropped, which is
// safe because nothing has been read yet.
type storeEventDispatcher struct {
	changes     *sessions.Feed
	subscribers atomic.Pointer[storeSubscribers]
}

type storeSubscribers struct {
	catalog  *catalog.Catalog
	registry *incarnationRegistry
	keys     *keyManager
	sessions *sessions.Service
	webhooks *outbound.Webhooks
}

// onSessionEvent publishes a session event from the store and, on the leader only, queues the
// logout webhooks. It skips session creations, which are the most frequent events and have no
// subscriber.
//
// It runs on the goroutine that applies the raft log, so it must not block. The audit log writes to
// a file, and therefore reads the change feed instead (Daemon.auditSessionEvents).
func (d *storeEventDispatcher) onSessionEvent(e session.Event) {
	if e.Kind == session.EventCreated {
		return
	}
	d.changes.Publish(e)
	if subs := d.subscribers.Load(); subs != nil && e.Kind == session.EventEnded && e.Local {
		subs.webhooks.Ended(e.Session, e.Reason)
	}
}

// onDocumentChange invalidates the cached data that depends on documents of the given kind. An
// empty kind means that the store's whole state was replaced by a snapshot, so anything may have
// changed.
func (d *storeEventDispatcher) onDocumentChange(kind realm.DocumentKind, realmName realm.Name) {
	if kind == "" {
		d.changes.MarkGap()
	}
	subs := d.subscribers.Load()
	if subs == nil {
		return
	}
	subs.catalog.Invalidate(kind, realmName)
	subs.keys.OnDocumentChange(kind)
	if kind == realm.KindIncarnation || kind == "" {
		subs.registry.NotifyChanged()
	}
	if kind == "" {
		subs.sessions.HandleRestore()
	}
}
