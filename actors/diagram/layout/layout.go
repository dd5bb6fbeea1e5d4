// Package layout arranges a directed graph in columns from left to right (a layered, or Sugiyama,
// layout). Edges leave a box at fixed heights on its right side, and enter a box on its left side.
//
//	Arrange
//	  assignColumns    finds the edges that lead back, and gives each box a column
//	  newGrid          gives each edge a lane in every column that it passes
//	  orderRows        sorts each column so that few edges cross
//	  assignHeights    moves connected boxes to the same height, without overlap
//	  measureGaps      makes room between the columns
//	  traceRoute       lists the points of each edge
//
// Coordinates are integers, and the result is the same on every platform.
package layout

// Graph is the input of Arrange.
type Graph struct {
	// Boxes must not be empty. The first box is the start: it has the first column to itself, and
	// no edge may lead to it.
	Boxes []Box
	Edges []Edge
}

// Box is a rectangle that edges connect.
type Box struct {
	Width, Height int
	// Margin is the width that is reserved for edge labels to the right of the box. Outgoing edges do
	// not bend within it.
	Margin int
	// Inlet is the distance from the top of the box to the point where incoming edges arrive.
	Inlet int
}

// Edge connects two boxes, which are identified by their index in Graph.Boxes.
type Edge struct {
	From, To int
	// Outlet is the distance from the top of the source box (From) to the point where the edge leaves
	// it.
	Outlet int
}

// Point is a position. Y grows downward.
type Point struct{ X, Y int }

// Route lists the points of an edge from its source box to its target box. It starts and ends with a
// horizontal segment, and every other segment is horizontal. Only edges that lead back have vertical
// segments. Routes to the same box may overlap.
type Route []Point

// Layout is the result of Arrange. All coordinates are between zero and Width or Height.
type Layout struct {
	Width, Height int
	// Corners holds the top left corner of each box, and Routes the route of each edge.
	Corners []Point
	Routes  []Route
}

// Arrange computes the layout of g. Where several layouts are equally good, boxes are placed from
// top to bottom in the order of Graph.Boxes.
func Arrange(g Graph) Layout {
	grid := newGrid(g)
	grid.orderRows()
	l := Layout{Height: grid.assignHeights()}
	gaps := grid.measureGaps()
	l.Width = gaps[len(gaps)-1].curveStart
	for _, s := range grid.boxes {
		corner := Point{Y: s.y}
		if s.column > 0 {
			corner.X = gaps[s.column-1].end
		}
		l.Corners = append(l.Corners, corner)
	}
	for i, e := range g.Edges {
		from, to := l.Corners[e.From], l.Corners[e.To]
		outlet, inlet := Point{from.X + g.Boxes[e.From].Width, from.Y + e.Outlet}, Point{to.X, to.Y + g.Boxes[e.To].Inlet}
		l.Routes = append(l.Routes, traceRoute(outlet, inlet, grid.paths[i], gaps))
	}
	return l
}
