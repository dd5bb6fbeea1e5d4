package config

import (
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"sojourn/cts/record"
	"sojourn/http/changelog"
	"sojourn/http/journeyhistory"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// Store is the replicated store of documents (cts.Store).
type Store interface {
	Reader
	journeyhistory.Store
	Commit(ctx context.Context, tx record.Transaction) (record.OperationResult, error)
	WriteDocuments(ctx context.Context, writes []realm.DocumentWrite) ([]bool, error)
}

// History is the change history, whose entries package changelog defines. They are documents of
// realm.KindChange in the top-level realm, so they are replicated and backed up like the configuration itself,
// and outlive the deletion of their realm. History is safe for concurrent use.
type History struct {
	Store Store
	Now   func() time.Time
	Log   *slog.Logger

	lastMicros atomic.Int64 // the time of this member's latest entry
	grown      atomic.Bool  // entries were written since the last check of the limits
	// turn is a semaphore that a change holds while it is repeated after a conflict. This member's other changes
	// wait for it, so that a stream of quick ones cannot starve a slow one.
	turn chan struct{}

	// The indexes of Store, which all services of a member share.
	journeys *journeyhistory.Index
	indexes  indexes
}

// NewHistory returns the history in store.
func NewHistory(store Store, now func() time.Time, log *slog.Logger) *History {
	return &History{Store: store, Now: now, Log: log, turn: make(chan struct{}, 1), journeys: journeyhistory.NewIndex()}
}

func (h *History) takeTurn(ctx context.Context) error {
	select {
	case h.turn <- struct{}{}:
		return nil
	case <-ctx.Done():
		return unavailable.FromContextError(ctx.Err())
	}
}

func (h *History) endTurn() { <-h.turn }

// startID is the ID of a document in each sub-realm that points to the history entry for the realm's
// creation. Earlier entries belong to a deleted realm of the same name, so they are shown only in the
// parent realms.
const startID = "start"

// Changes returns a page of the changes that match q.
func (h *History) Changes(ctx context.Context, q changelog.Query) (changelog.Page, error) {
	search := changelog.NewSearch(q)
	switch start, err := h.Store.Document(ctx, realm.KindChange, realm.Name(q.Within), startID); {
	case err == nil:
		search.LastID = min(search.LastID, string(start.Body))
	case !errors.Is(err, realm.ErrNoDocument):
		return changelog.Page{}, err
	}
	err := h.Store.ScanDocuments(ctx, realm.KindChange, realm.Root, search.FirstID, func(d realm.Document) bool { return search.Visit(d.ID, d.Body) })
	return search.Page, err
}

// RealmCreated returns when a sub-realm was created, or the zero time if that was not recorded.
func (h *History) RealmCreated(ctx context.Context, name realm.Name) (time.Time, error) {
	start, err := h.readIfExists(ctx, realm.Document{Kind: realm.KindChange, Realm: name, ID: startID})
	return changelog.TimeOfID(string(start.Body)), err
}

// recordTimeout limits the write of an entry for a change that is in effect already.
const recordTimeout = 10 * time.Second

// record adds a history entry for a change that has already happened without going through a Service.
// It continues if ctx is canceled, and logs a failure.
func (h *History) record(ctx context.Context, origin changelog.Origin, realmName realm.Name, objects ...changelog.Object) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), recordTimeout)
	defer cancel()
	if _, err := h.Store.WriteDocuments(ctx, h.NewEntries(origin, realmName, objects)); err != nil {
		h.Log.Error("cannot record a configuration change: the change is in effect, but the change history may lack it", "realm", realmName, "err", err)
	}
}

// NewEntries returns the writes that record a change of objects in one realm.
func (h *History) NewEntries(origin changelog.Origin, realmName realm.Name, objects []changelog.Object) (writes []realm.DocumentWrite) {
	for _, pack := range changelog.Pack(objects) {
		at := h.nextTime()
		id := changelog.NewID(at, rand.Uint32()) //nolint:gosec // the ID must be unique, not secret
		writes = append(writes, entryWrite(changelog.Change{ID: id, Time: at, Realm: string(realmName), Origin: origin, Objects: pack}))
	}
	for _, o := range objects {
		if o.Kind == string(realm.KindRealm) && o.Operation != changelog.Modified {
			start := realm.Document{Kind: realm.KindChange, Realm: realmName, ID: startID, Body: []byte(writes[0].ID)}
			writes = append(writes, realm.DocumentWrite{Document: start, Delete: o.Operation == changelog.Deleted})
		}
	}
	return writes
}

// nextTime returns the current time in microseconds, but always a later time than the previous call, so
// that this member's entries stay in order.
func (h *History) nextTime() time.Time {
	for {
		last := h.lastMicros.Load()
		if next := max(last+1, h.Now().UnixMicro()); h.lastMicros.CompareAndSwap(last, next) {
			return time.UnixMicro(next).UTC()
		}
	}
}

func entryWrite(c changelog.Change) realm.DocumentWrite {
	return realm.DocumentWrite{Document: realm.Document{Kind: realm.KindChange, Realm: realm.Root, ID: c.ID, Body: c.Encode()}}
}
