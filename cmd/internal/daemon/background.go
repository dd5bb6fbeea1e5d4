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

// work does in the background what keeps a member right, until the function that it
// returns is called. Once this run is registered, others give it journeys to hold.
func (d *Daemon) work(catalog *catalog.Catalog) (rest func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var working sync.WaitGroup
	leads := func() bool { return d.store.Metrics().Leader }
	if d.folder != nil {
		working.Go(func() { d.folder.Watch(ctx, leads) })
	}
	ended := d.changes.Listen()
	working.Go(func() { d.hear(ctx, ended) })
	working.Go(func() { catalog.RunVersionGC(ctx) })
	working.Go(func() { d.registry.Follow(ctx) })
	working.Go(func() { d.warnOfCertificates(ctx) })
	working.Go(func() { d.measured.pace.Tend(ctx) })
	working.Go(func() { d.keys.Tend(ctx, leads) })
	working.Go(func() { d.registry.Sweep(ctx, leads, d.folders) })
	working.Go(func() {
		select {
		case <-d.registry.Begun():
			d.links.Announce(func(m *placement.Member) { m.Starting = false })
		case <-ctx.Done():
		}
	})
	return func() {
		cancel()
		working.Wait()
	}
}

// folders are the data folders that are in the cluster or whose member is seen.
func (d *Daemon) folders(ctx context.Context) (map[string]bool, error) {
	all, err := d.store.Cluster.Members(ctx)
	inside := map[string]bool{}
	for _, m := range all {
		inside[m.ID] = m.InConfiguration || m.Alive
	}
	return inside, err
}

// configured are the data folders that are members of the cluster by its log.
func (d *Daemon) configured() []string {
	all, _ := d.store.Cluster.ConfiguredStores()
	return all
}

// hear tells the audit of what became of sessions by nobody's doing.
func (d *Daemon) hear(ctx context.Context, from *sessions.Listener) {
	for {
		change, err := from.Next(ctx)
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

// dispatcher hands on what the store says of documents and sessions, once there is
// somebody to hand it to: until then nothing has been read.
type dispatcher struct {
	changes *sessions.Feed
	to      atomic.Pointer[listeners]
}

type listeners struct {
	catalog  *catalog.Catalog
	registry *runRegistry
	keys     *keyManager
	sessions *sessions.Service
	webhooks *outbound.Webhooks
}

// happened hands on what the store says of sessions: nobody here wants to hear of
// new ones, which are most. Of all members the leader alone calls webhooks. It runs
// where the log is applied, so nothing in it may wait; the audit, which writes to a
// file, listens to the changes instead (Daemon.hear).
func (d *dispatcher) happened(e session.Event) {
	if e.Kind == session.EventCreated {
		return
	}
	d.changes.Publish(e)
	if to := d.to.Load(); to != nil && e.Kind == session.EventEnded && e.Local {
		to.webhooks.Ended(e.Session, e.Reason)
	}
}

// changed hands on that documents of a kind have changed, or all when it is empty: then
// the state of another member was taken over, as a whole.
func (d *dispatcher) changed(kind realm.DocumentKind, in realm.Name) {
	if kind == "" {
		d.changes.MarkGap()
	}
	to := d.to.Load()
	if to == nil {
		return
	}
	to.catalog.Invalidate(kind, in)
	to.keys.Changed(kind)
	if kind == realm.KindIncarnation || kind == "" {
		to.registry.Changed()
	}
	if kind == "" {
		to.sessions.HandleRestore()
	}
}
