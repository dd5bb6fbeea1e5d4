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

// Runs knows which processes are members, or have been, from the replicated
// store: whether one that cannot be asked may come back.
type Runs interface {
	// Dead reports whether a member has certainly ended, and whatever it knew
	// with it. It does not block, and false means that nothing is certain.
	Dead(m placement.MemberID) bool
	// Heir returns the member that has taken the place of one that is Dead, on its data
	// folder; empty for none. It does not block.
	Heir(m placement.MemberID) placement.MemberID
	// Known returns the members that have begun and are not known to have
	// ended, as this one knew them last. It does not block, and the result is
	// not to be changed.
	Known() []placement.MemberID
	// Current returns the members that have begun and are not known to have
	// ended, as a quorum of the store knows them now.
	Current(ctx context.Context) ([]placement.MemberID, error)
}

// Founding gives a journey that nobody has answered new members to begin at,
// when those that its reference names are dead.
type Founding interface {
	// Found stores that a journey, which ends at expires, begins at set instead
	// of before, nil for what its reference says, unless others are stored
	// already, and returns whom all are to use.
	Found(ctx context.Context, id journey.ID, before, set []placement.MemberID, expires time.Time) ([]placement.MemberID, error)
	// Founded returns what Found stored, nil for nothing.
	Founded(ctx context.Context, id journey.ID) ([]placement.MemberID, error)
}

// Actors are this member's journey actors. This member proposes a record for a journey only while
// that journey's actor handles a message, so a repair never races with a step.
type Actors interface {
	// TrySend sends a RepairMessage or a SettleMessage to an idle journey without blocking. The actor
	// handles the message under ctx. TrySend returns false if the journey is busy or the member is stopping.
	TrySend(ctx context.Context, id journey.ID, message any) bool
	// Active returns the number of journeys that have pending messages.
	Active() int
}

// Config is what replicas need.
type Config struct {
	Self placement.MemberID
	View func() placement.View
	Link Link // nil when the view never has anybody else
	// Reads reports, without blocking, whether this member's store answers reads now; nil:
	// always. Late reports whether it has not heard of the others when it should have; nil:
	// while it reads nothing.
	Reads, Late func() bool
	// Replicas is how many members hold a journey whose realm does not say.
	Replicas int
	// Runs knows who has certainly ended; nil: nobody has. Founding stores with
	// whom journeys are begun anew; nil: they are not.
	Runs     Runs
	Founding Founding
	// MaxWaiting bounds the journeys kept in memory, MaxEnded the memory of those that
	// have ended.
	MaxWaiting, MaxEnded int64
	Actors               Actors
	Running              *shutdown.Group
	Logger               *slog.Logger
	Now                  func() time.Time
}

// Replicas are this member's: what it holds of journeys, those that it leads, and its part
// in their repair.
type Replicas struct {
	Peers  *Peers
	config Config
	*table
	itself    register.Set // this member alone
	gathering *gathering
	repairs   *repairs
	heirs     *heirs
	resent    chan struct{} // holds one for each batch that is being sent again
	counts    counters
}

// New returns those of a member that has promised and accepted nothing.
func New(c Config) (*Replicas, error) {
	peers, err := newPeers(c)
	rs := &Replicas{Peers: peers, config: c, itself: register.Set{c.Self}, resent: make(chan struct{}, maxResent)}
	rs.table = newTable(c, rs.dead)
	rs.gathering, rs.repairs, rs.heirs = newGathering(rs), &repairs{rs: rs, sweeping: make(chan struct{}, 1)}, &heirs{rs: rs}
	return rs, err
}

// Run begins what goes on until the end: journeys expire, and get the replicas that they ought
// to have.
func (rs *Replicas) Run() {
	rs.config.Running.Every(time.Second, func() { rs.sweep(rs.config.Now()) })
	rs.config.Running.Go(rs.repairs.run)
	if rs.config.Runs != nil && rs.Peers.Any() {
		rs.config.Running.Go(rs.heirs.run)
	}
}

// Accept keeps the records that another member wrote.
func (rs *Replicas) Accept(from string, m *record.Accept) []record.Accepted {
	rs.counts.acceptsServed.Add(int64(len(m.Copies)))
	said := make([]record.Accepted, len(m.Copies))
	now := rs.config.Now()
	for i, c := range m.Copies {
		r, err := register.ReadRecord(c.Record, rs.Name)
		if err != nil {
			rs.config.Logger.Warn("cannot decode a login record from another member", "member", from, "journey", c.ID, "bytes", len(c.Record), "err", err)
			said[i].Full = true // not this member's to keep
			continue
		}
		said[i] = rs.accept(c.ID, r, c.Record, false, now)
	}
	return said
}

// Promise answers another member that would lead a journey.
func (rs *Replicas) Promise(m *record.Promise) (record.Promised, error) {
	return rs.promise(m.ID, m.Epoch, m.Expires)
}

// wanted is the set that is to hold a journey of this member's, n members if
// there are as many: nil when this member should not be one of them.
func (rs *Replicas) wanted(id journey.ID, n int) register.Set {
	if n == 1 {
		return rs.itself
	}
	set := rs.placed(rs.config.View(), id, n)
	if !set.Has(rs.config.Self) {
		return nil
	}
	return set
}

// placed is where a view has a journey of n members; this one alone where it has nobody.
func (rs *Replicas) placed(view placement.View, id journey.ID, n int) register.Set {
	if view.Len() > 1 {
		if set := view.Replicas(make([]placement.MemberID, 0, n), id, n); len(set) > 0 {
			return set
		}
	}
	return rs.itself
}

// Beginners are the members that may begin a journey, the first by rank. Where
// the view has too few, those that it has not are named as well, as long as they
// are not known to have ended: it may be this member that is cut off, and then
// they are the ones who can go on.
func (rs *Replicas) Beginners(id journey.ID, n int) register.Set {
	if n == 0 {
		n = rs.config.Replicas
	}
	view := rs.config.View()
	set := rs.placed(view, id, n)
	if len(set) == n || view.Len() == 1 || rs.config.Runs == nil {
		return set
	}
	for _, m := range rs.config.Runs.Known() {
		if _, there := view.Member(m); !there && len(set) < n {
			set = append(set, m)
		}
	}
	return set
}
