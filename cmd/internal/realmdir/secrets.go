package realmdir

import (
	"fmt"
	"maps"
	"slices"

	"sojourn/actors/nodes"
	"sojourn/actors/tree"
)

// OmitSecrets returns j without the secret attributes of its nodes, and a description of each
// omitted secret.
func OmitSecrets(j tree.Journey) (_ tree.Journey, omitted []string) {
	j.Nodes = maps.Clone(j.Nodes)
	types := nodes.Builtin()
	for _, id := range slices.Sorted(maps.Keys(j.Nodes)) {
		var names []string
		j.Nodes[id], names = types.OmitSecrets(j.Nodes[id])
		for _, name := range names {
			omitted = append(omitted, describeNode(j, id)+": "+name)
		}
	}
	return j, omitted
}

func describeNode(j tree.Journey, id tree.NodeID) string {
	return fmt.Sprintf("journey %q, node %s (%s)", j.Tree.Name, id, j.Nodes[id].Type)
}
