package journeys

import (
	"slices"
	"strings"
	"time"

	"sojourn/actors/diagram"
	"sojourn/actors/tree"
	"sojourn/http/console/logins"
	"sojourn/http/console/ui"
	"sojourn/http/logbook"
)

// period is a value of the parameter "period". Its name is also a value of the flag --since.
type period struct {
	name, label string
	length      time.Duration
}

const defaultPeriod = 2 // an index into periods()

func periods() []period {
	const day = 24 * time.Hour
	return []period{{"1h", "1 hour", time.Hour}, {"1d", "24 hours", day}, {"7d", "7 days", 7 * day}, {"30d", "30 days", 30 * day}}
}

// selectedPeriod returns the requested period and its start, which is a full hour like those of the counts.
func selectedPeriod(r *ui.Request) (period, time.Time) {
	selected := periods()[defaultPeriod]
	for _, p := range periods() {
		if p.name == r.Query("period") {
			selected = p
		}
	}
	return selected, r.Now().Add(-selected.length).Truncate(time.Hour)
}

// traffic is the data of the bar that summarizes the counts.
type traffic struct {
	logbook.Traffic

	// Journey is the journey with which the counted logins started.
	Journey string
	Periods []ui.Link
	Command string
	// HasChanged is true if the counts may come from several versions of the journey that is shown.
	HasChanged bool
	// Unavailable is the reason why there are no counts.
	Unavailable string
}

// SuccessPercent returns the share of the started logins that succeeded.
func (t *traffic) SuccessPercent() int { return 100 * t.Succeeded / max(t.Started, t.Succeeded, 1) }

// outermostJourney returns the first journey of the breadcrumb.
func (v *view) outermostJourney() string {
	if len(v.via) > 0 {
		return v.via[0]
	}
	return v.Name
}

// loadTraffic sets v.Traffic, and adds the counts to the diagram. A journey is still shown if its counts
// are unavailable.
func (s screen) loadTraffic(v *view) {
	r := v.request
	selected, since := selectedPeriod(r)
	t := &traffic{Journey: v.outermostJourney()}
	v.Traffic, t.Command = t, r.CommandOn("journeys counts", []string{t.Journey}, "--since", selected.name)
	for _, p := range periods() {
		t.Periods = append(t.Periods, ui.Link{Text: p.label, URL: r.URLWith("period", p.name), Current: p == selected})
	}
	var err error
	if t.Traffic, err = r.Client.JourneyTraffic(r.Context(), logbook.TrafficQuery{Realm: r.RealmPath(), Journey: t.Journey, Since: since}); err != nil {
		t.Unavailable = r.Explain(err).Message
		return
	}
	if t.Started == 0 && len(t.Edges) == 0 {
		return
	}
	versions, err := r.Client.JourneyVersions(r.Context(), r.RealmPath(), v.Name)
	t.HasChanged = err != nil || len(versions) > 1 && versions[0].Time.After(since)
	taken := map[logbook.Edge]int{}
	for _, e := range t.Edges {
		taken[e.Edge] = e.Count
	}
	v.addCounts(s.countEntries(v, taken), taken)
}

// countEntries returns how often the counted logins entered the shown journey along the breadcrumb.
func (s screen) countEntries(v *view, taken map[logbook.Edge]int) int {
	entered, trail := v.Traffic.Started, slices.Concat(v.via, []string{v.Name})
	for i, name := range v.via {
		caller := diagram.New(v.set.Trees[name], v.set, s.types)
		arrivals := countArrivals(caller, entered, taken)
		entered = 0
		for _, n := range caller.Nodes {
			if n.InnerJourney == trail[i+1] {
				entered += arrivals[n.ID]
			}
		}
	}
	return entered
}

// countArrivals returns how often logins reached each node of a journey that they entered the given
// number of times.
func countArrivals(d *diagram.Diagram, entered int, taken map[logbook.Edge]int) map[tree.NodeID]int {
	arrivals := map[tree.NodeID]int{d.Start.Target: entered}
	for _, n := range d.Nodes {
		for _, port := range n.Ports {
			arrivals[port.Target] += taken[edgeOf(d, n, port)]
		}
	}
	return arrivals
}

// addCounts labels each edge with its count, and each node with the number of logins that reached it but
// took none of its outcomes.
func (v *view) addCounts(entered int, taken map[logbook.Edge]int) {
	d := v.Diagram
	arrivals := countArrivals(d, entered, taken)
	d.Start.Count = ui.Number(entered)
	for _, n := range d.Nodes {
		left := arrivals[n.ID]
		for _, port := range n.Ports {
			edge := edgeOf(d, n, port)
			left, port.Count = left-taken[edge], ui.Number(taken[edge])
			if taken[edge] > 0 {
				port.CountURL = v.journeyURL(loginsPath, v.Name, v.via, "node", edge.Node, "outcome", edge.Outcome)
			}
		}
		switch {
		case left <= 0:
		case n.ID == d.Start.Target && len(n.Children) == 0: // the nodes before the first page are counted when it is submitted
			n.Caption = ui.Number(left) + " left at the first page"
		default:
			n.Caption = ui.Number(left) + " left here"
		}
	}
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

// edgeLoginsView is the data of the page that lists the logins behind a count.
type edgeLoginsView struct {
	*view

	Node, Outcome, Period string
	Logins                logins.Table
}

// showEdgeLogins lists the latest logins that took the edge in the parameters "node" and "outcome".
func (s screen) showEdgeLogins(r *ui.Request) error {
	v, err := s.loadView(r, loginsPath)
	if err != nil {
		return err
	}
	n := v.Diagram.Node(tree.NodeID(r.Query("node")))
	port := findPort(n, r.Query("outcome"))
	if port == nil {
		return ui.NotFound("The journey has no such outcome", "The journey may have changed. Open its diagram again.")
	}
	selected, since := selectedPeriod(r)
	found, err := r.Client.Logins(r.Context(), logbook.Query{
		Within: r.RealmPath(), Realm: r.RealmPath(), Tree: v.outermostJourney(), Since: since, Node: string(n.ID), NodeOutcome: r.Query("outcome"),
	})
	if err != nil {
		return err
	}
	page := edgeLoginsView{view: v, Node: n.Name, Outcome: port.Name, Period: selected.label, Logins: logins.NewTable(r, found, true)}
	return r.Render(ui.Page{Title: v.Name + " – Journeys", Template: "journey-logins", Data: page, Width: ui.Full})
}
