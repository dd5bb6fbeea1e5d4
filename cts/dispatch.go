package cts

import (
	"context"
	"errors"
	"fmt"

	"sojourn/cts/record"
)

// decide carries an operation out at the leader: it is decided, committed,
// applied here, and seen by every other member that answers reads.
func (s *Store) decide(ctx context.Context, o record.Operation) (record.Outcome, error) {
	switch o := o.(type) {
	case record.Create:
		return s.create(ctx, o)
	case record.DeleteSessions:
		return s.Sessions.delete(ctx, o)
	case record.ChangeProperties:
		return s.changeProperties(ctx, o)
	case record.Touch:
		return s.Sessions.write(ctx, o)
	case record.PutToken:
		return s.Tokens.put(ctx, o)
	case record.Deny:
		return record.Outcome{}, s.deny(ctx, o)
	case record.DenyUser:
		return record.Outcome{}, s.denyUser(ctx, o)
	case record.StoreIdentity:
		return record.Outcome{}, s.Directory.put(ctx, o)
	case record.UpdateIdentity:
		return s.update(ctx, o)
	case record.DeleteIdentity:
		return record.Outcome{}, s.Directory.delete(ctx, o)
	case record.StoreDocument:
		return s.Configuration.put(ctx, o)
	case record.RemoveDocument:
		return s.Configuration.delete(ctx, o)
	case record.WriteDocuments:
		return s.Configuration.write(ctx, o)
	case record.RemoveMember:
		return record.Outcome{}, s.Cluster.RemoveOnLeader(ctx, o)
	case record.PromoteMember:
		return record.Outcome{}, s.Cluster.PromoteOnLeader(ctx, o)
	default:
		panic(fmt.Sprintf("cts: operation of type %T", o))
	}
}

// respond answers what other members ask; from is the process that asks.
func (s *Store) respond(ctx context.Context, from string, request record.Message) (record.Message, error) {
	switch r := request.(type) {
	case record.Write:
		return s.actor.Answer(ctx, r.Operation)
	case record.Term, record.Renew, record.Barrier, record.Parted:
		return s.leases.HandleRequest(ctx, from, r)
	case record.Promise, record.Status, record.Lost:
		return s.Cluster.HandleMembershipRequest(ctx, r)
	case record.Latest:
		return s.lastAccesses(r)
	default:
		return nil, errors.New("the request produced no response")
	}
}
