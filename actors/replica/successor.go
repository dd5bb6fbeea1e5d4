package replica

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"sojourn/actors/internal/record"
	"sojourn/actors/internal/register"
	"sojourn/actors/internal/shutdown"
	"sojourn/actors/journey"
	"sojourn/internal/unavailable"
)

// heirs lets this member take the place of the runs before it on its data folder.
//
// A page names the members that may begin its journey, and nothing else is kept of it.
// When one of three was restarted since, and another dies, the third alone cannot know
// whether those two have begun the journey. So each new run of a folder, the heir, asks all
// others of which journeys they hold anything. For those that nobody has heard of it
// promises and accepts in the place of the one that is over.
//
// # Why that is safe
//
// Let d be over and h its heir. Let every member that runs have told h what it holds, after it
// knew who is over, and let journey x not be among that. Then nothing that d has ever
// promised or accepted of x matters any more:
//
//   - Whoever had d promise an epoch had promised it to itself before, and whoever had d accept
//     a record had accepted that before. Both are kept for as long as the page is good.
//     If that member runs it would have told of x. If it is over nobody takes its
//     records any more (table.go), so it completes nothing with what d has said.
//   - If d was one of a majority that decided a record of x, then one of the others would
//     have told of x, or all of them are over. What only members knew that are over is
//     lost, with heirs and without.
//
// So d's place is that of a member that has never heard of x, and h can fill it, since it
// remembers what it promises and accepts from then on. Its own heir will ask in the same way.
// Of a journey that somebody does hold, an heir says nothing: the records of that name its
// members, and repair sees to it that they live.
//
// # Who must know of heirs
//
// A take-over that does not, because it has not heard yet that d is over, needs a majority
// without d, which meets every majority with h. But a journey is also founded anew when too
// many of its first set are over: foundingEpoch keeps that apart from those who go by heirs.
type heirs struct {
	rs *Replicas
	// held is what the others told, nil until all have.
	held atomic.Pointer[[]filter]
}

// Times of heirs: between two rounds of asking the others what they hold, doubling; for
// such a round; and for the question whether an heir stands in for a journey.
const (
	firstHeirPause = 20 * time.Millisecond
	maxHeirPause   = time.Second
	heirRound      = 2 * time.Second
	heirTime       = 250 * time.Millisecond
)

// run asks all other members until each has answered in one round.
func (h *heirs) run() {
	for pause := firstHeirPause; h.rs.config.Running.Base.Err() == nil; pause = min(2*pause, maxHeirPause) {
		held, err := h.ask(h.rs.config.Running.Base)
		switch {
		case err == nil:
			h.held.Store(&held)
			return
		case errors.Is(err, errUnregistered):
			pause = firstHeirPause
		}
		shutdown.Rest(h.rs.config.Running.Base, pause)
	}
}

var errUnregistered = errors.New("this process is not registered yet, so the member's previous process may still be running")

// ask asks everybody once. A member that is over by the end of a round may have given
// journeys to one that had answered before: only an answer of each counts.
func (h *heirs) ask(ctx context.Context) ([]filter, error) {
	rs := h.rs
	ctx, end := context.WithTimeout(ctx, heirRound)
	defer end()
	if !slices.Contains(rs.config.Runs.Known(), rs.config.Self) {
		return nil, errUnregistered
	}
	others, err := rs.candidates(ctx, false)
	if err != nil {
		return nil, err
	}
	body, err := record.Encode(&record.Holdings{})
	if err != nil {
		return nil, err
	}
	var work sync.WaitGroup
	held, errs := make([]filter, len(others)), make([]error, len(others))
	for i, m := range others {
		if m == rs.config.Self {
			continue
		}
		work.Go(func() {
			var a record.Answer
			if a, errs[i] = rs.Peers.Ask(ctx, m, body); errs[i] == nil && a.Held == nil {
				errs[i] = ErrNotAsked
			}
			held[i] = a.Held
		})
	}
	work.Wait()
	return slices.DeleteFunc(held, func(one filter) bool { return one == nil }), errors.Join(errs...)
}

// Holdings answers the heir of another folder. The registry is read first: from then on this
// member knows who is over, and takes no records of theirs.
func (rs *Replicas) Holdings(ctx context.Context) (filter, error) {
	if rs.config.Runs == nil {
		return nil, ErrNotAsked
	}
	if _, err := rs.config.Runs.Current(ctx); err != nil {
		return nil, unavailable.FromContextError(err)
	}
	return rs.table.Holdings(rs.config.Now())
}

// Stands reports whether this member stands in for the runs before it, for a journey.
func (rs *Replicas) Stands(id journey.ID) bool {
	held := rs.heirs.held.Load()
	if held == nil {
		return false
	}
	return !slices.ContainsFunc(*held, func(one filter) bool { return one.has(id) })
}

// seated is the first set of a journey with heirs in the places of members that are over.
func (rs *Replicas) seated(ctx context.Context, id journey.ID, set register.Set) register.Set {
	if !rs.bereaved(set) {
		return set
	}
	body, err := record.Encode(&record.Heir{ID: id})
	if err != nil {
		return set
	}
	ctx, end := context.WithTimeout(ctx, heirTime)
	defer end()
	seats := slices.Clone(set)
	for i, m := range set {
		if !rs.dead(m) {
			continue
		}
		heir := rs.config.Runs.Heir(m)
		switch {
		case heir == "" || seats.Has(heir): // one member has one vote
		case heir == rs.config.Self:
			if rs.Stands(id) {
				seats[i] = heir
			}
		default:
			if a, err := rs.Peers.Ask(ctx, heir, body); err == nil && a.Stands != nil && *a.Stands {
				seats[i] = heir
			}
		}
	}
	return seats
}

// bereaved reports whether a member of a set is over whose heir might help. Of a pair
// the other one is enough.
func (rs *Replicas) bereaved(set register.Set) bool {
	return len(set) > 2 && slices.ContainsFunc(set, rs.dead)
}
