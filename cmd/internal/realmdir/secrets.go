package realmdir

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"sojourn/actors/node"
	"sojourn/actors/nodes"
	"sojourn/actors/tree"
	"sojourn/http/client"
	"sojourn/http/manage/journeys"
)

// privateFile is the content of an exported file that contains secrets.
type privateFile struct{ json.RawMessage }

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

// KeepSecrets keeps an import from erasing node secrets: where a node in imported omits a secret,
// it copies the secret from the realm's stored node. It returns a warning for each stored secret
// that it cannot keep. Members do the same on import, except those of release 0.3.0, which may
// still get requests during an upgrade.
func KeepSecrets(ctx context.Context, c *client.Client, realm string, imported []tree.Journey) (warnings []string, err error) {
	stored, err := journeys.FetchNodes(ctx, c, realm)
	if err != nil {
		return nil, err
	}
	types := nodes.Builtin()
	for _, j := range imported {
		for _, id := range slices.Sorted(maps.Keys(j.Nodes)) {
			var dropped []string
			j.Nodes[id], dropped = types.KeepSecrets(j.Nodes[id], stored[id])
			for _, name := range dropped {
				warnings = append(warnings, describeNode(j, id)+", "+name+": a stored secret is removed, because "+node.DroppedSecretReason)
			}
		}
	}
	return warnings, nil
}

func describeNode(j tree.Journey, id tree.NodeID) string {
	return fmt.Sprintf("journey %q, node %s (%s)", j.Tree.Name, id, j.Nodes[id].Type)
}
