package memory

const (
	// usual is a size that most records do not exceed, in bytes.
	usual = 512
	// minBlock is the smallest size of a block of records, in bytes.
	minBlock = 4 << 10
)

// records are byte strings in one block. What was added is never changed in
// place, so that it may be read without the shard's lock.
type records struct {
	block []byte
	live  int // bytes that were added and not dropped
}

// extent is where a record lies: its start, and in the lower bits its size, which is at
// least one.
type extent uint64

const sizeBits = 24

func (e extent) start() int { return int(e >> sizeBits) }         //nolint:gosec // add made it
func (e extent) size() int  { return int(e & (1<<sizeBits - 1)) } // and far fewer bits than an int has

// newRecords has room for size bytes and a quarter as many again: by the time it is
// full, and live records are moved to the next, it has taken a quarter of what has to
// be moved.
func newRecords(size int) records {
	return records{block: make([]byte, 0, max(minBlock, size+size/4))}
}

func (r *records) fits(size int) bool { return len(r.block)+size <= cap(r.block) }

// sparse reports whether most of the block is wasted.
func (r *records) sparse() bool { return cap(r.block) > minBlock && r.live < cap(r.block)/4 }

func (r *records) add(record []byte) extent {
	e := extent(len(r.block))<<sizeBits | extent(len(record)) //nolint:gosec // lengths; that of a record is a session's
	r.block = append(r.block, record...)
	r.live += len(record)
	return e
}

func (r *records) drop(e extent) { r.live -= e.size() }

func (r *records) at(e extent) []byte {
	end := e.start() + e.size()
	return r.block[e.start():end:end]
}
