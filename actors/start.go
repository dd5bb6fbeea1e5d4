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
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// open starts a journey. If none of its nodes has left a trace until the first question,
// that is the reply, and nothing is kept; else it has to begin.
func (all *Journeys) open(id journey.ID, r journey.StartRequest, plan *catalog.Plan, settings *realm.Settings) (journey.Reply, *startMessage, error) {
	begun := all.started(id, r, plan, settings)
	all.counts.started.Add(1)
	ask, ok := begun.step.(journey.Ask)
	if !ok || begun.state.MustStore {
		return journey.Reply{}, begun, nil
	}
	t := record.Trace{Tree: plan.Name, Version: plan.Version, NoSession: r.NoSession, Request: begun.state.Request}
	if begun.Store != realm.CTS {
		t.Set = all.replicas.Beginners(id, settings.JourneyReplicas)
	}
	raw, err := t.Encode()
	if err != nil {
		return journey.Reply{}, nil, fmt.Errorf("encode trace: %w", err)
	}
	if len(raw) > record.MaxTrace {
		return journey.Reply{}, begun, nil
	}
	ref := journey.Ref{
		Journey: id, Step: begun.state.Step, Realm: r.Realm, IndexType: r.IndexType, IndexValue: r.IndexValue,
		Started: begun.state.Started, Expires: begun.state.Deadline(plan.Plan, settings), Trace: raw, Store: begun.Store,
	}
	if settings.AllowlistClaims {
		all.list(&ref)
	}
	return journey.Reply{Ref: ref, Ask: &ask, Realm: r.Realm}, nil, nil
}

// started runs the start of a journey that must be kept, as far as that needs nobody.
func (all *Journeys) started(id journey.ID, r journey.StartRequest, plan *catalog.Plan, settings *realm.Settings) *startMessage {
	state, step, _ := plan.Start(all.env(id, record.Digest{}, settings, &r.Request), r.NoSession, r.Transaction) // without a World there is one error: drive runs it again
	b := &startMessage{ID: id, Store: settings.JourneyStore, Request: r, plan: plan, state: state, step: step}
	b.Newcomer, b.Settings = true, settings
	return b
}

// fill answers steps from what the first request brought along: the first one with
// its answers, which must fit, and then for as long as its credentials can answer a
// whole one (zero-page login). Each credential is used once.
func (all *Journeys) fill(ctx context.Context, r journey.StartRequest, reply journey.Reply) (journey.Reply, error) {
	for reply.Ask != nil {
		answers, ok := r.Answers, len(r.Answers) > 0
		if r.Answers = nil; !ok {
			answers, ok = fillable(reply.Ask.Callbacks, &r.Username, &r.Password)
		}
		if !ok {
			return reply, nil
		}
		next, err := all.resume(ctx, journey.ResumeRequest{
			Ref: reply.Ref, Answers: answers, Request: r.Request, Session: r.Session,
		}, true)
		if err != nil {
			return journey.Reply{}, err
		}
		reply = next
	}
	return reply, nil
}

func fillable(asked []callback.Callback, username **string, password **identity.Secret) ([]callback.Answer, bool) {
	name, secret := *username, *password
	if name == nil && secret == nil {
		return nil, false
	}
	answers := make([]callback.Answer, 0, len(asked))
	for _, c := range asked {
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

// satisfied reports whether the session that the request carries makes the
// journey superfluous (am-contract section 1.6).
func satisfied(r journey.StartRequest, plan *journey.Plan) bool {
	if r.Session == nil || r.ForceAuth || plan.MustRun || r.Session.Principal.Realm != r.Realm {
		return false
	}
	if r.Wanted == nil && r.Tree == "" {
		return true
	}
	return slices.Contains(r.Session.Trees, plan.Name)
}

// leveled reports whether that session has the level that alone is wanted.
func leveled(r journey.StartRequest) bool {
	return r.Session != nil && !r.ForceAuth && r.Session.Principal.Realm == r.Realm && len(r.Request.Parameters[journey.ParameterRequireMFA]) == 0 &&
		r.Wanted != nil && r.Wanted.ByLevel && len(r.Wanted.Trees) == 0 && r.Session.AuthLevel >= r.Wanted.Level
}

func existing(r journey.StartRequest, settings *realm.Settings) journey.Reply {
	url := cmp.Or(settings.SuccessURL, settings.Deployment.ConsolePath)
	if goal := r.Request.Parameters["goto"]; len(goal) > 0 && goal[0] != "" {
		url = goal[0]
	}
	return journey.Reply{
		Done:     &journey.Done{Success: true, URL: url, Session: *r.Session, NoSession: r.NoSession},
		Realm:    r.Realm,
		Existing: true,
	}
}
