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
	"fmt"
	"maps"
	"slices"

	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/http/changelog"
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
	Documents(ctx context.Context, kind realm.DocumentKind, r realm.Name) ([]realm.Document, error)
}

// History holds the journeys of one realm and their versions, as they were read.
type History struct {
	realm    realm.Name
	types    *node.Registry
	current  definitions
	versions map[string][]version // by journey, oldest first
}

// Load reads the history of the realm r. types declares which attributes of nodes are secret.
func Load(ctx context.Context, store Store, r realm.Name, types *node.Registry) (*History, error) {
	h := &History{realm: r, types: types, current: definitions{}, versions: map[string][]version{}}
	for _, kind := range append(partKinds(), Kind) {
		documents, err := store.Documents(ctx, kind, r)
		if err != nil {
			return nil, err
		}
		for _, d := range documents {
			if kind != Kind {
				h.current[partKey{kind, d.ID}] = d.Body
			} else if v, ok := decodeVersion(d); ok {
				h.versions[v.Journey] = append(h.versions[v.Journey], v)
			}
		}
	}
	for _, versions := range h.versions {
		slices.SortFunc(versions, compareNumbers)
	}
	return h, nil
}

// Journey returns the stored journey with its nodes, their secrets and its scripts. The revision changes
// whenever one of them does, and is empty if the journey does not exist.
func (h *History) Journey(name string) (_ tree.Journey, revision string) {
	return h.current.readJourney(name)
}

// listVersions returns a journey's versions, oldest first, and whether the journey exists. If it does, the
// last version is the current one, even if no version has been stored for it.
func (h *History) listVersions(name string) (versions []version, exists bool, err error) {
	versions = slices.Clone(h.versions[name])
	j, revision := h.Journey(name)
	if revision == "" {
		return versions, false, nil
	}
	current, err := newVersion(j, h.types)
	if last := lastOf(versions); last.Digest != current.Digest {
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
		stored, _ := tree.DecodeNode(h.current[partKey{realm.KindNode, string(id)}]) // a missing node has no secrets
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
	s, _ := tree.DecodeScript(h.current[partKey{realm.KindScript, id}]) // the result is zero after an error
	return s
}
