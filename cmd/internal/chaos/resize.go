package chaos

import (
	"context"
	"time"
)

// These actions add and remove machines as an autoscaler does, without running "members remove".
//   - ReplaceMachines starts a new member and then shuts a target down, for each target in turn.
//   - ScaleOut starts scaleStep new members at once.
//   - ScaleIn shuts the scaleStep oldest members down at once.
const (
	ReplaceMachines Action = "replace machines"
	ScaleOut        Action = "scale out"
	ScaleIn         Action = "scale in"
)

// scaleStep is the number of members that ScaleOut adds and ScaleIn removes.
const scaleStep = 6

// resizeTemplates returns the chaos scenarios that replace the cluster's members with new ones
// under load: "replace" does so one at a time, and "resize" six at a time. No request may fail in
// them.
func (p Plan) resizeTemplates() []scenarioTemplate {
	const (
		hold      = 2 * time.Second
		maxRounds = 3 // each round leaves data directories behind
	)
	template := func(name, description string, steps ...Step) scenarioTemplate {
		for i := range steps {
			steps[i].Hold, steps[i].ForbidFailures = hold, true
		}
		s := Scenario{Name: name, Members: p.Members, RoundInterval: p.FaultInterval, MaxStall: faultMaxStall, Steps: steps}
		return scenarioTemplate{Scenario: s, description: description, minMembers: 3, maxRounds: maxRounds}
	}
	return []scenarioTemplate{
		template("replace", "replace every machine: start a new member, then shut an old one down", Step{Action: ReplaceMachines, Target: AllMembers}),
		template("resize", "start six members at once, then shut the six oldest down at once", Step{Action: ScaleOut}, Step{Action: ScaleIn}),
	}
}

// scaleOut starts n new members and makes the load generator send requests to them too.
func (r *runner) scaleOut(ctx context.Context, n int) error {
	added, err := r.fleet.Grow(ctx, n)
	if err != nil {
		return err
	}
	for _, i := range added {
		if err := r.load.AddMember(r.fleet.BaseURL(i)); err != nil {
			return err
		}
	}
	return nil
}

// retire shuts the given members down simultaneously and permanently. The load generator keeps
// sending them requests until they have exited.
func (r *runner) retire(members ...int) error {
	err := r.fleet.Retire(members...)
	for _, i := range members {
		r.load.RemoveMember(i)
	}
	return err
}

// replaceMachines replaces each of the members with a new one.
func (r *runner) replaceMachines(ctx context.Context, members []int) error {
	for _, i := range members {
		if err := r.scaleOut(ctx, 1); err != nil {
			return err
		}
		if err := r.retire(i); err != nil {
			return err
		}
	}
	return nil
}

// scaleIn shrinks the cluster by permanently shutting down its oldest members, as many as the
// constant scaleStep specifies.
func (r *runner) scaleIn() error { return r.retire(r.fleet.AllMembers()[:scaleStep]...) }
