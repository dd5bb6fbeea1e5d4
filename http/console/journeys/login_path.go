package journeys

import (
	"slices"

	"sojourn/actors/diagram"
	"sojourn/actors/tree"
	"sojourn/http/console/logins"
	"sojourn/http/console/ui"
	"sojourn/http/logbook"
)

// loginPath is a login with its path through one journey.
type loginPath struct {
	logins.Row

	// Visits lists the journey's nodes that the login has completed, in order.
	Visits []visit
	// IsOutdated is true if the journey no longer has all nodes and outcomes of the path.
	IsOutdated bool
}

// visit is one completed node of a login.
type visit struct{ Node, Outcome, Reason string }

// loadLoginPath fetches a login of the request's realm.
func loadLoginPath(r *ui.Request, id string) (*loginPath, error) {
	login, err := logins.Find(r, id)
	if err != nil {
		return nil, err
	}
	if login.Realm != r.RealmPath() {
		return nil, ui.NotFound("This login belongs to another realm", "Open the diagram from the login's page.")
	}
	return &loginPath{Row: login}, nil
}

// listCompleted returns the nodes of the named journey that the login has completed, in order.
func (p *loginPath) listCompleted(name string) (completed []logbook.Node) {
	for _, step := range p.Steps {
		for _, n := range step.Nodes {
			if n.Tree == name {
				completed = append(completed, n)
			}
		}
	}
	return completed
}

// mark marks the completed nodes with their outcomes, and the node that the login reached last.
func (p *loginPath) mark(d *diagram.Diagram, completed []logbook.Node) {
	if len(completed) == 0 && p.Tree != d.Name {
		return
	}
	addPathMark(&d.Start.Marks)
	previous := &d.Start
	for _, record := range completed {
		n := d.Node(tree.NodeID(record.ID))
		port := findPort(n, record.Outcome)
		if port == nil {
			p.Visits, p.IsOutdated, previous = append(p.Visits, visit{record.Name, record.Outcome, record.Reason}), true, nil
			continue
		}
		p.Visits, previous = append(p.Visits, visit{n.Name, port.Name, record.Reason}), port
		addPathMark(&n.Marks)
		addPathMark(&port.Marks)
	}
	if previous != nil && d.Node(previous.Target) != nil {
		addPathMark(&d.Node(previous.Target).Marks)
	}
}

// findPort returns the port of n for a recorded outcome. It returns nil if n is nil or has no such outcome.
func findPort(n *diagram.Node, outcome string) *diagram.Port {
	if n == nil {
		return nil
	}
	for _, port := range n.Ports {
		if recordedOutcome(n, port) == outcome {
			return port
		}
	}
	return nil
}

func addPathMark(marks *[]diagram.Mark) {
	if !slices.Contains(*marks, diagram.OnPath) {
		*marks = append(*marks, diagram.OnPath)
	}
}
