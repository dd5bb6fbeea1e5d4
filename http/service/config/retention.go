package config

import (
	"cmp"
	"context"
	"time"

	"sojourn/http/changelog"
	"sojourn/internal/realm"
)

const (
	// trimInterval is how often the leader checks the limits of a history that has grown.
	trimInterval = 10 * time.Second
	// trimmedBytes is the size to which a full history is reduced. The margin keeps trimming rare.
	trimmedBytes = changelog.MaxBytes / 10 * 9
	// maxBatchWrites and maxBatchBytes keep a batch of writes small enough for one raft entry.
	maxBatchWrites = 1000
	maxBatchBytes  = 1 << 20
)

// NotifyGrown signals that some cluster member has added history entries, so that the size limits are
// checked again. It does not block.
func (h *History) NotifyGrown() { h.grown.Store(true) }

// RunTrimmer keeps the history within its limits while this member is the leader, until ctx is done.
func (h *History) RunTrimmer(ctx context.Context, isLeader func() bool) {
	h.NotifyGrown()
	tick := time.NewTicker(trimInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		if !isLeader() || !h.grown.Swap(false) {
			continue
		}
		if err := h.Trim(ctx); err != nil && ctx.Err() == nil {
			h.NotifyGrown()
			h.Log.Warn("cannot trim the change history: the leader tries again", "err", err)
		}
	}
}

// Trim compacts the history if it exceeds its limits.
func (h *History) Trim(ctx context.Context) error {
	cost := 0
	err := h.Store.ScanDocuments(ctx, realm.KindChange, realm.Root, "", func(d realm.Document) bool {
		cost += changelog.Cost(len(d.Body))
		return cost <= changelog.MaxBytes
	})
	if err != nil || cost <= changelog.MaxBytes {
		return err
	}
	var history []changelog.Change
	if err := h.Store.ScanDocuments(ctx, realm.KindChange, realm.Root, "", func(d realm.Document) bool {
		if c, err := changelog.Decode(d.Body); err == nil { // the release that wrote another format trims it
			history = append(history, c)
		}
		return true
	}); err != nil {
		return err
	}
	return h.applyCompaction(ctx, changelog.Compact(history, trimmedBytes))
}

// applyCompaction shrinks the stored history. It writes the summaries before it deletes the entries
// that they replace, so an interruption loses nothing.
func (h *History) applyCompaction(ctx context.Context, compaction changelog.Compaction) error {
	var writes []realm.DocumentWrite
	for _, c := range compaction.Rewrite {
		writes = append(writes, entryWrite(c))
	}
	for _, id := range compaction.Remove {
		writes = append(writes, realm.DocumentWrite{Document: realm.Document{Kind: realm.KindChange, Realm: realm.Root, ID: id}, Delete: true})
	}
	if err := h.writeInBatches(ctx, writes); err != nil {
		return err
	}
	if compaction.Lost > 0 {
		h.Log.Warn("the change history is full, so its oldest changes were removed: enable the audit log to retain all changes", "removed", compaction.Lost)
	}
	return nil
}

func (h *History) writeInBatches(ctx context.Context, writes []realm.DocumentWrite) error {
	for len(writes) > 0 {
		n := 0
		for size := 0; n < min(len(writes), maxBatchWrites) && size < maxBatchBytes; n++ {
			size += len(writes[n].Body)
		}
		if _, err := h.Store.WriteDocuments(ctx, writes[:n]); err != nil {
			return err
		}
		writes = writes[n:]
	}
	return nil
}

// reinstateTimeout limits the writes that return entries to the history after a restore.
const reinstateTimeout = time.Minute

// RecordRestore calls the function restore, which replaces the whole store with a backup, and adds a
// history entry for the restore. Afterward the history has both the backup's entries and its own
// earlier entries, so a restore hides no change.
func (h *History) RecordRestore(ctx context.Context, origin changelog.Origin, restore func() error) error {
	entries, readErr := h.Store.Documents(ctx, realm.KindChange, realm.Root) // a store that cannot be read can still be restored
	if err := restore(); err != nil {
		return err
	}
	h.record(ctx, origin, realm.Root, changelog.Object{Kind: changelog.KindBackup, ID: "all realms", Operation: changelog.Restored})
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), reinstateTimeout)
	defer cancel()
	if err := cmp.Or(readErr, h.reinstate(ctx, entries)); err != nil {
		h.Log.Warn("cannot carry the change history over a restore: it lacks the changes that were made after the backup", "err", err)
	}
	return nil
}

// reinstate stores each of the given entries that is missing from the history, as after a restore.
func (h *History) reinstate(ctx context.Context, entries []realm.Document) error {
	present := map[string]bool{}
	if err := h.Store.ScanDocuments(ctx, realm.KindChange, realm.Root, "", func(d realm.Document) bool {
		present[d.ID] = true
		return true
	}); err != nil {
		return err
	}
	var missing []realm.DocumentWrite
	for _, d := range entries {
		if !present[d.ID] {
			missing = append(missing, realm.DocumentWrite{Document: d})
		}
	}
	return h.writeInBatches(ctx, missing)
}
