package chaos

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"sojourn/cluster/placement"
	"sojourn/cmd/internal/chaos/history"
	"sojourn/http/client"
	"sojourn/http/wire"
)

// admins is the number of clients that make administrative changes in every run.
const admins = 2

// ChangeReport is the result of checking the administrative changes of a run.
type ChangeReport struct {
	history.ChangeVerdict
	// Upgrading is true if the cluster's feature level was too low for transactions, so that only
	// acknowledged changes had to be whole.
	Upgrading bool `json:"upgrading,omitempty"`
	// Diverged names the members that stopped because their data differs from that of the cluster.
	Diverged []string `json:"diverged,omitempty"`
}

// isUpgrading reports whether a member has a feature level below that of transactions. Members of
// release 0.4.0 report no level, so a cluster of only those is held to all rules.
func (r *runner) isUpgrading(ctx context.Context) bool {
	return slices.ContainsFunc(r.cfg.Load.BaseURLs, func(baseURL string) bool {
		c, err := client.New(client.Config{Base: baseURL, Operator: r.cfg.Operator, TLS: r.cfg.Load.TLS})
		if err != nil {
			return false
		}
		defer c.Close()
		members, _ := c.Members(ctx) // an error leaves the list empty
		return slices.ContainsFunc(members, func(m wire.ClusterMember) bool {
			return m.FeatureLevel > 0 && m.FeatureLevel < int(placement.FeatureTransactions)
		})
	})
}

// evaluateChanges adds the verdict on the administrative changes to the report. Missing final reads
// count only if finalReadsDone is true.
func (r *runner) evaluateChanges(changes []history.Change, rules history.ChangeRules, finalReadsDone bool) {
	if r.failover.requestedAt != 0 {
		rules.Loss = &r.failover.window
	}
	report := &ChangeReport{ChangeVerdict: history.CheckChanges(changes, rules), Upgrading: rules.Upgrading}
	if !finalReadsDone {
		report.MissingFinalReads = 0
	}
	if r.fleet != nil {
		report.Diverged = r.fleet.DivergedMembers()
	}
	if report.Acknowledged == 0 {
		r.report.Missed = append(r.report.Missed, "no administrative change was acknowledged, so none was tested")
	}
	for _, kind := range listFailingKinds(changes) {
		r.report.Missed = append(r.report.Missed, fmt.Sprintf("every request to %s failed, so that change was not tested", kind))
	}
	if haveAllEmailsFailed(changes) {
		r.report.Missed = append(r.report.Missed, "every email was recorded as failed, so delivery was not tested")
	}
	r.report.Changes = report
}

// haveAllEmailsFailed reports whether emails were recorded as failed, which P13 allows, and none arrived.
func haveAllEmailsFailed(changes []history.Change) (failed bool) {
	for _, c := range changes {
		for _, read := range c.Final {
			if read.Facts&history.Emailed != 0 && !read.EmailFailed {
				return false
			}
			failed = failed || read.EmailFailed
		}
	}
	return failed
}

// listFailingKinds returns the kinds of change that got several invalid responses and no acknowledgment.
// Such changes are all absent, which P13 allows.
func listFailingKinds(changes []history.Change) (kinds []string) {
	const minFailures = 3
	failures := map[string]int{}
	acknowledged := map[string]bool{}
	for _, c := range changes {
		kind := c.Kind.Name
		acknowledged[kind] = acknowledged[kind] || c.Outcome == history.OK
		if c.Outcome == history.InvalidResponse {
			failures[kind]++
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(failures)) {
		if failures[kind] >= minFailures && !acknowledged[kind] {
			kinds = append(kinds, kind)
		}
	}
	return kinds
}

// guarantees returns the verdicts on P13 and P14.
func (c *ChangeReport) guarantees() []Guarantee {
	whole := Guarantee{Name: "P13", Title: "whole changes"}
	whole.Evidence = fmt.Sprintf("%d acknowledged changes, and %d interrupted ones of which %d took effect", c.Acknowledged, c.Interrupted, c.Applied)
	switch {
	case c.Upgrading:
		whole.Evidence += fmt.Sprintf("; the upgrade is unfinished, so only acknowledged changes count, without email and history: %d excused", c.Excused)
	case c.Excused > 0:
		whole.Evidence += fmt.Sprintf("; %d were lost within the data loss window", c.Excused)
	}
	same := Guarantee{Name: "P14", Title: "one state", Evidence: fmt.Sprintf("%d accounts and journeys compared between members", c.Acknowledged+c.Interrupted)}
	if len(c.Diverged) > 0 {
		same.Violations = []string{fmt.Sprintf("the members %v stopped because their data had diverged", c.Diverged)}
	}
	guarantees := []Guarantee{whole, same}
	addViolations(guarantees, c.Violations())
	return guarantees
}
