package logins

import (
	"crypto/sha256"
	"errors"
	"slices"
	"time"

	"sojourn/http/logbook"
)

// Logins are written some times a second, by one goroutine: nobody who logs in waits for it.

const (
	pause = 200 * time.Millisecond
	// tidying is how often at least what is too old is removed.
	tidying = time.Hour
	// maxJournal is by how much a journal grows before it begins anew.
	maxJournal = 1 << 20
	// tidyingOpen is how often it is looked for logins with which nobody goes on, givingWay how
	// often a file is removed from a disk that is nearly full.
	tidyingOpen = 10 * time.Second
	givingWay   = 5 * time.Second
	// atOnce is how many logins one frame takes at most.
	atOnce = 1000
)

// markOf is the mark of files that a key closes.
func markOf(key []byte) (m mark) {
	copy(m[:], "sjlogin1")
	if key != nil {
		sum := sha256.Sum256(key)
		copy(m[8:], sum[:])
	}
	return m
}

// Close writes what is left.
func (b *Book) Close() error {
	close(b.stop)
	b.stopped.Wait()
	if b.folder.Root == nil {
		return nil
	}
	b.write()
	var errs []error
	for _, s := range b.archives() {
		errs = append(errs, b.finish(s))
	}
	if b.journal != nil {
		errs = append(errs, b.journal.on.Close())
	}
	return errors.Join(append(errs, b.folder.Close())...)
}

func (b *Book) run() {
	tidy := time.NewTicker(tidying)
	defer tidy.Stop()
	for {
		select {
		case <-b.stop:
			return
		case <-b.wake:
		case <-tidy.C:
		}
		select {
		case <-b.stop:
			return
		case <-time.After(pause):
		}
		b.write()
	}
}

// write brings to the files what is new, and removes what is old.
func (b *Book) write() {
	b.writing.Lock()
	defer b.writing.Unlock()
	b.tidy()
	if b.folder.Root == nil || b.givesWay() {
		return
	}
	var errs []error
	for _, s := range b.archives() {
		errs = append(errs, b.fill(s))
	}
	if err := errors.Join(append(errs, b.keepJournal())...); err != nil {
		b.fault(err)
		return
	}
	b.mu.Lock()
	lost := b.lost
	b.lost = 0
	b.mu.Unlock()
	if b.faulty || lost > 0 {
		b.config.Log.Info("login history is being written to disk again", "lost", lost)
	}
	b.faulty = false
}

// fault says that the files do not work, once until they do again.
func (b *Book) fault(err error) {
	if !b.faulty {
		b.config.Log.Warn("cannot write login history to disk: recent logins are held in memory until this member stops", "err", err)
	}
	b.faulty = true
}

// tidy puts logins aside with which nobody went on in time, and removes files that are too old or
// too many.
func (b *Book) tidy() {
	now := b.config.Now()
	var old []file
	b.mu.Lock()
	if now.Sub(b.tidied) > tidyingOpen {
		b.tidied = now
		for _, one := range b.open {
			if now.After(one.Expires) {
				b.archive(one)
			}
		}
	}
	for _, s := range b.archives() {
		old = append(old, s.old(nanos(now.Add(-b.config.Keep)))...)
	}
	b.mu.Unlock()
	for _, f := range old {
		if err := b.folder.remove(f.name); err != nil {
			b.fault(err)
		}
	}
}

// givesWay reports whether the disk has no room for logins. Then it gets some from their files,
// the oldest first.
func (b *Book) givesWay() bool {
	if b.config.Low == nil || !b.config.Low() {
		return false
	}
	now := b.config.Now()
	if now.Sub(b.gaveWay) < givingWay { // the store looks at the disk from time to time
		return true
	}
	b.gaveWay = now
	var oldest *archive
	b.mu.Lock()
	for _, s := range b.archives() {
		if len(s.files) > 0 && (s.out == nil || len(s.files) > 1) && (oldest == nil || s.files[0].last < oldest.files[0].last) {
			oldest = s
		}
	}
	var name string
	if oldest != nil {
		name = oldest.files[0].name
		oldest.files = slices.Delete(oldest.files, 0, 1)
	}
	b.mu.Unlock()
	if name != "" {
		b.config.Log.Info("disk is nearly full: deleted the oldest login history", "file", name)
		if err := b.folder.remove(name); err != nil {
			b.fault(err)
		}
	}
	return true
}

// fill writes what an archive has in memory.
func (b *Book) fill(s *archive) error {
	for {
		b.mu.Lock()
		fresh, from := slices.Clone(s.fresh[:min(len(s.fresh), atOnce)]), s.gone
		b.mu.Unlock()
		if len(fresh) == 0 {
			return nil
		}
		if s.out == nil {
			b.number++
			out, err := b.folder.begin(s.kind, b.number)
			if err != nil {
				return err
			}
			b.mu.Lock()
			s.out, s.files = out, append(s.files, out.file)
			b.mu.Unlock()
		}
		n, err := s.out.add(fresh)
		if err != nil {
			return errors.Join(err, b.finish(s))
		}
		b.mu.Lock()
		s.files[len(s.files)-1] = s.out.file
		s.drop(max(0, from+n-s.gone))
		b.mu.Unlock()
		if s.out.size >= s.limit.file() || s.out.count >= s.limit.count/partsOfArchive {
			if err := b.finish(s); err != nil {
				return err
			}
		}
	}
}

// finish ends the file that is being written.
func (b *Book) finish(s *archive) error {
	if s.out == nil {
		return nil
	}
	out := s.out
	b.mu.Lock()
	s.out = nil
	if out.count == 0 {
		s.files = s.files[:len(s.files)-1]
	}
	b.mu.Unlock()
	if out.count == 0 {
		return errors.Join(out.on.Close(), b.folder.remove(out.name))
	}
	return out.finish(b.folder.mark)
}

// keepJournal writes the logins that go on and have changed, each as it stands: the next start
// reads what the last one of each says.
func (b *Book) keepJournal() error {
	anew := b.journal == nil || b.journal.size > b.grown+maxJournal
	all := b.underWay(anew)
	if len(all) == 0 && !anew {
		return nil
	}
	if anew {
		if b.journal != nil {
			b.journals = append(b.journals, b.journal.name)
			if err := b.journal.on.Close(); err != nil {
				return err
			}
			b.journal = nil
		}
		if len(all) > 0 {
			var err error
			b.number++
			if b.journal, err = b.folder.begin(openKind, b.number); err != nil {
				return err
			}
		}
	}
	for len(all) > 0 {
		n, err := b.journal.add(all)
		if err != nil {
			b.journals = append(b.journals, b.journal.name)
			err = errors.Join(err, b.journal.on.Close())
			b.journal = nil // and everything is written anew
			return err
		}
		all = all[n:]
	}
	if !anew {
		return nil
	}
	if b.journal != nil {
		b.grown = b.journal.size
	}
	for len(b.journals) > 0 {
		if err := b.folder.remove(b.journals[0]); err != nil {
			return err
		}
		b.journals = b.journals[1:]
	}
	return nil
}

// underWay are the logins that go on: all, or those that have changed since it was asked for.
func (b *Book) underWay(all bool) []*logbook.Login {
	var wanted []entry
	b.mu.Lock()
	for _, one := range b.changed {
		one.changed = false
		if !all && b.open[one.ID] == one {
			wanted = append(wanted, one.copied())
		}
	}
	clear(b.changed)
	b.changed = b.changed[:0]
	if all {
		for _, one := range b.open {
			wanted = append(wanted, one.copied())
		}
	}
	b.mu.Unlock()
	logins := make([]*logbook.Login, len(wanted))
	for i := range wanted {
		logins[i] = wanted[i].whole(b.config.Member)
	}
	return logins
}
