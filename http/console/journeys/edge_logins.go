package journeys

import (
	"sojourn/actors/tree"
	"sojourn/http/console/logins"
	"sojourn/http/console/ui"
	"sojourn/http/logbook"
)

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
	page := edgeLoginsView{view: v, Node: n.Name, Outcome: port.Name, Period: selected.label, Filter: filter, Logins: logins.NewTable(r, found)}
	return r.Render(ui.Page{Title: v.Name + " – Journeys", Template: "journey-logins", Data: page, Width: ui.Full})
}
