package journeys

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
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

// selectedSegment returns the version and the application to which the request restricts the counts.
func selectedSegment(r *ui.Request) logbook.Segment {
	return logbook.Segment{Version: max(0, parseVersion(r, "version")), Application: r.Query("application")}
}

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
}

// menu is a filter of the counts. Label describes its current choice.
type menu struct {
	ID, Label string
	Links     []ui.Link
}

// maxMenuChoices limits the versions and the applications that the filters offer.
const maxMenuChoices = 50

// newMenu returns the menu that sets a query parameter to one of values, or removes it.
func newMenu(r *ui.Request, parameter, selected, labelOfAll, labelPrefix string, values []string) menu {
	m := menu{ID: parameter + "-filter", Label: labelOfAll, Links: []ui.Link{{Text: labelOfAll, URL: r.URLWith(parameter, ""), Current: selected == ""}}}
	for _, value := range values[:min(len(values), maxMenuChoices)] {
		m.Links = append(m.Links, ui.Link{Text: labelPrefix + value, URL: r.URLWith(parameter, value), Current: value == selected})
	}
	if selected != "" {
		m.Label = labelPrefix + selected
	}
	return m
}

// addFilters sets the links that change the filters, and the command that applies the same ones. The menus
// offer the versions that have logins, newest first, and the applications with the most logins.
func (t *traffic) addFilters(r *ui.Request, selected period) {
	for _, p := range periods() {
		t.Periods = append(t.Periods, ui.Link{Text: p.label, URL: r.URLWith("period", p.name), Current: p == selected})
	}
	flags, version := []string{"--since", selected.name}, ""
	if t.Filter.Version != 0 {
		version = strconv.Itoa(t.Filter.Version)
		flags = append(flags, "--version", version)
	}
	if t.Filter.Application != "" {
		flags = append(flags, "--application", t.Filter.Application)
	}
	t.Command = r.CommandOn("journeys counts", []string{t.Journey}, flags...)

	var versions []string
	for _, number := range slices.Backward(slices.Sorted(maps.Keys(t.Versions))) {
		if number != 0 {
			versions = append(versions, strconv.Itoa(number))
		}
	}
	applications := slices.SortedFunc(maps.Keys(t.Applications), func(a, b string) int {
		return cmp.Or(cmp.Compare(t.Applications[b].Started, t.Applications[a].Started), cmp.Compare(a, b))
	})
	applications = slices.DeleteFunc(applications, func(name string) bool { return name == "" || name == logbook.OtherApplications })
	t.VersionMenu = newMenu(r, "version", version, "All versions", "Version ", versions)
	t.ApplicationMenu = newMenu(r, "application", t.Filter.Application, "All applications", "", applications)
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
	d.Start.Count = ui.Number(v.countEntries())
	for _, n := range d.Nodes {
		for _, port := range n.Ports {
			edge := edgeOf(d, n, port)
			count := v.Traffic.counts[edge]
			if port.Count = ui.Number(count); count > 0 {
				port.CountURL = v.journeyURL(loginsPath, v.Name, v.via, "node", edge.Node, "outcome", edge.Outcome)
			}
		}
		if left := v.countLeft(n); left > 0 {
			n.Caption = ui.Number(left) + " left here"
		}
	}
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
	for _, n := range v.Diagram.Nodes {
		if left := v.countLeft(n); left > 0 {
			losses = append(losses, loss{"Left at " + n.Name, cmp.Or(n.InnerURL, n.URL), left})
		}
		for _, port := range n.Ports {
			if port.Target == tree.Failure && port.CountURL != "" {
				losses = append(losses, loss{"Failed at " + n.Name + ": " + port.Name, port.CountURL, v.Traffic.counts[edgeOf(v.Diagram, n, port)]})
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

// edgeLoginsView is the data of the page that lists the logins behind a count.
type edgeLoginsView struct {
	*view

	Node, Outcome, Period string
	Filter                logbook.Segment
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
	filter := selectedSegment(r)
	found, err := r.Client.Logins(r.Context(), logbook.Query{
		Within: r.RealmPath(), Realm: r.RealmPath(), Tree: v.outermostJourney(), Since: since, Node: string(n.ID), NodeOutcome: r.Query("outcome"),
		Version: filter.Version, Application: filter.Application,
	})
	if err != nil {
		return err
	}
	page := edgeLoginsView{view: v, Node: n.Name, Outcome: port.Name, Period: selected.label, Filter: filter, Logins: logins.NewTable(r, found, true)}
	return r.Render(ui.Page{Title: v.Name + " – Journeys", Template: "journey-logins", Data: page, Width: ui.Full})
}
