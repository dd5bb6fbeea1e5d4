package record

// Noop is a command that changes nothing. It serves as a barrier: once it is applied, all earlier
// log entries have been applied.
type Noop struct{}

func (Noop) op() Op                             { return OpNoop }
func (cmd Noop) serialize(*recordCodec) Command { return cmd }

func (Noop) apply(*applier) Result { return Result{} }

// SetClusterID is the command that stores the cluster's ID. It has no effect if the ID is already
// set.
type SetClusterID struct{ ID [16]byte }

func (SetClusterID) op() Op { return OpClusterID }

func (cmd SetClusterID) serialize(c *recordCodec) Command {
	c.SerializeBytes(cmd.ID[:])
	return cmd
}

// apply stores the cluster ID, unless one is already stored.
func (cmd SetClusterID) apply(a *applier) Result {
	if _, ok := a.Get(ClusterKey()); !ok {
		a.Insert(ClusterKey(), cmd.ID[:])
		a.report(ClusterIDSet{})
	}
	return Result{}
}

// Wipe is the command that empties the store and starts a restore from a backup. The store is
// marked as incomplete until RestoreDone is applied.
type Wipe struct{ RestoreID [16]byte }

func (Wipe) op() Op { return OpWipe }

func (cmd Wipe) serialize(c *recordCodec) Command {
	c.SerializeBytes(cmd.RestoreID[:])
	return cmd
}

// apply begins a restore from backup. It marks the restore as incomplete and deletes all data
// except the store's metadata.
func (cmd Wipe) apply(a *applier) Result {
	if currentID, ok := a.Get(RestoreKey()); ok {
		a.Replace(RestoreKey(), currentID, cmd.RestoreID[:])
	} else {
		a.Insert(RestoreKey(), cmd.RestoreID[:])
	}
	a.RemoveAll()
	a.report(RestoreStarted{})
	return Result{}
}

// isCurrentRestore reports whether id identifies the restore that is in progress, which is the one
// that started last.
func (a *applier) isCurrentRestore(id [16]byte) bool {
	value, ok := a.Get(RestoreKey())
	return ok && string(value) == string(id[:])
}

// KeyValue is a database key with its value.
type KeyValue struct{ Key, Value []byte }

// RestoreChunk is the command that writes one part of a backup. It has no effect unless RestoreID
// matches the latest Wipe command.
type RestoreChunk struct {
	RestoreID [16]byte
	Pairs     []KeyValue
}

func (RestoreChunk) op() Op { return OpRestoreChunk }

// serialize encodes or decodes the chunk. The decoded keys and values are subslices of the input,
// not copies.
func (cmd RestoreChunk) serialize(c *recordCodec) Command {
	c.SerializeBytes(cmd.RestoreID[:])
	serializeList(c, &cmd.Pairs, MaxCommandBytes, 2, func(kv *KeyValue) {
		c.SerializePart(&kv.Key)
		c.SerializePart(&kv.Value)
		if len(kv.Key) == 0 || IsMetadataKey(kv.Key) {
			c.Fail("a restored key is empty or reserved")
		}
	})
	return cmd
}

// apply writes one chunk of a backup's keys and values. It fails with ErrRestoreIncomplete if the
// chunk does not belong to the restore in progress.
func (cmd RestoreChunk) apply(a *applier) Result {
	if !a.isCurrentRestore(cmd.RestoreID) {
		return Result{Err: ErrRestoreIncomplete}
	}
	for _, kv := range cmd.Pairs {
		if old, ok := a.Get(kv.Key); ok {
			a.Replace(kv.Key, old, kv.Value)
		} else {
			a.Insert(kv.Key, kv.Value)
		}
	}
	return Result{}
}

// RestoreDone is the command that finishes a restore if the store's key count and checksum equal
// the backup's Totals.
type RestoreDone struct {
	RestoreID [16]byte
	Totals    Totals
}

func (RestoreDone) op() Op { return OpRestoreDone }

func (cmd RestoreDone) serialize(c *recordCodec) Command {
	c.SerializeBytes(cmd.RestoreID[:])
	c.SerializeUint64(&cmd.Totals.Count, &cmd.Totals.Sum)
	return cmd
}

// apply verifies the restored data against the backup's key count and checksum, and then clears the
// marker for an incomplete restore.
func (cmd RestoreDone) apply(a *applier) Result {
	if !a.isCurrentRestore(cmd.RestoreID) {
		if _, inProgress := a.Get(RestoreKey()); !inProgress && a.Totals() == cmd.Totals {
			return Result{} // a retry: the restore has already completed
		}
		return Result{Err: ErrRestoreIncomplete}
	}
	if a.Totals() != cmd.Totals {
		return Result{Err: ErrRestoreIncomplete}
	}
	a.Remove(RestoreKey(), cmd.RestoreID[:])
	a.report(RestoreCompleted{})
	return Result{}
}
