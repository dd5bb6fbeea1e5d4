package layout

import (
	"math"
	"slices"
)

const (
	// heightRounds is the number of sweeps that move slots toward their neighbors.
	heightRounds = 16

	// The vertical space between slots. The space below a box has room for a label.
	spaceBelowBox, spaceAboveBox, spaceBetweenLanes = 36, 24, 16

	// boxPriority is the weight of a box's final y position when a lane of edges competes for the same
	// space. It is high, so that the lane moves rather than the box.
	boxPriority = 1000
)

// wish is the preferred y position of a box or lane (slot), with the weight of that preference.
type wish struct{ y, weight int }

// assignHeights sets the y of each slot, starting at zero, and returns the height of the grid.
func (g *grid) assignHeights() int {
	for round := range heightRounds {
		g.sweep(round, func(column []*slot) { placeColumn(column, wishForMean) })
	}
	g.sweep(0, func(column []*slot) { placeColumn(column, wishForStraightWire) })
	for _, lane := range g.lanes {
		g.straightenLane(lane)
	}

	top, bottom := math.MaxInt, math.MinInt
	slots := slices.Concat(g.columns...)
	for _, s := range slots {
		top, bottom = min(top, s.y), max(bottom, s.y+s.Height)
	}
	for _, s := range slots {
		s.y -= top
	}
	return bottom - top
}

// alignedY returns the y position of the slot s at which the edge segment w is horizontal.
func alignedY(s *slot, w *wire) int {
	near, far := w.endsFrom(s)
	return far.level() - near.offset
}

// wishForMean returns the mean y position of the neighbors of s, as the preferred position of s. For a
// box it ignores backward edges, because they are routed around the box.
func wishForMean(s *slot) wish {
	sum, count := 0, 0
	for _, wires := range [][]*wire{s.left, s.right} {
		for _, w := range wires {
			if s.isLane || !w.isTurn() {
				sum, count = sum+alignedY(s, w), count+1
			}
		}
	}
	if count == 0 {
		return wish{s.y, 1}
	}
	return wish{sum / count, count}
}

// wishForStraightWire returns a preferred y position for s at which an edge from the left is
// horizontal. Of several such positions, it picks the nearest to the mean of the neighbors.
func wishForStraightWire(s *slot) wish {
	mean := wishForMean(s).y
	best, shortest := wish{mean, 1}, math.MaxInt
	for _, w := range s.left {
		y := alignedY(s, w)
		if distance := max(y-mean, mean-y); !w.isTurn() && distance < shortest {
			best.y, shortest = y, distance
		}
	}
	if !s.isLane {
		best.weight = boxPriority
	}
	return best
}

// minDistance returns the least difference between the y of a slot and that of the slot below it.
func minDistance(upper, lower *slot) int {
	switch {
	case !upper.isLane:
		return upper.Height + spaceBelowBox
	case !lower.isLane:
		return spaceAboveBox
	}
	return spaceBetweenLanes
}

// pool is a run of slots that touch, and therefore move together.
type pool struct {
	size        int
	sum, weight int64
}

// origin returns the pool's preferred position, expressed as the y at which the column would start if
// it had no spare space between its slots.
func (p pool) origin() int { return int(math.Round(float64(p.sum) / float64(p.weight))) }

// placeColumn moves the slots of a column as near to their preferred y positions (wishOf) as their
// order and sizes allow. It uses the pool-adjacent-violators algorithm.
func placeColumn(column []*slot, wishOf func(*slot) wish) {
	offsets := make([]int, len(column)) // the y of each slot in a fully packed column
	var pools []pool
	for row, s := range column {
		if row > 0 {
			offsets[row] = offsets[row-1] + minDistance(column[row-1], s)
		}
		w := wishOf(s)
		p := pool{1, int64(w.y-offsets[row]) * int64(w.weight), int64(w.weight)}
		for len(pools) > 0 && pools[len(pools)-1].origin() > p.origin() {
			above := pools[len(pools)-1]
			p, pools = pool{above.size + p.size, above.sum + p.sum, above.weight + p.weight}, pools[:len(pools)-1]
		}
		pools = append(pools, p)
	}
	row := 0
	for _, p := range pools {
		for range p.size {
			column[row].y = p.origin() + offsets[row]
			row++
		}
	}
}

// straightenLane makes a line of edges (lane) as straight as possible, by giving its consecutive slots
// the same y position. It moves no other slots.
func (g *grid) straightenLane(lane []*slot) {
	for len(lane) > 0 {
		top, bottom, length := math.MinInt, math.MaxInt, 0
		for _, s := range lane {
			above, below := g.findFreeRange(s)
			if above > bottom || below < top {
				break
			}
			top, bottom, length = max(top, above), min(bottom, below), length+1
		}
		y := min(max(lane[0].y, top), bottom)
		for _, s := range lane[:length] {
			s.y = y
		}
		lane = lane[length:]
	}
}

// findFreeRange returns the range of y positions to which s can move without moving the other slots of
// its column.
func (g *grid) findFreeRange(s *slot) (top, bottom int) {
	column := g.columns[s.column]
	top, bottom = math.MinInt, math.MaxInt
	if s.row > 0 {
		top = column[s.row-1].y + minDistance(column[s.row-1], s)
	}
	if s.row+1 < len(column) {
		bottom = column[s.row+1].y - minDistance(s, column[s.row+1])
	}
	return top, bottom
}
