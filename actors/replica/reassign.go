package replica

import (
	"context"
	"slices"
	"time"

	"sojourn/actors/internal/register"
	"sojourn/cluster/placement"
	"sojourn/internal/unavailable"
)

// foundingEpoch is the counter from which on a journey that nobody has begun begins only
// with whom the replicated store names. Who would found it anew has all members promise such an
// epoch first. Otherwise another one, which goes by heirs and does not know yet that too
// many of the first set are over, could begin it there at the same time.
const foundingEpoch = 1 << 32

// majorityLost reports whether nobody can begin a journey any more by what its
// reference says: so many of the members that it names are certainly dead that
// the others are no majority of them.
func (rs *Replicas) majorityLost(set register.Set) bool {
	if len(set) == 0 || rs.config.Founding == nil {
		return false
	}
	alive := 0
	for _, m := range set {
		if !rs.dead(m) {
			alive++
		}
	}
	return alive == 0 || 2*alive <= len(set) && len(set) != 2
}

// unbegun reports whether all that a take-over has heard of is a first record
// that cannot be accepted any more: its writer has lost the others while it wrote.
// Of a journey that its client carries it may be any record: the client tells
// which step was decided.
func (rs *Replicas) unbegun(t *register.Takeover, q *Bid) bool {
	newest, all := t.Known()
	if q.Carried {
		return all && !q.kept
	}
	return newest == nil || rs.draft(newest)
}

func (rs *Replicas) draft(r *register.Record) bool {
	return r.Seq == 1 && !r.Stub() && rs.lost(r)
}

// lost reports whether so many of those that would have to accept a record are
// certainly dead that it cannot be followed.
func (rs *Replicas) lost(r *register.Record) bool {
	return rs.majorityLost(r.Replicas) || rs.majorityLost(r.Prev)
}

// filterDraft keeps a draft from a take-over that goes by the replicated store, and
// remembers it.
func (rs *Replicas) filterDraft(q *Bid, r *register.Record) *register.Record {
	if r == nil {
		return nil
	}
	draft := rs.draft(r)
	if q.Carried {
		draft = rs.lost(r)
		q.kept = q.kept || !draft
	}
	if !q.refounded || !draft {
		return r
	}
	if !r.Stub() && r.Compare(q.draft) > 0 {
		q.draft = r
	}
	return nil
}

// reseated is a record as if another set had been to accept it.
func reseated(r *register.Record, set register.Set) *register.Record {
	moved := *r
	moved.Replicas, moved.Prev = set, nil
	return &moved
}

// reseed gives a journey that is extinct, and that nobody has answered yet,
// other members to begin at: those that the replicated store has for it, or, if
// it has none or they are dead as well, those that should hold it by now. unknown says that every member that
// may know the journey has been asked and does not; without that only what is
// stored counts. The result is nil when there is nothing to go by.
func (rs *Replicas) reseed(ctx context.Context, q Bid, unknown bool) (register.Set, error) {
	set, err := rs.config.Founding.Founded(ctx, q.ID)
	if err != nil {
		return nil, unavailable.FromContextError(err)
	}
	if unknown && (set == nil || rs.majorityLost(set)) {
		n := max(len(q.First), rs.config.Replicas)
		if q.Replicas == 1 {
			n = 1
		}
		want := rs.config.View().Replicas(nil, q.ID, n)
		if len(want) == 0 {
			want = []placement.MemberID{rs.config.Self}
		}
		if set, err = rs.config.Founding.Found(ctx, q.ID, set, want, time.Unix(q.Expires, 0)); err != nil {
			return nil, unavailable.FromContextError(err)
		}
	}
	if slices.Equal(set, q.First) {
		return nil, nil
	}
	return set, nil
}
