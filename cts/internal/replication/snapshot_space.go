package replication

import "github.com/hashicorp/raft"

// checkSnapshotSpace returns an error if an incoming request carries a snapshot that does not fit on
// the disk. Nothing of it has been written yet, and the leader tries again within ten seconds.
func (n *Node) checkSnapshotSpace(request any) error {
	req, ok := request.(*raft.InstallSnapshotRequest)
	if !ok {
		return nil
	}
	err := n.opts.Files.CheckSnapshotSpace(uint64(max(req.Size, 0)))
	if err == nil {
		n.refusedSnapshot.Store(nil)
		return nil
	}
	n.refusedSnapshot.Store(&refusedSnapshot{index: req.LastLogIndex, err: err})
	if n.throttle.ShouldLog("snapshot") {
		n.opts.Log.Error("cannot receive a snapshot from the leader", "err", err)
	}
	return err
}

// refusedSnapshot is a snapshot that did not fit on the disk.
type refusedSnapshot struct {
	index uint64
	err   error
}

// SnapshotErr returns the reason why this member cannot receive the snapshot that it needs, or nil.
func (n *Node) SnapshotErr() error {
	if refused := n.refusedSnapshot.Load(); refused != nil && n.opts.Files.State.Applied() < refused.index {
		return refused.err
	}
	return nil
}
