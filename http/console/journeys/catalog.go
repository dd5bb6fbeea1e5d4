package journeys

import (
	"slices"
	"strings"

	"sojourn/actors/diagram"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/users/identity"
)

// The values of the parameter "add", which specify where a new node goes. With any other value, the node is not
// connected.
const (
	atStart      = "start"
	afterOutcome = "outcome" // the parameters "node" and "outcome" identify it
	onPage       = "page"    // the parameter "node" identifies it
)

// nodeCatalog is the side panel that offers the node types.
type nodeCatalog struct {
	// Place describes where the new node goes, and Action is the URL that adds it there.
	Place, Action string
	Groups        []catalogGroup
}

// catalogGroup holds the node types of one category.
type catalogGroup struct {
	Category node.Category
	Types    []catalogEntry
}

// catalogEntry is a node type with the first sentence of its help.
type catalogEntry struct{ Name, Title, Summary string }

// newCatalog returns the node types that fit the requested place. anchor is the selected node, or nil.
func (s screen) newCatalog(v *view, anchor *diagram.Node) *nodeCatalog {
	catalog := &nodeCatalog{Place: describePlace(v, anchor), Action: v.request.URLWith("draft", "1")}
	isForPage := v.request.Query("add") == onPage
	for _, category := range node.ListCategories() {
		group := catalogGroup{Category: category}
		for _, t := range s.types.Types() {
			if t.Help.Category == category && !tree.IsDesignerType(t.Name) && (!isForPage || !t.IsStructural()) {
				summary, _, _ := strings.Cut(t.Help.Purpose, ". ")
				group.Types = append(group.Types, catalogEntry{t.Name, t.ShortTitle(), strings.TrimSuffix(summary, ".") + "." + describeFurtherUse(t.Name)})
			}
		}
		slices.SortStableFunc(group.Types, func(a, b catalogEntry) int { return strings.Compare(a.Title, b.Title) })
		catalog.Groups = append(catalog.Groups, group)
	}
	return catalog
}

// describeFurtherUse returns a sentence about a task that users search for, and for which no node type is named.
func describeFurtherUse(typeName string) string {
	switch typeName {
	case "AttributeValueDecisionNode":
		return " To decide on groups, compare `" + identity.AttributeMemberOf + "` with a group's name. For roles that a user has directly, compare `" + identity.AttributeRole + "`."
	case scriptedDecisionType:
		return " It can decide on several groups or roles at once."
	}
	return ""
}

// describePlace returns a sentence that says where the requested node will be added.
func describePlace(v *view, anchor *diagram.Node) string {
	switch place := v.request.Query("add"); {
	case place == atStart:
		return "The journey will start with the new node."
	case place == onPage && anchor != nil:
		return "The new node will be on the page " + anchor.Name + "."
	case place == afterOutcome && anchor != nil:
		for _, port := range anchor.Ports {
			if string(port.Outcome) == v.request.Query("outcome") {
				return "The new node will follow the outcome " + port.Name + " of " + anchor.Name + "."
			}
		}
	}
	return "The new node will not be connected yet."
}
