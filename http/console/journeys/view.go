package journeys

import (
	"html/template"
	"slices"
	"strings"

	"sojourn/actors/diagram"
	"sojourn/actors/tree"
	"sojourn/http/console/ui"
	"sojourn/http/manage/journeys"
)

// trailSeparator separates the journeys in the parameter "via". Stored journeys have no slash in
// their names.
const trailSeparator = "/"

// view is the data of the pages that show one journey. Their parameters are:
//   - name: the journey
//   - via: the journeys through which the viewer has reached it, outermost first
//   - node: the ID of the selected node
//   - login: the ID of the login whose path is shown
//   - period: the period whose counts are shown
type view struct {
	*summary

	Diagram *diagram.Diagram
	// Trail links to the journeys in the parameter "via".
	Trail []ui.Link
	Tabs  []ui.Link
	// UncheckedApplications counts the applications that the summary leaves out.
	UncheckedApplications int
	// Login is nil unless a login's path is shown.
	Login *loginPath
	// Traffic is nil unless counts are shown.
	Traffic *traffic

	request *ui.Request
	set     *tree.Set
	via     []string
}

// diagramView is the data of the page that shows a journey's diagram.
type diagramView struct {
	*view

	SVG template.HTML
	// Selected describes the selected node. If it is nil, the side panel describes the journey.
	Selected *nodeDetails
	Problems tree.Report
	Command  string
}

// showDiagram shows a journey as a diagram with a side panel.
func (s screen) showDiagram(r *ui.Request) error {
	v, err := s.loadView(r, diagramPath)
	if err != nil {
		return err
	}
	page := diagramView{view: v, Problems: tree.Validate(v.set, v.Name, s.types), Command: r.Command("journeys", "draw", v.Name)}
	if n := v.Diagram.Node(tree.NodeID(r.Query("node"))); n != nil {
		n.Marks = append(n.Marks, diagram.Selected)
		page.Selected = describeNode(n, v.set, s.types)
		page.Problems = slices.DeleteFunc(page.Problems, func(p tree.Problem) bool { return !page.Selected.contains(p.Node) })
	}
	page.SVG = template.HTML(v.Diagram.Element()) //nolint:gosec // package diagram escapes all text
	return r.Render(ui.Page{Title: v.Name + " – Journeys", Template: "journey-diagram", Data: page, Width: ui.Full})
}

// showOutline shows a journey as a table of its nodes and their outcomes.
func (s screen) showOutline(r *ui.Request) error {
	v, err := s.loadView(r, outlinePath)
	if err != nil {
		return err
	}
	return r.Render(ui.Page{Title: v.Name + " – Journeys", Template: "journey-outline", Data: v, Width: ui.Full})
}

// loadView loads the requested journey for the page at path.
func (s screen) loadView(r *ui.Request, path string) (*view, error) {
	set, err := journeys.FetchSet(r.Context(), r.Client, r.RealmPath())
	if err != nil {
		return nil, err
	}
	t, exists := set.Trees[r.Query("name")]
	if !exists {
		return nil, ui.NotFound("The journey does not exist", "It may have been deleted or renamed.")
	}
	all, err := loadOverview(r, set)
	if err != nil {
		return nil, err
	}
	v := &view{summary: all.byName[t.Name], Diagram: diagram.New(t, set, s.types), UncheckedApplications: all.UncheckedApplications, request: r, set: set}
	if id := r.Query("login"); id != "" {
		if v.Login, err = loadLoginPath(r, id, v.Diagram); err != nil {
			return nil, err
		}
	}
	v.addNavigation(path)
	v.linkNodes(path)
	if v.Login == nil && (path == diagramPath || path == outlinePath) {
		s.loadTraffic(v)
	}
	return v, nil
}

// journeyURL returns the URL of the page at path for a journey that is reached through via. The page
// shows the same login and period as the current one.
func (v *view) journeyURL(path, name string, via []string, params ...string) string {
	return v.request.URL(path, append(params, "name", name, "via", strings.Join(via, trailSeparator), "login", v.request.Query("login"), "period", v.request.Query("period"))...)
}

// DiagramURL returns the URL of the journey's diagram with no node selected.
func (v *view) DiagramURL() string { return v.journeyURL(diagramPath, v.Name, v.via) }

// addNavigation sets the breadcrumb and the tabs of the page at path.
func (v *view) addNavigation(path string) {
	for name := range strings.SplitSeq(v.request.Query("via"), trailSeparator) {
		if name == v.Name { // a recursive call leads back to an earlier part of the trail
			break
		}
		if v.set.Trees[name] != nil && !slices.Contains(v.via, name) {
			v.Trail = append(v.Trail, ui.Link{Text: name, URL: v.journeyURL(path, name, v.via)})
			v.via = append(v.via, name)
		}
	}
	v.Tabs = []ui.Link{
		{Text: "Diagram", URL: v.DiagramURL(), Current: path == diagramPath},
		{Text: "List", URL: v.journeyURL(outlinePath, v.Name, v.via), Current: path == outlinePath},
		{Text: "History", URL: v.request.URL(historyPath, "name", v.Name), Current: path == historyPath},
	}
}

// linkNodes links each node to its side panel, and each inner journey that exists to its page at path.
func (v *view) linkNodes(path string) {
	innerVia := append(slices.Clone(v.via), v.Name)
	for _, n := range v.Diagram.Nodes {
		// The fragment scrolls the node into view without a script.
		n.URL = v.journeyURL(diagramPath, v.Name, v.via, "node", string(n.ID)) + "#node-" + string(n.ID)
		if v.set.Trees[n.InnerJourney] != nil {
			n.InnerURL = v.journeyURL(path, n.InnerJourney, innerVia)
		}
	}
}
