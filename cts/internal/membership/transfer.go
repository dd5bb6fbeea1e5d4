package membership

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"sojourn/cluster/placement"
	"sojourn/cts/internal/disk"
	"sojourn/cts/internal/replication"
)

const (
	// finishTime is how long a leader that hands over lets the writes end that it has
	// begun. One that waits for a dead member's lease is told to be made again.
	finishTime = 100 * time.Millisecond
	// successorLag is how many entries a member may have been behind when it was last heard of:
	// it gets them before it leads, and writes wait for that.
	successorLag = 10_000
)

// HandOver passes leadership on, if this member leads, so that nobody has to wait for
// an election when it stops. Writes that have begun are ended here, and those that come
// meanwhile wait for the next leader. It returns when that is found, or when nobody can
// take over, which the log tells. Another member may make this one the leader again.
func (c *Cluster) HandOver(ctx context.Context) {
	c.handing.Lock()
	defer c.handing.Unlock()
	if !c.o.Raft.Leads() || c.o.Raft.Alone() {
		return
	}
	successors := c.successors(disk.Full)
	if len(successors) == 0 {
		c.o.Log.Info("leadership not transferred: no other member is eligible")
		return
	}
	c.handOver(ctx, successors)
}

// handOver passes leadership on to one of the successors. handing is held.
func (c *Cluster) handOver(ctx context.Context, successors []raft.Server) {
	begun := time.Now()
	quiet := c.o.Writes.Suspend()
	defer c.o.Writes.Resume()
	finish := time.NewTimer(c.o.Calls.Slow(finishTime))
	defer finish.Stop()
	select {
	case <-quiet:
	case <-finish.C:
	case <-ctx.Done():
	}
	ctx, cancel := context.WithTimeout(ctx, c.o.Calls.Slow(replication.ElectionTimeout))
	defer cancel()
	for try := 0; ; try++ {
		successor := successors[try%len(successors)]
		err := c.o.Raft.Transfer(ctx, successor)
		if err == nil {
			c.o.Log.Info("leadership transferred", "member", successor.ID, "took", time.Since(begun).Round(time.Millisecond))
			return
		}
		select { // a connection of raft's may have been an old one
		case <-time.After(replication.Poll):
		case <-ctx.Done():
		}
		if ctx.Err() != nil || !c.o.Raft.Leads() {
			c.o.Log.Info("leadership transfer failed", "err", err)
			return
		}
	}
}

// successors are the members that could lead in this one's place, the best first: they vote,
// stay, have said of late that they are nearly up to date, and their disks are no fuller than
// that.
func (c *Cluster) successors(fullest disk.Level) []raft.Server {
	type candidate struct {
		raft.Server
		placement.Member
		applied uint64
	}
	settled := map[string]placement.Member{}
	for _, p := range c.o.Calls.Peers() {
		if p.Settled() && p.Disk <= int(fullest) {
			settled[p.Store] = p
		}
	}
	last, progress := c.o.Raft.LastIndex(), c.o.Leases.Progress()
	var all []candidate
	for _, server := range c.o.Raft.Latest().Servers {
		peer, there := settled[string(server.ID)]
		applied, told := progress[string(server.ID)]
		if server.Suffrage != raft.Voter || server.ID == raft.ServerID(c.o.Calls.Self) || !there ||
			!told || applied+successorLag < last {
			continue
		}
		all = append(all, candidate{server, peer, applied})
	}
	slices.SortFunc(all, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(a.Disk, b.Disk), cmp.Compare(b.Protocol, a.Protocol), cmp.Compare(b.applied, a.applied), cmp.Compare(a.Store, b.Store))
	})
	servers := make([]raft.Server, len(all))
	for i, one := range all {
		servers[i] = one.Server
	}
	return servers
}
