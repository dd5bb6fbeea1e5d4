package docindex

import (
	"slices"
	"sync"

	"sojourn/internal/realm"
)

// journalLength is the number of changes that a Journal retains at least.
const journalLength = 1 << 14

// Key identifies a document.
type Key struct {
	Kind  realm.DocumentKind
	Realm realm.Name
	ID    string
}

// Changes is the part of a Journal that follows a position.
type Changes struct {
	// Keys identifies the documents that were stored or deleted.
	Keys []Key
	// Incomplete is true if any other document may have changed as well.
	Incomplete bool
	// Next is the position after these changes.
	Next uint64
}

// Journal lists the latest changes of a store's documents. The zero value is empty, and safe for concurrent use.
type Journal struct {
	mu    sync.Mutex
	keys  []Key
	first uint64 // the position of keys[0]
}

// Add records that a document was stored or deleted.
func (j *Journal) Add(key Key) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if len(j.keys) == 2*journalLength {
		j.keys = slices.Delete(j.keys, 0, journalLength)
		j.first += journalLength
	}
	j.keys = append(j.keys, key)
}

// Reset records that any document may have changed.
func (j *Journal) Reset() {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.first += uint64(len(j.keys)) + 1
	j.keys = nil
}

// Since returns the changes after a position, which is zero or the Next of an earlier result.
func (j *Journal) Since(position uint64) Changes {
	j.mu.Lock()
	defer j.mu.Unlock()
	changes := Changes{Incomplete: position < j.first, Next: j.first + uint64(len(j.keys))}
	if !changes.Incomplete {
		changes.Keys = slices.Clone(j.keys[position-j.first:])
	}
	return changes
}
