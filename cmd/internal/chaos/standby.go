package chaos

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"sojourn/cmd/internal/chaos/history"
	"sojourn/http/client"
	"sojourn/http/wire"
)

// The actions of a failover to a standby site, which must run once and in this order.
//   - AddStandbySite starts standbySiteSize standby members and waits until they have caught up.
//   - KillPrimarySite sends SIGKILL to all other members.
//   - PromoteStandbySite does what "sojourn standby promote" does.
//   - ReturnPrimarySite restarts the killed members, which must refuse to serve.
const (
	AddStandbySite     Action = "add standby site"
	KillPrimarySite    Action = "kill -9 primary site"
	PromoteStandbySite Action = "promote standby site"
	ReturnPrimarySite  Action = "restart primary site"
)

const (
	standbySiteSize = 3
	// maxFailoverTime is the longest allowed time from the request to promote the standby site
	// until the first successful login. A longer time fails the run.
	maxFailoverTime = 10 * time.Second
)

// standbyTemplate returns the disaster recovery scenario: it adds a standby site, kills every
// member of the primary site, promotes the standby site, and checks that the old members refuse to
// serve when restarted.
func (p Plan) standbyTemplate() scenarioTemplate {
	const hold = 3 * time.Second
	s := Scenario{Name: "standby", Members: p.Members, MaxFailoverTime: maxFailoverTime, Steps: []Step{
		{Action: AddStandbySite, Hold: hold}, {Action: KillPrimarySite, Hold: time.Second}, {Action: PromoteStandbySite, Hold: hold}, {Action: ReturnPrimarySite, Hold: time.Second},
	}}
	return scenarioTemplate{Scenario: s, description: "kill -9 all members, promote a standby site, and report what was lost", minMembers: 1, maxRounds: 1}
}

// hasStandbySite reports whether the scenario starts standby members.
func (s Scenario) hasStandbySite() bool {
	return slices.ContainsFunc(s.Steps, func(step Step) bool { return step.Action == AddStandbySite })
}

// checkStandbySupported returns an error if scenario s starts standby members while the plan runs
// another release for comparison.
func (p Plan) checkStandbySupported(s Scenario) error {
	if s.hasStandbySite() && p.OtherRelease {
		return fmt.Errorf("chaos: %q requires this release on all members", s.Name)
	}
	return nil
}

// FailoverReport describes the promotion of the standby site and what was lost.
type FailoverReport struct {
	// LoginsResumed is the time from the promotion request until the first successful login.
	LoginsResumed time.Duration `json:"loginsResumed"`
	// LossWindow is the length of the period whose writes may be lost: from when the standby site
	// last had every write until the primary site was killed.
	LossWindow time.Duration `json:"lossWindow"`
	history.SiteLoss
}

func (f *FailoverReport) String() string {
	return fmt.Sprintf("logins resumed %v after the promotion request; the data loss window was %v, with %d sessions: %d lost, %d logouts undone; %d logins in progress had to start again",
		roundDuration(f.LoginsResumed), roundDuration(f.LossWindow), f.Sessions, f.LostSessions, f.LostLogouts, f.RestartedLogins)
}

// failover is the state of a scenario with a standby site.
type failover struct {
	primary, standby []int
	window           history.LossWindow
	requestedAt      time.Duration // when the promotion was requested; 0 until it has succeeded
}

// performFailoverAction performs one step of the disaster recovery scenario, as action specifies:
// adding the standby site, killing the primary site, promoting the standby site, or restarting the
// former primary site.
func (r *runner) performFailoverAction(ctx context.Context, action Action) error {
	f := &r.failover
	switch action { //nolint:exhaustive // performAction handles the other actions
	case AddStandbySite:
		return r.addStandbySite(ctx)
	case KillPrimarySite:
		var errs []error
		for _, i := range f.primary {
			errs = append(errs, r.fleet.Kill(i))
		}
		f.window.To = r.load.Now()
		return errors.Join(errs...)
	case PromoteStandbySite:
		return r.promoteStandbySite(ctx)
	default:
		for _, i := range f.primary {
			if err := errors.Join(r.fleet.RestartFenced(ctx, i, false), r.fleet.RestartFenced(ctx, i, true)); err != nil {
				return err
			}
			r.load.RemoveMember(i)
		}
		return nil
	}
}

// addStandbySite starts the members of a standby site and waits until they have nearly caught up
// with the primary site's raft log. The load generator sends them requests from the start, to test
// that they refuse to serve before they are promoted.
func (r *runner) addStandbySite(ctx context.Context) (err error) {
	f := &r.failover
	f.primary = r.fleet.AllMembers()
	if f.standby, err = r.fleet.AddStandbySite(ctx, standbySiteSize); err != nil {
		return err
	}
	for _, i := range f.standby {
		if err := r.load.AddMember(r.fleet.BaseURL(i)); err != nil {
			return err
		}
	}
	c, err := client.New(client.Config{Base: r.fleet.BaseURL(f.primary[0]), Operator: r.cfg.Operator})
	if err != nil {
		return err
	}
	defer c.Close()
	const maxLag = 50
	ctx, cancel := context.WithTimeout(ctx, r.cfg.Timeout)
	defer cancel()
	for sleep(ctx, healthPollInterval) == nil {
		members, _ := c.Members(ctx) // an error leaves the list empty
		caughtUp := slices.DeleteFunc(members, func(m wire.ClusterMember) bool { return !m.Standby || m.Lag == nil || *m.Lag > maxLag })
		if len(caughtUp) == standbySiteSize {
			return nil
		}
	}
	return fmt.Errorf("the standby members did not catch up: %w", context.Cause(ctx))
}

// promoteStandbySite makes the standby site the primary site, as "sojourn standby promote" does.
// For the report, it records when the promotion was requested and when the site was last fully in
// sync.
func (r *runner) promoteStandbySite(ctx context.Context) error {
	f := &r.failover
	c, err := client.New(client.Config{Base: r.fleet.BaseURL(f.standby[0]), Operator: r.cfg.Operator})
	if err != nil {
		return err
	}
	defer c.Close()
	requestedAt := r.load.Now()
	p, err := c.PromoteStandby(ctx, false)
	if err != nil {
		return err
	}
	if p.SyncedAt == nil {
		return errors.New("the promotion did not report how far behind the site was")
	}
	f.requestedAt, f.window.From = requestedAt, r.load.Now()-time.Since(*p.SyncedAt)
	return nil
}

// evaluateFailover adds the recovery time and data loss of a standby site's promotion to the
// report. It returns the recorded session requests (ops) and login requests (steps) without those
// that the failover was allowed to lose, for the usual consistency checks. Without a promotion, it
// returns both unchanged.
func (r *runner) evaluateFailover(ops []history.Op, steps []history.Step, finalReadsDone bool) ([]history.Op, []history.Step) {
	f := r.failover
	if f.requestedAt == 0 {
		return ops, steps
	}
	report := &FailoverReport{LoginsResumed: r.load.Now() - f.requestedAt, LossWindow: max(0, f.window.To-f.window.From)}
	misplaced := 0
	for _, op := range ops {
		if op.Kind == history.Login && op.Outcome == history.OK && op.End > f.requestedAt {
			report.LoginsResumed = min(report.LoginsResumed, op.End-f.requestedAt)
		}
		offDuty := slices.Contains(f.primary, op.Member) && op.Start > f.window.To || slices.Contains(f.standby, op.Member) && op.End < f.requestedAt
		if offDuty && op.Kind != history.Begin && (op.Outcome == history.OK || op.Outcome == history.Gone) {
			misplaced++
		}
	}
	ops, steps, report.SiteLoss = f.window.Exclude(ops, steps)
	r.report.Failover = report
	miss := func(missed bool, format string, args ...any) {
		if missed {
			r.report.Missed = append(r.report.Missed, fmt.Sprintf(format, args...))
		}
	}
	limit := r.scenario.MaxFailoverTime
	miss(limit > 0 && report.LoginsResumed > limit, "logins resumed %v after the promotion request, the limit is %v", roundDuration(report.LoginsResumed), limit)
	miss(misplaced > 0, "%d requests were served by a standby member or by the former primary site", misplaced)
	miss(finalReadsDone && report.StuckLogins > 0, "%d logins of the lost site were neither completed nor told to start again", report.StuckLogins)
	return ops, steps
}
