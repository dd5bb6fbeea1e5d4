package actors

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"sojourn/actors/callback"
	"sojourn/actors/catalog"
	"sojourn/actors/internal/record"
	"sojourn/actors/journey"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// startStateless tries to start a login without storing anything. If the nodes before the first
// prompt depend only on the request, it returns that prompt, with an authId from which any member
// can rebuild the state. Otherwise it returns a startMessage, which the caller must route to a
// journey actor.
func (js *Journeys) startStateless(
	ctx context.Context, id journey.ID, req journey.StartRequest, plan *catalog.Plan, settings *realm.Settings,
) (journey.Reply, *startMessage, error) {
	msg := js.newStartMessage(ctx, id, req, plan, settings)
	js.counts.started.Add(1)
	ask, ok := msg.step.(journey.Ask)
	if !ok || msg.state.MustStore {
		return journey.Reply{}, msg, nil
	}
	trace := record.Trace{Tree: plan.Name, Version: plan.Version, NoSession: req.NoSession, Request: msg.state.Request, Attribution: msg.state.Attribution}
	if msg.Store != realm.CTS {
		trace.Set = js.replicas.InitialSet(id, settings.JourneyReplicas)
	}
	raw, err := trace.Encode()
	if err != nil {
		return journey.Reply{}, nil, fmt.Errorf("encode trace: %w", err)
	}
	if len(raw) > record.MaxTraceBytes {
		return journey.Reply{}, msg, nil
	}
	ref := journey.Ref{
		Journey: id, Step: msg.state.Step, Realm: req.Realm, IndexType: req.IndexType, IndexValue: req.IndexValue,
		Started: msg.state.Started, Expires: msg.state.Deadline(plan.Plan, settings), Trace: raw, Store: msg.Store,
	}
	if settings.AllowlistClaims {
		js.setAllowlistValue(&ref)
	}
	if !journey.IsBackground(&trace.Request) {
		js.reportProgress(Progress{Realm: req.Realm, Visits: msg.state.Visits()}, &msg.state)
	}
	return journey.Reply{Ref: ref, Ask: &ask, Realm: req.Realm}, nil, nil
}

// chooseStore returns where a new login is stored. Like every login that follows a link, that of an invitation
// is in the token store, from which any member can repeat its prompt after a reload.
func chooseStore(plan *catalog.Plan, settings *realm.Settings) realm.JourneyStore {
	if plan.Name == tree.InvitationJourney {
		return realm.CTS
	}
	return settings.JourneyStore
}

// newStartMessage runs a journey's first nodes as far as possible without side effects, and returns
// the message with which a journey actor continues from there.
func (js *Journeys) newStartMessage(ctx context.Context, id journey.ID, req journey.StartRequest, plan *catalog.Plan, settings *realm.Settings) *startMessage {
	state, step, _ := plan.Start(js.newEnv(id, record.Digest{}, settings, &req.Request), req.NoSession, req.Transaction) // the only error is that a node needs a side effect; runNodes then runs the start again
	state.Attribution = js.attributeLogin(ctx, &req, plan, settings)
	msg := &startMessage{ID: id, Store: chooseStore(plan, settings), Request: req, plan: plan, state: state, step: step}
	msg.NewLogin, msg.Settings = true, settings
	return msg
}

// answerFromRequest implements zero-page login: it answers prompts with data from the login's first
// request. It submits req.Answers, if any, to the first prompt, and then continues while the
// username and password can answer a whole prompt. Each credential is used once.
func (js *Journeys) answerFromRequest(ctx context.Context, req journey.StartRequest, reply journey.Reply) (journey.Reply, error) {
	for reply.Ask != nil {
		answers, ok := req.Answers, len(req.Answers) > 0
		if req.Answers = nil; !ok {
			answers, ok = answersFromCredentials(reply.Ask.Callbacks, &req.Username, &req.Password)
		}
		if !ok {
			return reply, nil
		}
		next, err := js.routeAnswers(ctx, journey.ResumeRequest{
			Ref: reply.Ref, Answers: answers, Request: req.Request, Session: req.Session,
		}, true)
		if err != nil {
			return journey.Reply{}, err
		}
		reply = next
	}
	return reply, nil
}

// answersFromCredentials answers name and password callbacks with the given credentials, and sets
// the ones that it used to nil. It returns false and uses none unless it can answer all callbacks.
func answersFromCredentials(callbacks []callback.Callback, username **string, password **identity.Secret) ([]callback.Answer, bool) {
	name, secret := *username, *password
	if name == nil && secret == nil {
		return nil, false
	}
	answers := make([]callback.Answer, 0, len(callbacks))
	for _, c := range callbacks {
		switch {
		case c.Type == callback.Name && name != nil:
			answers = append(answers, callback.Answer{Type: c.Type, Values: []any{*name}})
			name = nil
		case c.Type == callback.Password && secret != nil:
			answers = append(answers, callback.Answer{Type: c.Type, Values: []any{string(*secret)}})
			secret = nil
		default:
			return nil, false
		}
	}
	*username, *password = name, secret
	return answers, len(answers) > 0
}

// sessionSatisfiesJourney reports whether the request's session makes a new login unnecessary. As
// in PingAM, that is the case if the session belongs to the realm and has completed the journey, or
// no particular journey was requested. ForceAuth and the journey's MustRun setting override this.
func sessionSatisfiesJourney(req journey.StartRequest, plan *journey.Plan) bool {
	if req.Session == nil || req.ForceAuth || plan.MustRun || req.Session.Principal.Realm != req.Realm {
		return false
	}
	if req.Goal == nil && req.Tree == "" {
		return true
	}
	return slices.Contains(req.Session.Trees, plan.Name)
}

// sessionSatisfiesLevel reports whether the request asks only for an authentication level, and its
// session already has that level.
func sessionSatisfiesLevel(req journey.StartRequest) bool {
	return req.Session != nil && !req.ForceAuth && req.Session.Principal.Realm == req.Realm && len(req.Request.Parameters[journey.ParameterRequireMFA]) == 0 &&
		req.Goal != nil && req.Goal.ByLevel && len(req.Goal.Trees) == 0 && req.Session.AuthLevel >= req.Goal.Level
}

// existingSessionReply returns the success reply for a request whose session makes a login
// unnecessary. The redirect URL is the goto parameter, the realm's success URL or the console, in
// that order.
func existingSessionReply(req journey.StartRequest, settings *realm.Settings) journey.Reply {
	url := cmp.Or(settings.SuccessURL, settings.Deployment.ConsolePath)
	if gotoURL := req.Request.Parameters["goto"]; len(gotoURL) > 0 && gotoURL[0] != "" {
		url = gotoURL[0]
	}
	return journey.Reply{
		Done:     &journey.Done{Success: true, URL: url, Session: *req.Session, NoSession: req.NoSession},
		Realm:    req.Realm,
		Existing: true,
	}
}
