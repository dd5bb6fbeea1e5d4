package replication

import (
	"context"
	"errors"
	"net"

	"sojourn/cluster/placement"
)

// Network is the store's interface to the other members. Its methods may be called concurrently, at
// any time from the store's start until it is closed.
//
// Members are addressed by store ID, never by network address. Another data directory may have
// taken over an address, and its votes, terms and tombstone acknowledgments must not count for the
// intended member. A Network delivers only to the process that currently uses the store.
//
// The caller need not know which process that is, because a restarted process keeps its
// predecessor's guarantees. Raft votes, the log and the bootstrap vote are on disk. A voter reports
// how long it has been running, so it confirms no term from before the restart. A new process has
// no read lease, and gets none until it has applied the entries behind any earlier tombstones. The
// lock on the data directory ensures that the previous process has exited.
type Network interface {
	// Listen returns the listener for incoming raft streams. The store calls Listen once and closes
	// the listener.
	Listen() net.Listener
	// Dial opens a raft stream to the member with the given store ID.
	Dial(ctx context.Context, store string) (net.Conn, error)
	// Call sends an RPC request to the member with the given store ID and returns its response.
	Call(ctx context.Context, store string, body []byte) ([]byte, error)
	// Handle registers the handler for incoming RPC requests. The store calls Handle once at
	// startup. Each request runs in its own goroutine, ctx carries the caller's deadline, and from
	// is the member ID of the calling process.
	Handle(func(ctx context.Context, from string, body []byte) ([]byte, error))
	// Peers returns the members that this member currently considers alive, including itself.
	Peers() []placement.Member
	// IsUndelivered reports whether an error from Call means that the member certainly did not
	// receive the request.
	IsUndelivered(err error) bool
	// AnnounceClusterID reports this member's cluster ID to the network. The store calls it at
	// least once, as soon as the ID is known.
	AnnounceClusterID(cluster [16]byte)
	// AnnounceDiskLevel reports a change of this member's disk space level (see
	// placement.Member.Disk) to the network.
	AnnounceDiskLevel(level int)
	// AnnounceLevel reports the cluster's feature level, and the level at which this member holds
	// it, or 0. From then on, the network must refuse members whose protocol is below level. The
	// store calls it before Start returns, and whenever the level rises.
	AnnounceLevel(level, held int)
	// AnnounceEpoch publishes this member's epoch, a number that increases with each promotion of a
	// standby site, to the other members. The network retains the highest value. If promoted is
	// true, the member has stopped being a standby member.
	AnnounceEpoch(epoch uint64, promoted bool)
}

var errStandalone = errors.New("there is no other member")

// StandaloneNetwork is the Network of a single server that has no peers.
type StandaloneNetwork struct{}

// Listen implements Network. It returns nil, because a standalone server accepts no raft streams.
func (StandaloneNetwork) Listen() net.Listener { return nil }

// Dial implements Network. It always fails, because there are no other members.
func (StandaloneNetwork) Dial(context.Context, string) (net.Conn, error) { return nil, errStandalone }

// Call implements Network. It always fails, because there are no other members.
func (StandaloneNetwork) Call(context.Context, string, []byte) ([]byte, error) {
	return nil, errStandalone
}

// Handle implements Network. It does nothing, because a standalone server receives no requests.
func (StandaloneNetwork) Handle(func(ctx context.Context, from string, body []byte) ([]byte, error)) {
}

// Peers implements Network. It returns nil, because a standalone server has no peers.
func (StandaloneNetwork) Peers() []placement.Member { return nil }

// IsUndelivered implements Network. It returns true, because no request is ever sent.
func (StandaloneNetwork) IsUndelivered(error) bool { return true }

// AnnounceClusterID implements Network. It does nothing, because there are no members to notify.
func (StandaloneNetwork) AnnounceClusterID([16]byte) {}

// AnnounceDiskLevel implements Network. It does nothing, because there are no members to notify.
func (StandaloneNetwork) AnnounceDiskLevel(int) {}

// AnnounceLevel implements Network. It does nothing, because there are no members to notify.
func (StandaloneNetwork) AnnounceLevel(int, int) {}

// AnnounceEpoch implements Network. It does nothing, because there are no members to notify.
func (StandaloneNetwork) AnnounceEpoch(uint64, bool) {}
