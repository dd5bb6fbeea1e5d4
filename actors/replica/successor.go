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

// successor lets a restarted member act as a Paxos acceptor in place of its previous incarnations,
// the earlier processes that used its data directory.
//
// A login's first page names its initial replica set, and the server stores nothing else. If one of
// three members has restarted since and another then fails, the third cannot know whether those two
// have started the login. Each new incarnation, the successor, therefore fetches from every other
// member a Bloom filter of the logins that it holds. For logins in none of the filters, the
// successor promises and accepts in place of its predecessor.
//
// # Why substitution is safe
//
// Let d be a retired acceptor and s its successor. Suppose that every running member has sent s
// its filter after learning which members have exited, and that login x is in no filter. Then
// nothing that d promised or accepted for x matters any more:
//
//   - A proposer promises an epoch, or accepts a record, locally before it sends the request to d.
//     It retains both as long as the first page is valid. If that proposer is running, its filter
//     would contain x. If it has exited, no acceptor takes its records any more (table.accept),
//     so it can commit nothing with d's responses.
//   - If d was part of a majority that committed a record of x, then another member of that
//     majority would have reported x, or all of them have exited. A record that only retired
//     members held is lost, with or without successors.
//
// So d is equivalent to an acceptor that has never seen x, and s can replace it, because s
// remembers its own promises and records from then on. The successor of s repeats the procedure. A
// successor never substitutes for a login that some member holds: that login's records name its
// replicas, and repair replaces the retired ones.
//
// # Proposers that do not know of the successor
//
// A proposer that has not yet learned of d's termination needs a majority without d, which
// intersects every majority that includes s. A login can also get a new replica set when most of
// its initial set has exited. reassignmentEpoch fences off the proposers that use successors in
// that case.
type successor struct {
	replicas *Replicas
	// filters holds a Bloom filter from each other member, of the IDs of the logins that it holds.
	// After a restart, this member may vote in place of its previous process only for logins that
	// are in no filter. filters is nil until all members have responded.
	filters atomic.Pointer[[]bloomFilter]
}

// Timing of the successor protocol: the exponential backoff between rounds of fetching the Bloom
// filters, the timeout of one round, and the timeout for asking successors whether they can
// substitute for a login.
const (
	minFilterBackoff   = 20 * time.Millisecond
	maxFilterBackoff   = time.Second
	filterRoundTimeout = 2 * time.Second
	substituteTimeout  = 250 * time.Millisecond
)

// run fetches the other members' Bloom filters of login IDs, from which this process learns for
// which logins it may vote in place of the process that ran before a restart. It retries with
// backoff until all members respond within one round, or this member shuts down.
func (s *successor) run() {
	for pause := minFilterBackoff; s.replicas.config.Tasks.Ctx.Err() == nil; pause = min(2*pause, maxFilterBackoff) {
		filters, err := s.fetchFilters(s.replicas.config.Tasks.Ctx)
		switch {
		case err == nil:
			s.filters.Store(&filters)
			return
		case errors.Is(err, errUnregistered):
			pause = minFilterBackoff
		}
		shutdown.Sleep(s.replicas.config.Tasks.Ctx, pause)
	}
}

var errUnregistered = errors.New("this process is not registered yet, so the member's previous process may still be running")

// fetchFilters requests a Bloom filter of login IDs from every other running member, and fails
// unless all respond. A member that terminates during the round cannot be skipped, because it may
// have moved logins to a member that had already responded.
func (s *successor) fetchFilters(ctx context.Context) ([]bloomFilter, error) {
	rs := s.replicas
	ctx, cancel := context.WithTimeout(ctx, filterRoundTimeout)
	defer cancel()
	if !slices.Contains(rs.config.Registry.CachedLive(), rs.config.Self) {
		return nil, errUnregistered
	}
	others, err := rs.candidateMembers(ctx, false)
	if err != nil {
		return nil, err
	}
	body, err := record.Encode(&record.LoginFilterRequest{})
	if err != nil {
		return nil, err
	}
	var wg sync.WaitGroup
	filters, errs := make([]bloomFilter, len(others)), make([]error, len(others))
	for i, m := range others {
		if m == rs.config.Self {
			continue
		}
		wg.Go(func() {
			var resp record.Response
			if resp, errs[i] = rs.Peers.CallByID(ctx, m, body); errs[i] == nil && resp.LoginFilter == nil {
				errs[i] = ErrNotDelivered
			}
			filters[i] = resp.LoginFilter
		})
	}
	wg.Wait()
	return slices.DeleteFunc(filters, func(f bloomFilter) bool { return f == nil }), errors.Join(errs...)
}

// LoginFilter returns a Bloom filter of the logins that this member holds, for a member that has
// restarted. It first rereads from the store which processes have exited. This member then rejects
// late records from those processes, which would be missing from the filter.
func (rs *Replicas) LoginFilter(ctx context.Context) (bloomFilter, error) {
	if rs.config.Registry == nil {
		return nil, ErrNotDelivered
	}
	if _, err := rs.config.Registry.ReadLive(ctx); err != nil {
		return nil, unavailable.FromContextError(err)
	}
	return rs.BuildFilter(rs.config.Now())
}

// CanSubstitute reports whether this member may act as a Paxos acceptor for a login in place of the
// process that it ran before a restart. That process's promises are lost, so this is safe only if
// no other member knew the login when this process started.
func (rs *Replicas) CanSubstitute(id journey.ID) bool {
	filters := rs.successor.filters.Load()
	if filters == nil {
		return false
	}
	return !slices.ContainsFunc(*filters, func(f bloomFilter) bool { return f.mayContain(id) })
}

// substituteSuccessors returns a login's initial replica set with each exited process replaced by
// the one that was restarted on its data directory. A process is replaced only if the new one
// confirms that no other member knew the login at the restart, so that no lost Paxos promise
// matters.
func (rs *Replicas) substituteSuccessors(ctx context.Context, id journey.ID, set register.ReplicaSet) register.ReplicaSet {
	if !rs.needsSubstitute(set) {
		return set
	}
	body, err := record.Encode(&record.SubstituteRequest{ID: id})
	if err != nil {
		return set
	}
	ctx, cancel := context.WithTimeout(ctx, substituteTimeout)
	defer cancel()
	result := slices.Clone(set)
	for i, m := range set {
		if !rs.isRetired(m) {
			continue
		}
		successorID := rs.config.Registry.Successor(m)
		switch {
		case successorID == "" || result.Has(successorID): // no successor, or it is already in the set and must not vote twice
		case successorID == rs.config.Self:
			if rs.CanSubstitute(id) {
				result[i] = successorID
			}
		default:
			if resp, err := rs.Peers.CallByID(ctx, successorID, body); err == nil && resp.CanSubstitute != nil && *resp.CanSubstitute {
				result[i] = successorID
			}
		}
	}
	return result
}

// needsSubstitute reports whether the set contains a retired member that its restarted process
// could replace. A set of two needs no substitute, because the survivor alone is a quorum.
func (rs *Replicas) needsSubstitute(set register.ReplicaSet) bool {
	return len(set) > 2 && slices.ContainsFunc(set, rs.isRetired)
}
