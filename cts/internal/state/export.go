package state

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"sojourn/cts/internal/disk"
	"sojourn/cts/record"
)

// ErrReplaced says that a snapshot of another member took the store's place while
// somebody read it.
var ErrReplaced = errors.New("the store was replaced by a snapshot during the read")

// pageBytes is how much is read from the store at a time, or one pair more.
const pageBytes = 1 << 20

// Backup writes what is stored now, as Stream does, sealed by box. note says something about
// the backup, as record.Note does.
func (f *Machine) Backup(to io.Writer, note []byte, box *disk.Box) error {
	_, err := f.stream(to, func(Meta) StreamHeader { return StreamHeader{Config: note} }, false, box)
	return err
}

// Stream writes the store as it is now, with the store's own keys but for its record, and the
// configuration. It returns what it wrote. Who takes it may be as slow as they like: nobody waits
// for that, and all that is kept for them is what was there when they began. It waits until the
// store is known to be whole.
func (f *Machine) Stream(to io.Writer) (Meta, error) {
	return f.stream(to, func(m Meta) StreamHeader { return StreamHeader{ConfigIndex: m.ConfigIndex, Config: m.Config} }, true, nil)
}

func (f *Machine) stream(to io.Writer, begin func(Meta) StreamHeader, own bool, box *disk.Box) (meta Meta, err error) {
	if err := f.awaitProof(); err != nil {
		return Meta{}, err
	}
	s := standing{f: f}
	if err := s.begin(); err != nil {
		return Meta{}, err
	}
	defer s.end()
	if err := s.view(func(v View) error {
		meta, err = v.Meta()
		return err
	}); err != nil {
		return Meta{}, err
	}
	header := begin(meta)
	header.Index, header.Term = meta.Applied, meta.Term
	var page bytes.Buffer
	w, err := NewStreamWriter(&page, header, box)
	if err != nil {
		return Meta{}, err
	}
	var t record.Totals
	var next []byte // where the next page begins
	for more := true; more; {
		more = false
		err := s.view(func(v View) error {
			return v.Scan(nil, next, func(key, value []byte) (bool, error) {
				if page.Len() >= pageBytes {
					next, more = append(next[:0], key...), true
					return false, nil
				}
				switch {
				case bytes.Equal(key, record.MetaKey()), record.Own(key) && !own:
					return true, nil
				case !record.Own(key):
					Add(&t, key, value)
				}
				return true, w.Pair(key, value)
			})
		})
		if err == nil && !more {
			err = w.Close(t)
		}
		if err != nil {
			return Meta{}, err
		}
		if _, err := page.WriteTo(to); err != nil {
			return Meta{}, fmt.Errorf("write: %w", err)
		}
	}
	return meta, nil
}

// standing is the store at one index, for whoever reads it piece by piece.
type standing struct {
	f        *Machine
	index    uint64
	installs uint64
}

func (s *standing) begin() error {
	s.f.mu.RLock()
	defer s.f.mu.RUnlock()
	if s.f.closed {
		return ErrClosed
	}
	s.index, s.installs = s.f.pin(), s.f.installs
	return nil
}

func (s *standing) end() { s.f.unpin(s.index) }

func (s *standing) view(fn func(View) error) error {
	s.f.mu.RLock()
	defer s.f.mu.RUnlock()
	switch {
	case s.f.closed:
		return ErrClosed
	case s.f.installs != s.installs:
		return ErrReplaced
	}
	txn := s.f.db.NewTransactionAt(s.index, false)
	defer txn.Discard()
	return fn(View{txn})
}
