package state

import (
	"errors"
	"fmt"

	"github.com/dgraph-io/badger/v4"

	"sojourn/cts/record"
)

// Badger puts values of 1 MiB or more into its value log, which is never compacted, so replaced
// values would occupy disk space forever. The store therefore splits such values, which only the
// largest documents reach, into two parts. The second part is stored under an overflow key with the
// same version. Callers never see the split.
const (
	largeValueSize = 1 << 20
	firstPartSize  = largeValueSize / 2
	// overflowKeyPrefix starts the key that holds the second part of a large value. Values of 1 MiB
	// or more are stored in two parts, to keep them out of Badger's value log.
	overflowKeyPrefix = '+'
	// hasOverflow is the Badger UserMeta byte that marks the first part of a large value, and tells
	// readers that the rest is stored under a second key.
	hasOverflow = 1
)

func overflowKey(key []byte) []byte { return append([]byte{overflowKeyPrefix}, key...) }

// isOverflowKey reports whether key holds the second part of a large value that was split in two.
func isOverflowKey(key []byte) bool { return len(key) > 0 && key[0] == overflowKeyPrefix }

// applyTo writes the change to txn, splitting a large value into two parts. After an error, txn may
// contain part of the change.
func (c change) applyTo(txn *badger.Txn) error {
	large := !c.deleted && len(c.value) >= largeValueSize
	if !large && record.MayHaveLargeValue(c.key) {
		if err := deleteOverflow(txn, c.key); err != nil {
			return err
		}
	}
	switch {
	case c.deleted:
		return txn.Delete(c.key)
	case !large:
		return txn.SetEntry(badger.NewEntry(c.key, c.value))
	}
	if err := txn.SetEntry(badger.NewEntry(overflowKey(c.key), c.value[firstPartSize:])); err != nil {
		return err
	}
	return txn.SetEntry(badger.NewEntry(c.key, c.value[:firstPartSize]).WithMeta(hasOverflow))
}

// deleteOverflow deletes the second part of key's value, if the value was large enough to be split
// in two.
func deleteOverflow(txn *badger.Txn, key []byte) error {
	_, err := txn.Get(overflowKey(key))
	switch {
	case errors.Is(err, badger.ErrKeyNotFound):
		return nil
	case err != nil:
		return err
	}
	return txn.Delete(overflowKey(key))
}

// readValue returns a copy of item's value, reassembling it if it was split into two parts.
func readValue(txn *badger.Txn, item *badger.Item) ([]byte, error) {
	value, err := item.ValueCopy(nil)
	if err != nil || item.UserMeta() != hasOverflow {
		return value, err
	}
	overflow, err := txn.Get(overflowKey(item.Key()))
	if err != nil {
		return nil, fmt.Errorf("read second part of the value: %w", err)
	}
	err = overflow.Value(func(part []byte) error {
		value = append(value, part...)
		return nil
	})
	return value, err
}
