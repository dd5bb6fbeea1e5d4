package cli

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"sojourn/actors/script"
	"sojourn/actors/tree"
	"sojourn/cmd/internal/shortform"
)

// support says whether a journey runs here, and why not or how far.
type support struct {
	Runs bool `json:"runs"`
	// Reasons keep it from running; limits are all there are when it runs.
	Reasons []string `json:"reasons,omitempty"`
}

func (s support) String() string {
	switch reasons := strings.Join(s.Reasons, "; "); {
	case !s.Runs:
		return "cannot run: " + reasons
	case reasons != "":
		return "runs with limits: " + reasons
	}
	return "runs"
}

// supportOf sums up what is known of a journey from its files alone. others are the journeys
// that were judged before, which are all that it calls.
func supportOf(j tree.ValidatedJourney, others []judgedJourney) support {
	var limits, faults unsupportedNodes
	if !j.Tree.Enabled {
		limits.add("", "the journey is disabled, so no login can start it")
	}
	for _, p := range j.Report {
		name := ""
		if p.Node != "" {
			name = nodeName(p.DisplayName, p.Node)
		}
		switch {
		case p.Severity == tree.Error:
			faults.add(name, p.Text)
		case p.Kind != tree.KindUnreachable: // such a node changes nothing
			limits.add(name, p.Text)
		}
	}
	names := namesOf(j.Journey)
	for _, id := range slices.Sorted(maps.Keys(j.Nodes)) {
		if called := tree.InnerTreeName(j.Nodes[id]); slices.ContainsFunc(others, func(o judgedJourney) bool { return o.Journey == called && len(o.Support.Reasons) > 0 }) {
			limits.add(nodeName(names[id], id), fmt.Sprintf("the inner journey %q also has limits", called))
		}
		runs := j.Nodes[id].ScriptKey()
		_, there := j.Scripts[runs]
		if _, stock := script.Builtin(runs); runs != "" && !there && !stock && !tree.IsDesignerType(runs) {
			limits.add(nodeName(names[id], id), fmt.Sprintf("its script %s is not in the file, and must be in the realm", runs))
		}
	}
	for _, name := range j.EmailTemplateNames() {
		if _, there := j.EmailTemplates[name]; !there {
			limits.add("", fmt.Sprintf("the email template %q is not in the file, and must be in the realm", name))
		}
	}
	if len(faults) > 0 {
		return support{Reasons: faults.texts()}
	}
	return support{Runs: true, Reasons: limits.texts()}
}

// unsupportedNodes are said once for all nodes that share them.
type unsupportedNodes []unsupported

type unsupported struct {
	text  string
	nodes []string
}

// add adds a reason that a node has; the whole journey has it when the name is empty.
func (r *unsupportedNodes) add(node, text string) {
	i := slices.IndexFunc(*r, func(other unsupported) bool { return other.text == text })
	if i < 0 {
		i = len(*r)
		*r = append(*r, unsupported{text: text})
	}
	if node != "" {
		(*r)[i].nodes = append((*r)[i].nodes, fmt.Sprintf("%q", node))
	}
}

func (r unsupportedNodes) texts() []string {
	texts := make([]string, len(r))
	for i, one := range r {
		texts[i] = one.text
		if len(one.nodes) > 0 {
			texts[i] = "node " + strings.Join(one.nodes, ", ") + ": " + one.text
		}
	}
	return texts
}

func nodeName(displayName string, id tree.NodeID) string {
	if displayName == "" {
		return string(id)
	}
	return displayName
}

// advised is a report whose problems say what to do about them. others are the journeys of the
// file that were not asked for.
func advised(j tree.Journey, report tree.Report, others []string) tree.Report {
	report = slices.Clone(report)
	for i, p := range report {
		inner := tree.InnerTreeName(j.Nodes[p.Node])
		switch {
		case p.Kind == tree.KindUnknownType:
			report[i].Text += shortform.Instead(cmp.Or(tree.BaseType(j.Tree.Nodes[p.Node].Type), tree.BaseType(j.Nodes[p.Node].Type)))
		case p.Kind != tree.KindMissingInner:
		case slices.Contains(others, inner):
			report[i].Text += " among those that were named, but the file has it: name it too"
		case inner != "" && !strings.HasSuffix(p.Text, "without them"):
			report[i].Text += ": import that journey as well"
		}
	}
	return report
}
