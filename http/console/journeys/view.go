package journeys

import (
	"cmp"
	"html/template"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"sojourn/actors/diagram"
	"sojourn/actors/tree"
	"sojourn/http/client"
	"sojourn/http/console/ui"
	"sojourn/http/manage/journeys"
)

// view is the data of the pages that show one journey. Their parameters are:
//   - name: the journey
//   - draft: if set, the journey's draft is shown instead of its published version
//   - via: the journeys through which the viewer has reached it, outermost first
//   - node: the ID of the selected node
//   - login: the ID of the login whose path is shown
//   - period, application: filters of the counts
//   - version: the version of the outermost journey, which selects both its diagram and its counts
type view struct {
	*summary

	// Draft is nil if the published version is shown. PendingDraft is then its draft, if that has changes.
	Draft, PendingDraft *openDraft
	Diagram             *diagram.Diagram
	// Trail links to the journeys in the parameter "via".
	Trail []ui.Link
	Tabs  []ui.Link
	// Login is nil unless a login's path is shown.
	Login *loginPath
	// Version is nil unless the request selects a version, or a login that ran one.
	Version *shownVersion
	// CurrentVersion is the number of the published version. It is zero if it was not loaded.
	CurrentVersion int
	// Traffic is nil unless counts are shown.
	Traffic *traffic

	request *ui.Request
	// journey is the journey that is shown, with its scripts but without stored secrets.
	journey tree.Journey
	// index is zero after loadEditor.
	index journeys.Index
	// set holds the shown journey. Of the others, it has the nodes only where they are needed.
	set *tree.Set
	// runnable is the result of fetchRunnable, once it is known.
	runnable []tree.Journey
	via      []string
}

// diagramView is the data of the page that shows the diagram of a published journey.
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
	if r.Query("draft") != "" {
		return s.showEditor(r, nil)
	}
	v, err := s.loadView(r, diagramPath)
	if err != nil {
		return err
	}
	page := diagramView{view: v, Problems: tree.Validate(v.set, v.Name, s.types), Command: r.Command("journeys", "draw", v.Name)}
	if n := v.Diagram.Node(tree.NodeID(r.Query("node"))); n != nil {
		n.Marks = append(n.Marks, diagram.Selected)
		page.Selected = describeNode(n, v.journey, s.types)
		page.Problems = slices.DeleteFunc(page.Problems, func(p tree.Problem) bool { return !containsNode(n, p.Node) })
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

// loadView loads the requested journey and what uses it, for the page at path.
func (s screen) loadView(r *ui.Request, path string) (v *view, err error) {
	v = &view{request: r}
	if err := v.loadIndex(client.JourneyIndexQuery{Applications: true}); err != nil {
		return nil, err
	}
	v.set = v.index.EmptyTrees()
	name := r.Query("name")
	if r.Query("draft") != "" {
		err = s.loadDraftJourney(v, name)
	} else {
		err = s.loadPublishedJourney(v, name)
	}
	if err != nil {
		return nil, err
	}
	if err := v.loadUses(name); err != nil {
		return nil, err
	}
	v.Tree = v.journey.Tree
	if err := v.loadNeighbors(); err != nil {
		return nil, err
	}
	return v, s.addDiagram(v, path)
}

func (v *view) loadIndex(q client.JourneyIndexQuery) (err error) {
	v.index, err = journeys.FetchIndex(v.request.Context(), v.request.Client, v.request.RealmPath(), q)
	return err
}

// ensureIndex loads the index, unless the view already has one.
func (v *view) ensureIndex() error {
	if v.index.Stored != nil {
		return nil
	}
	return v.loadIndex(client.JourneyIndexQuery{})
}

// loadSummary loads only what the index says about the requested journey, which must be stored, and what uses it.
func loadSummary(r *ui.Request) (v *view, err error) {
	v = &view{request: r}
	if err := v.loadIndex(client.JourneyIndexQuery{Applications: true}); err != nil {
		return nil, err
	}
	if !v.index.Has(r.Query("name")) {
		return nil, errNoJourney()
	}
	v.set = v.index.EmptyTrees()
	return v, v.loadUses(r.Query("name"))
}

// loadUses sets the summary of the named journey from v.index. A journey that is not stored has an empty one.
func (v *view) loadUses(name string) error {
	all, err := loadOverview(v.request, v.index)
	if err != nil {
		return err
	}
	v.summary = cmp.Or(all.byName[name], &summary{})
	return nil
}

// loadNeighbors completes v.set with the shown journey, the calling journey of the breadcrumb, whose nodes have the
// counts, and the inner journeys if they lead back to the shown one.
func (v *view) loadNeighbors() error {
	r := v.request
	names := v.index.WithInner(journeys.ListInnerJourneys(v.journey)...)
	if !slices.Contains(names, v.Name) {
		names = nil
	}
	trail := strings.Split(r.Query("via"), trailSeparator)
	if i := slices.Index(trail, v.Name); i > 0 {
		trail = trail[:i]
	}
	if caller := trail[len(trail)-1]; v.index.Has(caller) {
		names = append(names, caller)
	}
	neighbors, err := v.index.FetchJourneys(r.Context(), r.Client, names...)
	if err != nil {
		return err
	}
	maps.Copy(v.set.Trees, neighbors.Set.Trees)
	v.set.Nodes = neighbors.Set.Nodes
	v.set = v.set.WithExport(tree.Export{Journeys: []tree.Journey{v.journey}})
	return nil
}

// loadEditor loads the draft of the requested journey, without a diagram. Unlike loadView, it reads nothing else,
// so that the cost of an edit does not depend on the size of the realm.
func (s screen) loadEditor(r *ui.Request) (*view, error) {
	v := &view{request: r, set: &tree.Set{Realm: r.Realm}}
	if err := s.loadDraftJourney(v, r.Query("name")); err != nil {
		return nil, err
	}
	v.summary = &summary{Tree: v.journey.Tree}
	return v, nil
}

func (s screen) loadPublishedJourney(v *view, name string) (err error) {
	if r := v.request; v.index.Derived[name].Chain {
		v.journey, err = journeys.FetchEffective(r.Context(), r.Client, r.RealmPath(), name)
		return err
	}
	if !v.index.Has(name) {
		return errNoJourney()
	}
	if v.journey, _, err = fetchPublished(v.request, name); err != nil {
		return err
	}
	if v.journey.Tree == nil {
		return errNoJourney()
	}
	return s.loadPendingDraft(v, name)
}

func (s screen) loadPendingDraft(v *view, name string) (err error) {
	if v.PendingDraft, err = s.loadStoredDraft(v.request, name); v.PendingDraft != nil && !v.PendingDraft.HasChanges() {
		v.PendingDraft = nil
	}
	return err
}

func (s screen) loadDraftJourney(v *view, name string) (err error) {
	if v.Draft, err = s.loadDraft(v.request, name); err != nil {
		return err
	}
	v.journey = v.Draft.Journey()
	v.set = v.set.WithExport(tree.Export{Journeys: []tree.Journey{v.journey}})
	return nil
}

// loadInnerTrees adds the trees that the journey calls to v.set.
func (v *view) loadInnerTrees() error {
	r, isChecked := v.request, map[string]bool{v.Name: true}
	for _, config := range v.journey.Nodes {
		name := tree.InnerTreeName(config)
		if isChecked[name] || tree.CheckName(name) != nil {
			continue
		}
		isChecked[name] = true
		raw, err := r.Client.Tree(r.Context(), r.RealmPath(), name)
		if client.IsStatus(err, http.StatusNotFound) || client.IsStatus(err, http.StatusBadRequest) {
			continue
		}
		if err == nil {
			v.set.Trees[name], err = tree.DecodeTree(name, raw)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// addDiagram sets the diagram and the navigation of the page at path.
func (s screen) addDiagram(v *view, path string) (err error) {
	r := v.request
	v.addNavigation(path)
	if id := r.Query("login"); id != "" {
		if v.Login, err = loadLoginPath(r, id); err != nil {
			return err
		}
	}
	showsCounts := path == diagramPath || path == outlinePath
	if v.Draft == nil && !v.IsChain && (showsCounts || path == loginsPath) {
		if err := v.selectVersion(); err != nil {
			return err
		}
	}
	v.Diagram = diagram.New(v.Tree, v.set, s.types)
	v.linkNodes(path)
	if v.Login != nil {
		v.Login.mark(v.Diagram, v.Login.listCompleted(v.Name))
	} else if showsCounts && v.IsPublished() {
		v.loadTraffic()
	}
	if v.Draft != nil && path == diagramPath {
		v.markChanges()
	}
	return nil
}

// IsPublished reports whether the journey has a published version.
func (v *view) IsPublished() bool { return v.Draft == nil || v.Draft.Base != "" }

// LoginURL returns the path of the login page that runs the journey, or "" if no login can start with it.
func (d diagramView) LoginURL() string {
	if !d.Enabled || d.InnerOnly || d.Transactional {
		return ""
	}
	return d.request.Base() + "/XUI/?" + strings.ReplaceAll(url.Values{"realm": {d.request.RealmPath()}, "service": {d.Name}}.Encode(), "%2F", "/")
}

// MakeDefaultURL returns the URL of the form that makes the journey the default, or "" if it is or cannot be.
func (d diagramView) MakeDefaultURL() string {
	if d.IsDefault || d.IsChain || d.Errors > 0 || !d.request.CanConfigure() {
		return ""
	}
	return d.request.URL(makeDefaultPath, "name", d.Name)
}
