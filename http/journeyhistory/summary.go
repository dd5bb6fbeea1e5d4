package journeyhistory

import (
	"cmp"
	"slices"
	"strings"
	"sync/atomic"

	"sojourn/actors/catalog"
	"sojourn/actors/tree"
	"sojourn/http/changelog"
	"sojourn/internal/realm"
)

// decodedPart is a stored tree, node or script. The index replaces it when its document changes, so its address identifies
// its content.
type decodedPart struct {
	key    partKey
	tree   *tree.Tree
	config tree.Config
	script changelog.ScriptSummary
	// summary is the latest summary of a tree.
	summary atomic.Pointer[cachedSummary]
}

// cachedSummary is valid as long as the realm has the same parts as in sources, where nil stands for a missing one.
type cachedSummary struct {
	changelog.JourneySummary

	sources map[partKey]*decodedPart
}

// decodePart returns the decoded document, or nothing if it is invalid.
func decodePart(d realm.Document) []*decodedPart {
	part := &decodedPart{key: partKey{kind: d.Kind, id: d.ID}}
	var err error
	switch d.Kind {
	case realm.KindTree:
		part.tree, err = tree.DecodeTree(d.ID, d.Body)
	case realm.KindNode:
		part.config, err = tree.DecodeNode(d.Body)
		part.config.ID = tree.NodeID(d.ID)
	default:
		var s tree.Script
		s, err = tree.DecodeScript(d.Body)
		part.script = changelog.ScriptSummary{ID: d.ID, Name: s.Name, Library: catalog.IsLibrary(catalog.ScriptDefinition(s))}
	}
	if err != nil {
		return nil
	}
	return []*decodedPart{part}
}

// Summarize lists the realm's stored journeys and scripts. It validates only the journeys that have changed since its
// last call. The results share the slices of a journey.
func (h *History) Summarize() changelog.JourneyIndex {
	parts := map[partKey]*decodedPart{}
	for _, kind := range partKinds() {
		all, err := h.index.decoded.Terms(h.ctx, h.store, kind, h.realm)
		h.noteError(err)
		for _, part := range all {
			parts[part.key] = part
		}
	}
	x := changelog.JourneyIndex{Journeys: []changelog.JourneySummary{}, Scripts: []changelog.ScriptSummary{}}
	for key, part := range parts {
		if key.kind == realm.KindScript {
			x.Scripts = append(x.Scripts, part.script)
		}
		if key.kind == realm.KindTree {
			summary := part.summary.Load()
			if summary == nil || !summary.isCurrent(parts) {
				summary = h.summarizeJourney(part.tree, parts)
				part.summary.Store(summary)
			}
			x.Journeys = append(x.Journeys, summary.JourneySummary)
		}
	}
	slices.SortFunc(x.Journeys, func(a, b changelog.JourneySummary) int { return cmp.Compare(a.Name, b.Name) })
	slices.SortFunc(x.Scripts, func(a, b changelog.ScriptSummary) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID))
	})
	return x
}

func (s *cachedSummary) isCurrent(parts map[partKey]*decodedPart) bool {
	for key, source := range s.sources {
		if parts[key] != source {
			return false
		}
	}
	return true
}

func (h *History) summarizeJourney(t *tree.Tree, parts map[partKey]*decodedPart) *cachedSummary {
	s := &cachedSummary{
		JourneySummary: changelog.JourneySummary{Name: t.Name, Description: t.Description, Enabled: t.Enabled, InnerOnly: t.InnerOnly, Size: len(t.Nodes)},
		sources:        map[partKey]*decodedPart{},
	}
	set := &tree.Set{Realm: h.realm, Trees: map[string]*tree.Tree{t.Name: t}, Nodes: map[tree.NodeID]tree.Config{}}
	add := func(kind realm.DocumentKind, id string) {
		key := partKey{kind: kind, id: id}
		s.sources[key] = parts[key]
		switch part := parts[key]; {
		case part == nil:
		case kind == realm.KindTree:
			set.Trees[id] = part.tree
		default:
			set.Nodes[part.config.ID] = part.config
		}
	}
	for id, vertex := range t.Nodes {
		s.UsesProviders = s.UsesProviders || strings.HasPrefix(vertex.Type, "SocialProviderHandlerNode")
		add(realm.KindNode, string(id))
		children, _ := tree.Children(set.Nodes[id]) // validation reports a malformed page
		for _, child := range children {
			add(realm.KindNode, string(child.ID))
		}
		if inner := tree.InnerTreeName(set.Nodes[id]); inner != "" {
			add(realm.KindTree, inner)
		}
	}
	for key := range s.sources {
		if key.kind == realm.KindTree {
			s.InnerJourneys = append(s.InnerJourneys, key.id)
		} else {
			s.Nodes = append(s.Nodes, key.id)
		}
	}
	slices.Sort(s.InnerJourneys)
	slices.Sort(s.Nodes)
	s.Scripts = tree.Journey{Tree: t, Nodes: set.Nodes}.ScriptIDs()
	s.Webhooks = listWebhookCalls(set.Nodes)
	for _, p := range tree.Validate(set, t.Name, h.types) {
		if p.Severity == tree.Error {
			s.Errors++
		}
	}
	return s
}
