package memory

import "sojourn/cts/session"

// index finds sessions in a ring by their ids: an open-addressed table of places, which
// does with seven bytes for each.
type index struct {
	places []int32 // in the ring, plus one; 0 is free
	count  int
}

const minIndex = 16

// home is where an id is looked for first.
func (x *index) home(id session.ID) int {
	return int(markOf(id) * 0x9E3779B97F4A7C15 >> 32 & uint64(len(x.places)-1)) //nolint:gosec // below the table's length
}

// find returns where an id is in the table or, if it is not there, the free place where it
// would be. The table has a free place.
func (x *index) find(ring []entry, id session.ID) int {
	i := x.home(id)
	for x.places[i] != 0 && ring[x.places[i]-1].id != id {
		i = (i + 1) & (len(x.places) - 1)
	}
	return i
}

// get returns the place of an id in the ring, -1 for none.
func (x *index) get(ring []entry, id session.ID) int32 {
	if x.count == 0 {
		return -1
	}
	return x.places[x.find(ring, id)] - 1
}

// add takes in the id of a place in the ring, which is not there.
func (x *index) add(ring []entry, place int32) {
	if 4*(x.count+1) > 3*len(x.places) {
		old := x.places
		x.places = make([]int32, max(minIndex, 2*len(old)))
		for _, p := range old {
			if p != 0 {
				x.places[x.find(ring, ring[p-1].id)] = p
			}
		}
	}
	x.places[x.find(ring, ring[place].id)] = place + 1
	x.count++
}

// remove takes out an id that is there. The ring still has it.
func (x *index) remove(ring []entry, id session.ID) {
	free := x.find(ring, id)
	x.count--
	// Those behind it that could not be where it was move up.
	for i := free; ; {
		i = (i + 1) & (len(x.places) - 1)
		if x.places[i] == 0 {
			x.places[free] = 0
			return
		}
		home := x.home(ring[x.places[i]-1].id)
		if (i-home)&(len(x.places)-1) >= (i-free)&(len(x.places)-1) {
			x.places[free] = x.places[i]
			free = i
		}
	}
}
