package layout

import (
	"cmp"
	"slices"
)

const (
	// orderRounds is the number of sweeps over the columns. The best result is used.
	orderRounds = 12
	// maxSwapPasses limits the work on one column in one sweep.
	maxSwapPasses = 8
	// rowResolution is the number of positions that are distinguished within one slot.
	rowResolution = 1024
)

// orderRows sorts the slots of each column so that few edges cross.
func (g *grid) orderRows() {
	best, fewest := g.copyColumns(), g.countCrossings()
	for round := 0; round < orderRounds && fewest > 0; round++ {
		// Swaps that change nothing by themselves help to leave a local minimum.
		swapTies := round%4 >= 2
		g.sweep(round, func(column []*slot) {
			sortByNeighbors(column, round%2 == 0)
			swapNeighbors(column, swapTies)
		})
		g.sweep(round+1, func(column []*slot) { swapNeighbors(column, false) })
		if crossings := g.countCrossings(); crossings < fewest {
			best, fewest = g.copyColumns(), crossings
		}
	}
	g.columns = best
	for _, column := range g.columns {
		numberRows(column)
	}
}

func (g *grid) copyColumns() [][]*slot {
	columns := make([][]*slot, len(g.columns))
	for i, column := range g.columns {
		columns[i] = slices.Clone(column)
	}
	return columns
}

func numberRows(column []*slot) {
	for row, s := range column {
		s.row = row
	}
}

// rank returns a positive number that orders the edge endpoints (terminals) of a column from top to
// bottom.
func (t terminal) rank() int { return 1 + t.row*rowResolution + t.offset*rowResolution/(t.Height+1) }

// sortByNeighbors sorts a column by the mean rank of each slot's neighbors in the column to its left
// or right (the barycenter heuristic). Slots without such neighbors stay in their rows.
func sortByNeighbors(column []*slot, useLeft bool) {
	type candidate struct {
		slot *slot
		mean int
	}
	var candidates []candidate
	var rows []int
	for _, s := range column {
		wires := s.right
		if useLeft {
			wires = s.left
		}
		sum, count := 0, 0
		for _, w := range wires {
			if _, far := w.endsFrom(s); !w.isTurn() {
				sum, count = sum+far.rank(), count+1
			}
		}
		if count > 0 {
			candidates, rows = append(candidates, candidate{s, sum / count}), append(rows, s.row)
		}
	}
	slices.SortStableFunc(candidates, func(a, b candidate) int { return a.mean - b.mean })
	for i, c := range candidates {
		column[rows[i]] = c.slot
	}
	numberRows(column)
}

// swapNeighbors exchanges adjacent slots of a column while that removes crossings. If swapTies is
// true, it also exchanges slots whose wires cross equally often in both orders.
func swapNeighbors(column []*slot, swapTies bool) {
	for range maxSwapPasses {
		improved := false
		for row := 1; row < len(column); row++ {
			upper, lower := column[row-1], column[row]
			before := countCrossingsBetween(upper, lower)
			if before == 0 {
				continue
			}
			upper.row, lower.row = row, row-1
			after := countCrossingsBetween(upper, lower)
			if after > before || after == before && !swapTies {
				upper.row, lower.row = row-1, row
				continue
			}
			column[row-1], column[row] = lower, upper
			improved = improved || after < before
		}
		if !improved {
			return
		}
	}
}

// chord represents an edge segment (wire) as an interval along the border of the gap between two
// columns. The border runs up the gap's right side and down its left side, so two wires cross exactly
// if their chords overlap in part. This holds for turns too.
type chord struct{ low, high int }

func (w *wire) chord() chord {
	place := func(t terminal) int {
		if t.column == w.gap {
			return t.rank()
		}
		return -t.rank()
	}
	from, to := place(w.from), place(w.to)
	return chord{min(from, to), max(from, to)}
}

func (c chord) crosses(other chord) bool {
	return c.low < other.low && other.low < c.high && c.high < other.high ||
		other.low < c.low && c.low < other.high && other.high < c.high
}

// countCrossingsBetween counts how often the edges at slot a cross the edges at slot b. Both slots are
// in the same column.
func countCrossingsBetween(a, b *slot) (crossings int) {
	for _, side := range [][2][]*wire{{a.left, b.left}, {a.right, b.right}} {
		for _, ours := range side[0] {
			c := ours.chord()
			for _, theirs := range side[1] {
				if c.crosses(theirs.chord()) {
					crossings++
				}
			}
		}
	}
	return crossings
}

// countCrossings counts the pairs of edge segments that cross, without comparing each pair.
func (g *grid) countCrossings() (crossings int) {
	for _, wires := range g.gaps {
		chords := make([]chord, len(wires))
		for i, w := range wires {
			chords[i] = w.chord()
		}
		slices.SortFunc(chords, func(a, b chord) int { return cmp.Or(a.low-b.low, b.high-a.high) })
		var highs []int // the sorted ends of the chords that start earlier
		for _, c := range chords {
			first, _ := slices.BinarySearch(highs, c.low+1)
			last, _ := slices.BinarySearch(highs, c.high)
			crossings += max(last-first, 0)
			highs = slices.Insert(highs, last, c.high)
		}
	}
	return crossings
}
