package draft

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/amjson"
)

// NewPasswordLogin returns a journey that asks for a username and password, and verifies them. A user who has
// a temporary password chooses a new one.
func NewPasswordLogin(name string, types *node.Registry, random io.Reader) (tree.Journey, error) {
	e := Editor{Types: types, Random: random, Journey: tree.Journey{
		Tree: &tree.Tree{Name: name, Enabled: true, Nodes: map[tree.NodeID]tree.Vertex{}}, Nodes: map[tree.NodeID]tree.Config{},
	}}
	page, pageErr := e.AddNode(tree.PageType)
	_, usernameErr := e.AddToPage(page, "UsernameCollectorNode")
	_, passwordErr := e.AddToPage(page, "PasswordCollectorNode")
	check, checkErr := e.AddNode("IdentityStoreDecisionNode")
	return e.Journey, errors.Join(pageErr, usernameErr, passwordErr, checkErr,
		e.Rename(page, "Sign in"), e.Rename(check, "Check password"),
		e.Connect(Outlet{}, page), e.Connect(Outlet{page, node.Next}, check),
		e.Connect(Outlet{check, "TRUE"}, tree.Success), e.Connect(Outlet{check, "FALSE"}, tree.Failure),
		e.Connect(Outlet{check, "LOCKED"}, tree.Failure), e.Connect(Outlet{check, "CANCELLED"}, tree.Failure),
		e.Connect(Outlet{check, "EXPIRED"}, tree.Failure),
	)
}

// Copy returns a journey with the given name that behaves like source, but shares no node or script with it.
// The copy has no links on the login and account pages, and no secrets. omittedSecrets names those secrets,
// each with its node's type.
func Copy(source tree.Journey, name string, types *node.Registry, random io.Reader) (_ tree.Journey, omittedSecrets []string, err error) {
	e := Editor{Journey: cloneJourney(source), Types: types, Random: random}
	e.Tree.Name = name
	if err := errors.Join(e.removeLinks(), e.renewScriptIDs(), e.renewNodeIDs()); err != nil {
		return tree.Journey{}, nil, err
	}
	for id, config := range e.Nodes {
		var omitted []string
		e.Nodes[id], omitted = types.OmitSecrets(config)
		for _, secret := range omitted {
			omittedSecrets = append(omittedSecrets, fmt.Sprintf("%s (%s)", secret, config.Type))
		}
	}
	slices.Sort(omittedSecrets)
	return e.Journey, slices.Compact(omittedSecrets), nil
}

// removeLinks removes the settings by which the login page and the account page link to the journey.
func (e Editor) removeLinks() error {
	const attribute = "uiConfig"
	settings, err := amjson.Object(e.Tree.Extra[attribute])
	if err != nil || settings == nil {
		return err
	}
	delete(settings, "loginLink")
	delete(settings, "accountLink")
	e.Tree.Extra[attribute], err = amjson.Marshal(settings)
	return err
}

// renewScriptIDs gives each script a new ID. It also adds the journey's name to the script's, because the API
// refuses to update a script whose name is not unique.
func (e Editor) renewScriptIDs() (err error) {
	for _, old := range slices.Sorted(maps.Keys(e.Scripts)) {
		s := e.Scripts[old]
		if s.ID, err = e.NewID(); err != nil {
			return err
		}
		s.Name += " (" + e.Tree.Name + ")"
		delete(s.Attributes, "default") // marks the scripts that come with PingAM
		delete(e.Scripts, old)
		e.Scripts[s.ID] = s
		for _, config := range e.Nodes {
			if config.ScriptID() == old {
				config.Attributes["script"] = json.RawMessage(strconv.Quote(s.ID))
			}
		}
	}
	return nil
}

// renewNodeIDs gives each node a new ID. It also replaces the IDs of missing nodes, which another journey may add.
func (e Editor) renewNodeIDs() error {
	ids := idMapping{editor: e, renewed: map[tree.NodeID]tree.NodeID{}}
	vertices, configs := maps.Clone(e.Tree.Nodes), maps.Clone(e.Nodes)
	clear(e.Tree.Nodes)
	clear(e.Nodes)
	e.Tree.Entry = ids.renew(e.Tree.Entry)
	for _, old := range slices.Sorted(maps.Keys(vertices)) {
		vertex := vertices[old]
		children, _ := tree.Children(configs[old]) // a malformed page has no nodes
		vertex.Connections = ids.renewConnections(vertex.Connections, children)
		e.Tree.Nodes[ids.renew(old)] = vertex
	}
	for _, old := range slices.Sorted(maps.Keys(configs)) {
		config := configs[old]
		config.ID = ids.renew(old)
		ids.renewChildren(config)
		e.Nodes[config.ID] = config
	}
	return ids.err
}

// idMapping assigns new IDs to nodes, and collects the errors of doing so.
type idMapping struct {
	editor  Editor
	renewed map[tree.NodeID]tree.NodeID
	err     error
}

func (m *idMapping) renew(old tree.NodeID) tree.NodeID {
	if old == "" || old.IsStatic() {
		return old
	}
	if m.renewed[old] == "" {
		id, err := m.editor.NewID()
		m.renewed[old], m.err = tree.NodeID(id), errors.Join(m.err, err)
	}
	return m.renewed[old]
}

// renewConnections returns the connections of a node with new IDs. The outcomes of a page can start with the ID
// of one of its children (see tree.PageOutcome).
func (m *idMapping) renewConnections(connections map[tree.Outcome]tree.NodeID, children []tree.Child) map[tree.Outcome]tree.NodeID {
	renewed := map[tree.Outcome]tree.NodeID{}
	for _, outcome := range slices.Sorted(maps.Keys(connections)) {
		target := m.renew(connections[outcome])
		for _, child := range children {
			if rest, isPrefixed := strings.CutPrefix(string(outcome), string(child.ID)+"-"); isPrefixed {
				outcome = tree.Outcome(string(m.renew(child.ID)) + "-" + rest)
			}
		}
		renewed[outcome] = target
	}
	return renewed
}

// renewChildren makes the configuration of a page refer to the new IDs of its nodes.
func (m *idMapping) renewChildren(config tree.Config) {
	children, _ := tree.Children(config) // a malformed page has no nodes
	if len(children) == 0 {
		return
	}
	for i, child := range children {
		children[i].ID = m.renew(child.ID)
	}
	encoded, err := tree.EncodeChildren(children)
	config.Attributes["nodes"], m.err = encoded, errors.Join(m.err, err)
}
