package membership

import (
	"crypto/rand"
	"time"

	"sojourn/cts/internal/coherence"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
)

// RestoreIncomplete is the error message of a store that is unavailable because a restore from
// backup did not finish.
const RestoreIncomplete = "restore incomplete: run restore again"

// leaderInitRetryDelay is how long a new leader waits before it retries a failed initialization. It
// must retry, because it stays the leader and no other member can write.
const leaderInitRetryDelay = 100 * time.Millisecond

// leadershipLoop reacts when this member gains or loses raft leadership. A new leader applies all
// entries from earlier terms before it accepts writes and grants read leases.
func (c *Cluster) leadershipLoop() {
	var term uint64            // the term in which this member was last elected
	var retry <-chan time.Time // fires when a failed leader initialization should be retried
	begin := func() {
		first := retry == nil
		retry = nil
		if err := c.becomeLeader(term); err != nil {
			if first {
				c.opts.Log.Warn("this member is the leader but cannot write yet", "err", err)
			}
			retry = time.After(c.opts.RPC.Scale(leaderInitRetryDelay))
		}
	}
	for {
		select {
		case <-c.opts.RPC.Ctx.Done():
			return
		case <-retry:
			begin()
		case isLeader := <-c.opts.Raft.LeaderCh():
			retry = nil
			c.opts.Writes.SetLeaderTerm(0)
			c.opts.Raft.InterruptReplication()
			c.opts.Leases.StepDown()
			if isLeader {
				term = c.opts.Raft.CurrentTerm()
				c.electedAt.Store(int64(c.opts.Clock()))
				begin()
			}
		}
	}
}

// becomeLeader commits an entry in the new term, which ensures that all earlier entries are
// applied, and then enables writes and read leases. In a new cluster, that entry sets the cluster
// ID.
func (c *Cluster) becomeLeader(term uint64) error {
	id, err := c.ReadID()
	if err != nil {
		return err
	}
	var first record.Command = record.Noop{}
	if id == [16]byte{} {
		_, _ = rand.Read(id[:]) // crypto/rand.Read never returns an error
		first = record.SetClusterID{ID: id}
	}
	if _, err := c.opts.Writes.ForceCommit(c.opts.RPC.Ctx, term, first); err != nil {
		return err
	}
	if err := c.checkRestore(); err != nil {
		return err
	}
	// A new cluster starts with one member. It and a single server thus reach their feature level
	// before they serve. Larger clusters leave that to reconcileOnce, so that a failover never waits.
	if configured, _ := c.ConfiguredStores(); len(configured) == 1 {
		if err := c.raiseLevel(term); err != nil {
			return err
		}
	}
	c.refreshPeers()
	c.opts.Leases.BecomeLeader(term)
	c.opts.Writes.SetLeaderTerm(term)
	c.startGrantingLeases()
	return nil
}

// checkRestore makes the store unavailable if the database contains the marker of an unfinished
// restore.
func (c *Cluster) checkRestore() error {
	_, restoring, err := c.readKey(record.RestoreKey())
	if restoring {
		c.opts.Gate.Set(coherence.Restoring, RestoreIncomplete)
	}
	return err
}

// startGrantingLeases lets this member grant read leases if it accepts writes as the leader and the
// cluster has finished forming.
func (c *Cluster) startGrantingLeases() {
	if term := c.opts.Writes.LeaderTerm(); term != 0 && !c.forming.Load() {
		c.opts.Leases.StartGranting(term)
	}
}

// ReadID returns the cluster ID from the local database, or zero if it is not set yet.
func (c *Cluster) ReadID() (id [16]byte, err error) {
	value, _, err := c.readKey(record.ClusterKey())
	copy(id[:], value)
	return id, err
}

func (c *Cluster) readKey(key []byte) (value []byte, ok bool, err error) {
	err = c.opts.State.View(func(v state.View) error {
		value, ok, err = v.Get(key)
		return err
	})
	return value, ok, err
}

// announceClusterIDLoop reports the cluster ID to the network as soon as it is known, and whenever
// it changes. It also deletes this member's saved vote for bootstrapping the cluster, unless the
// new cluster is still waiting for its expected voters.
func (c *Cluster) announceClusterIDLoop() {
	for {
		id, err := c.ReadID()
		if known := c.id.Load(); err == nil && id != [16]byte{} && (known == nil || *known != id) {
			c.id.Store(&id)
			if epoch := c.opts.Raft.Epoch(); epoch != 0 { // announced first, or the others would take this member for a fenced one
				c.opts.RPC.AnnounceEpoch(epoch, false)
			}
			c.opts.RPC.AnnounceClusterID(id)
			if !c.forming.Load() {
				if err := c.vote.clear(); err != nil {
					c.opts.Log.Warn("cannot remove the bootstrap vote file", "err", err)
				}
			}
		}
		select {
		case <-c.opts.RPC.Ctx.Done():
			return
		case <-c.idChanged:
		}
	}
}
