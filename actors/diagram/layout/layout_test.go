package layout

import (
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// drawGraph generates a graph that may have cycles, self-loops, parallel edges and unreachable boxes.
func drawGraph(t *rapid.T) Graph {
	g := Graph{Boxes: []Box{{Width: 16, Height: 16, Margin: 20}}, Edges: []Edge{{From: 0, To: 1, Outlet: 8}}}
	count := rapid.IntRange(1, 20).Draw(t, "boxes")
	for from := 1; from <= count; from++ {
		targets := rapid.SliceOfN(rapid.IntRange(1, count), 0, 4).Draw(t, "targets")
		g.Boxes = append(g.Boxes, Box{Width: 200, Height: 50 + 25*len(targets), Inlet: 25, Margin: rapid.IntRange(20, 90).Draw(t, "margin")})
		for i, to := range targets {
			g.Edges = append(g.Edges, Edge{From: from, To: to, Outlet: 60 + 25*i})
		}
	}
	return g
}

// area is a rectangle, including its border.
type area struct{ from, to Point }

func span(a, b Point) area {
	return area{Point{min(a.X, b.X), min(a.Y, b.Y)}, Point{max(a.X, b.X), max(a.Y, b.Y)}}
}

func (a area) overlaps(b area) bool {
	return a.from.X < b.to.X && b.from.X < a.to.X && a.from.Y < b.to.Y && b.from.Y < a.to.Y
}

func TestNothingOverlapsABox(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		g := drawGraph(t)
		l := Arrange(g)
		var boxes []area
		for i, corner := range l.Corners {
			box := span(corner, Point{corner.X + g.Boxes[i].Width, corner.Y + g.Boxes[i].Height})
			if slices.ContainsFunc(boxes, box.overlaps) || corner.Y < 0 || box.to.X > l.Width || box.to.Y > l.Height {
				t.Fatalf("box %d at %v overlaps another box or the border", i, box)
			}
			boxes = append(boxes, box)
		}
		for i, route := range l.Routes {
			for j := 1; j < len(route); j++ {
				segment := span(route[j-1], route[j])
				if slices.ContainsFunc(boxes, segment.overlaps) || segment.from.Y < 0 || segment.to.X > l.Width || segment.to.Y > l.Height {
					t.Fatalf("edge %d runs through a box or the border: %v", i, route)
				}
				if j%2 == 1 && segment.from.Y != segment.to.Y {
					t.Fatalf("segment %d of edge %d is not horizontal: %v", j, i, route)
				}
			}
		}
	})
}

func TestLayoutIsDeterministic(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		if g := drawGraph(t); !reflect.DeepEqual(Arrange(g), Arrange(g)) {
			t.Fatal("two layouts of the same graph differ")
		}
	})
}

func TestCountCrossingsEqualsPairwiseCount(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		g, want := newGrid(drawGraph(t)), 0
		for _, wires := range g.gaps {
			for i, w := range wires {
				for _, other := range wires[:i] {
					if w.chord().crosses(other.chord()) {
						want++
					}
				}
			}
		}
		if got := g.countCrossings(); got != want {
			t.Fatalf("%d crossings, want %d", got, want)
		}
	})
}

func TestChainIsStraight(t *testing.T) {
	box := Box{Width: 200, Height: 100, Inlet: 25}
	l := Arrange(Graph{Boxes: []Box{box, box, box}, Edges: []Edge{{0, 1, 25}, {1, 2, 60}, {2, 1, 80}}})
	for _, route := range l.Routes[:2] {
		if len(route) != 2 {
			t.Errorf("the route %v is not straight", route)
		}
	}
}

func TestBranchesFollowTheOrderOfOutlets(t *testing.T) {
	box := Box{Width: 200, Height: 100, Inlet: 25}
	l := Arrange(Graph{Boxes: []Box{box, box, box}, Edges: []Edge{{0, 2, 60}, {0, 1, 80}}})
	if l.Corners[2].Y > l.Corners[1].Y {
		t.Errorf("the edges cross: %v", l.Corners)
	}
}
