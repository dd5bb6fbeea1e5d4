package replica

import (
	"context"
	"errors"
	"slices"
	"time"

	"sojourn/actors/internal/record"
	"sojourn/actors/internal/register"
	"sojourn/actors/internal/shutdown"
	"sojourn/actors/journey"
	"sojourn/cluster/placement"
)

// proposal is a login record that this member, as the login's Paxos leader, wants its replicas to
// accept.
type proposal struct {
	id     journey.ID
	record *register.Record
	// isRepair is true if the proposed record moves the login to other replicas in the background,
	// instead of storing the result of a client's request. If such a record is lost on its way to a
	// replica, it is sent again, because no later request would deliver it.
	isRepair bool
	// stableSet is true if the login's set of replicas is not changing. Only a quorum then receives the record
	// immediately, and the writes to the other replicas may be delayed. Such a proposal must be the only one in its
	// call of replicate.
	stableSet bool
}

// batch is one accept message for one member. It lists its records as indexes into a slice of
// proposals.
type batch struct {
	to      placement.MemberID
	indexes []int
}

type batchResult struct {
	batch
	accepted []record.AcceptResult // one result per record; nil if the member did not respond
}

// maxConcurrentResends limits the repair batches that are being resent at the same time.
const maxConcurrentResends = 32

// maxBatchBytes is the approximate limit on the total size of the records in one message.
const maxBatchBytes = 256 << 10

// replicationTimeout limits the background delivery of a record to its replicas, which continues
// after a majority has accepted it.
const replicationTimeout = 5 * time.Second

// replicate runs Paxos phase 2 for each proposal. It accepts the records locally, sends them to the
// other replicas in parallel batches, and waits for the quorums. It returns one error per proposal:
//   - nil if the record is committed;
//   - *record.FencedError if another member leads the login;
//   - journey.ErrGone if the login has finished;
//   - record.ErrNoQuorum if too few replicas accepted the record;
//   - ErrFull if the local table refused the record.
//
// A record may be committed even if its error is not nil.
func (rs *Replicas) replicate(ctx context.Context, proposals ...proposal) []error {
	errs := make([]error, len(proposals))
	rounds := make([]register.AcceptRound, len(proposals))
	encoded := make([][]byte, len(proposals))
	pending := 0
	now := rs.config.Now()
	for i, p := range proposals {
		encoded[i] = p.record.Encode()
		rounds[i] = register.NewAcceptRound(p.record, rs.isRetired)
		if errs[i] = acceptError(rs.accept(p.id, p.record, encoded[i], false, now)); errs[i] == nil {
			rounds[i].AddResponse(rs.config.Self, register.AcceptResponse{OK: true})
			pending += rs.updateProposalStatus(p, &rounds[i], &errs[i])
		}
	}
	batches := rs.packBatches(proposals, encoded, errs)
	results := make(chan batchResult, len(batches))
	done, immediate := func(result batchResult) { results <- result }, batches
	if pending > 0 && proposals[0].stableSet {
		immediate = rs.batcher.delayBeyondQuorum(batches, proposals[0], encoded[0], done) //nolint:contextcheck // delayed writes outlive the request
	}
	rs.sendBatches(immediate, proposals, encoded, done) //nolint:contextcheck // writes to slow replicas outlive the request
	for received := 0; pending > 0 && received < len(batches); {
		select {
		case result := <-results:
			received++
			for k, i := range result.indexes {
				if errs[i] == errPending { //nolint:errorlint // errPending is never wrapped
					addAcceptResult(&rounds[i], result, k, &errs[i])
					pending += rs.updateProposalStatus(proposals[i], &rounds[i], &errs[i]) - 1
				}
			}
			if pending > 0 && len(immediate) < len(batches) {
				rs.batcher.flush() //nolint:contextcheck // the quorum needs a delayed write now; the batch also serves other requests
			}
		case <-ctx.Done():
			pending = 0
		}
	}
	for i := range errs {
		if errs[i] == errPending { //nolint:errorlint // errPending is never wrapped
			errs[i] = record.ErrNoQuorum
		}
	}
	return errs
}

// errPending marks a proposal that is not yet committed or rejected.
var errPending = errors.New("not decided yet")

// acceptError converts an acceptor's rejection of a record to an error. It returns nil if the
// record was accepted.
func acceptError(resp record.AcceptResult) error {
	switch {
	case resp.OK:
		return nil
	case resp.Finished:
		return journey.ErrGone
	case resp.Full:
		return ErrFull
	}
	return &record.FencedError{Epoch: resp.Epoch}
}

// addAcceptResult counts a member's response to the record at the given index of a batch toward
// that record's Paxos round. It sets *err to journey.ErrGone if the member reports that the login
// has finished.
func addAcceptResult(round *register.AcceptRound, result batchResult, index int, err *error) {
	if result.accepted == nil {
		round.AddFailure(result.to)
		return
	}
	resp := result.accepted[index]
	if resp.Finished {
		*err = journey.ErrGone
	}
	if resp.OK || !resp.Finished && !resp.Full {
		round.AddResponse(result.to, register.AcceptResponse{OK: resp.OK, Epoch: resp.Epoch})
	} else {
		round.AddFailure(result.to)
	}
}

// updateProposalStatus sets *err from the responses to a proposal so far, and marks the record as
// committed if it has a quorum. It returns 1 if the proposal is still pending and 0 otherwise, so
// that the caller can sum the results.
func (rs *Replicas) updateProposalStatus(p proposal, round *register.AcceptRound, err *error) int {
	higher, fenced := round.Fenced()
	switch {
	case errors.Is(*err, journey.ErrGone):
	case round.Committed():
		*err = nil
		rs.markCommitted(p.id, p.record)
	case fenced:
		*err = rs.stepDown(p.id, higher, p.record.Expires)
	case round.CannotCommit():
		*err = record.ErrNoQuorum
	default:
		*err = errPending
		return 1
	}
	return 0
}

// stepDown handles a rejection by an acceptor that promised a higher epoch, and returns a
// *record.FencedError. This member promises that epoch too, so it stops acting as the login's
// leader and its next takeover picks a higher epoch.
func (rs *Replicas) stepDown(id journey.ID, higher register.Epoch, expires int64) error {
	_, _ = rs.promise(id, higher, expires)
	return &record.FencedError{Epoch: higher}
}

// packBatches groups the proposals by receiving member, into batches of about maxBatchBytes at
// most. It skips the proposals that errs marks as failed.
func (rs *Replicas) packBatches(proposals []proposal, encoded [][]byte, errs []error) []batch {
	var out []batch
	size := map[placement.MemberID]int{}
	for i, p := range proposals {
		if errs[i] != nil && errs[i] != errPending { //nolint:errorlint // errPending is never wrapped
			continue
		}
		for _, to := range p.record.Members() {
			if to == rs.config.Self {
				continue
			}
			at := len(out) - 1
			for at >= 0 && out[at].to != to {
				at--
			}
			if at < 0 || size[to]+len(encoded[i]) > maxBatchBytes {
				out = append(out, batch{to: to})
				at, size[to] = len(out)-1, 0
			}
			out[at].indexes = append(out[at].indexes, i)
			size[to] += len(encoded[i])
		}
	}
	return out
}

// sendBatches sends each batch as a Paxos accept request, without waiting. done is called with each
// result, and must not block. Consecutive batches with the same records are encoded only once.
func (rs *Replicas) sendBatches(batches []batch, proposals []proposal, encoded [][]byte, done func(batchResult)) {
	deadline := time.Now().Add(replicationTimeout)
	var body []byte
	for n, b := range batches {
		if n == 0 || !slices.Equal(b.indexes, batches[n-1].indexes) {
			m := &record.AcceptRequest{Entries: make([]record.AcceptEntry, len(b.indexes))}
			for k, i := range b.indexes {
				m.Entries[k] = record.AcceptEntry{ID: proposals[i].id, Record: encoded[i]}
			}
			var err error
			if body, err = record.Encode(m); err != nil {
				rs.config.Logger.Error("cannot send login records to another member", "member", b.to, "err", err)
				done(batchResult{batch: b})
				continue
			}
		}
		rs.counts.acceptsSent.Add(int64(len(b.indexes)))
		sent, isRepair := body, proposals[b.indexes[0]].isRepair
		rs.Peers.CallAsync(deadline, b.to, sent, func(resp record.Response, err error) {
			result := batchResult{batch: b}
			if err == nil && len(resp.Accepted) == len(b.indexes) {
				result.accepted = resp.Accepted
			}
			done(result)
			if result.accepted == nil && isRepair && rs.config.Tasks.Ctx.Err() == nil {
				rs.config.Tasks.Go(func() { rs.resend(rs.config.Tasks.ContextUntil(deadline), b.to, sent) })
			}
		})
	}
}

// resend retries an accept request that moves logins to new replicas, with backoff, until the
// receiving member responds, leaves the membership view, or ctx ends. It gives up at once if
// maxConcurrentResends requests are already being resent; the member then repairs its stale copies
// later.
func (rs *Replicas) resend(ctx context.Context, to placement.MemberID, body []byte) {
	select {
	case rs.resendSlots <- struct{}{}:
		defer func() { <-rs.resendSlots }()
	default:
		return
	}
	for pause := 10 * time.Millisecond; ctx.Err() == nil; pause = min(2*pause, 200*time.Millisecond) {
		shutdown.Sleep(ctx, pause)
		if _, inView := rs.config.View().Member(to); !inView {
			return
		}
		if _, err := rs.Peers.CallByID(ctx, to, body); err == nil {
			return
		}
	}
}

// sendAsync sends a login's record to the given members, except this one, and ignores their
// responses. Use it only for a record that needs no quorum, such as one that is already committed.
func (rs *Replicas) sendAsync(to register.ReplicaSet, id journey.ID, r *register.Record) {
	proposals := []proposal{{id: id, record: r}}
	var batches []batch
	for _, m := range to {
		if m != rs.config.Self {
			batches = append(batches, batch{to: m, indexes: []int{0}})
		}
	}
	if len(batches) > 0 {
		rs.sendBatches(batches, proposals, [][]byte{r.Encode()}, func(batchResult) {})
	}
}

// isRetired reports whether the process of the member m is known to have exited.
func (rs *Replicas) isRetired(m placement.MemberID) bool {
	return rs.config.Registry != nil && rs.config.Registry.IsRetired(m)
}
