package layout

import "slices"

const (
	// trackSpacing is the distance between the vertical segments of adjacent U-turns in backward edges.
	trackSpacing = 10
	// inletLength is the length of the straight line before a box, which has room for an arrowhead.
	inletLength = 10
	// These constants set the width of the curves between two columns. The curves are wider if they
	// cover a greater vertical distance.
	minCurveWidth, maxCurveWidth, risePerWidth = 20, 140, 3
)

// gap holds the x coordinates within the space to the right of a column. From left to right, it has
// the turns that leave that column, the curves between the two columns, and the turns that enter the
// next column.
type gap struct {
	curveStart, curveEnd int
	end                  int // the left side of the next column
	tracks               map[*wire]int
}

// measureGaps returns the coordinates of the gap to the right of each column.
func (g *grid) measureGaps() []gap {
	gaps := make([]gap, len(g.columns))
	x := 0
	for i, column := range g.columns {
		width := 0
		for _, s := range column {
			width = max(width, s.Width+s.Margin)
		}
		gaps[i] = measureGap(x+width, g.gaps[i])
		x = gaps[i].end
	}
	return gaps
}

// measureGap returns the coordinates of a gap that starts at x and contains the given wires.
func measureGap(x int, wires []*wire) gap {
	var leaving, entering []*wire
	steepest := 0
	for _, w := range wires {
		switch {
		case !w.isTurn():
			steepest = max(steepest, w.rise())
		case w.from.column == w.gap:
			leaving = append(leaving, w)
		default:
			entering = append(entering, w)
		}
	}
	g := gap{tracks: map[*wire]int{}}
	leavingTracks, leavingCount := assignTracks(leaving)
	enteringTracks, enteringCount := assignTracks(entering)
	g.curveStart = x + leavingCount*trackSpacing
	g.curveEnd = g.curveStart + min(max(steepest/risePerWidth, minCurveWidth), maxCurveWidth)
	g.end = g.curveEnd + enteringCount*trackSpacing + inletLength
	for _, w := range leaving {
		g.tracks[w] = x + leavingTracks[w.to.slot]*trackSpacing
	}
	for _, w := range entering {
		g.tracks[w] = g.end - inletLength - (enteringTracks[w.to.slot]+1)*trackSpacing
	}
	return g
}

// assignTracks assigns each U-turn of a backward edge to a vertical line (track), numbered from the
// column outward. U-turns to the same slot share a track. Short U-turns get the inner tracks, so that
// longer ones pass around them.
func assignTracks(turns []*wire) (tracks map[*slot]int, count int) {
	longest := map[*slot]int{}
	var destinations []*slot
	for _, w := range turns {
		if _, known := longest[w.to.slot]; !known {
			destinations = append(destinations, w.to.slot)
		}
		longest[w.to.slot] = max(longest[w.to.slot], w.rise())
	}
	slices.SortStableFunc(destinations, func(a, b *slot) int { return longest[a] - longest[b] })
	tracks = make(map[*slot]int, len(destinations))
	for i, s := range destinations {
		tracks[s] = i
	}
	return tracks, len(destinations)
}

// traceRoute returns the points of an edge that consists of the wires in path.
func traceRoute(outlet, inlet Point, path []*wire, gaps []gap) Route {
	route := Route{outlet}
	for _, w := range path {
		if w.rise() == 0 {
			continue
		}
		g := gaps[w.gap]
		fromX, toX := g.curveStart, g.curveEnd
		if w.isTurn() {
			fromX, toX = g.tracks[w], g.tracks[w]
		} else if w.from.column > w.to.column {
			fromX, toX = toX, fromX
		}
		route = append(route, Point{fromX, w.from.level()}, Point{toX, w.to.level()})
	}
	return append(route, inlet)
}
