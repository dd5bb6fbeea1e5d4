// Package draft holds the unpublished changes to a journey, and the operations of a journey editor.
//
// An [Editor] changes a copy of a journey, and [Draft.Commit] records the result as one step that can be
// undone. A draft stores the published journey once, and each step as the parts that it has changed, so
// whatever an edit does not touch is published exactly as it was.
package draft

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"sojourn/actors/tree"
)

// The limits of the undo history. Beyond them, the oldest steps are dropped.
const (
	MaxSteps     = 50
	maxStepBytes = 256 << 10 // of all steps together
)

// Draft is a journey with unpublished changes, and their undo history.
type Draft struct {
	// Base is the revision of the published journey to which the changes apply. It is empty if the journey
	// has not been published yet.
	Base string

	name               string
	published, current parts
	encodedPublished   json.RawMessage // cached, because it is most of the encoding and rarely changes
	undo, redo         []step
}

// step is an entry of the undo or redo history. Its patch reverses the action that its label names.
type step struct {
	Label string `json:"label"`
	Patch patch  `json:"patch"`
}

// New returns a draft without changes. For a new journey, published is zero and revision is empty.
func New(name string, published tree.Journey, revision string) *Draft {
	all := splitJourney(published)
	return &Draft{Base: revision, name: name, published: all, current: all}
}

// Journey returns a copy of the journey with the draft's changes. Its Tree is nil if the draft is empty.
func (d *Draft) Journey() tree.Journey { return d.current.assembleJourney() }

// IsEmpty reports whether the draft has no journey yet.
func (d *Draft) IsEmpty() bool { return d.current[treeKey] == nil }

// Published returns a copy of the journey without the draft's changes. Its Tree is nil for a new journey.
func (d *Draft) Published() tree.Journey { return d.published.assembleJourney() }

// YAML returns the text that was last passed to CommitYAML. Later commits do not update it: it serves as the
// source of comments and formatting.
func (d *Draft) YAML() string {
	text, _ := d.current[yamlKey].(string)
	return text
}

// HasChanges reports whether Journey differs from Published.
func (d *Draft) HasChanges() bool {
	return slices.ContainsFunc(d.published.listDifferences(d.current), func(k key) bool { return k != yamlKey })
}

// ChangedNodes returns the nodes that the draft has added or renamed, or whose configuration or script it has
// changed. A change to a node on a page also counts for the page.
func (d *Draft) ChangedNodes() map[tree.NodeID]bool {
	isChanged := func(k key) bool { return !isSamePart(d.published[k], d.current[k]) }
	isReconfigured := func(id tree.NodeID) bool {
		config, _ := d.current[newKey(nodeKind, id)].(tree.Config)
		return isChanged(newKey(nodeKind, id)) || isChanged(newKey(scriptKind, config.ScriptKey()))
	}
	changed := map[tree.NodeID]bool{}
	for k, part := range d.current {
		vertex, isVertex := part.(tree.Vertex)
		if !isVertex {
			continue
		}
		_, id := k.split()
		old, existed := d.published[k].(tree.Vertex)
		config, _ := d.current[newKey(nodeKind, id)].(tree.Config)
		children, _ := tree.Children(config) // a malformed page has no nodes
		if !existed || old.DisplayName != vertex.DisplayName || isReconfigured(tree.NodeID(id)) ||
			slices.ContainsFunc(children, func(child tree.Child) bool { return isReconfigured(child.ID) }) {
			changed[tree.NodeID(id)] = true
		}
	}
	return changed
}

// Commit replaces the journey with j, as one step that the label names. It adds no step if nothing changes.
func (d *Draft) Commit(label string, j tree.Journey) error { return d.CommitYAML(label, j, d.YAML()) }

// CommitYAML is like Commit, and also stores the YAML text from which j was read.
func (d *Draft) CommitYAML(label string, j tree.Journey, text string) error {
	return d.commitParts(label, splitJourney(j).withYAML(text).withAttachmentsOf(d.current))
}

func (d *Draft) commitParts(label string, next parts) error {
	if t, _ := next[treeKey].(tree.Tree); t.Name != d.name {
		return fmt.Errorf("the draft must contain the journey %q", d.name)
	}
	if next.countVertices() > tree.MaxNodes {
		return fmt.Errorf("a journey can have at most %d nodes", tree.MaxNodes)
	}
	next.retainBuiltIn(d.current)
	reverse, err := next.patchTo(d.current)
	if err != nil || len(reverse) == 0 {
		return err
	}
	if d.current[treeKey] != nil { // the creation of a journey cannot be undone, only discarded
		d.undo = limitSteps(append(d.undo, step{label, reverse}))
	}
	d.current, d.redo = next, nil
	return nil
}

// limitSteps returns the latest steps that are within the limits, and at least the last one.
func limitSteps(steps []step) []step {
	size := 0
	for i, s := range slices.Backward(steps) {
		for k, value := range s.Patch {
			size += len(k) + len(value)
		}
		if retained := len(steps) - i; retained > 1 && (retained > MaxSteps || size > maxStepBytes) {
			return steps[i+1:]
		}
	}
	return steps
}

// UndoLabel returns the label of the step that Undo reverses, or "" if there is none.
func (d *Draft) UndoLabel() string { return lastLabel(d.undo) }

// RedoLabel returns the label of the step that Redo repeats, or "" if there is none.
func (d *Draft) RedoLabel() string { return lastLabel(d.redo) }

func lastLabel(steps []step) string {
	if len(steps) == 0 {
		return ""
	}
	return steps[len(steps)-1].Label
}

// Undo reverses the latest step.
func (d *Draft) Undo() error { return d.moveStep(&d.undo, &d.redo, "undo") }

// Redo repeats the step that was undone last.
func (d *Draft) Redo() error { return d.moveStep(&d.redo, &d.undo, "redo") }

// moveStep implements undo and redo: it pops a step from one of these stacks, applies it, and pushes its reverse
// onto the other stack.
func (d *Draft) moveStep(from, to *[]step, verb string) error {
	if len(*from) == 0 {
		return fmt.Errorf("there is nothing to %s", verb)
	}
	last := (*from)[len(*from)-1]
	next, err := d.current.apply(d.name, last.Patch)
	if err != nil {
		return err
	}
	reverse, err := next.patchTo(d.current)
	if err != nil {
		return err
	}
	d.current, *from, *to = next, (*from)[:len(*from)-1], append(*to, step{last.Label, reverse})
	return nil
}

// Rebase moves the draft's changes onto another published version, and clears the undo history. If both have
// changed the same part in different ways, the draft's change prevails, and conflicts names the part. If the
// journey has been deleted, published is zero, and the draft becomes that of a new journey.
func (d *Draft) Rebase(published tree.Journey, revision string) (conflicts []string, err error) {
	theirs, merged := splitJourney(published), d.current
	if published.Tree != nil {
		merged = maps.Clone(theirs)
		for _, k := range d.published.listDifferences(d.current) {
			if !isSamePart(theirs[k], d.published[k]) && !isSamePart(theirs[k], d.current[k]) {
				conflicts = append(conflicts, cmp.Or(d.current.describe(k), theirs.describe(k)))
			}
			merged.set(k, d.current[k])
		}
		merged = merged.withDependenciesFrom(d.current, theirs).withYAML(d.YAML()).withAttachmentsOf(d.current)
		merged.retainBuiltIn(theirs)
	}
	if merged[treeKey] == nil {
		return nil, errors.New("the draft is empty")
	}
	*d = Draft{Base: revision, name: d.name, published: theirs, current: merged}
	slices.Sort(conflicts)
	return slices.Compact(conflicts), nil
}
