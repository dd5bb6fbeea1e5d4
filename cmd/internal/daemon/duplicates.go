package daemon

import (
	"errors"
	"fmt"
	"time"

	"sojourn/cluster/link"
	"sojourn/cluster/placement"
)

// settlingTime is how long after its start a process exits if any peer reports that it runs on a
// copy. Later it exits only if it is alone, so that a group of copies that comes into reach cannot
// stop the members of a working cluster. It is multiplied by cluster.slow.
const settlingTime = time.Minute

// errCopy is returned by Run if another process uses the original of this member's data directory.
var errCopy = errors.New("this member's data directory is a copy")

// ClaimDirectory makes the other members refuse this process if an older one uses the data directory
// with the same store ID, and makes this member refuse such processes. lock identifies this process's
// lock on the directory. If this process is refused, Refused delivers the reason.
func (l *memberLinks) ClaimDirectory(store, lock string) {
	if l.link == nil {
		return
	}
	settled := time.Now().Add(settlingTime * time.Duration(max(l.config.TimeoutFactor, 1)))
	l.link.ClaimDirectory(link.Directory{
		Store:      store,
		Address:    l.Address(),
		Lock:       lock,
		FindHolder: l.findHolder,
		OnDuplicate: func(duplicate, holder string) {
			l.membership.Load().NotifyDuplicate(placement.MemberID(duplicate), placement.MemberID(holder))
		},
		OnRefused: func(refusal *link.RefusedError) {
			if time.Now().After(settled) && l.View().Len() > 1 {
				return
			}
			select {
			case l.refused <- copyError(refusal.Detail):
			default:
			}
		},
	})
}

// Refused returns a channel that delivers an error when this process must exit, because it runs on a
// copy of a running member's data directory.
func (l *memberLinks) Refused() <-chan error { return l.refused }

// ReleaseDirectory lets a new process use this member's data directory.
func (l *memberLinks) ReleaseDirectory() {
	if l.link != nil {
		l.link.ReleaseDirectory()
	}
}

// findHolder implements link.Directory.FindHolder. Before this member has joined gossip, it knows no
// holders.
func (l *memberLinks) findHolder(store, last string) (link.Member, bool) {
	m := l.membership.Load()
	if m == nil {
		return link.Member{}, false
	}
	id, address, ok := m.FindHolder(store, placement.MemberID(last))
	return link.Member{ID: string(id), Addr: address}, ok
}

// copyError returns the error with which a copy exits. The member at address uses the original.
func copyError(address string) error {
	return fmt.Errorf("%w: the member at %s is running with the original, so the cluster refuses this process. "+
		`To add a member, start it with an empty data directory. To use the copy as a separate cluster, run "sojourn new-cluster"`, errCopy, address)
}
