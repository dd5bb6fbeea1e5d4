package journeyhistory

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"sojourn/http/changelog"
	"sojourn/internal/realm"
)

const (
	// MaxVersions is the number of versions that are retained of each journey.
	MaxVersions = 20
	// MaxNoteLength limits the note of a version, in characters.
	MaxNoteLength = 500

	maxVersionBytes = 512 << 10 // of the content of one version
	maxRealmBytes   = 10 << 20  // of the versions of all journeys in a realm
	// maxPause is the longest pause between two API requests whose changes are merged into one journey
	// version.
	maxPause = 10 * time.Second
)

// Publication is a batch of writes that may change journeys.
type Publication struct {
	Writes []realm.DocumentWrite

	// Journey names the journey that the writes publish as a whole, if any. The other fields apply to it.
	Journey string
	// Precondition refers to the revision that History.Journey returns.
	Precondition realm.Precondition
	Note         string
	RestoredFrom int
	// DiscardDraft is a revision of the draft, which is deleted too unless it has changed.
	DiscardDraft string
}

// Result describes the effect of a Publication on its Journey.
type Result struct {
	Created  bool
	Revision string
	// Version is the number of the new version, or zero if there is none.
	Version int
	// Affected names the other journeys that get a new version.
	Affected []string
}

// Plan returns the writes that store the journey versions that the publication p creates, and that
// delete old versions beyond the retention limits. It returns realm.ErrConflict if p's precondition
// does not hold.
func (h *History) Plan(p Publication, origin changelog.Origin, now time.Time) (writes []realm.DocumentWrite, result Result, err error) {
	after, changed := h.current.with(h.realm, p.Writes)
	if p.Journey != "" {
		_, revision := h.Journey(p.Journey)
		if !Satisfies(revision, p.Precondition) {
			return nil, result, realm.ErrConflict
		}
		result.Created = revision == ""
		_, result.Revision = after.readJourney(p.Journey)
	}
	retained := maps.Clone(h.versions)
	for _, name := range h.current.findJourneysUsing(changed) {
		versions, exists, err := h.listVersions(name)
		if err != nil {
			return nil, result, err
		}
		retained[name] = versions
		j, revision := after.readJourney(name)
		if revision == "" {
			continue
		}
		v, err := newVersion(j, h.types)
		if err != nil {
			return nil, result, err
		}
		if exists && v.Digest == lastOf(versions).Digest {
			continue
		}
		retained[name] = appendVersion(versions, p.describe(v, origin, now))
		if name == p.Journey {
			result.Version = lastOf(retained[name]).Number
		} else {
			result.Affected = append(result.Affected, name)
		}
	}
	return h.listWrites(applyLimits(retained)), result, nil
}

// Satisfies reports whether the precondition p holds for a resource with the given revision. The
// revision is empty if the resource does not exist.
func Satisfies(revision string, p realm.Precondition) bool {
	if revision == "" {
		return p.IfMatch == ""
	}
	return !p.IfNoneMatch && (p.IfMatch == "" || p.IfMatch == "*" || p.IfMatch == revision)
}

// describe returns v with the details of its publication.
func (p Publication) describe(v version, origin changelog.Origin, now time.Time) version {
	v.Time, v.Author, v.AuthorRealm, v.Via, v.Note = now.UTC(), origin.Author, origin.AuthorRealm, origin.Via, p.Note
	switch {
	case p.Journey == v.Journey:
		v.RestoredFrom = p.RestoredFrom
	case p.Journey != "":
		v.ChangedWith = p.Journey
	case len(p.Writes) == 1 && origin.Via != changelog.ViaFiles:
		v.Parts = []string{p.Writes[0].ID}
	}
	return v
}

// appendVersion numbers v and adds it to versions. PingAM's API saves a journey with one request for each
// script and node, and then one for the tree, so v replaces the last version if it continues such a series.
func appendVersion(versions []version, v version) []version {
	last := lastOf(versions)
	continues := len(last.Parts) > 0 && len(v.Parts) > 0 && !slices.Contains(last.Parts, v.Parts[0]) &&
		last.Author == v.Author && last.AuthorRealm == v.AuthorRealm && last.Via == v.Via && v.Time.Sub(last.Time) <= maxPause
	v.Number = last.Number + 1
	if continues {
		v.Number, v.Parts, versions = last.Number, slices.Concat(last.Parts, v.Parts), versions[:len(versions)-1]
	}
	if slices.Contains(v.Parts, v.Journey) { // the tree ends the series
		v.Parts = nil
	}
	return append(versions, v)
}

// applyLimits returns the journey versions to retain, newest first: the latest ones of each journey, as
// far as they fit into the realm's size limit.
func applyLimits(byJourney map[string][]version) (retained []version) {
	for _, versions := range byJourney {
		retained = append(retained, versions[max(0, len(versions)-MaxVersions):]...)
	}
	const notStored = ^uint64(0)
	slices.SortFunc(retained, func(a, b version) int {
		return cmp.Or(cmp.Compare(cmp.Or(b.storedAt, notStored), cmp.Or(a.storedAt, notStored)), cmp.Compare(b.Number, a.Number), cmp.Compare(a.Journey, b.Journey))
	})
	total := 0
	for i, v := range retained {
		if total += changelog.Cost(len(v.content)); total > maxRealmBytes {
			return retained[:i]
		}
	}
	return retained
}

// listWrites returns the writes that replace the stored versions with retained.
func (h *History) listWrites(retained []version) (writes []realm.DocumentWrite) {
	type key struct {
		journey string
		number  int
	}
	isRetained := map[key]bool{}
	for _, v := range slices.Backward(retained) {
		if isRetained[key{v.Journey, v.Number}] = true; v.storedAt == 0 {
			writes = append(writes, realm.DocumentWrite{Document: v.document(h.realm)})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(h.versions)) {
		for _, v := range h.versions[name] {
			if !isRetained[key{name, v.Number}] {
				writes = append(writes, realm.DocumentWrite{Document: realm.Document{Kind: Kind, Realm: h.realm, ID: v.documentID()}, Delete: true})
			}
		}
	}
	return writes
}
