package cli

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"sojourn/actors/script"
	"sojourn/actors/tree"
	"sojourn/http/journeyhistory"
	"sojourn/http/manage/journeys"
)

// journeySupport records whether Sojourn can run a journey, and with which limitations.
type journeySupport struct {
	Runs bool `json:"runs"`
	// Reasons lists the errors that prevent the journey from running or, if Runs is true, the
	// journey's limitations.
	Reasons []string `json:"reasons,omitempty"`
}

// String summarizes whether Sojourn can run the journey, as "runs", "runs with limits: REASONS" or
// "cannot run: REASONS".
func (s journeySupport) String() string {
	switch reasons := strings.Join(s.Reasons, "; "); {
	case !s.Runs:
		return "cannot run: " + reasons
	case reasons != "":
		return "runs with limits: " + reasons
	}
	return "runs"
}

// assessSupport determines from the validation report whether Sojourn can run journey j, and with
// which limitations. earlier holds the reports of the journeys validated before j, which include
// the inner journeys that j calls.
func assessSupport(j tree.ValidatedJourney, earlier []journeyReport) journeySupport {
	var limits, blockers supportIssues
	if !j.Tree.Enabled {
		limits.add("", "the journey is disabled, so no login can start it")
	}
	for _, p := range j.Report {
		name := ""
		if p.Node != "" {
			name = displayNameOrID(p.DisplayName, p.Node)
		}
		switch {
		case p.Severity == tree.Error:
			blockers.add(name, p.Text)
		case p.Kind != tree.KindUnreachable: // an unreachable node never runs, so it does not limit the journey
			limits.add(name, p.Text)
		}
	}
	names := journeyhistory.NodeNames(j.Journey)
	for _, id := range slices.Sorted(maps.Keys(j.Nodes)) {
		if called := tree.InnerTreeName(j.Nodes[id]); slices.ContainsFunc(earlier, func(o journeyReport) bool { return o.Journey == called && len(o.Support.Reasons) > 0 }) {
			limits.add(displayNameOrID(names[id], id), fmt.Sprintf("the inner journey %q also has limits", called))
		}
		scriptID := j.Nodes[id].ScriptKey()
		_, exists := j.Scripts[scriptID]
		if _, stock := script.Builtin(scriptID); scriptID != "" && !exists && !stock && !tree.IsDesignerType(scriptID) {
			limits.add(displayNameOrID(names[id], id), fmt.Sprintf("its script %s is not in the file, and must be in the realm", scriptID))
		}
	}
	for _, name := range j.EmailTemplateNames() {
		if _, exists := j.EmailTemplates[name]; !exists {
			limits.add("", fmt.Sprintf("the email template %q is not in the file, and must be in the realm", name))
		}
	}
	if len(blockers) > 0 {
		return journeySupport{Reasons: blockers.messages()}
	}
	return journeySupport{Runs: true, Reasons: limits.messages()}
}

// supportIssues lists a journey's errors or limitations. Nodes with the same problem share one
// entry.
type supportIssues []supportIssue

type supportIssue struct {
	reason string
	nodes  []string
}

// add records a reason why a journey cannot run or has limitations. nodeName is the affected node,
// or "" for the whole journey. Nodes with the same reason share one entry.
func (s *supportIssues) add(nodeName, reason string) {
	i := slices.IndexFunc(*s, func(other supportIssue) bool { return other.reason == reason })
	if i < 0 {
		i = len(*s)
		*s = append(*s, supportIssue{reason: reason})
	}
	if nodeName != "" {
		(*s)[i].nodes = append((*s)[i].nodes, fmt.Sprintf("%q", nodeName))
	}
}

// messages returns one message per problem, prefixed with the names of the affected nodes.
func (s supportIssues) messages() []string {
	messages := make([]string, len(s))
	for i, issue := range s {
		messages[i] = issue.reason
		if len(issue.nodes) > 0 {
			messages[i] = "node " + strings.Join(issue.nodes, ", ") + ": " + issue.reason
		}
	}
	return messages
}

func displayNameOrID(displayName string, id tree.NodeID) string {
	if displayName == "" {
		return string(id)
	}
	return displayName
}

// addAdvice returns a copy of report in which the problems about unknown node types and missing
// inner journeys also suggest a fix. unselected names the journeys that are in the file but that
// the user did not select.
func addAdvice(j tree.Journey, report tree.Report, unselected []string) tree.Report {
	report = journeys.SuggestReplacements(j, report)
	for i, p := range report {
		inner := tree.InnerTreeName(j.Nodes[p.Node])
		switch {
		case p.Kind != tree.KindMissingInner:
		case slices.Contains(unselected, inner):
			report[i].Text += " among those that were named, but the file has it: name it too"
		case inner != "":
			report[i].Text += ": import that journey as well"
		}
	}
	return report
}
