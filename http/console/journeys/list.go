package journeys

import (
	"fmt"
	"maps"
	"slices"
	"sync"

	"sojourn/actors/tree"
	"sojourn/http/changelog"
	"sojourn/http/client"
	"sojourn/http/console/ui"
	"sojourn/http/manage/journeys"
	"sojourn/internal/cache"
)

// summary describes a journey and what uses it.
type summary struct {
	*tree.Tree

	// Size counts the nodes of the published journey, and Errors its errors.
	Size, Errors int
	URL          string
	IsDefault    bool
	// IsProvided is true if the journey is not stored, because a sign-in method provides it, and IsChain if it
	// runs an authentication chain. Neither can be edited.
	IsProvided, IsChain bool
	// Applications links to some of the applications that use the journey, and MoreApplications
	// counts the others.
	Applications     []ui.Link
	MoreApplications int
	// Callers links to the journeys that call this one.
	Callers []ui.Link
}

// listView is the data of the list of journeys.
type listView struct {
	*overview

	// Drafts holds the drafts with changes, by journey.
	Drafts map[string]draftSummary
	// Unpublished holds the journeys that exist only as drafts, sorted by name.
	Unpublished []draftSummary
}

// draftSummary describes a draft in the list.
type draftSummary struct {
	changelog.JourneyDraft

	Description string
	Size        int
	hasChanges  bool
}

// maxCachedSummaries limits the memory of draftSummaries.
const maxCachedSummaries = 1000

// draftSummaries caches the summaries of drafts, because an import can leave 200 drafts to decode.
type draftSummaries struct {
	mu    sync.Mutex
	known cache.Map[draftRevision, draftSummary]
}

type draftRevision struct {
	realm, journey, rev string
	time                int64
}

// overview holds the summaries of a realm's journeys.
type overview struct {
	// Journeys is sorted by name, except that the default journey is first.
	Journeys []*summary
	// MissingDefault is the name of the default journey if that journey does not exist.
	MissingDefault string

	byName map[string]*summary
}

// showList lists the realm's journeys.
func (s screen) showList(r *ui.Request) error {
	index, err := journeys.FetchIndex(r.Context(), r.Client, r.RealmPath(), client.JourneyIndexQuery{Applications: true})
	if err != nil {
		return err
	}
	all, err := loadOverview(r, index)
	if err != nil {
		return err
	}
	page := listView{overview: all}
	if page.Drafts, err = s.loadChangedDrafts(r); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(page.Drafts)) {
		if !index.Has(name) {
			page.Unpublished = append(page.Unpublished, page.Drafts[name])
		}
	}
	return r.Render(ui.Page{Title: "Journeys", Template: "journeys", Data: page, Commands: []string{r.Command("journeys", "list"), r.Command("journeys", "drafts", "list")}})
}

// loadChangedDrafts returns the realm's drafts that differ from the version that they started from, by journey.
func (s screen) loadChangedDrafts(r *ui.Request) (map[string]draftSummary, error) {
	listed, err := r.Client.JourneyDrafts(r.Context(), r.RealmPath())
	if err != nil {
		return nil, err
	}
	drafts := map[string]draftSummary{}
	for _, entry := range listed {
		summary, err := s.summarizeDraft(r, entry)
		if err != nil {
			return nil, err
		}
		if summary.hasChanges {
			drafts[entry.Journey] = summary
		}
	}
	return drafts, nil
}

func (s screen) summarizeDraft(r *ui.Request, entry changelog.JourneyDraft) (draftSummary, error) {
	key := draftRevision{realm: r.RealmPath(), journey: entry.Journey, rev: entry.Rev, time: entry.Time.UnixNano()}
	s.listedDrafts.mu.Lock()
	summary, isKnown := s.listedDrafts.known[key]
	s.listedDrafts.mu.Unlock()
	if isKnown {
		return summary, nil
	}
	d, err := s.loadStoredDraft(r, entry.Journey)
	if d == nil || d.IsEmpty() {
		return draftSummary{}, err
	}
	t := d.Journey().Tree
	summary = draftSummary{JourneyDraft: entry, Description: fmt.Sprintf("%.1000s", t.Description), Size: len(t.Nodes), hasChanges: d.HasChanges()}
	s.listedDrafts.mu.Lock()
	defer s.listedDrafts.mu.Unlock()
	s.listedDrafts.known.Put(key, summary, maxCachedSummaries)
	return summary, nil
}

// loadOverview finds out which applications and journeys use each journey in index.
func loadOverview(r *ui.Request, index journeys.Index) (*overview, error) {
	defaultName, err := journeys.FetchDefaultName(r.Context(), r.Client, r.RealmPath())
	if err != nil {
		return nil, err
	}
	all := &overview{byName: map[string]*summary{}, MissingDefault: defaultName}
	set := index.EmptyTrees()
	for name, derived := range index.Derived {
		set.Trees[name] = &tree.Tree{Name: name, Description: derived.Description, Enabled: true}
	}
	for _, name := range slices.Sorted(maps.Keys(set.Trees)) {
		journey := &summary{
			Tree: set.Trees[name], Size: index.Stored[name].Size, Errors: index.Stored[name].Errors,
			URL: r.URL(diagramPath, "name", name), IsDefault: name == defaultName, IsProvided: index.Derived[name].Provided, IsChain: index.Derived[name].Chain,
		}
		for _, app := range index.Applications[name].First {
			journey.Applications = append(journey.Applications, ui.Link{Text: app.Name, URL: r.URL("/applications/view", "name", app.ID)})
		}
		journey.MoreApplications = index.Applications[name].Count - len(journey.Applications)
		all.byName[name] = journey
		if journey.IsDefault {
			all.Journeys, all.MissingDefault = slices.Insert(all.Journeys, 0, journey), ""
		} else {
			all.Journeys = append(all.Journeys, journey)
		}
	}
	all.addCallers(index)
	return all, nil
}

// addCallers adds each journey to the Callers of its inner journeys.
func (o *overview) addCallers(index journeys.Index) {
	for _, caller := range o.Journeys {
		for _, name := range index.Stored[caller.Name].InnerJourneys {
			if inner := o.byName[name]; inner != nil {
				inner.Callers = append(inner.Callers, ui.Link{Text: caller.Name, URL: caller.URL})
			}
		}
	}
}
