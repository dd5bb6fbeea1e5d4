package journeys

import (
	"slices"
	"strings"

	"sojourn/actors/tree"
	"sojourn/http/console/ui"
)

// trailSeparator separates the journeys in the parameter "via". Stored journeys have no slash in
// their names.
const trailSeparator = "/"

// URL returns the URL of another page of the journey, which also shows the draft if this page does.
func (v *view) URL(path string, params ...string) string {
	if v.Draft != nil {
		params = append(params, "draft", "1")
	}
	return v.journeyURL(path, v.Name, v.via, params...)
}

// journeyURL returns the URL of the page at path for a published journey that is reached through via. The
// page shows the same login and has the same filters as the current one.
func (v *view) journeyURL(path, name string, via []string, params ...string) string {
	for _, retained := range []string{"login", "period", "version", "application"} {
		params = append(params, retained, v.request.Query(retained))
	}
	return v.request.URL(path, append(params, "name", name, "via", strings.Join(via, trailSeparator))...)
}

// DiagramURL returns the URL of the journey's diagram with no node selected.
func (v *view) DiagramURL() string { return v.URL(diagramPath) }

// PublishedURL returns the URL of the diagram of the journey's published version.
func (v *view) PublishedURL() string { return v.journeyURL(diagramPath, v.Name, v.via) }

// NodeURL returns the URL of the journey's diagram with a node selected.
func (v *view) NodeURL(id tree.NodeID) string { return v.URL(diagramPath, "node", string(id)) }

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
	addTab := func(text, tabPath string) {
		v.Tabs = append(v.Tabs, ui.Link{Text: text, URL: v.URL(tabPath), Current: path == tabPath})
	}
	addTab("Diagram", diagramPath)
	addTab("List", outlinePath)
	if !v.IsChain {
		addTab("YAML", yamlPath)
	}
	addTab("Tests", testsPath)
	if v.IsPublished() && !v.IsChain {
		v.Tabs = append(v.Tabs, ui.Link{Text: "History", URL: v.request.URL(historyPath, "name", v.Name), Current: path == historyPath})
	}
}

// linkNodes links each node to its side panel, and each inner journey that exists to its page at path.
func (v *view) linkNodes(path string) {
	innerVia := append(slices.Clone(v.via), v.Name)
	for _, n := range v.Diagram.Nodes {
		// The fragment scrolls the node into view without a script.
		n.URL = v.NodeURL(n.ID) + "#node-" + string(n.ID)
		if v.set.Trees[n.InnerJourney] != nil {
			n.InnerURL = v.journeyURL(path, n.InnerJourney, innerVia)
		}
	}
}
