package journeys

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"

	"sojourn/actors/draft"
	"sojourn/actors/shortform"
	"sojourn/actors/tree"
	"sojourn/http/console/ui"
)

// actionField is the form field that selects an edit.
const actionField = "edit"

// edit is one request to change a draft.
type edit struct {
	draft.Editor

	screen  screen
	view    *view
	request *ui.Request
	// selected is the node that the edit refers to. An edit may change it, to select another node on the next page.
	selected tree.NodeID
}

// editDraft applies the submitted edit to a draft, and redirects to the editor.
func (s screen) editDraft(r *ui.Request) error {
	v, err := s.loadEditor(r)
	if err != nil {
		return err
	}
	e := s.newEdit(v)
	if err := e.applyAndSave(r.Field(actionField)); err != nil {
		return s.showEditor(r, err)
	}
	target := v.NodeURL(e.selected)
	if e.selected != "" {
		target += "#node-" + url.PathEscape(string(e.selected))
	}
	return r.Redirect(target, ui.Notice{})
}

func (s screen) newEdit(v *view) *edit {
	editor := draft.Editor{Journey: v.Draft.Journey(), Types: s.types, Random: s.random}
	return &edit{Editor: editor, screen: s, view: v, request: v.request, selected: tree.NodeID(v.request.Query("node"))}
}

// applyAndSave runs the named action and stores the draft, if the form was made from the draft's current state.
func (e *edit) applyAndSave(action string) error {
	if err := e.view.checkRevision(); err != nil {
		return err
	}
	if err := e.apply(action); err != nil {
		return err
	}
	return e.view.saveDraft()
}

// apply runs the named action on the draft.
func (e *edit) apply(action string) error {
	var change func() (label string, err error)
	switch action {
	case "undo":
		return toInvalidInput(e.view.Draft.Undo())
	case "redo":
		return toInvalidInput(e.view.Draft.Redo())
	case "add":
		change = e.addNode
	case "connect":
		change = e.connect
	case "remove":
		change = e.removeNode
	case "up":
		change = func() (string, error) { return "Move " + e.findName(e.selected), e.MoveOnPage(e.selected, -1) }
	case "down":
		change = func() (string, error) { return "Move " + e.findName(e.selected), e.MoveOnPage(e.selected, 1) }
	case configureNodeAction:
		change = e.configureNode
	case configureJourneyAction:
		change = e.configureJourney
	default:
		return ui.Invalid("", "The form has no action. Reload the page and try again.")
	}
	return e.commit(change)
}

// commit calls change, and records the result as one step of the draft.
func (e *edit) commit(change func() (label string, err error)) error {
	label, err := change()
	if err == nil {
		err = e.view.Draft.Commit(label, e.Journey)
	}
	return toInvalidInput(err)
}

// toInvalidInput converts an error of package draft to a form error, because the viewer's input causes all of them.
func toInvalidInput(err error) error {
	if _, isExplained := errors.AsType[*ui.Error](err); err == nil || isExplained {
		return err
	}
	return ui.Invalid("", err.Error())
}

// findName returns the name of a node, for the label of a step.
func (e *edit) findName(id tree.NodeID) string {
	_, child := e.FindOnPage(id)
	return fmt.Sprintf("%.60s", cmp.Or(e.Tree.Nodes[id].DisplayName, child.DisplayName, "a node"))
}

// addNode adds a node of the submitted type at the place that the parameter "add" names.
func (e *edit) addNode() (label string, err error) {
	place, anchor, typeName := e.request.Query("add"), e.selected, e.request.Field("type")
	if place == onPage {
		e.selected, err = e.AddToPage(anchor, typeName)
	} else {
		e.selected, err = e.AddNode(typeName)
	}
	switch {
	case err != nil:
	case place == atStart:
		err = e.Insert(e.selected, draft.Outlet{})
	case place == afterOutcome:
		err = e.Insert(e.selected, draft.Outlet{Node: anchor, Outcome: tree.Outcome(e.request.Query("outcome"))})
	}
	if err == nil {
		err = e.Configure(e.selected, shortform.FrodoAttributes(typeName))
	}
	if err == nil && e.Nodes[e.selected].Type == scriptedDecisionType {
		err = e.initializeScriptedDecision()
	}
	return "Add " + e.findName(e.selected), err
}

// connect applies a connection that was dragged in the diagram. The field "from" is empty for the start.
func (e *edit) connect() (label string, err error) {
	r := e.request
	from := draft.Outlet{Node: tree.NodeID(r.RawField("from")), Outcome: tree.Outcome(r.RawField("outcome"))}
	if label = "Connect the start"; from.Node != "" {
		label = "Connect " + e.findName(from.Node)
	}
	return label, e.Connect(from, tree.NodeID(r.RawField("to")))
}

// removeNode removes the selected node, and selects the page that it was on, if any.
func (e *edit) removeNode() (label string, err error) {
	id := e.selected
	e.selected, _ = e.FindOnPage(id)
	return "Remove " + e.findName(id), e.Remove(id)
}
