package actors

import (
	"context"

	"sojourn/actors/internal/record"
	"sojourn/actors/replica"
	"sojourn/cluster/placement"
	"sojourn/internal/realm"
)

// loginStore stores a login's record between steps, and decides between concurrent writes. A login
// keeps the store that it started with, which its authId names (journey.Ref.Store). The logic of a
// step is the same for all stores.
type loginStore interface {
	// initNew prepares the login actor j to write the first record of a new login. No other member
	// knows the login yet, so there is nothing to load.
	initNew(j *Journey)
	// fetch loads the login's newest record into j, so that the next record can be written.
	fetch(ctx context.Context, j *Journey) error
	// latestBody returns the encoded status in the login's newest record, which must already be
	// loaded into j. written is false if the login has no record yet.
	latestBody(j *Journey) (body []byte, written bool)
	// ensureCommitted makes sure that the loaded record is committed, before a reply is based on
	// it.
	ensureCommitted(ctx context.Context, j *Journey) error
	// commitAnswers durably records a hash of the answers that finish the login, before its session
	// is created. A concurrent request with different answers can then no longer finish the same
	// login. An implementation may skip this write if its later writes already rule that out.
	commitAnswers(ctx context.Context, j *Journey) error
	// commit writes status as the login's next record. Normally the record is committed on return.
	// For a forwarded request, the last vote may be left to the forwarding member, which stores the
	// record before it replies to the client.
	commit(ctx context.Context, j *Journey, status *record.Status) error
	// writeBestEffort writes the final record of a login whose session is already stored. A failure
	// is harmless, because the session proves the result.
	writeBestEffort(ctx context.Context, j *Journey, status *record.Status)
}

// storeFor returns the loginStore for a realm's storage setting: CTS, JWT or in-memory.
func storeFor(kind realm.JourneyStore) loginStore {
	switch kind {
	case realm.CTS:
		return tokenStore{}
	case realm.JWT:
		return clientStore{}
	case realm.InMemory:
	}
	return memoryStore{}
}

// memoryStore is the loginStore that holds each login in the memory of a replica set, as a Paxos
// register.
type memoryStore struct{}

func (s memoryStore) initNew(j *Journey) {
	j.leadership = j.journeys.replicas.LeadNewLogin(j.id, j.replicaCount)
}

// useLocalLeadership reports whether local state shows that this member is the login's Paxos
// leader, so that the step can skip phase 1. If so, it sets j.leadership. It returns false if the
// local record is known to be stale.
func (s memoryStore) useLocalLeadership(j *Journey) (bool, error) {
	if j.localCopyStale {
		return false, nil
	}
	l, err := j.journeys.replicas.LocalLeadership(j.id, j.replicaCount, j.trace.Set)
	j.leadership = l
	return l != nil, err
}

// fetch loads the login's newest record and makes this member its Paxos leader, by running phase 1
// if necessary. The answers to a first page are validated before that, so that invalid requests
// cost other members nothing.
func (s memoryStore) fetch(ctx context.Context, j *Journey) error {
	if leads, err := s.useLocalLeadership(j); leads || err != nil {
		return err
	}
	if err := checkMayBlock(ctx); err != nil {
		return err
	}
	if len(j.ref.Trace) > 0 && !j.journeys.replicas.Contains(j.id) {
		if err := j.validateFirstAnswers(ctx); err != nil {
			return err
		}
	}
	return s.takeOver(ctx, j, replica.TakeoverRequest{InitialSet: j.trace.Set})
}

// takeOver makes this member the login's Paxos leader, and stores the result in j.leadership.
func (s memoryStore) takeOver(ctx context.Context, j *Journey, req replica.TakeoverRequest) (err error) {
	req.ID, req.Expires, req.ReplicaCount = j.id, ceilUnix(j.ref.Expires), j.replicaCount
	j.leadership, err = j.journeys.replicas.TakeOver(ctx, req)
	return err
}

// latestBody returns the body of the login's newest replicated record, or false if there is none.
// If the record says that the login has created its session, latestBody also marks it as committed,
// because the stored session proves the result.
func (s memoryStore) latestBody(j *Journey) ([]byte, bool) {
	if j.leadership.Record == nil {
		return nil, false
	}
	if record.KindOf(j.leadership.Record.Body) == record.SessionCreated {
		j.leadership.Committed = true // the session in the token store has already decided the result
	}
	return j.leadership.Record.Body, true
}

func (s memoryStore) ensureCommitted(ctx context.Context, j *Journey) error {
	return j.journeys.replicas.EnsureCommitted(ctx, j.leadership)
}

// commitAnswers makes a majority of the replicas accept the digest of the final answers before the
// session is created. Otherwise a deposed leader could create the session from different answers,
// because the session store knows only the login ID. The write is skipped if this member is the
// only replica. It is also skipped if the login has no record yet, in which case the first session
// or final record to be stored wins. A session upgrade always needs it, for acceptOwnSession.
func (s memoryStore) commitAnswers(ctx context.Context, j *Journey) error {
	isUpgrade := j.answer != nil && j.callerSession != nil
	maySkip := j.journeys.replicas.IsSoleReplica(j.leadership) || j.leadership.Record == nil && !j.leadership.Reassigned
	if maySkip && !isUpgrade || j.status.AnswersChosen && j.leadership.OwnRecord && j.leadership.Committed {
		return nil
	}
	_, err := j.journeys.replicas.CommitNext(ctx, j.leadership, j.newReplicaEntry(j.statusWithAnswers()), "")
	return err
}

// statusWithAnswers returns the status that accepts only the request's answers. A login that has no status yet gets one
// without a state, which is rebuilt from the first page's trace.
func (j *Journey) statusWithAnswers() *record.Status {
	status := j.status
	if status.Kind == 0 {
		status = record.Status{Kind: record.Waiting, Step: j.step, Expires: j.ref.Expires, ReplicaCount: j.replicaCount}
	}
	status.AnswersChosen = true
	status.ChosenDigest = j.digest
	return &status
}

// commit replicates status as the login's next record. For a forwarded request with no work left
// but the reply, it may put the record in j.delegatedRecord instead of waiting for a quorum. The
// forwarding member then completes the quorum by accepting the record.
func (s memoryStore) commit(ctx context.Context, j *Journey, status *record.Status) (err error) {
	if status.Kind == record.Waiting && j.leadership.Record == nil && j.journeys.replicas.IsFull() {
		return replica.ErrFull
	}
	var forwarder placement.MemberID
	if j.err == nil && j.replacedSession == nil && j.answer != nil && status.Kind != record.Suspended {
		forwarder = j.answer.Forwarder
	}
	j.delegatedRecord, err = j.journeys.replicas.CommitNext(ctx, j.leadership, j.newReplicaEntry(status), forwarder)
	return err
}

func (s memoryStore) writeBestEffort(_ context.Context, j *Journey, status *record.Status) {
	j.journeys.replicas.WriteNextAsync(j.leadership, j.newReplicaEntry(status)) //nolint:contextcheck // replication continues after the request
}

// newReplicaEntry encodes status as the content of the login's next record. The record lasts at
// least as long as the submitted authId, even if a node shortened the login's timeout. Otherwise
// that authId could start the login again.
func (j *Journey) newReplicaEntry(status *record.Status) replica.Entry {
	return replica.Entry{Body: status.Encode(), Expires: max(ceilUnix(status.Expires), ceilUnix(j.ref.Expires))}
}
