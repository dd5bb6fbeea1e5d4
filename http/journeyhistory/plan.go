package journeyhistory

import (
	"cmp"
	"maps"
	"math"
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
	after, changed := h.with(p.Writes)
	if p.Journey != "" {
		_, revision := h.Journey(p.Journey)
		if !Satisfies(revision, p.Precondition) {
			return nil, result, realm.ErrConflict
		}
		result.Created = revision == ""
		_, result.Revision = after.readJourney(p.Journey)
	}
	retained := map[string][]version{}
	for _, name := range h.findJourneysUsing(changed) {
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
	return h.listWrites(retained), result, nil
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

// versionSummary holds what the limits need to know about a version.
type versionSummary struct {
	journey  string
	number   int
	cost     int
	storedAt uint64 // the maximum if the version is not stored yet
}

func (v version) summarize() versionSummary {
	return versionSummary{journey: v.Journey, number: v.Number, cost: changelog.Cost(len(v.content)), storedAt: cmp.Or(v.storedAt, math.MaxUint64)}
}

func summarizeDocument(d realm.Document) []versionSummary {
	if v, ok := decodeVersion(d); ok {
		return []versionSummary{v.summarize()}
	}
	return nil
}

// findExcess returns the oldest of a realm's versions, as many as exceed its size limit. It reorders all.
func findExcess(all []versionSummary) []versionSummary {
	total := 0
	for _, v := range all {
		total += v.cost
	}
	n := 0
	for ; total > maxRealmBytes; n++ { // a selection sort, because a write rarely displaces more than two versions
		for i := n + 1; i < len(all); i++ {
			if all[i].storedAt <= all[n].storedAt && compareAges(all[i], all[n]) < 0 {
				all[i], all[n] = all[n], all[i]
			}
		}
		total -= all[n].cost
	}
	return all[:n]
}

func compareAges(a, b versionSummary) int {
	return cmp.Or(cmp.Compare(a.storedAt, b.storedAt), cmp.Compare(a.number, b.number), cmp.Compare(b.journey, a.journey))
}

// listWrites returns the writes that give some journeys the versions in byJourney, and apply the limits.
func (h *History) listWrites(byJourney map[string][]version) (writes []realm.DocumentWrite) {
	if len(byJourney) == 0 {
		return nil
	}
	all, err := h.index.versions.Terms(h.ctx, h.store, Kind, h.realm)
	h.noteError(err)
	all = slices.DeleteFunc(all, func(v versionSummary) bool { return byJourney[v.journey] != nil })
	var added []version
	isRemoved := map[string]bool{} // by document ID
	for _, name := range slices.Sorted(maps.Keys(byJourney)) {
		for i, v := range byJourney[name] {
			if i < len(byJourney[name])-MaxVersions {
				isRemoved[versionID(name, v.Number)] = true
				continue
			}
			all = append(all, v.summarize())
			if v.storedAt == 0 {
				added = append(added, v)
			}
		}
	}
	for _, v := range findExcess(all) {
		isRemoved[versionID(v.journey, v.number)] = true
	}
	for _, v := range added {
		if d := v.document(h.realm); !isRemoved[d.ID] {
			writes = append(writes, realm.DocumentWrite{Document: d})
		}
	}
	for _, id := range slices.Sorted(maps.Keys(isRemoved)) {
		writes = append(writes, realm.DocumentWrite{Document: realm.Document{Kind: Kind, Realm: h.realm, ID: id}, Delete: true})
	}
	return writes
}
