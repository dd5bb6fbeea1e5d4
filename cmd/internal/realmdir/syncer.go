package realmdir

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"sojourn/http/service/config"
)

// Syncer keeps the stored realm configuration equal to the files in a directory (the realmsDir
// setting). Only the raft leader writes, so that members with different files do not undo each
// other's writes. A new leader applies its own files, and the other members only check theirs.
type Syncer struct {
	dir     string
	service *config.Service
	log     *slog.Logger
	errors  atomic.Int64

	mu           sync.Mutex // guards the fields below
	lastSeenHash [32]byte   // hash of the files at the previous poll, used to wait until they stop changing
	loadedHash   [32]byte   // hash of the files that were last applied or checked
	loadedAt     time.Time
	wasLeader    bool        // at that time
	references   []realmFile // see Directory
}

// pollInterval is how often the directory is checked for changes. resyncInterval is how often an
// unchanged directory is applied again, because restoring a backup may have changed the store.
const (
	pollInterval   = 2 * time.Second
	resyncInterval = time.Minute
)

// Open returns a Syncer for the realms directory dir. It returns an error if dir does not exist or
// contains no configuration files.
func Open(dir string, service *config.Service, log *slog.Logger) (*Syncer, error) {
	if _, err := Read(dir, ReadOptions{Environment: service.Environment, Getenv: os.Getenv}); err != nil {
		return nil, fmt.Errorf("realmsDir %s: %w", dir, err)
	}
	return &Syncer{dir: dir, service: service, log: log}, nil
}

// Errors returns the number of errors in the directory. It is 0 for a nil Syncer.
func (s *Syncer) Errors() int {
	if s == nil {
		return 0
	}
	return int(s.errors.Load())
}

// Watch polls the directory and applies its changes to the store while isLeader returns true. It
// returns when ctx is done.
func (s *Syncer) Watch(ctx context.Context, isLeader func() bool) {
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		if err := s.poll(ctx, isLeader(), false); err != nil && ctx.Err() == nil {
			s.log.Error("cannot apply realmsDir: the previous configuration stays in effect", "folder", s.dir, "err", err)
		}
	}
}

// InitialSync applies the directory to the store once, before the member reports that it is ready.
// A failure is only logged, so that the member can still serve the stored configuration.
func (s *Syncer) InitialSync(ctx context.Context) {
	if err := s.poll(ctx, true, true); err != nil {
		s.log.Error("cannot apply realmsDir yet", "folder", s.dir, "err", err)
	}
}

// poll loads the directory if it has changed, or if resyncInterval has passed on the leader. Unless immediate is true,
// it waits until two consecutive polls see the same content, which skips half-written files.
func (s *Syncer) poll(ctx context.Context, isLeader, immediate bool) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	fsys := os.DirFS(s.dir)
	files, err := readRealmFiles(fsys)
	if err != nil {
		s.errors.Store(1)
		s.loadedHash = [32]byte{}
		return err
	}
	for i, file := range s.references {
		s.references[i].raw, _ = readReference(file.path) // a read error is reported later, for the file that needs it
	}
	hash := hashFiles(files, s.references)
	isStable := s.lastSeenHash == hash
	isNew := hash != s.loadedHash
	isDue := isLeader && (!s.wasLeader || time.Since(s.loadedAt) >= resyncInterval)
	s.lastSeenHash = hash
	s.wasLeader = s.wasLeader && isLeader
	if !isNew && !isDue || !isStable && !immediate {
		return nil
	}
	l := loader{service: s.service, log: s.log.With("folder", s.dir), isDryRun: !isLeader}
	dir, err := l.load(ctx, s.dir, fsys, files)
	if dir != nil {
		s.errors.Store(int64(len(dir.Errors)))
	}
	if errors.Is(err, errNoFiles) {
		s.errors.Store(1)
	}
	if err != nil {
		return err
	}
	for _, e := range dir.Errors {
		if isNew {
			l.log.Error("invalid file in realmsDir: its previous configuration stays in effect", "file", s.relative(e.File), "line", e.Line, "err", e.Err)
		}
	}
	for _, e := range dir.skipped {
		if isNew {
			l.log.Warn("skipped a stock object of PingAM in realmsDir, which Sojourn cannot use", "file", s.relative(e.File), "err", e.Err)
		}
	}
	s.references = dir.references
	s.lastSeenHash = hashFiles(files, s.references)
	s.loadedHash = s.lastSeenHash
	s.loadedAt = time.Now()
	s.wasLeader = isLeader
	return nil
}

func (s *Syncer) relative(file string) string {
	name, _ := filepath.Rel(s.dir, file) // cannot fail, because file was joined to dir
	return filepath.ToSlash(name)
}
