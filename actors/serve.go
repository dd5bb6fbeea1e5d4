package actors

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"time"

	"sojourn/actors/internal/record"
	"sojourn/actors/journey"
	"sojourn/actors/replica"
	"sojourn/internal/unavailable"
)

// Peers asks other members of the cluster.
type Peers = replica.Link

// Serve does what another member asks, here and nowhere else: a request makes
// one hop at most. from is that member's name for the log. What came of it, a
// refusal included, is in the answer; the error is always nil.
func (all *Journeys) Serve(ctx context.Context, from string, body []byte) ([]byte, error) {
	answer := all.serve(ctx, from, body)
	return answer.Encode(), nil
}

// ServeAtOnce is Serve for what takes no waiting, for effects, for the store or for other members:
// records to keep, and steps that the asker commits, if the journey is idle. It leaves
// all else to Serve, and then has done nothing.
func (all *Journeys) ServeAtOnce(from string, body []byte) (raw []byte, done bool) {
	if !all.running.Enter() {
		return nil, false
	}
	defer all.running.Leave()
	message, err := record.Decode(body)
	if err != nil {
		return nil, false
	}
	var a record.Answer
	switch m := message.(type) {
	case *record.Accept:
		a.Accepted = all.replicas.Accept(from, m)
	case *record.Advance:
		settings, err := all.config.Catalog.Settings(all.instant, m.Request.Ref.Realm)
		if err != nil || !all.peers.Reads() {
			return nil, false
		}
		options := stepOptions{Until: time.Now().Add(all.config.StepTimeout), Settings: settings}
		e := newEnvelope(all.instant, m.Request.Ref.Journey, &answerMessage{stepOptions: options, Request: m.Request, Digest: m.Digest, Asker: m.Asker})
		if _, err := all.activations.send(e, 1); err != nil {
			return nil, false
		}
		a = e.awaitReply()
		if errors.Is(a.Err, errWaits) {
			return nil, false
		}
		if a.Err != nil {
			a.Err = all.handOn(unavailable.FromContextError(a.Err))
		}
	default:
		return nil, false
	}
	all.counts.served.Add(1)
	return a.Encode(), true
}

func (all *Journeys) serve(ctx context.Context, from string, body []byte) (a record.Answer) {
	defer func() {
		if fault := recover(); fault != nil {
			all.logger.Error("panic while handling a request from another member", "member", from,
				"fault", fmt.Sprintf("%T", fault), "stack", string(debug.Stack()))
			a = record.Answer{Err: fmt.Errorf("a request of member %s panicked", from)}
		}
	}()
	if !all.running.Enter() {
		return record.Answer{Err: &record.RefusedError{Reason: errClosing.Reason}}
	}
	defer all.running.Leave()
	message, err := record.Decode(body)
	if _, answers := message.(*record.Answer); answers {
		err = record.ErrMalformed
	}
	if err != nil {
		all.logger.Warn("cannot decode a request from another member", "member", from, "bytes", len(body), "err", err)
		return record.Answer{Err: &record.RefusedError{Reason: err.Error()}}
	}
	all.counts.served.Add(1)
	switch m := message.(type) {
	case *record.Start:
		if !all.peers.Reads() { // and there is the one who asks
			return record.Answer{Err: &record.RefusedError{Reason: record.ErrCutOff.Error()}}
		}
		a.Reply, a.Err = all.receive(ctx, m)
	case *record.Advance:
		if !all.peers.Reads() { // and there is the one who asks
			return record.Answer{Err: record.ErrCutOff}
		}
		own := &answerMessage{stepOptions: all.stepOptions(ctx), Request: m.Request, Digest: m.Digest, Asker: m.Asker}
		own.Newcomer = m.Newcomer
		a = all.here(ctx, own)
	case *record.Promise:
		said, err := all.replicas.Promise(m)
		a.Promised, a.Err = &said, err
	case *record.Accept:
		a.Accepted = all.replicas.Accept(from, m)
	case *record.Survey:
		said := record.Surveyed(all.replicas.Own(m.Leaving))
		a.Surveyed = &said
	case *record.Holdings:
		a.Held, a.Err = all.replicas.Holdings(ctx)
	case *record.Heir:
		a.Stands = new(all.replicas.Stands(m.ID))
	}
	return a
}

// receive begins a journey for a member that may not keep it. The tree's start
// is run here, on the version that this member has.
func (all *Journeys) receive(ctx context.Context, m *record.Start) (journey.Reply, error) {
	if all.replicas.Full() {
		return journey.Reply{}, replica.ErrFull
	}
	r := m.Request
	settings, err := all.settings(ctx, r.Realm)
	if err != nil {
		return journey.Reply{}, err
	}
	plan, err := all.config.Catalog.CurrentPlan(ctx, r.Realm, r.Tree)
	if err != nil {
		return journey.Reply{}, err
	}
	own := all.started(m.ID, r, plan, settings)
	own.Until = all.stepOptions(ctx).Until
	a := all.here(ctx, own)
	return a.Reply, a.Err
}
