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

// Transport sends messages to other members of the cluster.
type Transport = replica.Transport

// Serve handles an encoded request from another member and returns the encoded response. It never
// forwards the request again. from identifies the sender in the log. Failures are encoded in the
// response, so the error is always nil.
func (js *Journeys) Serve(ctx context.Context, from string, body []byte) ([]byte, error) {
	resp := js.handlePeerRequest(ctx, from, body)
	return resp.Encode(), nil
}

// TryServeInline is a fast path of Serve for the goroutine that reads the connection. It handles
// Paxos accept requests, and forwarded steps of idle logins that need no side effects, store access
// or replication wait. For any other request it does nothing and returns false, and the caller must
// use Serve.
func (js *Journeys) TryServeInline(from string, body []byte) (raw []byte, handled bool) {
	if !js.tasks.Enter() {
		return nil, false
	}
	defer js.tasks.Leave()
	message, err := record.Decode(body)
	if err != nil {
		return nil, false
	}
	var resp record.Response
	switch m := message.(type) {
	case *record.AcceptRequest:
		resp.Accepted = js.replicas.HandleAccept(from, m)
	case *record.ForwardedStep:
		settings, err := js.config.Catalog.Settings(js.noWaitCtx, m.Request.Ref.Realm)
		if err != nil || !js.peers.CanServeReads() {
			return nil, false
		}
		options := stepOptions{Deadline: time.Now().Add(js.config.StepTimeout), Settings: settings}
		e := newEnvelope(js.noWaitCtx, m.Request.Ref.Journey, &answerMessage{stepOptions: options, Request: m.Request, Digest: m.Digest, Forwarder: m.Forwarder})
		if _, err := js.activations.send(e, 1); err != nil {
			return nil, false
		}
		resp = e.awaitReply()
		if errors.Is(resp.Err, errWouldBlock) {
			return nil, false
		}
		if resp.Err != nil {
			resp.Err = js.retryableIfNoLease(unavailable.FromContextError(resp.Err))
		}
	default:
		return nil, false
	}
	js.counts.served.Add(1)
	return resp.Encode(), true
}

// handlePeerRequest decodes a request from another member and dispatches it by type. It converts a
// panic to an error response.
func (js *Journeys) handlePeerRequest(ctx context.Context, from string, body []byte) (resp record.Response) {
	defer func() {
		if panicValue := recover(); panicValue != nil {
			js.logger.Error("panic while handling a request from another member", "member", from,
				"fault", fmt.Sprintf("%T", panicValue), "stack", string(debug.Stack()))
			resp = record.Response{Err: fmt.Errorf("a request of member %s panicked", from)}
		}
	}()
	if !js.tasks.Enter() {
		return record.Response{Err: &record.RefusedError{Reason: errClosing.Reason}}
	}
	defer js.tasks.Leave()
	message, err := record.Decode(body)
	if _, isResponse := message.(*record.Response); isResponse {
		err = record.ErrMalformed
	}
	if err != nil {
		js.logger.Warn("cannot decode a request from another member", "member", from, "bytes", len(body), "err", err)
		return record.Response{Err: &record.RefusedError{Reason: err.Error()}}
	}
	js.counts.served.Add(1)
	switch m := message.(type) {
	case *record.ForwardedStart:
		if !js.peers.CanServeReads() { // without a read lease, let the sender choose another member
			return record.Response{Err: &record.RefusedError{Reason: record.ErrNoQuorum.Error()}}
		}
		resp.Reply, resp.Err = js.handleForwardedStart(ctx, m)
	case *record.ForwardedStep:
		if !js.peers.CanServeReads() { // without a read lease, let the sender choose another member
			return record.Response{Err: record.ErrNoQuorum}
		}
		msg := &answerMessage{stepOptions: js.newStepOptions(ctx), Request: m.Request, Digest: m.Digest, Forwarder: m.Forwarder}
		msg.NewLogin = m.NewLogin
		resp = js.executeLocally(ctx, msg)
	case *record.PrepareRequest:
		result, err := js.replicas.HandlePrepare(m)
		resp.Promised, resp.Err = &result, err
	case *record.AcceptRequest:
		resp.Accepted = js.replicas.HandleAccept(from, m)
	case *record.StatsRequest:
		result := record.StatsResponse(js.replicas.LocalStats(m.Leaving))
		resp.Stats = &result
	case *record.LoginFilterRequest:
		resp.LoginFilter, resp.Err = js.replicas.LoginFilter(ctx)
	case *record.SubstituteRequest:
		resp.CanSubstitute = new(js.replicas.CanSubstitute(m.ID))
	}
	return resp
}

// handleForwardedStart starts a login that another member handed off. It runs the journey from the
// beginning, using this member's version of it.
func (js *Journeys) handleForwardedStart(ctx context.Context, m *record.ForwardedStart) (journey.Reply, error) {
	if js.replicas.IsFull() {
		return journey.Reply{}, replica.ErrFull
	}
	req := m.Request
	settings, err := js.realmSettings(ctx, req.Realm)
	if err != nil {
		return journey.Reply{}, err
	}
	plan, err := js.config.Catalog.CurrentPlan(ctx, req.Realm, req.Tree)
	if err != nil {
		return journey.Reply{}, err
	}
	msg := js.newStartMessage(ctx, m.ID, req, plan, settings)
	msg.Deadline = js.newStepOptions(ctx).Deadline
	resp := js.executeLocally(ctx, msg)
	return resp.Reply, resp.Err
}
