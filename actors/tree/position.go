package tree

import (
	"encoding/json"
	"strconv"
)

// FindFreePosition returns the coordinates of a new node, for Vertex.Extra. They are the given number of rows
// below the lowest node of t. Only graphical editors such as PingAM's use them.
func (t *Tree) FindFreePosition(rowsBelow int) map[string]json.RawMessage {
	const left, rowHeight, maxY = 290, 120, 1e6
	bottom := 0.0
	for _, v := range t.Nodes {
		if y, err := strconv.ParseFloat(string(v.Extra["y"]), 64); err == nil && y < maxY {
			bottom = max(bottom, y)
		}
	}
	return map[string]json.RawMessage{"x": json.RawMessage(strconv.Itoa(left)), "y": json.RawMessage(strconv.Itoa(int(bottom) + rowsBelow*rowHeight))}
}
