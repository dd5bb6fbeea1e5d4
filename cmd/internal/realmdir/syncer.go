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
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/google/uuid"

	"sojourn/actors/node"
	"sojourn/actors/nodes"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

// Store keeps the documents of realms. Writes happen together or not at all.
type Store interface {
	Documents(ctx context.Context, kind realm.DocumentKind, r realm.Name) ([]realm.Document, error)
	WriteDocuments(ctx context.Context, writes []realm.DocumentWrite) ([]bool, error)
}

// Folder keeps the stored realms as the files of a folder say. The member that leads
// writes, so that members with different folders do not undo each other's writes; a
// new leader brings in its own.
type Folder struct {
	dir     string
	files   fs.FS
	store   Store
	types   *node.Registry
	process realm.Deployment
	log     *slog.Logger

	mu      sync.Mutex // guards what follows
	seen    [32]byte   // of the last look: what editors are writing changes until the next
	applied [32]byte   // that the store has; zero while this member does not lead
	at      time.Time
	named   []realmFile // that those of the folder name
}

// lookEvery is how often a folder is looked at, compareEvery how often one that has
// not changed is compared with the store: a backup may have been restored.
const (
	lookEvery    = 2 * time.Second
	compareEvery = time.Minute
)

// Kinds are the documents that come from a folder.
func Kinds() []realm.DocumentKind {
	return []realm.DocumentKind{
		realm.KindRealm, realm.KindGlobal, realm.KindSettings, realm.KindTree, realm.KindNode, realm.KindScript, realm.KindEmailTemplate, realm.KindClient,
		realm.KindIdentityProvider,
	}
}

// Open refuses a folder that is not there or holds nothing.
func Open(dir string, store Store, process realm.Deployment, log *slog.Logger) (*Folder, error) {
	f := &Folder{dir: dir, files: os.DirFS(dir), store: store, types: nodes.Builtin(), process: process, log: log}
	if _, err := readFiles(f.files); err != nil {
		return nil, fmt.Errorf("realmsDir %s: %w", dir, err)
	}
	return f, nil
}

// Watch brings changes of the folder into the store until ctx ends.
func (f *Folder) Watch(ctx context.Context, leads func() bool) {
	tick := time.NewTicker(lookEvery)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		f.mu.Lock()
		var err error
		if leads() {
			err = f.look(ctx, false)
		} else {
			f.applied = [32]byte{}
		}
		f.mu.Unlock()
		if err != nil && ctx.Err() == nil {
			f.log.Error("cannot apply realmsDir: the previous configuration stays in effect", "folder", f.dir, "err", err)
		}
	}
}

// Begin brings the folder in before the member says that it is ready. What cannot be
// written does not keep it from serving what is stored.
func (f *Folder) Begin(ctx context.Context) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := f.look(ctx, true); err != nil {
		f.log.Error("cannot apply realmsDir yet", "folder", f.dir, "err", err)
	}
}

// look applies the folder when it has changed, and is as it was at the last look; at
// once, if it must be.
func (f *Folder) look(ctx context.Context, atOnce bool) error {
	files, err := readFiles(f.files)
	if err != nil {
		return err
	}
	named := journeyFolder{files: f.files}
	for i, text := range f.named {
		f.named[i].raw, _ = named.read(text.path) // the journey that needs it says what is wrong
	}
	sum := sumOf(files, f.named)
	settled := f.seen == sum
	known := sum == f.applied
	if f.seen = sum; known && time.Since(f.at) < compareEvery || !settled && !atOnce {
		return nil
	}
	wanted := readRealms(f.files, files, f.types, f.process)
	f.named = wanted.named
	sum = sumOf(files, f.named)
	if !known {
		for _, fault := range wanted.faults {
			f.log.Error("invalid file in realmsDir: its previous configuration stays in effect",
				"folder", f.dir, "file", fault.file, "line", fault.line, "err", fault.err)
		}
	}
	if err := f.apply(ctx, wanted); err != nil {
		return err
	}
	f.seen, f.applied, f.at = sum, sum, time.Now()
	return nil
}

// apply writes what differs, and removes what the folder does not have.
func (f *Folder) apply(ctx context.Context, wanted *realmsState) error {
	stored, err := f.stored(ctx, wanted)
	if err != nil {
		return fmt.Errorf("read stored configuration: %w", err)
	}
	changed, removed := 0, 0
	for _, group := range wanted.groups {
		var writes []realm.DocumentWrite
		for _, d := range group {
			was, there := stored[keyOf(d)]
			if d.Body, err = f.keepSecrets(d, was.Body); err != nil {
				return err
			}
			if !there || string(was.Body) != string(d.Body) {
				writes = append(writes, realm.DocumentWrite{Document: d})
			}
		}
		if _, err := f.store.WriteDocuments(ctx, writes); err != nil {
			return fmt.Errorf("store configuration: %w", err)
		}
		changed += len(writes)
	}
	kept := keptWith(stored, wanted)
	for _, kind := range slices.Backward(Kinds()) {
		var writes []realm.DocumentWrite
		for key := range stored {
			if key.kind == kind && !wanted.wanted[key] && !kept[key] && !wanted.closed[key.realm] && !wanted.closed[realm.Name(key.id)] {
				writes = append(writes, realm.DocumentWrite{Document: realm.Document{Kind: key.kind, Realm: key.realm, ID: key.id}, Delete: true})
			}
		}
		slices.SortFunc(writes, func(a, b realm.DocumentWrite) int { return strings.Compare(b.ID, a.ID) }) // realms below others first
		for some := range slices.Chunk(writes, 500) {
			if _, err := f.store.WriteDocuments(ctx, some); err != nil {
				return fmt.Errorf("delete configuration that has no file: %w", err)
			}
		}
		removed += len(writes)
	}
	if changed+removed > 0 {
		f.log.Info("applied realmsDir", "folder", f.dir, "changed", changed, "removed", removed, "faults", len(wanted.faults))
	}
	return nil
}

// keepSecrets returns the body to store for d, with the stored secrets that it omits.
func (f *Folder) keepSecrets(d realm.Document, stored json.RawMessage) (json.RawMessage, error) {
	if d.Kind != realm.KindNode {
		return withSecret(d, stored)
	}
	body, dropped, err := f.types.KeepDocumentSecrets(d.Body, stored)
	if len(dropped) > 0 {
		f.log.Warn("removed a stored secret", "reason", node.DroppedSecretReason, "folder", f.dir, "realm", d.Realm, "node", d.ID, "attributes", dropped)
	}
	return body, err
}

// withSecret is a document as it is to be stored: a client or an identity provider with the secret that it has, unless
// the folder says another.
func withSecret(d realm.Document, before json.RawMessage) (json.RawMessage, error) {
	if d.Kind == realm.KindIdentityProvider {
		return realm.PrepareProviderForStorage(d.ID, d.Body, before)
	}
	if d.Kind != realm.KindClient {
		return d.Body, nil
	}
	w := settings.ClientWrite{Previous: before, NewID: uuid.New(), Now: time.Now()}
	_, _ = rand.Read(w.Salt[:]) // it never fails
	return settings.PrepareClientForStorage(d.ID, d.Body, w)
}

// stored are the documents of the realms that are stored or wanted.
func (f *Folder) stored(ctx context.Context, wanted *realmsState) (map[documentKey]realm.Document, error) {
	found := map[documentKey]realm.Document{}
	realms := map[realm.Name]bool{realm.Root: true}
	for key := range wanted.wanted {
		realms[key.realm] = true
	}
	read := func(kind realm.DocumentKind, r realm.Name) error {
		documents, err := f.store.Documents(ctx, kind, r)
		for _, d := range documents {
			found[keyOf(d)] = d
			if kind == realm.KindRealm {
				realms[realm.Name(d.ID)] = true
			}
		}
		return err
	}
	for _, kind := range Kinds() {
		if kind == realm.KindRealm || kind == realm.KindGlobal {
			if err := read(kind, realm.Root); err != nil {
				return nil, err
			}
			continue
		}
		for r := range realms {
			if err := read(kind, r); err != nil {
				return nil, err
			}
		}
	}
	return found, nil
}

// keptWith adds to the kept documents what stored journeys among them need.
func keptWith(stored map[documentKey]realm.Document, wanted *realmsState) map[documentKey]bool {
	kept := maps.Clone(wanted.kept)
	for key := range wanted.kept {
		d, there := stored[key]
		if key.kind != realm.KindTree || !there {
			continue
		}
		t, err := tree.DecodeTree(key.id, d.Body)
		if err != nil {
			continue
		}
		j := tree.Journey{Tree: t, Nodes: map[tree.NodeID]tree.Config{}}
		add := func(id tree.NodeID) tree.Config {
			of := documentKey{realm.KindNode, key.realm, string(id)}
			kept[of] = true
			c, _ := tree.DecodeNode(stored[of].Body) // what cannot be read needs nothing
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
			kept[documentKey{realm.KindScript, key.realm, id}] = true
		}
		for _, name := range j.EmailTemplateNames() {
			kept[documentKey{realm.KindEmailTemplate, key.realm, name}] = true
		}
	}
	return kept
}
