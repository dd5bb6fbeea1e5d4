package replication

import (
	"errors"

	"github.com/hashicorp/raft"

	"sojourn/cts/internal/state"
	"sojourn/cts/record"
)

var errConflict = errors.New("the member has applied a different log entry at the same index, so the two members have different histories")

// checkConflict returns an error if an incoming request would replace a log entry that this member
// has applied. A current leader has every committed entry, so that happens only if voters have
// lost entries, for example because their disks were restored from snapshots. Raft would truncate
// the log without noticing, and leave the effects of the old entries in the database.
func (n *Node) checkConflict(r *raft.Raft, request any) error {
	req, ok := request.(*raft.AppendEntriesRequest)
	if !ok {
		return nil
	}
	applied := n.opts.Files.LastApplied() // read before the term, which is then at least that of the commit
	if req.Term < r.CurrentTerm() {
		return nil
	}
	for _, entry := range req.Entries {
		if entry.Index > applied {
			break
		}
		theirs := record.Fingerprint{Index: entry.Index, Entry: state.HashEntry(entry)}
		if n.opts.Files.Fingerprint(entry.Index).Contradicts(theirs) {
			n.opts.OnConflict(entry.Index)
			return errConflict
		}
	}
	return nil
}
