package logins

import (
	"crypto/sha256"
	"errors"
	"slices"
	"time"

	"sojourn/http/logbook"
)

// Timing and batch sizes of the background goroutine that writes the history files. Logins never
// wait for it.

const (
	flushDelay = 200 * time.Millisecond
	// cleanupInterval is how often expired files are deleted while no logins arrive.
	cleanupInterval = time.Hour
	// maxJournalGrowth is the number of bytes by which the journal (the file of logins in progress)
	// may grow before it is compacted into a new file.
	maxJournalGrowth = 1 << 20
	// expiryScanInterval is the minimum time between scans for logins that have timed out.
	// diskEvictionInterval is the minimum time between file deletions while the disk is nearly
	// full.
	expiryScanInterval   = 10 * time.Second
	diskEvictionInterval = 5 * time.Second
	// maxLoginsPerFrame limits the logins that are written to a history file in one checksummed
	// batch (frame).
	maxLoginsPerFrame = 1000
)

// magicForKey returns the bytes with which a login history file starts. They show whether the file
// is encrypted, and with which key. A nil key means no encryption.
func magicForKey(key []byte) (m fileMagic) {
	copy(m[:], "sjlogin1")
	if key != nil {
		sum := sha256.Sum256(key)
		copy(m[8:], sum[:])
	}
	return m
}

// Close stops the writer goroutine, flushes the remaining logins and closes the history files.
func (h *History) Close() error {
	close(h.stop)
	h.stopped.Wait()
	if h.dir.Root == nil {
		return nil
	}
	h.flush()
	h.saveTraffic()
	h.saveClients()
	var errs []error
	for _, a := range h.archives() {
		errs = append(errs, h.finishFile(a))
	}
	if h.journal != nil {
		errs = append(errs, h.journal.osFile.Close())
	}
	return errors.Join(append(errs, h.dir.Close())...)
}

// runWriter flushes new logins to disk until the history is closed. It waits flushDelay before each
// flush, to batch the writes.
func (h *History) runWriter() {
	cleanup := time.NewTicker(cleanupInterval)
	defer cleanup.Stop()
	saveTraffic := time.NewTicker(trafficSaveInterval)
	defer saveTraffic.Stop()
	saveClients := time.NewTicker(clientsSaveInterval)
	defer saveClients.Stop()
	for {
		select {
		case <-h.stop:
			return
		case <-h.wake:
		case <-cleanup.C:
		case <-saveTraffic.C:
			h.saveTraffic()
			continue
		case <-saveClients.C:
			h.saveClients()
			continue
		}
		select {
		case <-h.stop:
			return
		case <-time.After(flushDelay):
		}
		h.flush()
	}
}

// flush deletes expired data, and then writes new logins to the archive files and the journal. It
// logs errors instead of returning them.
func (h *History) flush() {
	h.writeMu.Lock()
	defer h.writeMu.Unlock()
	h.removeExpired()
	if h.dir.Root == nil || h.evictIfDiskLow() {
		return
	}
	var errs []error
	for _, a := range h.archives() {
		errs = append(errs, h.flushArchive(a))
	}
	if err := errors.Join(append(errs, h.writeJournal())...); err != nil {
		h.reportWriteError(err)
		return
	}
	h.mu.Lock()
	lost := h.lost
	h.lost = 0
	h.mu.Unlock()
	if h.writeFailing || lost > 0 {
		h.config.Log.Info("login history is being written to disk again", "lost", lost)
	}
	h.writeFailing = false
}

// reportWriteError logs that the history cannot be written to disk. It logs only the first error
// until a flush succeeds again.
func (h *History) reportWriteError(err error) {
	if !h.writeFailing {
		h.config.Log.Warn("cannot write login history to disk: recent logins are held in memory until this member stops", "err", err)
	}
	h.writeFailing = true
}

// removeExpired archives the logins in progress that have timed out, and deletes the history files
// that exceed the age, count or size limits.
func (h *History) removeExpired() {
	if h.config.CheckClock != nil && h.config.CheckClock() != nil {
		return
	}
	now := h.config.Now()
	var evicted []fileInfo
	h.mu.Lock()
	if now.Sub(h.lastExpiryScan) > expiryScanInterval {
		h.lastExpiryScan = now
		for _, e := range h.active {
			if now.After(e.Expires) {
				h.moveToArchive(e)
			}
		}
	}
	for _, a := range h.archives() {
		evicted = append(evicted, a.evictFiles(toUnixNano(now.Add(-h.config.Retention)))...)
	}
	h.mu.Unlock()
	for _, f := range evicted {
		if err := h.dir.remove(f.name); err != nil {
			h.reportWriteError(err)
		}
	}
}

// evictIfDiskLow reports whether the disk is nearly full. If so, it also deletes the oldest history
// file, at most once per diskEvictionInterval.
func (h *History) evictIfDiskLow() bool {
	if h.config.IsDiskLow == nil || !h.config.IsDiskLow() {
		return false
	}
	now := h.config.Now()
	if now.Sub(h.lastDiskEviction) < diskEvictionInterval { // wait until the store has measured the free disk space again
		return true
	}
	h.lastDiskEviction = now
	var oldest *archive
	h.mu.Lock()
	for _, a := range h.archives() {
		if len(a.files) > 0 && (a.current == nil || len(a.files) > 1) && (oldest == nil || a.files[0].last < oldest.files[0].last) {
			oldest = a
		}
	}
	var name string
	if oldest != nil {
		name = oldest.files[0].name
		oldest.files = slices.Delete(oldest.files, 0, 1)
	}
	h.mu.Unlock()
	if name != "" {
		h.config.Log.Info("disk is nearly full: deleted the oldest login history", "file", name)
		if err := h.dir.remove(name); err != nil {
			h.reportWriteError(err)
		}
	}
	return true
}

// flushArchive writes an archive's pending logins to its current file, and starts a new file
// whenever that file is full.
func (h *History) flushArchive(a *archive) error {
	for {
		h.mu.Lock()
		batch, dequeuedBefore := slices.Clone(a.pending[:min(len(a.pending), maxLoginsPerFrame)]), a.dequeued
		h.mu.Unlock()
		if len(batch) == 0 {
			return nil
		}
		if a.current == nil {
			h.lastFileNumber++
			out, err := h.dir.createFile(a.kind, h.lastFileNumber)
			if err != nil {
				return err
			}
			h.mu.Lock()
			a.current, a.files = out, append(a.files, out.fileInfo)
			h.mu.Unlock()
		}
		n, err := a.current.writeFrame(batch)
		if err != nil {
			return errors.Join(err, h.finishFile(a))
		}
		h.mu.Lock()
		a.files[len(a.files)-1] = a.current.fileInfo
		a.dequeue(max(0, dequeuedBefore+n-a.dequeued))
		h.mu.Unlock()
		if a.current.size >= a.limits.maxFileSize() || a.current.count >= a.limits.maxLogins/minFilesPerArchive {
			if err := h.finishFile(a); err != nil {
				return err
			}
		}
	}
}

// finishFile finalizes and closes the archive's current file, if any. It deletes the file if it
// holds no logins.
func (h *History) finishFile(a *archive) error {
	if a.current == nil {
		return nil
	}
	out := a.current
	h.mu.Lock()
	a.current = nil
	if out.count == 0 {
		a.files = a.files[:len(a.files)-1]
	}
	h.mu.Unlock()
	if out.count == 0 {
		return errors.Join(out.osFile.Close(), h.dir.remove(out.name))
	}
	return out.finish(h.dir.magic)
}

// writeJournal saves the logins in progress to the journal file, from which they are restored after
// a restart. It normally appends only the changed logins; recovery uses the last record of each. If
// the journal is missing or has grown too large, writeJournal writes all logins in progress to a
// new journal and deletes the old ones.
func (h *History) writeJournal() error {
	rewrite := h.journal == nil || h.journal.size > h.journalBaseSize+maxJournalGrowth
	logins := h.takeActiveLogins(rewrite)
	if len(logins) == 0 && !rewrite {
		return nil
	}
	if rewrite {
		if h.journal != nil {
			h.staleJournals = append(h.staleJournals, h.journal.name)
			if err := h.journal.osFile.Close(); err != nil {
				return err
			}
			h.journal = nil
		}
		if len(logins) > 0 {
			var err error
			h.lastFileNumber++
			if h.journal, err = h.dir.createFile(journalKind, h.lastFileNumber); err != nil {
				return err
			}
		}
	}
	for len(logins) > 0 {
		n, err := h.journal.writeFrame(logins)
		if err != nil {
			h.staleJournals = append(h.staleJournals, h.journal.name)
			err = errors.Join(err, h.journal.osFile.Close())
			h.journal = nil // makes the next flush rewrite the whole journal
			return err
		}
		logins = logins[n:]
	}
	if !rewrite {
		return nil
	}
	if h.journal != nil {
		h.journalBaseSize = h.journal.size
	}
	for len(h.staleJournals) > 0 {
		if err := h.dir.remove(h.staleJournals[0]); err != nil {
			return err
		}
		h.staleJournals = h.staleJournals[1:]
	}
	return nil
}

// takeActiveLogins returns copies of the logins in progress that have changed since the last call,
// or of all logins in progress if all is true. It clears their dirty flags.
func (h *History) takeActiveLogins(all bool) []*logbook.Login {
	var copies []activeLogin
	h.mu.Lock()
	for _, e := range h.dirty {
		e.dirty = false
		if !all && h.active[e.ID] == e {
			copies = append(copies, e.clone())
		}
	}
	clear(h.dirty)
	h.dirty = h.dirty[:0]
	if all {
		for _, e := range h.active {
			copies = append(copies, e.clone())
		}
	}
	h.mu.Unlock()
	logins := make([]*logbook.Login, len(copies))
	for i := range copies {
		logins[i] = copies[i].toLogin(h.config.Member)
	}
	return logins
}
