package journeys

import (
	"sojourn/actors/diagram"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/http/logbook"
)

// notAsked is the outcome of the MFA policy for the logins that needed nothing more.
const notAsked = "notAsked"

// addPolicyNode draws the MFA policy before Success, if it has prompted any of the counted logins. Otherwise
// those that have left there would count under Success.
func (v *view) addPolicyNode() {
	edge := func(outcome string) logbook.Edge {
		return logbook.Edge{Tree: v.Name, Node: logbook.PolicyNode, Outcome: outcome}
	}
	counts := v.Traffic.counts
	completed := counts[edge(logbook.PolicyCompleted)]
	if len(v.via) > 0 || completed+counts[edge(logbook.PolicyFailed)]+counts[edge("")] <= 0 {
		return
	}
	counts[edge(notAsked)] = max(v.Traffic.Succeeded-completed, 0)
	policy := &diagram.Node{
		Label: diagram.Label{ID: logbook.PolicyNode, Name: logbook.PolicyName, TypeTitle: "Added by the realm", Type: &node.Type{Help: node.Help{
			Category: node.CategoryMFA,
			Purpose:  "After the journey's own nodes, the realm asks a user to use or enroll a second factor if that is required. To change the policy, open the Sign-in tab.",
		}}},
		Ports: []*diagram.Port{
			{Outcome: notAsked, Name: "Not asked", Target: tree.Success},
			{Outcome: logbook.PolicyCompleted, Name: "Completed", Target: tree.Success},
			{Outcome: logbook.PolicyFailed, Name: "Failed", Target: tree.Failure},
		},
	}
	policy.URL = v.journeyURL(diagramPath, v.Name, nil, "node", logbook.PolicyNode) + "#node-" + logbook.PolicyNode
	if v.Draft == nil {
		v.Diagram.InsertBeforeSuccess(policy)
	} else { // the editor draws only what can be edited
		v.Traffic.undrawn = []*diagram.Node{policy}
	}
}
