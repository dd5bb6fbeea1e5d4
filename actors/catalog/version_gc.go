package catalog

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"sojourn/actors/journey"
	"sojourn/internal/realm"
)

// Limits on the old journey versions that a realm retains. Beyond these limits, the versions that
// were current for the shortest time are deleted first. They are usually intermediate states of a
// series of edits, which few logins use.
const (
	maxOldVersions     = 128
	maxOldVersionBytes = 16 << 20
)

// The version garbage collector runs every gcInterval, and also after every gcTriggerVersions newly
// stored versions. It waits at least gcMinPause between runs.
const (
	gcInterval        = time.Minute
	gcMinPause        = time.Second
	gcTriggerVersions = 32
)

// RunVersionGC garbage-collects stored journey versions until ctx ends. It sets an expiry time on
// versions that are no longer current, and deletes versions that have expired. Every member runs
// it, which is safe because each write is a compare-and-set.
func (c *Catalog) RunVersionGC(ctx context.Context) {
	for {
		select {
		case <-time.After(gcInterval):
		case <-c.gcWakeup:
		case <-ctx.Done():
			return
		}
		if err := c.collectAllRealms(ctx); err != nil && ctx.Err() == nil {
			c.logger.Debug("cleanup of old journey versions postponed", "err", err)
		}
		select {
		case <-time.After(gcMinPause):
		case <-ctx.Done():
			return
		}
	}
}

// countStoredVersion counts a newly stored journey version, and wakes the garbage collector after
// every gcTriggerVersions versions.
func (c *Catalog) countStoredVersion() {
	if c.versionsStored.Add(1)%gcTriggerVersions != 0 {
		return
	}
	select {
	case c.gcWakeup <- struct{}{}:
	default:
	}
}

// collectAllRealms garbage-collects the journey versions of every realm. An error in one realm does
// not stop the others.
func (c *Catalog) collectAllRealms(ctx context.Context) error {
	realms, err := c.documents.Documents(ctx, realm.KindRealm, realm.Root)
	if err != nil {
		return err
	}
	errs := []error{c.collectRealm(ctx, realm.Root)}
	for _, d := range realms {
		errs = append(errs, c.collectRealm(ctx, realm.Name(d.ID)))
	}
	return errors.Join(errs...)
}

type versionEntry struct {
	id, rev string
	size    int
	storedVersion
}

// collectRealm garbage-collects the stored journey versions of one realm. It skips versions that
// another member changes concurrently.
func (c *Catalog) collectRealm(ctx context.Context, r realm.Name) error {
	documents, err := c.documents.Documents(ctx, realm.KindVersion, r)
	if err != nil || len(documents) == 0 {
		return err
	}
	cache, realmSettings, err := c.loadRealm(ctx, r)
	if errors.Is(err, journey.ErrNoRealm) {
		return nil // the realm was just deleted, together with its versions
	}
	if err != nil {
		return err
	}
	var errs []error
	var oldVersions []versionEntry // versions that are no longer current but have not expired
	for _, d := range documents {
		v := versionEntry{id: d.ID, rev: d.Rev, size: len(d.Body)}
		if v.storedVersion, err = decodeStoredVersion(d); err != nil {
			continue // a newer format, which a member with a newer release will collect
		}
		current, err := c.loadTree(ctx, cache, r, v.Tree)
		if err != nil {
			return err
		}
		switch {
		case c.updateVersionExpiry(current, r, realmSettings, v.id, &v.storedVersion):
			v.rev, err = c.putVersion(ctx, r, v.id, v.storedVersion, v.rev)
		case !v.Until.IsZero() && !c.now().Before(v.Until):
			err = c.deleteVersion(ctx, r, v.id, v.rev)
			v.Until = time.Time{}
		}
		switch {
		case err != nil && !errors.Is(err, realm.ErrConflict):
			errs = append(errs, err)
		case err == nil && !v.Until.IsZero():
			oldVersions = append(oldVersions, v)
		}
	}
	return errors.Join(append(errs, c.evictExcessVersions(ctx, r, oldVersions))...)
}

// updateVersionExpiry sets the expiry time of a stored journey version that is no longer current,
// or clears it if the version is current again. It modifies only the struct that the parameter
// stored points to, and reports whether it did.
func (c *Catalog) updateVersionExpiry(current *compiledTree, r realm.Name, settings *realm.Settings, id string, stored *storedVersion) bool {
	switch isCurrent := current.plan != nil && current.plan.Version.String() == id; {
	case isCurrent && !stored.Until.IsZero():
		stored.Replaced, stored.Until = time.Time{}, time.Time{}
	case !isCurrent && stored.Until.IsZero():
		retention := retentionMargin
		if p, err := stored.compile(r, id, c.types); err == nil {
			retention = versionRetention(settings, p)
		}
		stored.Replaced = c.now().UTC()
		stored.Until = stored.Replaced.Add(retention)
	default:
		return false
	}
	return true
}

// deleteVersion deletes a stored journey version if it still has the revision rev. A version that
// was changed or deleted concurrently is not an error.
func (c *Catalog) deleteVersion(ctx context.Context, r realm.Name, id, rev string) error {
	_, err := c.documents.DeleteDocument(ctx, realm.KindVersion, r, id, realm.Precondition{IfMatch: rev})
	if errors.Is(err, realm.ErrConflict) || errors.Is(err, realm.ErrNoDocument) {
		return nil
	}
	return err
}

// evictExcessVersions deletes old journey versions beyond maxOldVersions or maxOldVersionBytes,
// starting with those that were current for the shortest time.
func (c *Catalog) evictExcessVersions(ctx context.Context, r realm.Name, oldVersions []versionEntry) error {
	slices.SortFunc(oldVersions, func(stored, b versionEntry) int {
		return cmp.Or(cmp.Compare(b.Replaced.Sub(b.Since), stored.Replaced.Sub(stored.Since)), cmp.Compare(stored.id, b.id))
	})
	var errs []error
	evicted, size := 0, 0
	for i, v := range oldVersions {
		if size += v.size; i < maxOldVersions && size <= maxOldVersionBytes {
			continue
		}
		evicted++
		errs = append(errs, c.deleteVersion(ctx, r, v.id, v.rev))
	}
	if evicted > 0 {
		c.logger.Warn("journeys change too often: dropped old versions that logins in progress may still use",
			"realm", r, "kept", len(oldVersions)-evicted, "dropped", evicted)
	}
	return errors.Join(errs...)
}
