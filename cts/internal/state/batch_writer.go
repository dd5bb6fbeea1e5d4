package state

import (
	"errors"
	"fmt"

	"github.com/dgraph-io/badger/v4"
)

// change sets or deletes one key.
type change struct {
	key, value []byte
	deleted    bool
}

// batchWriter writes changes at one version, using as many Badger transactions as necessary.
type batchWriter struct {
	db      *badger.DB
	version uint64
	// waitForSpace blocks while the disk is full. The writer calls it before each Badger
	// transaction except the first, and fails with ErrClosed if it returns false.
	waitForSpace func() bool
	txn          *badger.Txn // nil while there are no uncommitted changes
}

// write adds a change to the current Badger transaction. If that transaction is full, write commits
// it and starts another.
func (w *batchWriter) write(c change) error {
	w.begin()
	err := c.applyTo(w.txn)
	if errors.Is(err, badger.ErrTxnTooBig) {
		if err := w.flush(); err != nil {
			return err
		}
		if !w.waitForSpace() {
			return ErrClosed
		}
		w.begin()
		err = c.applyTo(w.txn)
	}
	if err != nil {
		return fmt.Errorf("change key %x: %w", c.key, err)
	}
	return nil
}

func (w *batchWriter) begin() {
	if w.txn == nil {
		w.txn = w.db.NewTransactionAt(w.version, true)
	}
}

// flush commits the current Badger transaction, if there is one.
func (w *batchWriter) flush() error {
	if w.txn == nil {
		return nil
	}
	txn := w.txn
	w.txn = nil
	if err := txn.CommitAt(w.version, nil); err != nil {
		return fmt.Errorf("commit partial batch: %w", err)
	}
	return nil
}
