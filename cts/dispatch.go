package cts

import (
	"context"
	"errors"
	"fmt"

	"sojourn/cts/record"
)

// execute runs a write operation on the leader by dispatching on its type. It returns once the
// write is committed and applied locally, and, where the operation requires it, visible on every
// member that serves reads.
func (s *Store) execute(ctx context.Context, op record.Operation) (record.OperationResult, error) {
	if err := s.checkLeaderClock(); err != nil {
		return record.OperationResult{}, err
	}
	switch op := op.(type) {
	case record.Create:
		return s.executeCreate(ctx, op)
	case record.DeleteSessions:
		return s.executeDelete(ctx, op)
	case record.Logout:
		return s.executeLogout(ctx, op)
	case record.ChangeProperties:
		return s.executeSetProperties(ctx, op)
	case record.Touch:
		return s.executeTouch(ctx, op)
	case record.PutToken:
		return s.executePutToken(ctx, op)
	case record.RevokeSessions:
		return record.OperationResult{}, s.executeRevoke(ctx, op)
	case record.RevokeBefore:
		return record.OperationResult{}, s.executeRevokeBefore(ctx, op)
	case record.ShortenCutoff:
		_, err := s.actor.Commit(ctx, writeOptions{term: s.actor.LeaderTerm()}, op)
		return record.OperationResult{}, err
	case record.StagedWrite:
		return s.executeStaged(ctx, op)
	case record.ShortForm:
		return s.executeTransaction(ctx, op.Transaction())
	case record.RemoveMember:
		return record.OperationResult{}, s.Cluster.RemoveOnLeader(ctx, op)
	case record.PromoteMember:
		return record.OperationResult{}, s.Cluster.PromoteOnLeader(ctx, op)
	default:
		panic(fmt.Sprintf("cts: operation of type %T", op))
	}
}

// handlePeerRequest dispatches a request from another member's store to the component that handles
// it. from identifies the calling process.
func (s *Store) handlePeerRequest(ctx context.Context, from string, request record.Message) (record.Message, error) {
	switch r := request.(type) {
	case record.WriteRequest:
		return s.actor.HandleForwardedWrite(ctx, r.Operation)
	case record.TermRequest, record.LeaseRequest, record.BarrierRequest, record.LeaseReleaseRequest:
		return s.leases.HandleRequest(ctx, from, r)
	case record.BootstrapVoteRequest, record.StatusRequest, record.LeaderLostRequest:
		return s.Cluster.HandleMembershipRequest(ctx, r)
	case record.DepartureRequest:
		return s.Cluster.HandleDeparture(from, r)
	case record.SiteRequest, record.TakeOverRequest:
		return s.Site.HandleRequest(ctx, r)
	case record.FingerprintRequest:
		return s.divergence.HandleRequest(r), nil
	case record.LastAccessRequest:
		return s.handleAccessQuery(r)
	default:
		return nil, errors.New("the request produced no response")
	}
}
