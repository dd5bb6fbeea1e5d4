package chain

import (
	"encoding/json"
	"fmt"

	"sojourn/actors/node"
	"sojourn/actors/tree"
)

// FailureMessage is PingAM's message for a chain that has failed.
const FailureMessage = "Authentication Failed"

const resultNodeType = "ModuleResultNode"

// RunsModules reports whether t is the journey of a chain or module, or a stored copy of one.
func RunsModules(t *tree.Tree) bool {
	for _, v := range t.Nodes {
		if v.Type == resultNodeType {
			return true
		}
	}
	return false
}

// state is what the modules so far mean for the result of a chain.
type state uint8

const (
	undecided state = iota // no module has passed
	passed
	failed // final, although the remaining modules still run
)

// position is the point in a login before the entry with the given index runs.
type position struct {
	index int
	state state
}

type (
	attributes  = map[string]any
	connections = map[tree.Outcome]tree.NodeID
)

// compiler emits the nodes of a module once for each position that a login can reach, which is at most three times.
// The level is not part of a position, because a node raises it while the login runs.
type compiler struct {
	chain   Chain
	modules []Module
	journey tree.Journey
	entered map[position]tree.NodeID
}

// Compile returns the journey of a chain, which has the chain's name. modules has one element for each entry. The
// same input always gives the same node IDs.
func Compile(c Chain, modules []Module) (tree.Journey, error) {
	t := &tree.Tree{Name: c.Name, Description: c.Describe(), Enabled: true, Nodes: map[tree.NodeID]tree.Vertex{}}
	x := compiler{chain: c, modules: modules, journey: tree.Journey{Tree: t, Nodes: map[tree.NodeID]tree.Config{}}, entered: map[position]tree.NodeID{}}
	for _, m := range modules {
		if err := checkFragment(m); err != nil {
			return tree.Journey{}, err
		}
	}
	t.Entry = x.enter(position{})
	prepend := func(name, typeName string, config attributes) {
		t.Entry = x.add(name, typeName, config, connections{node.Next: t.Entry})
	}
	// These nodes take effect when the login ends, in whichever way. A valid persistent cookie replaces the new one, so
	// that using it does not extend its life.
	for i, m := range modules {
		if m.Type == PersistentCookie {
			prepend(fmt.Sprintf("%d. %s: set cookie", i+1, m.Name), "SetPersistentCookieNode", cookieAttributes(m, "maxLife"))
		}
	}
	if len(c.SuccessURLs) > 0 {
		prepend("Success URL", "SetSuccessUrlNode", attributes{"successUrl": firstURL(c.SuccessURLs)})
	}
	if len(c.FailureURLs) > 0 {
		prepend("Failure URL", "SetFailureUrlNode", attributes{"failureUrl": firstURL(c.FailureURLs)})
	}
	message := map[string]string{"en": FailureMessage}
	prepend("Error message", "SetErrorDetailsNode", attributes{"errorMessage": message})
	prepend("Failure message", "SetFailureDetailsNode", attributes{"failureMessage": message})
	return x.journey, nil
}

// CompileModule returns the journey that runs only the module m. Its name is that of ModuleJourney.
func CompileModule(m Module) (tree.Journey, error) {
	return Compile(Chain{Name: ModuleJourney(m.Name), Entries: []Entry{{Module: m.Name, Criterion: Required}}}, []Module{m})
}

// nodeID differs from the IDs in a YAML journey of the same name, so that no chain passes for a built-in journey.
func (x *compiler) nodeID(name string) tree.NodeID {
	return tree.DerivedID(x.chain.Name, "chain", name, "")
}

// add emits the node with the given display name, which must be unique.
func (x *compiler) add(name, typeName string, config attributes, next connections) tree.NodeID {
	id := x.nodeID(name)
	encoded := make(map[string]json.RawMessage, len(config))
	for attribute, value := range config {
		encoded[attribute] = encode(value)
	}
	x.journey.Tree.Nodes[id] = tree.Vertex{Type: typeName, DisplayName: name, Connections: next}
	x.journey.Nodes[id] = tree.Config{ID: id, Type: typeName, Attributes: encoded}
	return id
}

// enter returns the node at which a login continues from p.
func (x *compiler) enter(p position) tree.NodeID {
	id, isEmitted := x.entered[p]
	switch {
	case isEmitted:
	case p.index < len(x.modules):
		id = fragment{compiler: x, position: p, entry: x.chain.Entries[p.index], module: x.modules[p.index]}.emit()
	case p.state == passed:
		id = tree.Success
	default:
		id = x.add("Chain failed", "ChainFailureNode", nil, connections{node.Next: tree.Failure})
	}
	x.entered[p] = id
	return id
}

// onPass returns the node at which a login continues if the module passes.
func (f fragment) onPass() tree.NodeID {
	next := tree.Success
	switch {
	case f.state == failed:
		next = f.proceed(failed)
	case f.entry.Criterion != Sufficient:
		next = f.proceed(passed)
	}
	config := f.module.attributes(settingLevel)
	config["passed"] = true
	return f.addResult("passed", config, next)
}

// onFailure returns the node at which a login continues if the module fails.
func (f fragment) onFailure() tree.NodeID {
	next := f.state
	if f.entry.Criterion == Required {
		next = failed
	}
	if f.entry.Criterion == Requisite || f.index == len(f.modules)-1 && next != passed {
		return tree.Failure // with the module's own reason, which does not depend on earlier modules
	}
	return f.addResult("failed", attributes{"passwordStore": f.passwordStore()}, f.proceed(next))
}

// addResult emits the node that records the module's result. A second user fails the chain without ending it, because
// an early end would reveal that the first user's password was right.
func (f fragment) addResult(name string, config attributes, next tree.NodeID) tree.NodeID {
	otherUser := tree.Failure // unreachable, because the chain has no user yet
	if f.state != undecided {
		otherUser = f.proceed(failed)
	}
	config["module"] = f.module.Name
	return f.addStep(name, resultNodeType, config, connections{node.Next: next, "otherUser": otherUser})
}

// proceed returns the node that follows this module in the given state.
func (f fragment) proceed(s state) tree.NodeID {
	return f.enter(position{index: f.index + 1, state: s})
}
