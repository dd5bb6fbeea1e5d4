package state

import (
	"fmt"

	"sojourn/cluster/placement"
	"sojourn/cts/record"
)

// The cluster's feature level is stored twice. The database has the replicated value. The FORMAT
// file gets it first, before any data that needs the level, so that an earlier release refuses the
// directory and this one knows the level before it has replayed the log.

// RequiredLevel returns the highest feature level that this data directory has seen committed. Only
// a release that supports this level can open the directory.
func (f *Files) RequiredLevel() int {
	f.dataDir.mu.Lock()
	defer f.dataDir.mu.Unlock()
	return max(f.dataDir.format.Level, placement.OldestProtocol)
}

// requireLevel records a committed feature level in the FORMAT file, unless the file already has it.
func (d *dataDir) requireLevel(level int) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if level <= max(d.format.Level, placement.OldestProtocol) {
		return nil
	}
	next := d.format
	next.Version = formatWithLevel
	next.Level = level
	if err := d.writeFormat(next); err != nil {
		return fmt.Errorf("record the feature level: %w", err)
	}
	d.format.Level = level
	return checkLevel(level)
}

// checkLevel returns an error if this release does not support a feature level.
func checkLevel(level int) error {
	if level > placement.Protocol {
		return fmt.Errorf("the data has feature level %d, but release %s supports only up to %d: run a later release", level, placement.CurrentRelease, placement.Protocol)
	}
	return nil
}

// AppliedLevel returns the feature level in the database.
func (f *Machine) AppliedLevel() (int, error) {
	level := placement.OldestProtocol
	err := f.View(func(v View) error {
		value, found, err := v.Get(record.LevelKey())
		if err == nil && found {
			level, err = record.DecodeLevel(value)
		}
		return err
	})
	return level, err
}

// beforeLevel notifies the BeforeLevel callback, if there is one.
func (f *Machine) beforeLevel(level int) error {
	if f.opts.BeforeLevel == nil {
		return nil
	}
	return f.opts.BeforeLevel(level)
}
