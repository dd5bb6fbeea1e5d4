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

// openKind is the kind of files that have the logins that go on.
const openKind = "open"

// Open returns a book with what its folder remembers. A folder that cannot be used is no fault:
// then the latest logins are remembered in memory. The key must be one of AES.
func Open(c Config) (*Book, error) {
	b := &Book{
		config: c, open: map[string]*entry{}, ended: logbook.Counts{Most: maxJourneys}, asking: make(chan struct{}, maxQuestions), wake: make(chan struct{}, 1), stop: make(chan struct{}),
		folder: folder{mark: markOf(c.Key), full: c.full},
	}
	for kind, s := range map[string]*archive{"failed": &b.failed, "succeeded": &b.succeeded, "strays": &b.strays} {
		*s = archive{kind: kind, limit: limitOf(c.Most)}
	}
	if c.Key != nil {
		block, err := aes.NewCipher(c.Key)
		if err != nil {
			return nil, fmt.Errorf("derive login history key: %w", err)
		}
		if b.folder.seal, err = cipher.NewGCMWithRandomNonce(block); err != nil {
			return nil, fmt.Errorf("derive login history key: %w", err)
		}
	}
	if err := b.recover(); b.folder.Root == nil && err != nil {
		b.fault(err)
	} else if err != nil {
		c.Log.Warn("cannot read part of the stored login history", "err", err)
	}
	b.stopped.Go(b.run)
	return b, nil
}

// recover finds out what there is in the folder.
func (b *Book) recover() error {
	if b.config.Folder == "" {
		return nil
	}
	if err := os.MkdirAll(b.config.Folder, 0o700); err != nil {
		return err
	}
	root, err := os.OpenRoot(b.config.Folder)
	if err != nil {
		return err
	}
	b.folder.Root = root
	all, err := fs.ReadDir(root.FS(), ".")
	if err != nil {
		return err
	}
	var journals []file
	var errs []error
	foreign := 0
	for _, entry := range all {
		kind, number, ok := named(entry.Name())
		if !ok {
			continue
		}
		b.number = max(b.number, number)
		f := file{name: entry.Name(), number: number}
		mine, err := b.inspect(&f)
		at := slices.IndexFunc(b.archives(), func(s *archive) bool { return s.kind == kind })
		switch {
		case err != nil:
			errs = append(errs, err)
		case mine && kind == openKind:
			journals = append(journals, f)
		case mine && at >= 0 && f.count > 0:
			b.archives()[at].files = append(b.archives()[at].files, f)
		default:
			if !mine {
				foreign++
			}
			errs = append(errs, b.folder.remove(f.name))
		}
	}
	if foreign > 0 {
		b.config.Log.Warn("discarded stored login history that was encrypted with a different key", "files", foreign)
	}
	for _, s := range b.archives() {
		slices.SortFunc(s.files, byNumber)
	}
	slices.SortFunc(journals, byNumber)
	return errors.Join(append(errs, b.recount(), b.resume(journals))...)
}

func byNumber(a, b file) int { return cmp.Compare(a.number, b.number) }

// inspect reads what a file says of itself, or, if the member died before that was written, what is
// in it, and cuts off its torn end. A file of another key is not ours.
func (b *Book) inspect(f *file) (mine bool, err error) {
	info, err := b.folder.Stat(f.name)
	if err != nil {
		return false, err
	}
	head, err := b.folder.load(&file{name: f.name, size: int64(fileHead)}, nil)
	if err != nil {
		return false, err
	}
	if len(head) < fileHead { // it died as it began the file
		return true, nil
	}
	if mark(head[:len(mark{})]) != b.folder.mark {
		return false, nil
	}
	f.size = info.Size()
	var finished bool
	if f.span, finished = spanOf(head); finished {
		return true, nil
	}
	f.span = span{}
	c, err := b.load(f)
	if err != nil {
		return true, err
	}
	f.size = c.whole
	for r := range c.all(math.MaxInt64) {
		l := c.head(r)
		f.note(&l)
	}
	on, err := b.folder.OpenFile(f.name, os.O_WRONLY, 0)
	if err != nil {
		return true, err
	}
	err = on.Truncate(f.size)
	return true, errors.Join(err, (&output{file: *f, on: on}).finish(b.folder.mark))
}

// load reads a file.
func (b *Book) load(f *file) (c contents, err error) {
	data, err := b.folder.load(f, nil)
	c.read(data, b.folder.seal)
	return c, err
}

// recount has the figures of the last hour tell of what ended before the start.
func (b *Book) recount() error {
	since := nanos(b.config.Now().Add(-logbook.Hour * time.Minute))
	for _, s := range []*archive{&b.failed, &b.succeeded} {
		for i := range s.files {
			f := &s.files[i]
			if f.last < since {
				continue
			}
			c, err := b.load(f)
			if err != nil {
				return err
			}
			for r := range c.all(f.count) {
				if l := c.head(r); r.latest >= since && l.Outcome.Ended() {
					b.tally.Ended(&l)
				}
			}
		}
	}
	return nil
}

// resume takes up the logins that went on when the member ended. The last journal may be from before
// the end of some of them. Requests that came behind an end are in no archive yet, and stay.
func (b *Book) resume(journals []file) error {
	for _, f := range slices.Backward(journals) {
		b.journals = append(b.journals, f.name)
		c, err := b.load(&f)
		if err != nil {
			return err
		}
		for r, rest := range c.all(f.count) {
			r.rest(rest)
			if l := c.login(r, b.config.Member); b.open[l.ID] == nil {
				one := &entry{Login: l}
				one.Steps = nil
				for _, s := range l.Steps {
					one.add(s)
				}
				b.open[l.ID] = one
			}
		}
	}
	if len(b.open) == 0 {
		return nil
	}
	ids, since := make([]string, 0, len(b.open)), b.config.Now()
	for id, one := range b.open {
		ids = append(ids, id)
		if one.Began.Before(since) {
			since = one.Began
		}
	}
	ended, err := b.Known(context.Background(), since, ids)
	if err != nil {
		return err
	}
	for _, l := range ended {
		if (l.Outcome == logbook.Succeeded || l.Outcome == logbook.Failed) && !b.open[l.ID].Latest.After(l.Latest) {
			delete(b.open, l.ID)
		}
	}
	for _, one := range b.open {
		b.steps += len(one.steps)
	}
	return nil
}
