package daemon

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"sojourn/actors/catalog"
	"sojourn/cluster/placement"
	"sojourn/cts/job"
	"sojourn/cts/session"
	"sojourn/cts/sessions"
	"sojourn/cts/token"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// startBackgroundTasks starts the member's maintenance goroutines, and returns a function that
// stops them and waits for them. One goroutine waits until this process is recorded in the
// replicated store, and then announces to the other members that it can hold replicas of logins in
// progress.
func (d *Daemon) startBackgroundTasks(catalog *catalog.Catalog) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	isLeader := func() bool { return d.store.Metrics().Leader }
	if d.realmsDir != nil {
		wg.Go(func() { d.realmsDir.Watch(ctx, isLeader) })
	}
	wg.Go(func() { d.syncDirectories(ctx, isLeader) })
	if d.certificate != nil {
		wg.Go(func() { d.certificate.Run(ctx) })
	}
	wg.Go(func() { d.compareClocks(ctx) })
	listener := d.sessionFeed.Listen()
	wg.Go(func() { d.auditSessionEvents(ctx, listener) })
	endedSessions := d.sessionFeed.Listen()
	wg.Go(func() { d.followEndedSessions(ctx, endedSessions) })
	webhookEvents := d.sessionFeed.Listen()
	wg.Go(func() { d.followWebhookEvents(ctx, webhookEvents) })
	wg.Go(func() { d.jobs.Run(ctx) })
	wg.Go(func() { catalog.RunVersionGC(ctx) })
	wg.Go(func() { d.registry.Run(ctx) })
	wg.Go(func() { d.recordStandbys(ctx, isLeader) })
	wg.Go(func() { d.changes.RunTrimmer(ctx, isLeader) })
	wg.Go(func() { d.resumeRemovals(ctx, isLeader) })
	wg.Go(func() { d.runOrphanSweep(ctx, isLeader) })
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

// storesInCluster reports, for each known member, whether it still belongs to the cluster: it is in
// the raft configuration or it is alive. The map key is the store ID, which identifies a member's
// data directory.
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
	hosts       *storedHosts
	subscribers atomic.Pointer[storeSubscribers]
}

type storeSubscribers struct {
	changes  changeHistory
	catalog  *catalog.Catalog
	registry *incarnationRegistry
	keys     *keyManager
	sessions *sessions.Service
	jobs     *job.Queue
}

// onSessionEvent publishes a session event from the store to the feed of session changes. Session
// creations are skipped, because they are frequent and have no subscriber. onSessionEvent runs on the
// goroutine that applies the raft log and must not block, so audit logging and webhooks are left to the
// readers of the feed.
func (d *storeEventDispatcher) onSessionEvent(e session.Event) {
	if e.Kind == session.EventCreated {
		return
	}
	d.changes.Publish(e)
}

// onJobStored passes a new or changed job to the queue.
func (d *storeEventDispatcher) onJobStored(t token.Token) {
	if subs := d.subscribers.Load(); subs != nil {
		subs.jobs.Observe(t)
	}
}

// onLeadershipChange starts or stops the jobs that the leader runs.
func (d *storeEventDispatcher) onLeadershipChange() {
	if subs := d.subscribers.Load(); subs != nil {
		subs.jobs.Reassign()
	}
}

// requiresUniqueEmail reports whether a realm's setting account.uniqueEmail is on.
func (d *storeEventDispatcher) requiresUniqueEmail(ctx context.Context, realmName realm.Name) (bool, error) {
	subs := d.subscribers.Load()
	if subs == nil {
		return false, &unavailable.Error{Reason: "this member is starting", RetryAfter: time.Second}
	}
	settings, err := realmsWithFallback{subs.catalog}.SettingsIncludingInactive(ctx, realmName)
	return err == nil && settings.Account.UniqueEmail, err
}

// onDocumentChange invalidates the cached data that depends on documents of the given kind. An
// empty kind means that the store's whole state was replaced by a snapshot, so anything may have
// changed.
func (d *storeEventDispatcher) onDocumentChange(kind realm.DocumentKind, realmName realm.Name) {
	d.hosts.invalidate(kind) // first, because journeys are compiled with the public host name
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
	if kind == realm.KindChange || kind == "" {
		subs.changes.NotifyGrown()
	}
	if kind == "" {
		subs.sessions.HandleRestore()
		subs.jobs.Reload()
	}
}
