package state

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"sojourn/cts/internal/disk"
	"sojourn/cts/record"
)

// ErrReplaced means that a snapshot from another member replaced the store's data during a read.
var ErrReplaced = errors.New("the store was replaced by a snapshot during the read")

// pageBytes is how much data one read transaction exports. A page may exceed it by one key-value
// pair.
const pageBytes = 1 << 20

// Backup writes a point-in-time backup of all data to dst, encrypted with cipher unless that is
// nil. note is an encoded record.BackupInfo, which is stored in the backup's header.
func (f *Machine) Backup(dst io.Writer, note []byte, cipher *disk.Cipher) error {
	r, err := f.openExport()
	if err != nil {
		return err
	}
	defer r.close()
	_, err = r.writeStream(dst, func(Meta) StreamHeader { return StreamHeader{Config: note} }, false, cipher)
	return err
}

// WriteSnapshot writes a point-in-time copy of the store to dst for another member, and returns the
// metadata of that state. The copy includes the raft configuration and all metadata keys except
// record.MetaKey. A slow dst blocks no other operation, and only makes Badger retain the exported
// key versions. WriteSnapshot first waits for the startup integrity check.
func (f *Machine) WriteSnapshot(dst io.Writer) (Meta, error) {
	r, err := f.openExport()
	if err != nil {
		return Meta{}, err
	}
	defer r.close()
	return r.writeSnapshot(dst)
}

// openExport waits for the startup integrity check, and returns a reader of the current state, which
// the caller must close.
func (f *Machine) openExport() (*pinnedReader, error) {
	if err := f.awaitIntegrityCheck(); err != nil {
		return nil, err
	}
	r := &pinnedReader{fsm: f}
	return r, r.open()
}

// writeSnapshot writes the pinned state to dst as a snapshot. Every call writes the same bytes.
func (r *pinnedReader) writeSnapshot(dst io.Writer) (Meta, error) {
	return r.writeStream(dst, func(m Meta) StreamHeader { return StreamHeader{ConfigIndex: m.ConfigIndex, Config: m.Config} }, true, nil)
}

// writeStream writes the pinned state to dst in the format of backups and snapshots, and returns
// its metadata. It reads one page at a time and holds no lock while it writes to dst.
// includeMetadata selects whether the store's metadata keys are included.
func (r *pinnedReader) writeStream(dst io.Writer, makeHeader func(Meta) StreamHeader, includeMetadata bool, cipher *disk.Cipher) (meta Meta, err error) {
	if err := r.view(func(v View) error {
		meta, err = v.Meta()
		return err
	}); err != nil {
		return Meta{}, err
	}
	header := makeHeader(meta)
	header.Index, header.Term = meta.Applied, meta.Term
	var page bytes.Buffer
	w, err := NewStreamWriter(&page, header, cipher)
	if err != nil {
		return Meta{}, err
	}
	var totals record.Totals
	var nextKey []byte // first key of the next page
	for more := true; more; {
		more = false
		err := r.view(func(v View) error {
			return v.Scan(nil, nextKey, func(key, value []byte) (bool, error) {
				if page.Len() >= pageBytes {
					nextKey, more = append(nextKey[:0], key...), true
					return false, nil
				}
				switch {
				case bytes.Equal(key, record.MetaKey()), record.IsMetadataKey(key) && !includeMetadata:
					return true, nil
				case !record.IsMetadataKey(key):
					AddToTotals(&totals, key, value)
				}
				return true, w.WritePair(key, value)
			})
		})
		if err == nil && !more {
			err = w.Close(totals)
		}
		if err != nil {
			return Meta{}, err
		}
		if _, err := page.WriteTo(dst); err != nil {
			return Meta{}, fmt.Errorf("write: %w", err)
		}
	}
	return meta, nil
}

// pinnedReader reads the store at one fixed log index across several short transactions.
type pinnedReader struct {
	fsm      *Machine
	index    uint64
	installs uint64
}

// open pins the current log index, so that Badger retains the data at that index until close is
// called.
func (r *pinnedReader) open() error {
	r.fsm.mu.RLock()
	defer r.fsm.mu.RUnlock()
	if r.fsm.closed {
		return ErrClosed
	}
	r.index, r.installs = r.fsm.pin(), r.fsm.installs
	return nil
}

func (r *pinnedReader) close() { r.fsm.unpin(r.index) }

// view calls fn with a read-only view at the pinned log index. It returns ErrReplaced if a snapshot
// has been installed since the reader was opened.
func (r *pinnedReader) view(fn func(View) error) error {
	r.fsm.mu.RLock()
	defer r.fsm.mu.RUnlock()
	switch {
	case r.fsm.closed:
		return ErrClosed
	case r.fsm.installs != r.installs:
		return ErrReplaced
	}
	txn := r.fsm.db.NewTransactionAt(r.index, false)
	defer txn.Discard()
	return fn(View{txn})
}
