package state

import "sojourn/cts/internal/disk"

// PinnedView is a read-only view of the store at one log index, for long scans. Unlike a View, it
// does not delay Close or the installation of a snapshot.
type PinnedView struct{ reader pinnedReader }

// Pin returns a read-only view of the store's last committed state, which later writes do not
// change. The caller must close the view.
func (f *Machine) Pin() (*PinnedView, error) {
	p := &PinnedView{pinnedReader{fsm: f}}
	if err := p.reader.open(); err != nil {
		return nil, err
	}
	return p, nil
}

// Close lets Badger discard the key versions that only this view needed.
func (p *PinnedView) Close() { p.reader.close() }

// Keys calls visit for each key in the view that has the given prefix, in key order, until visit
// returns an error. It returns ErrClosed if the store has been closed, and ErrReplaced if a
// snapshot has replaced the data since the view was opened.
func (p *PinnedView) Keys(prefix []byte, visit func(key []byte) error) (err error) {
	defer disk.RecoverAsDamaged(p.reader.fsm.opts.Dir, &err)
	var next []byte // first key of the next batch, without the prefix
	for more := true; more && err == nil; {
		more = false
		keysRead := 0
		err = p.reader.view(func(v View) error {
			return v.Keys(prefix, next, func(key []byte) (bool, error) {
				if keysRead++; keysRead > checkBatchKeys {
					next, more = append(next[:0], key[len(prefix):]...), true
					return false, nil
				}
				return true, visit(key)
			})
		})
	}
	return err
}
