package record

// Noop changes nothing; that it was applied says that all before it was.
type Noop struct{}

func (Noop) op() Op               { return OpNoop }
func (c Noop) pass(*form) Command { return c }

func (Noop) apply(*applier) Result { return Result{} }

// ClusterID names the cluster, once: a later one changes nothing.
type ClusterID struct{ ID [16]byte }

func (ClusterID) op() Op { return OpClusterID }

func (c ClusterID) pass(f *form) Command {
	f.SerializeBytes(c.ID[:])
	return c
}

func (c ClusterID) apply(a *applier) Result {
	if _, ok := a.Get(ClusterKey()); !ok {
		a.Insert(ClusterKey(), c.ID[:])
		a.report(ClusterNamed{})
	}
	return Result{}
}

// Wipe empties the store and begins a restore, which Done ends. Until then the
// store is marked as incomplete.
type Wipe struct{ Restore [16]byte }

func (Wipe) op() Op { return OpWipe }

func (c Wipe) pass(f *form) Command {
	f.SerializeBytes(c.Restore[:])
	return c
}

func (c Wipe) apply(a *applier) Result {
	if running, ok := a.Get(RestoreKey()); ok {
		a.Replace(RestoreKey(), running, c.Restore[:])
	} else {
		a.Insert(RestoreKey(), c.Restore[:])
	}
	a.RemoveAll()
	a.report(Restoring{})
	return Result{}
}

// running reports whether a restore is the one that has begun last.
func (a *applier) running(id [16]byte) bool {
	value, ok := a.Get(RestoreKey())
	return ok && string(value) == string(id[:])
}

// Pair is one key of the store and its value.
type Pair struct{ Key, Value []byte }

// RestoreChunk puts back a part of a backup; without its Wipe it changes
// nothing.
type RestoreChunk struct {
	Restore [16]byte
	Pairs   []Pair
}

func (RestoreChunk) op() Op { return OpRestoreChunk }

// What pass reads belongs to the input.
func (c RestoreChunk) pass(f *form) Command {
	f.SerializeBytes(c.Restore[:])
	list(f, &c.Pairs, MaxCommand, 2, func(p *Pair) {
		f.SerializePart(&p.Key)
		f.SerializePart(&p.Value)
		if len(p.Key) == 0 || Own(p.Key) {
			f.Fail("a restored key is empty or reserved")
		}
	})
	return c
}

func (c RestoreChunk) apply(a *applier) Result {
	if !a.running(c.Restore) {
		return Result{Err: ErrRestore}
	}
	for _, p := range c.Pairs {
		if old, ok := a.Get(p.Key); ok {
			a.Replace(p.Key, old, p.Value)
		} else {
			a.Insert(p.Key, p.Value)
		}
	}
	return Result{}
}

// RestoreDone ends a restore if the store has what the backup had.
type RestoreDone struct {
	Restore [16]byte
	Totals  Totals
}

func (RestoreDone) op() Op { return OpRestoreDone }

func (c RestoreDone) pass(f *form) Command {
	f.SerializeBytes(c.Restore[:])
	f.SerializeUint64(&c.Totals.Count, &c.Totals.Sum)
	return c
}

func (c RestoreDone) apply(a *applier) Result {
	if !a.running(c.Restore) {
		if _, other := a.Get(RestoreKey()); !other && a.Totals() == c.Totals {
			return Result{} // done before
		}
		return Result{Err: ErrRestore}
	}
	if a.Totals() != c.Totals {
		return Result{Err: ErrRestore}
	}
	a.Remove(RestoreKey(), c.Restore[:])
	a.report(Restored{})
	return Result{}
}
