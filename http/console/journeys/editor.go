package journeys

import (
	"cmp"
	"html/template"
	"slices"

	"sojourn/actors/diagram"
	"sojourn/actors/tree"
	"sojourn/http/console/ui"
	"sojourn/http/manage/journeys"
)

// editorView is the data of the page that shows the diagram of a draft. Its side panel shows the first of Catalog,
// Node and Settings that is set.
type editorView struct {
	*view

	SVG      template.HTML
	Catalog  *nodeCatalog
	Node     *nodePanel
	Settings *settingsPanel
	// Preview is the page that the selected node shows, if the parameter "preview" requests it.
	Preview *pagePreview
	// Problems holds the problems of the selected node, or of the whole journey if no node is selected.
	Problems tree.Report
}

// SuccessID returns the target of a connection that ends a login successfully.
func (editorView) SuccessID() tree.NodeID { return tree.Success }

// FailureID returns the target of a connection that fails a login.
func (editorView) FailureID() tree.NodeID { return tree.Failure }

// Attachments names what an import has added to the draft in addition to its journey.
func (v *view) Attachments() []string { return listAttachments(v.Draft.Draft) }

// showEditor shows the diagram of a draft. If failure is not nil, the request is an edit that was refused for that
// reason, and the side panel shows what the viewer has entered.
func (s screen) showEditor(r *ui.Request, failure error) error {
	v, err := s.loadEditor(r)
	if err == nil {
		err = v.loadInnerTrees()
	}
	if err == nil {
		err = s.addDiagram(v, diagramPath)
	}
	if err != nil {
		return cmp.Or(failure, err)
	}
	data := editorView{view: v, Problems: v.pointToInnerDrafts(journeys.SuggestReplacements(v.journey, tree.Validate(v.set, v.Name, s.types)))}
	v.markErrors(data.Problems)
	form, err := s.addPanel(&data)
	if err != nil {
		return cmp.Or(failure, err)
	}
	v.Diagram.IsEditable = true
	data.SVG = template.HTML(v.Diagram.Element()) //nolint:gosec // package diagram escapes all text
	page := ui.Page{Title: "Draft of " + v.Name + " – Journeys", Template: "journey-editor", Data: data, Width: ui.Full}
	switch {
	case form == nil:
	case slices.Contains(r.Fields(actionField), form.action):
		page.Status = form.prepare(r, failure)
		return r.Render(page)
	default:
		form.prepare(r, nil)
	}
	if failure != nil {
		problem := r.Explain(failure)
		page.Status = problem.Status
		page.Alert = problem.Message
	}
	return r.Render(page)
}

// addPanel sets the side panel that the request's parameters select, and returns its form if it has one.
func (s screen) addPanel(page *editorView) (_ *panelForm, err error) {
	r := page.request
	box, selected := findNode(page.Diagram, tree.NodeID(r.Query("node")))
	if box != nil {
		box.Marks = append(box.Marks, diagram.Selected)
	}
	switch {
	case r.Query("add") != "":
		page.Catalog = s.newCatalog(page.view, box)
		return nil, nil //nolint:nilnil // the catalog has only buttons
	case box == nil:
		page.Settings = newSettingsPanel(page.view)
		return &page.Settings.Form, nil
	}
	page.Problems = slices.DeleteFunc(page.Problems, func(p tree.Problem) bool {
		return p.Node != selected.ID && (box.ID != selected.ID || !containsNode(box, p.Node))
	})
	if r.Query("preview") != "" {
		page.Preview = s.previewNode(page.view, box.ID)
	}
	if page.Node, err = s.newNodePanel(page.view, box, selected); err != nil {
		return nil, err
	}
	return &page.Node.Form, nil
}

// findNode returns the label of the node with the given ID, and the box that shows it, which for a node on a page
// is that of the page. The box is nil if there is no such node.
func findNode(d *diagram.Diagram, id tree.NodeID) (*diagram.Node, diagram.Label) {
	for _, n := range d.Nodes {
		for _, label := range append([]diagram.Label{n.Label}, n.Children...) {
			if label.ID == id {
				return n, label
			}
		}
	}
	return nil, diagram.Label{}
}

// containsNode reports whether id identifies n, or a node on its page.
func containsNode(n *diagram.Node, id tree.NodeID) bool {
	return id == n.ID || slices.ContainsFunc(n.Children, func(child diagram.Label) bool { return child.ID == id })
}

// markChanges marks the nodes and connections that the draft has added or changed. It removes their counts, which
// describe the published version.
func (v *view) markChanges() {
	published := v.Draft.Published().Tree
	if published == nil {
		return
	}
	markPort := func(p *diagram.Port, publishedTarget tree.NodeID) {
		if p.Target != publishedTarget || p.Target == "" {
			p.Count, p.CountURL, p.Weight = "", "", 0
		}
		if p.Target != publishedTarget {
			p.Marks = append(p.Marks, diagram.Changed)
		}
	}
	markPort(&v.Diagram.Start, published.Entry)
	changed := v.Draft.ChangedNodes()
	for _, n := range v.Diagram.Nodes {
		if changed[n.ID] {
			n.Marks = append(n.Marks, diagram.Changed)
		}
		for _, port := range n.Ports {
			markPort(port, published.Nodes[n.ID].Connections[port.Outcome])
		}
	}
}

// markErrors adds a caption to each node that cannot run.
func (v *view) markErrors(problems tree.Report) {
	for _, p := range problems {
		if p.Severity != tree.Error && p.Kind != tree.KindEmptyPage && p.Kind != tree.KindMissingConfig {
			continue
		}
		if box, _ := findNode(v.Diagram, p.Node); box != nil && box.Type != nil {
			box.Caption = "Needs configuration"
			if p.Kind == tree.KindMissingInner && box.InnerURL != "" {
				box.Caption = "Not published yet"
			}
		}
	}
}
