package builtin

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"sojourn/actors/tree"
)

// Status describes how a stored item relates to the built-in item of the same name.
type Status string

// The statuses of an item.
const (
	Current  Status = "current"  // identical to the version in this release
	Outdated Status = "outdated" // identical to a version that was shipped earlier
	Edited   Status = "edited"   // differs from every version that was ever shipped
	Missing  Status = "missing"  // not stored in the realm, but needed by an update
)

// Item is a built-in journey, with its nodes and scripts, or a built-in email template in a realm.
type Item struct {
	Kind   Kind   `json:"kind"`
	Name   string `json:"name"`
	Status Status `json:"status"`
	// File names the built-in file that contains this journey or email template, as passed to
	// "sojourn journeys add".
	File string `json:"file"`
	// Blocked is the reason why an outdated journey cannot be updated safely, or empty if it can.
	Blocked string `json:"blocked,omitempty"`

	// Journey or Template holds the item as this release ships it, depending on the item's kind. Journey does not
	// include email templates.
	Journey  tree.Journey    `json:"-"`
	Template json.RawMessage `json:"-"`
}

// NeedsWrite reports whether an update must store the item: it is outdated or missing, and not
// blocked.
func (i Item) NeedsWrite() bool {
	return (i.Status == Outdated || i.Status == Missing) && i.Blocked == ""
}

// Catalog holds the built-in journeys of this release and the fingerprints of earlier versions.
type Catalog struct {
	builtIn  tree.Export
	files    map[string]string // file names, by journey name
	versions string
}

// LoadCatalog decodes the built-in journeys.
func LoadCatalog() (Catalog, error) {
	c := Catalog{files: map[string]string{}, versions: versions}
	var all []tree.Export
	for _, f := range Files() {
		export, err := Decode(f.Text)
		if err != nil {
			return Catalog{}, fmt.Errorf("%s: %w", f.Name, err)
		}
		all = append(all, export)
		for _, j := range export.Journeys {
			c.files[j.Tree.Name] = f.Name
		}
	}
	c.builtIn = tree.MergeExports(all)
	return c, nil
}

// PlanUpdate compares a realm's journeys, scripts and email templates with the built-in ones, and
// returns the status of each built-in journey and template. The result is in the order in which to
// store updates: email templates, then inner journeys, then their callers. An interrupted update
// therefore leaves no dangling reference.
func (c Catalog) PlanUpdate(journeys []tree.Journey, templates map[string]json.RawMessage) []Item {
	p := planner{
		builtIn: new(tree.Set).WithExport(c.builtIn), stored: new(tree.Set).WithExport(tree.Export{Journeys: journeys}),
		storedJourneys: journeys, items: c.classifyJourneys(journeys),
	}
	needed := map[string]bool{}
	for name, item := range p.items {
		if item.Status != Outdated {
			continue
		}
		item.Blocked = p.findObstacle(name)
		p.items[name] = item
		for _, inner := range listReachable(p.builtIn, name) {
			needed[inner] = needed[inner] || item.NeedsWrite()
		}
	}
	var items []Item
	for _, j := range c.builtIn.Journeys {
		if item := p.items[j.Tree.Name]; item.Status != Missing || needed[item.Name] {
			items = append(items, item)
		}
	}
	templateItems := c.classifyTemplates(items, templates)
	for i := range items {
		items[i].Journey.EmailTemplates = nil
	}
	return append(templateItems, items...)
}

type planner struct {
	builtIn, stored *tree.Set
	storedJourneys  []tree.Journey
	items           map[string]Item // all built-in journeys, by name
}

// classifyJourneys returns the status of each built-in journey among the stored journeys (missing,
// current, outdated or edited), keyed by journey name.
func (c Catalog) classifyJourneys(stored []tree.Journey) map[string]Item {
	current := map[string]bool{}
	for _, j := range c.builtIn.Journeys {
		current[fingerprintJourney(j)] = true
	}
	items := map[string]Item{}
	for _, j := range c.builtIn.Journeys {
		items[j.Tree.Name] = Item{Kind: KindJourney, Name: j.Tree.Name, Status: Missing, File: c.files[j.Tree.Name], Journey: j}
	}
	for _, j := range stored {
		if item, ok := items[j.Tree.Name]; ok {
			fingerprint := fingerprintJourney(j)
			item.Status = c.classify(item, fingerprint, current[fingerprint])
			items[item.Name] = item
		}
	}
	return items
}

// classify returns the status of a stored journey or email template whose content hash is
// fingerprint. It is Current if the caller found that the hash matches this release, Outdated if it
// matches an earlier shipped version, and otherwise Edited.
func (c Catalog) classify(item Item, fingerprint string, current bool) Status {
	switch {
	case current:
		return Current
	case c.wasShipped(item.Kind, item.Name, fingerprint):
		return Outdated
	}
	return Edited
}

// listReachable returns a journey's name and the names of its inner journeys at any depth.
func listReachable(set *tree.Set, name string) []string {
	reach, _ := set.Dependencies(name)
	return reach.Trees
}

// findObstacle returns the reason why the named journey cannot be updated safely, or "" if it can.
// An update is unsafe if it would start calling a journey that the operator has edited, or would
// change another journey's nodes or scripts.
func (p planner) findObstacle(name string) string {
	calledToday := listReachable(p.stored, name)
	for _, called := range listReachable(p.builtIn, name) {
		switch item := p.items[called]; item.Status {
		case Edited:
			if !slices.Contains(calledToday, called) {
				return fmt.Sprintf("the new version calls %s, which is edited", called)
			}
		case Outdated, Missing:
			if other := p.findSharingJourney(item.Journey); other != "" {
				return fmt.Sprintf("storing %s would change nodes or scripts that journey %s also uses", called, other)
			}
		case Current:
		}
	}
	return ""
}

// findSharingJourney returns the name of another stored journey that would change as a side effect
// of storing j, or "" if there is none. That can happen because nodes and scripts are stored by ID,
// and a copy of a journey may have kept the IDs.
func (p planner) findSharingJourney(j tree.Journey) string {
	next := fingerprintParts(j)
	for _, other := range p.storedJourneys {
		if other.Tree.Name == j.Tree.Name {
			continue
		}
		for id, fingerprint := range fingerprintParts(other) {
			if next[id] != "" && next[id] != fingerprint {
				return other.Tree.Name
			}
		}
	}
	return ""
}

// classifyTemplates compares the stored email templates with the built-in ones and returns the
// status of each. It covers only the templates of journeys that are up to date or about to be
// updated, because a template's new version might need variables that other versions of the journey
// do not set.
func (c Catalog) classifyTemplates(journeys []Item, stored map[string]json.RawMessage) []Item {
	byName := map[string]Item{}
	for _, j := range journeys {
		if j.Status != Current && !j.NeedsWrite() {
			continue
		}
		for name, template := range j.Journey.EmailTemplates {
			item := Item{Kind: KindEmailTemplate, Name: name, Status: Missing, File: j.File, Template: template}
			if raw, ok := stored[name]; ok {
				fingerprint := fingerprintTemplate(raw)
				item.Status = c.classify(item, fingerprint, fingerprint == fingerprintTemplate(template))
			}
			if item.Status != Missing || j.NeedsWrite() {
				byName[name] = item
			}
		}
	}
	var items []Item
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		items = append(items, byName[name])
	}
	return items
}
