package replica

import (
	"context"
	"log/slog"
	"time"

	"sojourn/actors/internal/record"
	"sojourn/actors/internal/register"
	"sojourn/actors/internal/shutdown"
	"sojourn/actors/journey"
	"sojourn/cluster/placement"
)

// ProcessRegistry lists the current and former server processes of the cluster, as recorded in the
// replicated store. It distinguishes a member that has exited from one that is only unreachable
// and may come back.
type ProcessRegistry interface {
	// IsRetired reports, without blocking, whether the process m is known to have exited and lost
	// its in-memory state. The result false does not prove that it is running.
	IsRetired(m placement.MemberID) bool
	// Successor returns the ID under which a member runs after a restart: the process that now uses
	// the data directory of the exited process m. It returns "" if there is none, and does not
	// block.
	Successor(m placement.MemberID) placement.MemberID
	// CachedLive returns the processes that have started and are not known to have exited, from a
	// local cache. It does not block. The caller must not modify the result.
	CachedLive() []placement.MemberID
	// ReadLive returns the processes that have started and are not known to have exited, using a
	// linearizable read of the store.
	ReadLive(ctx context.Context) ([]placement.MemberID, error)
}

// ReplicaChoices stores the replacement replica set of a login whose original replicas have
// retired, so that all members agree on it.
type ReplicaChoices interface {
	// ChooseReplicas makes all members agree on new replicas for a login that has lost its old
	// ones. It stores the parameter set until the time expires, provided that the stored set still
	// equals previous (nil for none). It returns the set that all members must use, which is
	// another member's if that member stored one first.
	ChooseReplicas(ctx context.Context, id journey.ID, previous, set []placement.MemberID, expires time.Time) ([]placement.MemberID, error)
	// ChosenReplicas returns the members that were chosen to hold a login after it lost its
	// original replicas, or nil if none were chosen.
	ChosenReplicas(ctx context.Context, id journey.ID) ([]placement.MemberID, error)
}

// Actors gives access to this member's journey actors. This member proposes a record for a login
// only while that login's actor handles a message, so a repair never races with a step.
type Actors interface {
	// TrySend asks the actor (goroutine) that runs a login to start a change of the login's replica
	// set (RepairMessage) or to complete one (SettleMessage). The actor handles the message under
	// ctx. TrySend does not block, and returns false if the login is busy or the member is
	// stopping.
	TrySend(ctx context.Context, id journey.ID, message any) bool
	// Active returns the number of journey actors that have pending messages.
	Active() int
}

// Config holds the dependencies and limits of Replicas.
type Config struct {
	Self      placement.MemberID
	View      func() placement.View
	Transport Transport // nil if the cluster never has other members
	// CanServeReads reports, without blocking, whether this member's raft store can serve reads. If
	// it is nil, the store always can. IsLeaseOverdue reports whether the store's read lease was
	// not renewed in time, which suggests a network partition. If it is nil, the negation of
	// CanServeReads is used.
	CanServeReads, IsLeaseOverdue func() bool
	// DefaultReplicas is the number of members that hold a login if its realm does not specify one.
	DefaultReplicas int
	// Registry reports which member processes have exited; if it is nil, none is assumed to have.
	// ReplicaChoices stores the new replica set of a login whose replicas have exited; if it is
	// nil, such a login gets no new replicas.
	Registry       ProcessRegistry
	ReplicaChoices ReplicaChoices
	// MaxWaiting limits the logins in progress that this member holds in memory. MaxEnded limits
	// the finished logins that it remembers.
	MaxWaiting, MaxEnded int64
	Actors               Actors
	Tasks                *shutdown.Group
	Logger               *slog.Logger
	Now                  func() time.Time
	// CheckClock, if set, returns an error while this member's clock may be wrong. As long as it
	// does, no login is expired, because a wrong clock could end logins early.
	CheckClock func() error
}

// Replicas is this member's part in the replication of logins. It acts as Paxos acceptor and
// proposer, and repairs replica sets.
type Replicas struct {
	Peers  *Peers
	config Config
	*table
	selfOnly    register.ReplicaSet // the replica set that consists of only this member
	batcher     *writeBatcher
	repairer    *repairer
	successor   *successor
	resendSlots chan struct{} // semaphore that limits concurrent resends of repair batches
	counts      counters
}

// New returns a Replicas that holds no promises or records. Call Run to start its background tasks.
func New(c Config) (*Replicas, error) {
	peers, err := newPeers(c)
	rs := &Replicas{Peers: peers, config: c, selfOnly: register.ReplicaSet{c.Self}, resendSlots: make(chan struct{}, maxConcurrentResends)}
	rs.table = newTable(c, rs.isRetired)
	rs.batcher, rs.repairer, rs.successor = newWriteBatcher(rs), &repairer{replicas: rs, scanLock: make(chan struct{}, 1)}, &successor{replicas: rs}
	return rs, err
}

// Run starts the background tasks, which expire logins, replace failed replicas, and fetch Bloom
// filters of the logins that other members hold. It returns immediately, and the tasks stop at
// shutdown.
func (rs *Replicas) Run() {
	rs.config.Tasks.RunEvery(time.Second, func() {
		if rs.config.CheckClock == nil || rs.config.CheckClock() == nil {
			rs.expireDue(rs.config.Now())
		}
	})
	rs.config.Tasks.Go(rs.repairer.run)
	if rs.config.Registry != nil && rs.Peers.HasTransport() {
		rs.config.Tasks.Go(rs.successor.run)
	}
}

// HandleAccept handles a batch of Paxos phase 2 requests from another member, and returns one
// result per record. from identifies the sender in the log.
func (rs *Replicas) HandleAccept(from string, req *record.AcceptRequest) []record.AcceptResult {
	rs.counts.acceptsReceived.Add(int64(len(req.Entries)))
	results := make([]record.AcceptResult, len(req.Entries))
	now := rs.config.Now()
	for i, entry := range req.Entries {
		r, err := register.DecodeRecord(entry.Record, rs.InternMemberID)
		if err != nil {
			rs.config.Logger.Warn("cannot decode a login record from another member", "member", from, "journey", entry.ID, "bytes", len(entry.Record), "err", err)
			results[i].Full = true // reject the undecodable record without fencing its leader
			continue
		}
		results[i] = rs.accept(entry.ID, r, entry.Record, false, now)
	}
	return results
}

// HandlePrepare handles the Paxos phase 1 request of a member that wants to take over a login. It
// returns ErrFull if there is no room to remember the promise.
func (rs *Replicas) HandlePrepare(req *record.PrepareRequest) (record.PromiseResponse, error) {
	return rs.promise(req.ID, req.Epoch, req.Expires)
}

// targetSet returns the replica set, of up to replicaCount members, that a login should have while
// this member is its Paxos leader. If rendezvous hashing does not select this member, it returns
// nil, meaning that the current set should stay.
func (rs *Replicas) targetSet(id journey.ID, replicaCount int) register.ReplicaSet {
	if replicaCount == 1 {
		return rs.selfOnly
	}
	set := rs.rankedSet(rs.config.View(), id, replicaCount)
	if !set.Has(rs.config.Self) {
		return nil
	}
	return set
}

// rankedSet returns the replicaCount members of the view that rendezvous hashing ranks highest for
// the login. It returns only this member if the view offers no others.
func (rs *Replicas) rankedSet(view placement.View, id journey.ID, replicaCount int) register.ReplicaSet {
	if view.Len() > 1 {
		if set := view.Replicas(make([]placement.MemberID, 0, replicaCount), id, replicaCount); len(set) > 0 {
			return set
		}
	}
	return rs.selfOnly
}

// InitialSet returns the replica set for a new login, in rendezvous hashing order. A replicaCount
// of 0 means the default. If too few members are reachable, it adds unreachable ones that have not
// exited, so that the login can continue on the other side of a partition. It adds none to a set
// that already survives the loss of an availability zone, because their zones are unknown.
func (rs *Replicas) InitialSet(id journey.ID, replicaCount int) register.ReplicaSet {
	if replicaCount == 0 {
		replicaCount = rs.config.DefaultReplicas
	}
	view := rs.config.View()
	set := rs.rankedSet(view, id, replicaCount)
	if len(set) == replicaCount || view.WithoutStandby().Len() == 1 || rs.config.Registry == nil || view.SurvivesZoneLoss(set) {
		return set
	}
	for _, m := range rs.config.Registry.CachedLive() {
		if _, inView := view.Member(m); !inView && len(set) < replicaCount {
			set = append(set, m)
		}
	}
	return set
}
