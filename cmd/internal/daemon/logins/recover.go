package logins

import (
	"cmp"
	"context"
	"crypto/aes"
	"crypto/cipher"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"slices"
	"time"

	"sojourn/http/logbook"
)

// journalKind is the file name prefix of journal files, which hold the logins in progress.
const journalKind = "open"

// Open loads the login history from c.Dir and starts the goroutine that writes to it. An unusable
// directory is not an error: the history then holds recent logins only in memory. Open fails only
// if c.Key is not a valid AES key.
func Open(c Config) (*History, error) {
	h := &History{
		config: c, active: map[string]*activeLogin{}, journeyCounts: logbook.Counts{Most: maxJourneys}, querySlots: make(chan struct{}, maxConcurrentQueries), wake: make(chan struct{}, 1), stop: make(chan struct{}),
		dir: historyDir{magic: magicForKey(c.Key), wrapWriter: c.wrapWriter}, Traffic: newTrafficCounter(maxCounters),
	}
	for kind, a := range map[string]*archive{"failed": &h.failed, "succeeded": &h.succeeded, "strays": &h.incomplete} {
		*a = archive{kind: kind, limits: newArchiveLimits(c.MaxLogins)}
	}
	if c.Key != nil {
		block, err := aes.NewCipher(c.Key)
		if err != nil {
			return nil, fmt.Errorf("derive login history key: %w", err)
		}
		if h.dir.aead, err = cipher.NewGCMWithRandomNonce(block); err != nil {
			return nil, fmt.Errorf("derive login history key: %w", err)
		}
	}
	if err := h.loadDir(); h.dir.Root == nil && err != nil {
		h.reportWriteError(err)
	} else if err != nil {
		c.Log.Warn("cannot read part of the stored login history", "err", err)
	}
	h.stopped.Go(h.runWriter)
	return h, nil
}

// loadDir opens the history directory and restores the archives, statistics and logins in progress
// from its files. It deletes empty files and files that were encrypted with a different key.
func (h *History) loadDir() error {
	if h.config.Dir == "" {
		return nil
	}
	if err := os.MkdirAll(h.config.Dir, 0o700); err != nil {
		return err
	}
	root, err := os.OpenRoot(h.config.Dir)
	if err != nil {
		return err
	}
	h.dir.Root = root
	entries, err := fs.ReadDir(root.FS(), ".")
	if err != nil {
		return err
	}
	var journals []fileInfo
	var errs []error
	foreign := 0
	for _, entry := range entries {
		kind, number, ok := parseFileName(entry.Name())
		if !ok {
			continue
		}
		h.lastFileNumber = max(h.lastFileNumber, number)
		f := fileInfo{name: entry.Name(), number: number}
		keyMatches, err := h.inspectFile(&f)
		i := slices.IndexFunc(h.archives(), func(a *archive) bool { return a.kind == kind })
		switch {
		case err != nil:
			errs = append(errs, err)
		case keyMatches && kind == journalKind:
			journals = append(journals, f)
		case keyMatches && i >= 0 && f.count > 0:
			h.archives()[i].files = append(h.archives()[i].files, f)
		default:
			if !keyMatches {
				foreign++
			}
			errs = append(errs, h.dir.remove(f.name))
		}
	}
	if foreign > 0 {
		h.config.Log.Warn("discarded stored login history that was encrypted with a different key", "files", foreign)
	}
	for _, a := range h.archives() {
		slices.SortFunc(a.files, compareFileNumbers)
	}
	slices.SortFunc(journals, compareFileNumbers)
	return errors.Join(append(errs, h.rebuildTally(), h.replayJournals(journals), h.loadTraffic(entries), h.loadClients())...)
}

func compareFileNumbers(x, y fileInfo) int { return cmp.Compare(x.number, y.number) }

// inspectFile fills in f from the file's header, and reports whether the file was written with the
// current key. If a crash left the file unfinished, inspectFile rebuilds the header from the
// records and truncates any partial frame.
func (h *History) inspectFile(f *fileInfo) (keyMatches bool, err error) {
	info, err := h.dir.Stat(f.name)
	if err != nil {
		return false, err
	}
	header, err := h.dir.readFile(&fileInfo{name: f.name, size: int64(fileHeaderSize)}, nil)
	if err != nil {
		return false, err
	}
	if len(header) < fileHeaderSize { // the member crashed while it was creating the file
		return true, nil
	}
	if fileMagic(header[:len(fileMagic{})]) != h.dir.magic {
		return false, nil
	}
	f.size = info.Size()
	var finished bool
	if f.fileSummary, finished = decodeHeader(header); finished {
		return true, nil
	}
	f.fileSummary = fileSummary{}
	c, err := h.readContents(f)
	if err != nil {
		return true, err
	}
	f.size = c.validBytes
	for r := range c.records(math.MaxInt64) {
		l := c.loginFromHeader(r)
		f.include(&l)
	}
	osFile, err := h.dir.OpenFile(f.name, os.O_WRONLY, 0)
	if err != nil {
		return true, err
	}
	err = osFile.Truncate(f.size)
	return true, errors.Join(err, (&fileWriter{fileInfo: *f, osFile: osFile}).finish(h.dir.magic))
}

// readContents reads, decrypts and parses a history file.
func (h *History) readContents(f *fileInfo) (c fileContents, err error) {
	data, err := h.dir.readFile(f, nil)
	c.parse(data, h.dir.aead)
	return c, err
}

// rebuildTally restores the login statistics of the last hour from the history files after a
// restart.
func (h *History) rebuildTally() error {
	since := toUnixNano(h.config.Now().Add(-logbook.Hour * time.Minute))
	for _, a := range []*archive{&h.failed, &h.succeeded} {
		for i := range a.files {
			f := &a.files[i]
			if f.last < since {
				continue
			}
			c, err := h.readContents(f)
			if err != nil {
				return err
			}
			for r := range c.records(f.count) {
				if l := c.loginFromHeader(r); r.latest >= since && l.Outcome.Ended() {
					h.tally.Ended(&l)
				}
			}
		}
	}
	return nil
}

// replayJournals restores from the journal files the logins that were in progress when the member
// stopped. A journal may be outdated, so logins that the history already records as finished are
// skipped. The exception is a login with a request later than its recorded end, because only the
// journal has that request.
func (h *History) replayJournals(journals []fileInfo) error {
	for _, f := range slices.Backward(journals) {
		h.staleJournals = append(h.staleJournals, f.name)
		c, err := h.readContents(&f)
		if err != nil {
			return err
		}
		for r, rest := range c.records(f.count) {
			r.decodeSteps(rest)
			if l := c.loginFromRecord(r, h.config.Member); h.active[l.ID] == nil {
				e := &activeLogin{Login: l}
				e.Steps = nil
				for _, s := range l.Steps {
					e.appendStep(s)
				}
				h.active[l.ID] = e
			}
		}
	}
	if len(h.active) == 0 {
		return nil
	}
	ids, since := make([]string, 0, len(h.active)), h.config.Now()
	for id, e := range h.active {
		ids = append(ids, id)
		if e.Began.Before(since) {
			since = e.Began
		}
	}
	ended, err := h.FindByIDs(context.Background(), since, ids)
	if err != nil {
		return err
	}
	for _, l := range ended {
		if (l.Outcome == logbook.Succeeded || l.Outcome == logbook.Failed) && !h.active[l.ID].Latest.After(l.Latest) {
			delete(h.active, l.ID)
		}
	}
	for _, e := range h.active {
		h.activeSteps += len(e.steps)
	}
	return nil
}
