package journeys

import (
	"maps"
	"slices"

	"sojourn/actors/analysis"
	"sojourn/actors/catalog"
	"sojourn/actors/script"
	"sojourn/actors/tree"
)

// Finding is a path that verifies too few credentials.
type Finding struct {
	analysis.Finding

	// Journey names the journey in which the reported path starts. Cause names the imported journey
	// that affects it: the same journey, one of its inner journeys, or one that shares a changed node or script.
	Journey, Cause string
	// Existed is true if the earlier version had the same finding, on the same path with the same scripts.
	Existed bool
}

// AnalyzeCredentials analyzes the journeys in export as they would run after being imported over earlier,
// and the other journeys that this changes.
func AnalyzeCredentials(earlier Content, export tree.Export) (findings []Finding) {
	c := change{earlier.Set, earlier.Set.WithExport(export), map[string]bool{}}
	for _, j := range export.Journeys {
		for id, s := range j.Scripts {
			c.changedScripts[id] = !earlier.hasScript(id, s)
		}
	}
	imported := map[string]bool{}
	for _, j := range export.Journeys {
		imported[j.Tree.Name] = true
		findings = append(findings, c.analyze(j.Tree.Name, j.Tree.Name)...)
	}
	for _, name := range slices.Sorted(maps.Keys(earlier.Set.Trees)) {
		if imported[name] {
			continue
		}
		if cause := c.findCause(name, export); cause != "" {
			findings = append(findings, c.analyze(name, cause)...)
		}
	}
	return findings
}

// hasScript reports whether the stored or built-in script with the given ID is the same as s.
func (c Content) hasScript(id string, s tree.Script) bool {
	if stored, exists := c.Scripts[id]; exists {
		return catalog.ScriptDefinition(stored) == catalog.ScriptDefinition(s)
	}
	builtIn, exists := script.Builtin(id)
	return exists && builtIn.Text == s.Text
}

// change holds a realm's journeys before and after an import.
type change struct {
	before, after  *tree.Set
	changedScripts map[string]bool // by ID
}

// findCause returns the journey in export that changes the named journey, or "" if that does not change.
func (c change) findCause(name string, export tree.Export) string {
	used, _ := c.after.Dependencies(name)
	if used.Version == c.before.Version(name) && !slices.ContainsFunc(used.Nodes, c.runsChangedScript) {
		return ""
	}
	for _, usesJourney := range []func(tree.Journey) bool{
		func(j tree.Journey) bool { return slices.Contains(used.Trees, j.Tree.Name) },
		func(j tree.Journey) bool {
			return slices.ContainsFunc(used.Nodes, func(id tree.NodeID) bool {
				_, sharesNode := j.Nodes[id]
				_, sharesScript := j.Scripts[c.after.Nodes[id].ScriptKey()]
				return sharesNode || sharesScript
			})
		},
	} {
		if i := slices.IndexFunc(export.Journeys, usesJourney); i >= 0 {
			return export.Journeys[i].Tree.Name
		}
	}
	return ""
}

// runsChangedScript reports whether a node, or a node on its page, runs another script than before.
func (c change) runsChangedScript(id tree.NodeID) bool {
	isChanged := func(id tree.NodeID) bool {
		key := c.after.Nodes[id].ScriptKey()
		return key != c.before.Nodes[id].ScriptKey() || c.changedScripts[key]
	}
	children, _ := tree.Children(c.after.Nodes[id]) // validation reports a malformed page
	return isChanged(id) || slices.ContainsFunc(children, func(child tree.Child) bool { return isChanged(child.ID) })
}

func (c change) analyze(name, cause string) (findings []Finding) {
	current := analysis.Analyze(c.after, c.before, name, nodeTypes())
	if len(current) == 0 {
		return nil
	}
	earlier := analysis.Analyze(c.before, c.before, name, nodeTypes())
	for _, f := range current {
		existed := slices.ContainsFunc(earlier, func(old analysis.Finding) bool { return isSameFinding(old, f) }) &&
			!slices.ContainsFunc(f.Path, func(s analysis.Step) bool { return c.runsChangedScript(s.Node) })
		findings = append(findings, Finding{f, name, cause, existed})
	}
	return findings
}

// isSameFinding compares two findings, and ignores the names of nodes.
func isSameFinding(a, b analysis.Finding) bool {
	return a.Kind == b.Kind && a.Unknown == b.Unknown && a.Verified == b.Verified &&
		slices.EqualFunc(a.Path, b.Path, func(a, b analysis.Step) bool { return a.Node == b.Node && a.Outcome == b.Outcome })
}
