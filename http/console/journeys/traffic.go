package journeys

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"sojourn/actors/diagram"
	"sojourn/actors/tree"
	"sojourn/http/console/ui"
	"sojourn/http/logbook"
)

// traffic is the data of the bar that summarizes and filters the counts.
type traffic struct {
	logbook.Traffic

	// Journey is the journey with which the counted logins started, and Filter selects among those.
	Journey string
	Filter  logbook.Segment
	// UpdatedAt is when the members reported the counts.
	UpdatedAt                    time.Time
	Periods                      []ui.Link
	VersionMenu, ApplicationMenu menu
	Command                      string
	// Unavailable is the reason why there are no counts.
	Unavailable string

	// counts holds both Edges and Left.
	counts map[logbook.Edge]int
	// undrawn holds the nodes that have counts, but are not in the diagram.
	undrawn []*diagram.Node
}

// outermostJourney returns the first journey of the breadcrumb.
func (v *view) outermostJourney() string {
	if len(v.via) > 0 {
		return v.via[0]
	}
	return v.Name
}

// loadTraffic sets v.Traffic, and adds the counts to the diagram. A journey is still shown if its counts
// are unavailable.
func (v *view) loadTraffic() {
	r := v.request
	selected, since := selectedPeriod(r)
	t := &traffic{Journey: v.outermostJourney(), Filter: selectedSegment(r), UpdatedAt: r.Now(), counts: map[logbook.Edge]int{}}
	v.Traffic = t
	var err error
	if t.Traffic, err = r.Client.JourneyTraffic(r.Context(), logbook.TrafficQuery{Realm: r.RealmPath(), Journey: t.Journey, Since: since, Segment: t.Filter}); err != nil {
		t.Unavailable = r.Explain(err).Message
	}
	t.addFilters(r, selected)
	if v.Draft != nil { // a version would select another diagram
		t.VersionMenu = menu{}
	}
	for _, e := range slices.Concat(t.Edges, t.Left) {
		t.counts[e.Edge] = e.Count
	}
	if t.Started > 0 || len(t.counts) > 0 {
		v.addPolicyNode()
		v.addCounts()
	}
}

// countEntries returns how often the counted logins entered the shown journey from the previous journey of
// the breadcrumb. Each such login has either taken an outcome of the calling node, or has left there.
func (v *view) countEntries() (entered int) {
	if len(v.via) == 0 {
		return v.Traffic.Started
	}
	for edge, count := range v.Traffic.counts {
		if edge.Tree == v.via[len(v.via)-1] && tree.InnerTreeName(v.set.Nodes[tree.NodeID(edge.Node)]) == v.Name {
			entered += count
		}
	}
	return entered
}

// addCounts labels each edge with its count, and each node with the number of logins that reached it but
// took none of its outcomes.
func (v *view) addCounts() {
	d := v.Diagram
	entries := v.countEntries()
	d.Start.Count, d.Start.Weight = ui.Number(entries), weighEdge(entries, entries)
	for _, n := range d.Nodes {
		for _, port := range n.Ports {
			edge := edgeOf(d, n, port)
			count := v.Traffic.counts[edge]
			port.Weight = weighEdge(count, entries)
			if port.Count = ui.Number(count); count > 0 && n.ID != logbook.PolicyNode {
				port.CountURL = v.journeyURL(loginsPath, v.Name, v.via, "node", edge.Node, "outcome", edge.Outcome)
			}
		}
		if left := v.countLeft(n); left > 0 {
			n.Caption = ui.Number(left) + " left here"
		}
	}
}

// maxEdgeWeight is the highest weight that traffic.css has a line width for.
const maxEdgeWeight = 3

// weighEdge returns the weight of an edge that was taken count times in a journey that logins entered entries times.
// Only an edge that no login took has the weight zero.
func weighEdge(count, entries int) int {
	if count == 0 || entries == 0 {
		return 0
	}
	return min(1+maxEdgeWeight*count/entries, maxEdgeWeight)
}

func (v *view) countLeft(n *diagram.Node) int {
	return v.Traffic.counts[logbook.Edge{Tree: v.Name, Node: string(n.ID)}]
}

// loss is a place at which logins have left or failed.
type loss struct {
	Text, URL string
	Count     int
}

// maxLosses limits the list "Where users drop off".
const maxLosses = 5

// Losses returns the nodes at which the most logins have left, and the outcomes with which the most have
// failed, largest count first.
func (v *view) Losses() (losses []loss) {
	for _, n := range slices.Concat(v.Diagram.Nodes, v.Traffic.undrawn) {
		if left := v.countLeft(n); left > 0 {
			losses = append(losses, loss{"Left at " + n.Name, cmp.Or(n.InnerURL, n.URL), left})
		}
		for _, port := range n.Ports {
			switch count := v.Traffic.counts[edgeOf(v.Diagram, n, port)]; {
			case port.Target != tree.Failure:
			case port.CountURL != "":
				losses = append(losses, loss{Text: "Failed at " + n.Name + ": " + port.Name, URL: port.CountURL, Count: count})
			case n.ID == logbook.PolicyNode && count > 0:
				losses = append(losses, loss{Text: "Failed at " + n.Name, URL: n.URL, Count: count})
			}
		}
	}
	slices.SortStableFunc(losses, func(a, b loss) int { return cmp.Compare(b.Count, a.Count) })
	return losses[:min(len(losses), maxLosses)]
}

func edgeOf(d *diagram.Diagram, n *diagram.Node, port *diagram.Port) logbook.Edge {
	return logbook.Edge{Tree: d.Name, Node: string(n.ID), Outcome: recordedOutcome(n, port)}
}

// recordedOutcome returns the outcome of a port as logins record it, which on a page is without the
// ID of the page's last node.
func recordedOutcome(n *diagram.Node, port *diagram.Port) string {
	if len(n.Children) == 0 {
		return string(port.Outcome)
	}
	return strings.TrimPrefix(string(port.Outcome), string(n.Children[len(n.Children)-1].ID)+"-")
}
