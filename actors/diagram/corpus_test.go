package diagram

import (
	"math"
	"os"
	"path/filepath"
	"testing"

	"sojourn/actors/diagram/layout"
	"sojourn/actors/nodes"
	"sojourn/actors/tree"
	"sojourn/internal/testenv"
)

const (
	corpusSize         = 98
	maxCorpusCrossings = 140
)

// TestCorpus draws the journeys that were exported from PingAM. If PICTURES names a directory, the
// SVG files are saved there.
func TestCorpus(t *testing.T) {
	files, published := testenv.JourneyFiles(t, "frodo")
	types := nodes.Builtin()
	drawn, crossings, withoutCrossings := 0, 0, 0
	for _, file := range files {
		raw, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		export, err := tree.DecodeExport(raw)
		if err != nil {
			t.Fatal(err)
		}
		set := (&tree.Set{}).WithExport(export)
		for _, j := range export.Journeys {
			d := New(j.Tree, set, types)
			if len(d.Nodes) != len(j.Tree.Nodes) {
				t.Errorf("%s: %d of %d nodes are drawn", file, len(d.Nodes), len(j.Tree.Nodes))
			}
			graph, _ := d.buildGraph()
			l := layout.Arrange(graph)
			if hasOverlap(graph, l) {
				t.Errorf("%s: nodes overlap", file)
			}
			count := countCrossings(graph, l)
			if drawn, crossings = drawn+1, crossings+count; count == 0 {
				withoutCrossings++
			}
			parseSVG(t, d.Document())
			if dir := os.Getenv("PICTURES"); dir != "" {
				if err := os.WriteFile(filepath.Join(dir, filepath.Base(file)+".svg"), d.Document(), 0o600); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
	t.Logf("%d journeys have %d crossings; %d journeys have none", drawn, crossings, withoutCrossings)
	if crossings > maxCorpusCrossings || published && drawn < corpusSize {
		t.Errorf("want at least %d journeys with at most %d crossings", corpusSize, maxCorpusCrossings)
	}
}

// hasOverlap reports whether two nodes overlap, including the tags to their right.
func hasOverlap(g layout.Graph, l layout.Layout) bool {
	isBefore := func(i, j int) bool {
		a, b := l.Corners[i], l.Corners[j]
		return a.X+g.Boxes[i].Width+g.Boxes[i].Margin <= b.X || a.Y+g.Boxes[i].Height <= b.Y
	}
	for i := range g.Boxes {
		for j := range i {
			if !isBefore(i, j) && !isBefore(j, i) {
				return true
			}
		}
	}
	return false
}

// countCrossings counts the places in the picture where edges to different nodes cross. It uses only
// the coordinates, and so does not depend on how the layout counts.
func countCrossings(g layout.Graph, l layout.Layout) int {
	type place struct {
		at      layout.Point
		targets [2]int
	}
	places := map[place]bool{}
	for i, a := range l.Routes {
		for j, b := range l.Routes[:i] {
			targets := [2]int{min(g.Edges[i].To, g.Edges[j].To), max(g.Edges[i].To, g.Edges[j].To)}
			for m := 1; m < len(a) && targets[0] != targets[1]; m++ {
				for n := 1; n < len(b); n++ {
					if at, ok := intersect(a[m-1], a[m], b[n-1], b[n]); ok {
						places[place{at, targets}] = true
					}
				}
			}
		}
	}
	return len(places)
}

// intersect returns the point that the segments ab and cd have in common, unless they are parallel.
func intersect(a, b, c, d layout.Point) (layout.Point, bool) {
	cross := func(p, q, r, s layout.Point) float64 { return float64((q.X-p.X)*(s.Y-r.Y) - (q.Y-p.Y)*(s.X-r.X)) }
	determinant := cross(a, b, c, d)
	if determinant == 0 {
		return layout.Point{}, false
	}
	alongAB, alongCD := cross(a, c, c, d)/determinant, cross(a, c, a, b)/determinant
	at := layout.Point{X: a.X + int(math.Round(alongAB*float64(b.X-a.X))), Y: a.Y + int(math.Round(alongAB*float64(b.Y-a.Y)))}
	return at, alongAB >= 0 && alongAB <= 1 && alongCD >= 0 && alongCD <= 1
}
