package membership

import (
	"crypto/rand"
	"time"

	"sojourn/cts/internal/coherence"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
)

// RestoreIncomplete is why a store does not answer whose restore has not ended.
const RestoreIncomplete = "restore incomplete: run restore again"

// retryPause is how long a leader waits that could not begin to write before it tries
// again: it leads on, so nobody else will.
const retryPause = 100 * time.Millisecond

// lead follows this member in and out of leadership. A new leader first has
// everything before its term applied, and only then writes and grants leases.
func (c *Cluster) lead() {
	var term uint64            // led in, and nothing written yet
	var again <-chan time.Time // when to try once more
	begin := func() {
		first := again == nil
		again = nil
		if err := c.becomeLeader(term); err != nil {
			if first {
				c.o.Log.Warn("this member is the leader but cannot write yet", "err", err)
			}
			again = time.After(c.o.Calls.Slow(retryPause))
		}
	}
	for {
		select {
		case <-c.o.Calls.Life.Done():
			return
		case <-again:
			begin()
		case leads := <-c.o.Raft.LeaderCh():
			again = nil
			c.o.Writes.Lead(0)
			c.o.Raft.Resign()
			c.o.Leases.Resigned()
			if leads {
				term = c.o.Raft.CurrentTerm()
				c.since.Store(int64(c.o.Clock()))
				begin()
			}
		}
	}
}

// becomeLeader applies an entry of the new term: all before it is applied then.
func (c *Cluster) becomeLeader(term uint64) error {
	id, err := c.identify()
	if err != nil {
		return err
	}
	var first record.Command = record.Noop{}
	if id == [16]byte{} {
		_, _ = rand.Read(id[:]) // never fails
		first = record.ClusterID{ID: id}
	}
	if _, err := c.o.Writes.Force(c.o.Calls.Life, term, first); err != nil {
		return err
	}
	if err := c.checkRestore(); err != nil {
		return err
	}
	c.refreshProtocols()
	c.o.Leases.Elected(term)
	c.o.Writes.Lead(term)
	c.open()
	return nil
}

// checkRestore keeps the store from answering while a restore has not ended.
func (c *Cluster) checkRestore() error {
	_, restoring, err := c.read(record.RestoreKey())
	if restoring {
		c.o.Gate.Set(coherence.Restoring, RestoreIncomplete)
	}
	return err
}

// open lets this member grant leases, if it writes as the leader of a cluster that is
// formed.
func (c *Cluster) open() {
	if term := c.o.Writes.Term(); term != 0 && !c.forming.Load() {
		c.o.Leases.Open(term)
	}
}

// identify returns the cluster's id, zero until it is known.
func (c *Cluster) identify() (id [16]byte, err error) {
	value, _, err := c.read(record.ClusterKey())
	copy(id[:], value)
	return id, err
}

func (c *Cluster) read(key []byte) (value []byte, ok bool, err error) {
	err = c.o.State.View(func(v state.View) error {
		value, ok, err = v.Get(key)
		return err
	})
	return value, ok, err
}

// name tells the network which cluster this is, as soon as it is known.
func (c *Cluster) name() {
	for {
		id, err := c.identify()
		if known := c.id.Load(); err == nil && id != [16]byte{} && (known == nil || *known != id) {
			c.id.Store(&id)
			c.o.Calls.Joined(id)
			if !c.forming.Load() {
				if err := c.vote.forget(); err != nil {
					c.o.Log.Warn("cannot remove the bootstrap vote file", "err", err)
				}
			}
		}
		select {
		case <-c.o.Calls.Life.Done():
			return
		case <-c.named:
		}
	}
}
