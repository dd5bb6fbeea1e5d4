package draft

import (
	"encoding/json"
	"errors"
	"maps"
	"slices"

	"sojourn/actors/tree"
)

// AddToPage adds a node with the default configuration of its type to the end of a page. Only the last node of
// a page can make a decision, so a node that makes none is added before such a node.
func (e Editor) AddToPage(page tree.NodeID, typeName string) (tree.NodeID, error) {
	if tree.BaseType(e.Tree.Nodes[page].Type) != tree.PageType {
		return "", ErrNoNode
	}
	if t, isKnown := e.Types.Type(typeName); isKnown && t.IsStructural() {
		return "", errors.New("a page cannot contain another page or an inner journey")
	}
	children, err := tree.Children(e.Nodes[page])
	if err != nil {
		return "", err
	}
	config, title, err := e.addConfig(typeName)
	if err != nil {
		return "", err
	}
	at := len(children)
	if description, _ := e.Types.Describe(config); at > 0 && len(e.listOutcomes(page)) > 1 && len(description.Outcomes) <= 1 {
		at--
	}
	return config.ID, e.setChildren(page, slices.Insert(children, at, tree.Child{ID: config.ID, Type: config.Type, DisplayName: title}))
}

// MoveOnPage moves a node down its page by a number of places, or up if that is negative.
func (e Editor) MoveOnPage(id tree.NodeID, places int) error {
	return e.changePageOf(id, func(children []tree.Child, i int) []tree.Child {
		moved, to := children[i], min(max(i+places, 0), len(children)-1)
		return slices.Insert(slices.Delete(children, i, i+1), to, moved)
	})
}

// FindOnPage returns the page that contains a node, and the page's entry for it. Both are zero if the node is on
// no page.
func (e Editor) FindOnPage(id tree.NodeID) (page tree.NodeID, child tree.Child) {
	page, children, i := e.findPage(id)
	if i < 0 {
		return "", tree.Child{}
	}
	return page, children[i]
}

// findPage returns the page that contains a node, the page's nodes and the node's index among them. The index
// is -1 if the node is on no page.
func (e Editor) findPage(id tree.NodeID) (page tree.NodeID, children []tree.Child, index int) {
	for _, page := range slices.Sorted(maps.Keys(e.Tree.Nodes)) {
		children, _ := tree.Children(e.Nodes[page]) // a malformed page has no nodes
		if i := slices.IndexFunc(children, func(child tree.Child) bool { return child.ID == id }); i >= 0 {
			return page, children, i
		}
	}
	return "", nil, -1
}

// changePageOf replaces the nodes of the page that contains a node with the result of change, which receives
// them and the node's index.
func (e Editor) changePageOf(id tree.NodeID, change func(children []tree.Child, i int) []tree.Child) error {
	page, children, i := e.findPage(id)
	if i < 0 {
		return ErrNoNode
	}
	return e.setChildren(page, change(children, i))
}

func (e Editor) setChildren(page tree.NodeID, children []tree.Child) error {
	encoded, err := tree.EncodeChildren(children)
	if err != nil {
		return err
	}
	return e.Configure(page, map[string]json.RawMessage{"nodes": encoded})
}
