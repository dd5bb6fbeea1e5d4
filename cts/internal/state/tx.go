package state

import (
	"errors"
	"fmt"
	"slices"

	"github.com/dgraph-io/badger/v4"

	"sojourn/cts/record"
)

// tx implements record.Tx on one Badger transaction, or on several if the changes do not fit in
// one. The first error is sticky, and the transaction is then discarded instead of committed.
type tx struct {
	db           *badger.DB
	txn          *badger.Txn
	readIndex    uint64 // reads see key versions up to this log index
	index        uint64 // index of the log entry being applied
	totals       *record.Totals
	waitForSpace func() bool
	err          error

	// changes lists all changes made in this transaction, in order.
	changes []change
	// latest maps each key to the position of its newest write in the changes slice, so that reads
	// see those writes. It is nil until the writes outgrow one Badger transaction. From then on,
	// writes are only buffered in changes, and the Badger transaction serves only reads.
	latest map[string]int
	// cleared is true once RemoveAll has wiped the store in this transaction. Reads then treat
	// every key as deleted, except for metadata keys and keys written since the wipe.
	cleared bool
}

func (t *tx) fail(err error) {
	if t.err == nil {
		t.err = err
	}
}

// Get returns the value of key, including this transaction's own changes, and whether the key
// exists. A read error fails the transaction and is reported as a missing key.
func (t *tx) Get(key []byte) ([]byte, bool) {
	if i, ok := t.latest[string(key)]; ok {
		return t.changes[i].value, !t.changes[i].deleted
	}
	if t.cleared && !record.IsMetadataKey(key) {
		return nil, false
	}
	item, err := t.txn.Get(key)
	if errors.Is(err, badger.ErrKeyNotFound) {
		return nil, false
	}
	if err != nil {
		t.fail(fmt.Errorf("read key %x: %w", key, err))
		return nil, false
	}
	value, err := readValue(t.txn, item)
	if err != nil {
		t.fail(fmt.Errorf("read value of %x: %w", key, err))
		return nil, false
	}
	return value, true
}

// addChange records a change and writes it to the Badger transaction. Once that transaction is
// full, changes are buffered in memory until commit.
func (t *tx) addChange(c change) {
	t.changes = append(t.changes, c)
	if t.latest != nil {
		t.latest[string(c.key)] = len(t.changes) - 1
		return
	}
	err := c.applyTo(t.txn)
	if errors.Is(err, badger.ErrTxnTooBig) {
		t.spill()
	} else if err != nil {
		t.fail(fmt.Errorf("change key %x: %w", c.key, err))
	}
}

// spill discards the Badger write transaction and buffers all changes in memory until commit. It is
// used when the changes do not fit in one Badger transaction.
func (t *tx) spill() {
	t.txn.Discard()
	t.txn = t.db.NewTransactionAt(t.readIndex, false)
	t.latest = make(map[string]int, 2*len(t.changes))
	for i, c := range t.changes {
		t.latest[string(c.key)] = i
	}
}

// hasSpilled reports whether t's changes have outgrown one Badger transaction and are buffered in
// memory. It returns false for a nil t.
func (t *tx) hasSpilled() bool { return t != nil && t.latest != nil }

func (t *tx) set(key, value []byte) { t.addChange(change{key: key, value: value}) }

// Insert adds a key that must not exist yet, and updates the store's key count and checksum.
func (t *tx) Insert(key, value []byte) {
	if !record.IsMetadataKey(key) {
		AddToTotals(t.totals, key, value)
	}
	t.set(key, value)
}

// Replace sets an existing key to value. old must be its current value, which is needed to update
// the store's checksum.
func (t *tx) Replace(key, old, value []byte) {
	if !record.IsMetadataKey(key) {
		removeFromTotals(t.totals, key, old)
		AddToTotals(t.totals, key, value)
	}
	t.set(key, value)
}

// Remove deletes an existing key. old must be its current value, which is needed to update the
// store's checksum.
func (t *tx) Remove(key, old []byte) {
	if !record.IsMetadataKey(key) {
		removeFromTotals(t.totals, key, old)
	}
	t.addChange(change{key: key, deleted: true})
}

// Totals implements record.Tx.
func (t *tx) Totals() record.Totals { return *t.totals }

// RemoveAll deletes all keys except the store's metadata keys. It writes the deletions directly to
// Badger instead of buffering them like other changes, so its log entry must not share a
// transaction with other entries.
func (t *tx) RemoveAll() {
	view := t.db.NewTransactionAt(t.readIndex, false)
	defer view.Discard()
	w := batchWriter{db: t.db, version: t.index, waitForSpace: t.waitForSpace}
	err := scan(view, nil, nil, false, func(key, _ []byte) (bool, error) {
		if record.IsMetadataKey(key) {
			return true, nil
		}
		return true, w.write(change{key: append([]byte(nil), key...), deleted: true})
	})
	if err = errors.Join(err, w.flush()); err != nil {
		t.fail(fmt.Errorf("clear the store: %w", err))
	}
	t.changes = slices.DeleteFunc(t.changes, func(c change) bool { return !record.IsMetadataKey(c.key) })
	t.spill()
	t.cleared = true
	*t.totals = record.Totals{}
}

// commit writes the changes to Badger in order. version is the index of the last log entry that the
// transaction applied.
//
// The changes may need several Badger transactions. Readers do not see a partial result, because
// they read only at fully applied indexes, and the final change is the metadata that marks the
// entries as applied. After a crash in between, the entries are replayed from the earlier state,
// possibly in different batches. A key left by the partial commit is harmless, because it has the
// correct value for its version whether or not it is written again.
func (t *tx) commit(version uint64) error {
	if t.latest == nil {
		return t.txn.CommitAt(version, nil)
	}
	t.txn.Discard()
	w := batchWriter{db: t.db, version: version, waitForSpace: t.waitForSpace}
	for i, c := range t.changes {
		if t.latest[string(c.key)] != i {
			continue
		}
		if err := w.write(c); err != nil {
			return err
		}
	}
	return w.flush()
}

// scan calls visit in key order for each key with the given prefix, beginning at prefix+start,
// until visit returns false or an error. The key and value are valid only during the call. The
// value is nil unless withValues is set.
func scan(txn *badger.Txn, prefix, start []byte, withValues bool, visit func(key, value []byte) (bool, error)) error {
	opts := badger.DefaultIteratorOptions
	opts.PrefetchValues = false
	opts.Prefix = prefix
	it := txn.NewIterator(opts)
	defer it.Close()
	for it.Seek(append(append([]byte(nil), prefix...), start...)); it.Valid(); it.Next() {
		item := it.Item()
		if isOverflowKey(item.Key()) {
			continue
		}
		more := true
		var err error
		if withValues && item.UserMeta() == hasOverflow {
			var value []byte
			if value, err = readValue(txn, item); err == nil {
				more, err = visit(item.Key(), value)
			}
		} else if withValues {
			err = item.Value(func(value []byte) (err error) {
				more, err = visit(item.Key(), value)
				return err
			})
		} else {
			more, err = visit(item.Key(), nil)
		}
		if err != nil {
			return err
		}
		if !more {
			return nil
		}
	}
	return nil
}
