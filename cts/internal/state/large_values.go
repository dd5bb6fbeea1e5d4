package state

import (
	"errors"
	"fmt"

	"github.com/dgraph-io/badger/v4"

	"sojourn/cts/record"
)

// Badger puts a value of a mebibyte or more into its value log, which is never
// written anew: what has been replaced there keeps its room for ever. Only the
// largest documents are as long. So they are kept in two parts, the second under
// a key of its own with the same version; nobody outside of this file sees that.
const (
	longValue = 1 << 20
	firstPart = longValue / 2
	// tagRest begins the keys of second parts.
	tagRest = '+'
	// hasRest marks first parts, in Badger's byte for its users.
	hasRest = 1
)

func restKey(key []byte) []byte { return append([]byte{tagRest}, key...) }

// isRest reports whether a key is that of a second part.
func isRest(key []byte) bool { return len(key) > 0 && key[0] == tagRest }

// in makes the change in one of Badger's transactions. After an error some of it
// may have been made there.
func (c change) in(txn *badger.Txn) error {
	long := !c.gone && len(c.value) >= longValue
	if !long && record.MayBeLong(c.key) {
		if err := dropRest(txn, c.key); err != nil {
			return err
		}
	}
	switch {
	case c.gone:
		return txn.Delete(c.key)
	case !long:
		return txn.SetEntry(badger.NewEntry(c.key, c.value))
	}
	if err := txn.SetEntry(badger.NewEntry(restKey(c.key), c.value[firstPart:])); err != nil {
		return err
	}
	return txn.SetEntry(badger.NewEntry(c.key, c.value[:firstPart]).WithMeta(hasRest))
}

func dropRest(txn *badger.Txn, key []byte) error {
	_, err := txn.Get(restKey(key))
	switch {
	case errors.Is(err, badger.ErrKeyNotFound):
		return nil
	case err != nil:
		return err
	}
	return txn.Delete(restKey(key))
}

// valueOf returns a copy of an item's value.
func valueOf(txn *badger.Txn, item *badger.Item) ([]byte, error) {
	value, err := item.ValueCopy(nil)
	if err != nil || item.UserMeta() != hasRest {
		return value, err
	}
	rest, err := txn.Get(restKey(item.Key()))
	if err != nil {
		return nil, fmt.Errorf("read second part of the value: %w", err)
	}
	err = rest.Value(func(more []byte) error {
		value = append(value, more...)
		return nil
	})
	return value, err
}
