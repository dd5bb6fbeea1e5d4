package journeys

import (
	"cmp"
	"regexp"
	"strconv"
	"strings"

	"sojourn/actors/tree"
	"sojourn/http/journeyhistory"
)

const uuidPattern = `[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}`

// nodeReference matches the ID of a node in a message, with its quotes or the type that follows it.
var nodeReference = regexp.MustCompile(`"` + uuidPattern + `"|` + uuidPattern + `( \(\w+\))?`)

// findNodeName returns the display name of a node in one of the journeys, or else its type, or "" if there is no such node.
func findNodeName(id tree.NodeID, journeys []tree.Journey) string {
	for _, j := range journeys {
		if name, exists := journeyhistory.NodeNames(j)[id]; exists {
			return cmp.Or(name, j.Nodes[id].Type, j.Tree.Nodes[id].Type)
		}
	}
	return ""
}

// nameNodes replaces the IDs of the journeys' nodes in a message with their names.
func nameNodes(message string, journeys []tree.Journey) string {
	return nodeReference.ReplaceAllStringFunc(message, func(reference string) string {
		if name := findNodeName(tree.NodeID(strings.TrimPrefix(reference, `"`)[:len(tree.Success)]), journeys); name != "" {
			return strconv.Quote(name)
		}
		return reference
	})
}
