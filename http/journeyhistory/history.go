// Package journeyhistory retains the published versions of journeys, and compares and restores them.
//
// It reads a realm's documents and computes the writes that record new versions. The caller commits those
// writes together with the change. Unlike the catalog's versions, which serve logins in progress, these
// versions hold no secrets or resolved placeholders, and do not include inner journeys.
//
// The package also defines the stored format of a journey's draft and tests (see Attachment).
package journeyhistory

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"sojourn/actors/catalog"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/http/changelog"
	"sojourn/internal/docindex"
	"sojourn/internal/realm"
)

// Kind is the kind of the documents that store versions. They are in the realm of their journey.
const Kind realm.DocumentKind = "journeyHistory"

// Guard returns the document that serializes the changes of a realm's configuration. Each change replaces it,
// so a write that is conditional on its revision fails if anything has changed. Release 0.4.0 replaces it only
// for a tree, node or script.
func Guard(r realm.Name) realm.Document {
	return realm.Document{Kind: Kind, Realm: r, ID: "guard", Body: []byte("{}")}
}

// Store reads configuration documents.
type Store interface {
	docindex.Store
	// ViewDocuments calls read with a getter that sees one snapshot of the store.
	ViewDocuments(ctx context.Context, read func(get realm.DocumentGetter) error) error
}

// Index finds the journeys that use a node or script, and the sizes of a realm's versions, so that a write reads
// only the journeys that it changes. It serves one Store, and is safe for concurrent use.
type Index struct {
	references *docindex.Index[partKey]
	versions   *docindex.Index[versionSummary]
	decoded    *docindex.Index[*decodedPart] // filled only by Summarize
}

// NewIndex returns an index that fills itself on demand.
func NewIndex() *Index {
	return &Index{references: docindex.New(listReferences), versions: docindex.New(summarizeDocument), decoded: docindex.New(decodePart)}
}

// History gives access to the journeys of one realm and their versions. It reads each document when it first needs it.
type History struct {
	ctx   context.Context // a History lives only during one call of Index.Read
	store Store
	index *Index
	realm realm.Name
	types *node.Registry

	parts    map[partKey]json.RawMessage // nil for a part that does not exist
	decoder  partDecoder
	current  definitions
	versions map[string][]version // by journey, oldest first
	readErr  error                // the first failure of the store
}

// Read calls use with the history of the realm r. types declares which attributes of nodes are secret. To use, a
// document that cannot be read looks missing, so it must not act on its results before Read has returned nil.
func (x *Index) Read(ctx context.Context, store Store, r realm.Name, types *node.Registry, use func(*History) error) error {
	h := &History{ctx: ctx, store: store, index: x, realm: r, types: types, parts: map[partKey]json.RawMessage{}, versions: map[string][]version{}}
	h.current = definitions{history: h}
	err := use(h)
	return cmp.Or(h.readErr, err)
}

func (h *History) noteError(err error) {
	if !errors.Is(err, realm.ErrNoDocument) {
		h.readErr = cmp.Or(h.readErr, err)
	}
}

// storedVersions returns the stored versions of a journey, oldest first.
func (h *History) storedVersions(name string) []version {
	versions, isRead := h.versions[name]
	if isRead {
		return versions
	}
	h.noteError(h.store.ScanDocuments(h.ctx, Kind, h.realm, name+"/", func(d realm.Document) bool {
		if v, ok := decodeVersion(d); ok && v.Journey == name {
			versions = append(versions, v)
		}
		return strings.HasPrefix(d.ID, name+"/")
	}))
	slices.SortFunc(versions, func(a, b version) int { return cmp.Compare(a.Number, b.Number) })
	h.versions[name] = versions
	return versions
}

// Journey returns the stored journey with its nodes, their secrets and its scripts. The revision changes
// whenever one of them does, and is empty if the journey does not exist. The caller must not modify the tree or the
// attributes of nodes.
func (h *History) Journey(name string) (_ tree.Journey, revision string) {
	return h.current.readJourney(name)
}

// listVersions returns a journey's versions, oldest first, and whether the journey exists. If it does, the
// last version is the current one, even if no version has been stored for it.
func (h *History) listVersions(name string) (versions []version, exists bool, err error) {
	versions = slices.Clone(h.storedVersions(name))
	j, revision := h.Journey(name)
	if revision == "" {
		return versions, false, nil
	}
	current, content := describeVersion(j, h.types)
	if last := lastOf(versions); last.Digest != current.Digest {
		err = current.setContent(content, h.types)
		current.Number = last.Number + 1
		versions = append(versions, current)
	}
	return versions, true, err
}

// lastOf returns the last of versions, or the zero version.
func lastOf(versions []version) (last version) {
	if len(versions) > 0 {
		last = versions[len(versions)-1]
	}
	return last
}

// Versions returns the versions of a journey, which may have been deleted, newest first. It returns
// realm.ErrNoDocument if there are none.
func (h *History) Versions(name string) (list []changelog.JourneyVersion, err error) {
	versions, exists, err := h.listVersions(name)
	if err != nil || len(versions) == 0 {
		return nil, cmp.Or(err, realm.ErrNoDocument)
	}
	for _, v := range slices.Backward(versions) {
		list = append(list, v.JourneyVersion)
	}
	list[0].Current = exists
	return list, nil
}

// FindLastChange returns which of a journey and its inner journeys was published last, and when. The time is zero if
// it was not recorded. It returns false if there is no such journey.
func (h *History) FindLastChange(derived catalog.Derived, name string) (changed string, at time.Time, exists bool) {
	set := (&tree.Set{Realm: h.realm}).WithExport(tree.Export{})
	h.current.addWithInner(derived, set, name)
	changed = name
	for _, other := range slices.Sorted(maps.Keys(set.Trees)) {
		if published := lastOf(h.storedVersions(other)).Time; published.After(at) {
			changed = other
			at = published
		}
	}
	return changed, at, set.Trees[name] != nil
}

// JourneyAt returns a retained version of a journey, without secrets.
func (h *History) JourneyAt(name string, number int) (tree.Journey, error) {
	_, j, err := h.readVersion(name, number)
	return j, err
}

// readVersion returns one version of a journey and its content.
func (h *History) readVersion(name string, number int) (version, tree.Journey, error) {
	versions, _, err := h.listVersions(name)
	if err != nil || len(versions) == 0 {
		return version{}, tree.Journey{}, cmp.Or(err, realm.ErrNoDocument)
	}
	i := slices.IndexFunc(versions, func(v version) bool { return v.Number == number })
	if i < 0 {
		return version{}, tree.Journey{}, &VersionError{number, fmt.Sprintf("is not retained: choose a version from %d to %d", versions[0].Number, lastOf(versions).Number)}
	}
	j, err := versions[i].decodeJourney()
	return versions[i], j, err
}

// Restore returns the journey to import in order to roll back to a version. It has no secrets, and only
// the scripts that differ from the stored ones. The warnings name the version's secrets that such an import
// cannot take over from the stored nodes.
func (h *History) Restore(name string, number int) (_ tree.Journey, warnings []string, err error) {
	v, j, err := h.readVersion(name, number)
	if err != nil {
		return j, nil, err
	}
	maps.DeleteFunc(j.Scripts, func(id string, s tree.Script) bool {
		return slices.Equal(encodeScript(s), encodeScript(h.Script(id)))
	})
	for _, id := range slices.Sorted(maps.Keys(v.Secrets)) {
		stored, _ := tree.DecodeNode(h.current.readPart(partKey{realm.KindNode, string(id)})) // a missing node has no secrets
		restored, _ := h.types.KeepSecrets(j.Nodes[id], stored)
		_, present := h.types.OmitSecrets(restored)
		for _, secret := range v.Secrets[id] {
			if !slices.Contains(present, secret) {
				warnings = append(warnings, fmt.Sprintf("node %s (%s) has no %s after the rollback, because versions do not retain secrets: set it again", id, restored.Type, secret))
			}
		}
	}
	return j, warnings, nil
}

// Script returns the stored script with the given ID, or the zero script.
func (h *History) Script(id string) tree.Script {
	s, _ := tree.DecodeScript(h.current.readPart(partKey{realm.KindScript, id})) // the result is zero after an error
	return s
}
