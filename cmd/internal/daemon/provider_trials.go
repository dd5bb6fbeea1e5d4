package daemon

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"time"

	"sojourn/actors/effect"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/actors/nodes"
	"sojourn/http/api/admin"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// trialRunner runs administrators' test logins at identity providers with the code of real logins, on
// an effect runner that changes no user.
type trialRunner struct {
	effects *effect.Runner
	now     func() time.Time
}

// trialEffects performs the effects of one request of a test login.
type trialEffects struct {
	ctx        context.Context
	runner     *effect.Runner
	invocation effect.Invocation
	realm      realm.Name

	refusedGroups map[string]string
	outage        error // after an outage, all effects yield nothing
}

// Do implements node.EffectRunner.
func (e *trialEffects) Do(requested any) (result any) {
	if report, ok := requested.(node.ReportRefusedGroups); ok {
		for _, group := range report.Groups {
			e.refusedGroups[group.Name] = group.Reason.Error()
		}
		return nil
	}
	if e.outage == nil {
		result, e.outage = e.runner.Run(e.ctx, e.invocation, e.realm, requested)
		e.invocation.Index++
	}
	if e.outage != nil {
		return nil
	}
	return result
}

// newNodeContext returns the node context in which a test login runs. Its login ID depends only on the
// test login and the authorization code, so a repeated request gets the recorded response of the
// identity provider.
func (r trialRunner) newNodeContext(ctx context.Context, t admin.Trial, parameters map[string]string) (*node.Context, *trialEffects) {
	request := &node.Request{Parameters: map[string][]string{}}
	for name, value := range parameters {
		request.Parameters[name] = []string{value}
	}
	id := sha256.Sum256([]byte(t.Seed + parameters["code"]))
	effects := &trialEffects{
		ctx: ctx, runner: r.effects, realm: t.Realm, refusedGroups: map[string]string{},
		invocation: effect.Invocation{Journey: journey.ID(id[:len(journey.ID{})]), Expires: t.Expires, Request: request, Settings: t.Settings},
	}
	return &node.Context{
		Realm: t.Realm, Settings: t.Settings, Now: r.now(), Rand: rand.Reader, Request: request, State: &node.State{}, Ending: &node.Ending{}, Effects: effects,
	}, effects
}

// Start implements admin.TrialRunner.
func (r trialRunner) Start(ctx context.Context, t admin.Trial) (authURL, failure string, err error) {
	c, effects := r.newNodeContext(ctx, t, nil)
	authorization := nodes.ProviderTrial{Provider: t.Provider, State: t.State, Seed: t.Seed}.Start(c)
	return authorization.URL, authorization.ErrorMessage, effects.outage
}

// Finish implements admin.TrialRunner.
func (r trialRunner) Finish(ctx context.Context, t admin.Trial, parameters map[string]string) (wire.ProviderTrialResult, error) {
	c, effects := r.newNodeContext(ctx, t, parameters)
	found, err := nodes.ProviderTrial{Provider: t.Provider, State: t.State, Seed: t.Seed}.Finish(c)
	result := wire.ProviderTrialResult{
		Subject: found.Subject, Claims: found.Claims, Attributes: found.Attributes, LinkedUser: found.LinkedUser, RefusedGroups: effects.refusedGroups,
	}
	for _, group := range found.Groups {
		result.Groups = append(result.Groups, group.Name)
	}
	if err != nil {
		result.Error = err.Error()
	}
	return result, effects.outage
}
