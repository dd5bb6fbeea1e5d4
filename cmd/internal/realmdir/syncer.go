package realmdir

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/google/uuid"

	"sojourn/actors/node"
	"sojourn/actors/nodes"
	"sojourn/actors/tree"
	"sojourn/http/service/config"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

// Store holds the configuration documents of realms. Replace is atomic.
type Store interface {
	Documents(ctx context.Context, kind realm.DocumentKind, r realm.Name) ([]realm.Document, error)
	Replace(ctx context.Context, writes []realm.DocumentWrite) error
}

// Syncer keeps the stored realm configuration equal to the files in a directory (the realmsDir
// setting). Only the raft leader writes, so that members with different files do not undo each
// other's writes. A new leader applies its own files.
type Syncer struct {
	dir        string
	files      fs.FS
	store      Store
	types      *node.Registry
	deployment realm.Deployment
	log        *slog.Logger

	mu              sync.Mutex // guards the fields below
	lastSeenHash    [32]byte   // hash of the files at the previous poll, used to wait until they stop changing
	appliedHash     [32]byte   // hash of the files last applied to the store; zero while this member is not the leader
	appliedAt       time.Time
	referencedFiles []realmFile // files that the configuration files refer to, such as script sources
}

// pollInterval is how often the directory is checked for changes. resyncInterval is how often an
// unchanged directory is applied again, because restoring a backup may have changed the store.
const (
	pollInterval   = 2 * time.Second
	resyncInterval = time.Minute
)

// managedKinds returns the kinds of configuration documents that a Syncer loads from its directory.
func managedKinds() []config.Kind {
	return slices.DeleteFunc(config.Kinds(), func(k config.Kind) bool { return !k.InFiles })
}

// Open returns a Syncer for the realms directory dir. It returns an error if dir does not exist or
// contains no configuration files.
func Open(dir string, store Store, deployment realm.Deployment, log *slog.Logger) (*Syncer, error) {
	s := &Syncer{dir: dir, files: os.DirFS(dir), store: store, types: nodes.Builtin(), deployment: deployment, log: log}
	if _, err := readRealmFiles(s.files); err != nil {
		return nil, fmt.Errorf("realmsDir %s: %w", dir, err)
	}
	return s, nil
}

// Check returns the errors in the files of a realms directory, each with its file and line.
func Check(dir string, deployment realm.Deployment) []error {
	files, err := readRealmFiles(os.DirFS(dir))
	if err != nil {
		return []error{err}
	}
	var errs []error
	for _, e := range buildDesiredState(os.DirFS(dir), files, nodes.Builtin(), deployment).errs {
		place := filepath.Join(dir, e.file)
		if e.line > 0 {
			place += ":" + strconv.Itoa(e.line)
		}
		errs = append(errs, fmt.Errorf("%s: %w", place, e.err))
	}
	return errs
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
		s.mu.Lock()
		var err error
		if isLeader() {
			err = s.poll(ctx, false)
		} else {
			s.appliedHash = [32]byte{}
		}
		s.mu.Unlock()
		if err != nil && ctx.Err() == nil {
			s.log.Error("cannot apply realmsDir: the previous configuration stays in effect", "folder", s.dir, "err", err)
		}
	}
}

// InitialSync applies the directory to the store once, before the member reports that it is ready.
// A failure is only logged, so that the member can still serve the stored configuration.
func (s *Syncer) InitialSync(ctx context.Context) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.poll(ctx, true); err != nil {
		s.log.Error("cannot apply realmsDir yet", "folder", s.dir, "err", err)
	}
}

// poll reads the directory and applies it to the store if it has changed or resyncInterval has
// passed. Unless immediate is true, a change is applied only after two consecutive polls see the
// same content, which skips half-written files.
func (s *Syncer) poll(ctx context.Context, immediate bool) error {
	files, err := readRealmFiles(s.files)
	if err != nil {
		return err
	}
	dirReader := fileReader{files: s.files}
	for i, file := range s.referencedFiles {
		s.referencedFiles[i].raw, _ = dirReader.read(file.path) // a read error is reported later, for the journey that needs the file
	}
	hash := hashFiles(files, s.referencedFiles)
	stable := s.lastSeenHash == hash
	alreadyApplied := hash == s.appliedHash
	if s.lastSeenHash = hash; alreadyApplied && time.Since(s.appliedAt) < resyncInterval || !stable && !immediate {
		return nil
	}
	desired := buildDesiredState(s.files, files, s.types, s.deployment)
	s.referencedFiles = desired.referencedFiles
	hash = hashFiles(files, s.referencedFiles)
	if !alreadyApplied {
		for _, fileErr := range desired.errs {
			s.log.Error("invalid file in realmsDir: its previous configuration stays in effect",
				"folder", s.dir, "file", fileErr.file, "line", fileErr.line, "err", fileErr.err)
		}
	}
	if err := s.apply(ctx, desired); err != nil {
		return err
	}
	s.lastSeenHash, s.appliedHash, s.appliedAt = hash, hash, time.Now()
	return nil
}

// apply writes the desired documents that differ from the stored ones, and deletes stored documents
// that no file defines. Documents that are affected by an invalid file are left unchanged.
func (s *Syncer) apply(ctx context.Context, desired *desiredState) error {
	stored, err := s.loadStoredDocuments(ctx, desired)
	if err != nil {
		return fmt.Errorf("read stored configuration: %w", err)
	}
	closed := s.findClosedRealms(stored, desired)
	changed, removed := 0, 0
	for _, group := range desired.batches {
		var writes []realm.DocumentWrite
		for _, d := range group {
			if d.Kind == realm.KindTree && closed[d.Realm] {
				continue
			}
			previous, exists := stored[keyOf(d)]
			if d.Body, err = s.keepSecrets(d, previous.Body); err != nil {
				return err
			}
			if !exists || string(previous.Body) != string(d.Body) {
				writes = append(writes, realm.DocumentWrite{Document: d})
			}
		}
		if err := s.store.Replace(ctx, writes); err != nil {
			return fmt.Errorf("store configuration: %w", err)
		}
		changed += len(writes)
	}
	retained := retainedWithDependencies(stored, desired)
	for _, kind := range slices.Backward(managedKinds()) {
		var writes []realm.DocumentWrite
		for key := range stored {
			if key.kind == kind.Name && !desired.defined[key] && !retained[key] && !desired.incompleteRealms[key.realm] && !desired.incompleteRealms[realm.Name(key.id)] {
				writes = append(writes, realm.DocumentWrite{Document: realm.Document{Kind: key.kind, Realm: key.realm, ID: key.id}, Delete: true})
			}
		}
		slices.SortFunc(writes, func(a, b realm.DocumentWrite) int { return strings.Compare(b.ID, a.ID) }) // delete child realms before their parents
		for batch := range slices.Chunk(writes, 500) {
			if err := s.store.Replace(ctx, batch); err != nil {
				return fmt.Errorf("delete configuration that has no file: %w", err)
			}
		}
		removed += len(writes)
	}
	if changed+removed > 0 {
		s.log.Info("applied realmsDir", "folder", s.dir, "changed", changed, "removed", removed, "faults", len(desired.errs))
	}
	return nil
}

// findClosedRealms returns the realms that have no journey yet, and must get none because their security settings
// are invalid. With the defaults instead, they could admit users whom those settings keep out.
func (s *Syncer) findClosedRealms(stored map[documentKey]realm.Document, desired *desiredState) map[realm.Name]bool {
	closed := map[realm.Name]bool{}
	for key := range desired.defined {
		if key.kind == realm.KindTree && (desired.unknownPolicy[key.realm] || desired.unknownPolicy[""]) {
			closed[key.realm] = true
		}
	}
	for key := range stored {
		if key.kind == realm.KindTree {
			delete(closed, key.realm)
		}
	}
	for name := range closed {
		s.log.Error("a realm in realmsDir accepts no logins until its settings file is valid", "folder", s.dir, "realm", name)
	}
	return closed
}

// keepSecrets returns the body to store for d, with any secrets that d omits copied from the stored
// body.
func (s *Syncer) keepSecrets(d realm.Document, stored json.RawMessage) (json.RawMessage, error) {
	if d.Kind != realm.KindNode {
		return buildStoredBody(d, stored)
	}
	body, dropped, err := s.types.KeepDocumentSecrets(d.Body, stored)
	if len(dropped) > 0 {
		s.log.Warn("removed a stored secret", "reason", node.DroppedSecretReason, "folder", s.dir, "realm", d.Realm, "node", d.ID, "attributes", dropped)
	}
	return body, err
}

// buildStoredBody returns the JSON body to store for document d, given the previously stored body
// in the argument before. An OAuth client or identity provider keeps its previous secret unless d
// specifies a new one. Other documents are returned unchanged.
func buildStoredBody(d realm.Document, before json.RawMessage) (json.RawMessage, error) {
	if d.Kind == realm.KindIdentityProvider {
		return realm.PrepareProviderForStorage(d.ID, d.Body, before)
	}
	if d.Kind != realm.KindClient {
		return d.Body, nil
	}
	w := settings.ClientWrite{Previous: before, NewID: uuid.New(), Now: time.Now()}
	_, _ = rand.Read(w.Salt[:]) // crypto/rand.Read never fails
	return settings.PrepareClientForStorage(d.ID, d.Body, w)
}

// loadStoredDocuments returns the stored documents of all managedKinds, for every realm that is in
// the store or in desired.
func (s *Syncer) loadStoredDocuments(ctx context.Context, desired *desiredState) (map[documentKey]realm.Document, error) {
	found := map[documentKey]realm.Document{}
	realms := map[realm.Name]bool{realm.Root: true}
	for key := range desired.defined {
		realms[key.realm] = true
	}
	read := func(kind realm.DocumentKind, r realm.Name) error {
		documents, err := s.store.Documents(ctx, kind, r)
		for _, d := range documents {
			found[keyOf(d)] = d
			if kind == realm.KindRealm {
				realms[realm.Name(d.ID)] = true
			}
		}
		return err
	}
	for _, kind := range managedKinds() {
		if kind.Shared {
			if err := read(kind.Name, realm.Root); err != nil {
				return nil, err
			}
			continue
		}
		for r := range realms {
			if err := read(kind.Name, r); err != nil {
				return nil, err
			}
		}
	}
	return found, nil
}

// retainedWithDependencies returns the documents that must not be deleted: those whose files are
// invalid, plus the nodes, scripts and email templates that the stored journeys among them use.
func retainedWithDependencies(stored map[documentKey]realm.Document, desired *desiredState) map[documentKey]bool {
	retained := maps.Clone(desired.retained)
	for key := range desired.retained {
		d, exists := stored[key]
		if key.kind != realm.KindTree || !exists {
			continue
		}
		t, err := tree.DecodeTree(key.id, d.Body)
		if err != nil {
			continue
		}
		j := tree.Journey{Tree: t, Nodes: map[tree.NodeID]tree.Config{}}
		add := func(id tree.NodeID) tree.Config {
			nodeKey := documentKey{realm.KindNode, key.realm, string(id)}
			retained[nodeKey] = true
			c, _ := tree.DecodeNode(stored[nodeKey].Body) // a node that cannot be decoded is treated as having no dependencies
			j.Nodes[id] = c
			return c
		}
		for id := range t.Nodes {
			children, _ := tree.Children(add(id))
			for _, child := range children {
				add(child.ID)
			}
		}
		for _, id := range j.ScriptIDs() {
			retained[documentKey{realm.KindScript, key.realm, id}] = true
		}
		for _, name := range j.EmailTemplateNames() {
			retained[documentKey{realm.KindEmailTemplate, key.realm, name}] = true
		}
	}
	return retained
}
