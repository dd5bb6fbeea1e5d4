package replication

import "sojourn/cluster/placement"

// Level returns the feature level that this member has applied. It does not block.
func (e *Endpoint) Level() int { return int(e.level.Load()) }

// SetLevel records that this member has applied a feature level. A lower level is ignored. Calls
// must not be concurrent.
func (e *Endpoint) SetLevel(level int) { e.level.Store(int64(max(level, e.Level()))) }

// Supports reports whether the cluster has enabled a feature, and this member has applied that
// change. From then on, every current and future member understands the feature. It does not block.
func (e *Endpoint) Supports(f placement.Feature) bool { return e.Level() >= int(f) }
