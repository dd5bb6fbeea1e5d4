package memory

const (
	// typicalRecordSize is a size in bytes that most encoded sessions do not exceed. It is used for
	// scratch buffers.
	typicalRecordSize = 512
	// minArenaSize is the minimum capacity, in bytes, of an arena, the block of memory that holds
	// encoded sessions.
	minArenaSize = 4 << 10
)

// arena stores byte strings in one append-only block of memory. Stored bytes are never modified, so
// they can be read without the shard's lock.
type arena struct {
	block     []byte
	liveBytes int // total size of the records that have not been released
}

// extent locates a record in an arena. The high bits hold the start offset, and the low sizeBits
// bits hold the size, which is at least 1.
type extent uint64

const sizeBits = 24

func (e extent) start() int { return int(e >> sizeBits) }         //nolint:gosec // arena.add built the extent from an int
func (e extent) size() int  { return int(e & (1<<sizeBits - 1)) } // 24 bits always fit in an int

// newArena returns an arena with capacity for size bytes plus 25 percent. The headroom amortizes
// the cost of copying the live records to a new arena when this one is full.
func newArena(size int) arena {
	return arena{block: make([]byte, 0, max(minArenaSize, size+size/4))}
}

func (a *arena) fits(size int) bool { return len(a.block)+size <= cap(a.block) }

// isSparse reports whether live records use less than a quarter of the arena, so that compacting it
// would free memory.
func (a *arena) isSparse() bool { return cap(a.block) > minArenaSize && a.liveBytes < cap(a.block)/4 }

// add copies record into the arena and returns its location.
func (a *arena) add(record []byte) extent {
	e := extent(len(a.block))<<sizeBits | extent(len(record)) //nolint:gosec // lengths are never negative, and a session's size fits in sizeBits
	a.block = append(a.block, record...)
	a.liveBytes += len(record)
	return e
}

func (a *arena) release(e extent) { a.liveBytes -= e.size() }

func (a *arena) get(e extent) []byte {
	end := e.start() + e.size()
	return a.block[e.start():end:end]
}
