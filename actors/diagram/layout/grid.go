package layout

import (
	"maps"
	"slices"
)

// grid is a graph that has been divided into columns. Gap i is the space to the right of column i.
type grid struct {
	columns [][]*slot
	gaps    [][]*wire
	boxes   []*slot   // the slot of each box
	paths   [][]*wire // the wires of each edge, from its outlet to its inlet
	lanes   [][]*slot // the slots of each lane, from left to right
}

// slot is a position in a column of the layout. It holds either a box or a part of a lane. A lane is
// the shared line on which all edges with the same target and direction cross columns.
type slot struct {
	Box

	isLane      bool
	column, row int
	y           int
	left, right []*wire // the wires that end at the slot, in the gaps on its two sides
}

// terminal is the point at which an edge segment (wire) attaches to a box or lane (slot).
type terminal struct {
	*slot

	offset int // the distance from the top of the slot
}

func (t terminal) level() int { return t.y + t.offset }

// wire is the segment of one or more edges that lies in the gap between two adjacent columns.
type wire struct {
	gap      int
	from, to terminal
}

// isTurn reports whether the edge segment w is a U-turn, which returns to the column that it comes
// from. A backward edge starts and ends with a U-turn.
func (w *wire) isTurn() bool { return w.from.column == w.to.column }

// rise returns the vertical distance that the wire covers.
func (w *wire) rise() int { return max(w.from.level()-w.to.level(), w.to.level()-w.from.level()) }

// endsFrom returns the two ends of the edge segment w: near is at the slot s, and far is the other.
func (w *wire) endsFrom(s *slot) (near, far terminal) {
	if w.from.slot == s {
		return w.from, w.to
	}
	return w.to, w.from
}

// assignColumns returns the column of each box: the length of the longest path to it. Edges that
// close a cycle in a depth-first search are ignored, and so lead back to the same or an earlier
// column.
func assignColumns(g Graph) []int {
	successors := make([][]int, len(g.Boxes))
	for _, e := range g.Edges {
		successors[e.From] = append(successors[e.From], e.To)
	}
	visited := make([]bool, len(g.Boxes))
	var postorder []int
	var visit func(box int)
	visit = func(box int) {
		if visited[box] {
			return
		}
		visited[box] = true
		for _, next := range successors[box] {
			visit(next)
		}
		postorder = append(postorder, box)
	}
	for box := range g.Boxes {
		visit(box)
	}

	columns, placed := slices.Repeat([]int{1}, len(g.Boxes)), make([]bool, len(g.Boxes))
	columns[0] = 0
	for _, box := range slices.Backward(postorder) {
		placed[box] = true
		for _, next := range successors[box] {
			if !placed[next] {
				columns[next] = max(columns[next], columns[box]+1)
			}
		}
	}
	return columns
}

// laneKey identifies the lane of all edges with the same target and direction.
type laneKey struct {
	target *slot
	isBack bool
}

// gridBuilder remembers the lanes and edge segments (wires) of a grid, so that edges can share them.
type gridBuilder struct {
	*grid

	laneSlots map[laneKey]map[int]*slot // by column
	wires     map[wire]*wire
}

// newGrid assigns the boxes of g to columns, and divides its edges into segments (wires), one for each
// gap between columns that an edge passes through.
func newGrid(g Graph) *grid {
	columns := assignColumns(g)
	count := slices.Max(columns) + 1
	b := gridBuilder{
		grid:      &grid{columns: make([][]*slot, count), gaps: make([][]*wire, count)},
		laneSlots: map[laneKey]map[int]*slot{}, wires: map[wire]*wire{},
	}
	for i, box := range g.Boxes {
		b.boxes = append(b.boxes, b.addSlot(&slot{Box: box, column: columns[i]}))
	}
	for _, e := range g.Edges {
		b.paths = append(b.paths, b.addEdge(terminal{b.boxes[e.From], e.Outlet}, b.boxes[e.To]))
	}
	for _, target := range b.boxes {
		b.collectLane(laneKey{target, false})
		b.collectLane(laneKey{target, true})
	}
	return b.grid
}

// addSlot appends s to the bottom of its column.
func (b gridBuilder) addSlot(s *slot) *slot {
	s.row = len(b.columns[s.column])
	b.columns[s.column] = append(b.columns[s.column], s)
	return s
}

// addEdge adds an edge from the point outlet to the box target, and returns the edge's segments.
func (b gridBuilder) addEdge(outlet terminal, target *slot) (path []*wire) {
	at := outlet
	extend := func(gap int, to terminal) {
		path, at = append(path, b.ensureWire(wire{gap, at, to})), to
	}
	if target.column > outlet.column {
		for column := outlet.column + 1; column < target.column; column++ {
			extend(column-1, b.ensureLaneSlot(laneKey{target, false}, column))
		}
	} else {
		for column := outlet.column; column >= target.column; column-- {
			extend(column, b.ensureLaneSlot(laneKey{target, true}, column))
		}
	}
	extend(target.column-1, terminal{target, target.Inlet})
	return path
}

// ensureLaneSlot returns the point at which a lane (the shared line of edges with the same target)
// crosses a column. It adds the point if it is new.
func (b gridBuilder) ensureLaneSlot(lane laneKey, column int) terminal {
	if b.laneSlots[lane] == nil {
		b.laneSlots[lane] = map[int]*slot{}
	}
	if b.laneSlots[lane][column] == nil {
		b.laneSlots[lane][column] = b.addSlot(&slot{isLane: true, column: column})
	}
	return terminal{slot: b.laneSlots[lane][column]}
}

// ensureWire returns the grid's edge segment that equals w, and adds it if it is new.
func (b gridBuilder) ensureWire(w wire) *wire {
	if known := b.wires[w]; known != nil {
		return known
	}
	b.wires[w] = &w
	b.gaps[w.gap] = append(b.gaps[w.gap], &w)
	for _, s := range []*slot{w.from.slot, w.to.slot} {
		if s.column == w.gap {
			s.right = append(s.right, &w)
		} else {
			s.left = append(s.left, &w)
		}
	}
	return &w
}

// collectLane adds the slots of a lane to grid.lanes, if the lane exists.
func (b gridBuilder) collectLane(lane laneKey) {
	if slots := b.laneSlots[lane]; slots != nil {
		b.lanes = append(b.lanes, slices.SortedFunc(maps.Values(slots), func(x, y *slot) int { return x.column - y.column }))
	}
}

// sweep calls visit for each column: from left to right in even rounds, and from right to left in
// odd rounds.
func (g *grid) sweep(round int, visit func(column []*slot)) {
	columns := slices.All(g.columns)
	if round%2 == 1 {
		columns = slices.Backward(g.columns)
	}
	for _, column := range columns {
		visit(column)
	}
}
