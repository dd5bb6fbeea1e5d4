// Package tree holds the definitions of authentication trees: what AM and
// frodo export, decoded leniently, and judged strictly by Judge.
//
//   - tree.go and structure.go say what a definition is, reach.go what a run of it can touch;
//   - decode.go reads a tree, config.go a node, script.go, emailtemplate.go and designed.go
//     what nodes refer to;
//   - files.go finds journeys in what people export, parts.go those that are spread over
//     many files, export.go and join.go make one Export of it, encode.go writes one;
//   - judge.go finds what is wrong with a tree, problem.go tells it.
//
// A definition is data. What its nodes do belongs to actors/node, and running
// it to actors/journey. Everything that a file says and this package does not
// interpret is kept, so that an export gives back what an import brought.
package tree

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"sojourn/internal/realm"
)

// NodeID names a node instance, or one of the two ends of every tree.
type NodeID string

// The static nodes that every tree shares (am-contract section 7.1), and the
// key under which an export keeps the position of the start marker.
const (
	Success NodeID = "70e691a5-1e33-4ac3-a356-e7b6d60d92e0"
	Failure NodeID = "e301438c-0bd0-429c-ab0c-66126501069a"
	start   NodeID = "startNode"
)

// Outcome is a node's named exit. AM compares outcomes with case.
type Outcome string

// Limits on a definition; a larger one is refused by Validate and by the API.
const (
	MaxNodes    = 2000
	MaxName     = 255
	MaxFileSize = 8 << 20 // bytes of one import file
)

// Tree is one tree of a realm.
type Tree struct {
	Name        string
	Entry       NodeID
	Nodes       map[NodeID]Vertex
	Description string

	// Enabled trees can be run, InnerOnly ones only from another tree. MustRun
	// never takes the existing-session short-cut, NoSession ends in success
	// without a session, Transactional runs only inside a transaction.
	Enabled, InnerOnly, MustRun, NoSession, Transactional bool

	// MaxDuration, MaxSession and MaxIdle override the realm's; zero leaves
	// them. AM ignores all three on inner trees.
	MaxDuration, MaxSession, MaxIdle time.Duration

	IdentityResource string
	// Extra keeps attributes that are only stored: uiConfig, staticNodes and
	// whatever a newer AM adds.
	Extra map[string]json.RawMessage
}

// Vertex is a node's place in a tree.
type Vertex struct {
	Type        string // "PageNode"; a "product-" prefix is kept
	Version     string
	DisplayName string
	Connections map[Outcome]NodeID
	// Extra keeps the coordinates and whatever else stands there.
	Extra map[string]json.RawMessage
}

// Config is the configuration of one node instance, or of a page's child:
// attributes by AM's names. _id, _type, _rev and _outcomes are not among them.
type Config struct {
	ID   NodeID
	Type string
	// Version and Title are what the source said of the type beside its name.
	// Title is shown again where the server does not know the type itself.
	Version, Title string
	Attributes     map[string]json.RawMessage
}

// Set is what a realm has: its trees by name, and node configurations.
type Set struct {
	Realm realm.Name
	Trees map[string]*Tree
	Nodes map[NodeID]Config
}

// Types is what this package must be told about node types, to judge a tree
// and to show its nodes as AM does. actors/node has it for the types that this
// server runs.
type Types interface {
	// Describe tells about one configured node. It finds the type as a tree
	// names it ("product-X" is X); ok is false for a type that the server does
	// not have, and d is then the zero value. Describe must be a function of c
	// alone.
	Describe(c Config) (d Description, ok bool)
}

// Description is what a type says about one of its nodes.
type Description struct {
	// Title is the type's name for people ("Data Store Decision").
	Title string
	// Outcomes are the node's exits. Nil means that they are not known: Faults
	// hide them, or the node is a page, whose exits are those of its last child.
	Outcomes []Outcome
	// Named says that the node's author has named the outcomes, which are shown so.
	Named bool
	// Faults says what is wrong with the attributes, one text for each fault,
	// with the attribute's name in it.
	Faults []string
	// Needs are the placeholders that must be given a value where the tree runs.
	Needs []string
	// Unknown names the attributes that the type does not have, sorted.
	Unknown []string
}

// The structural types. What they contain or call is read by this package
// (Children, InnerTree), all else about them comes from Types.
const (
	PageType      = "PageNode"
	InnerTreeType = "InnerTreeEvaluatorNode"
)

// AttributeError says that a tree has an attribute that trees do not have. AM
// answers "Invalid attribute specified." with validAttributes.
type AttributeError struct {
	Name  string
	Valid []string
}

func (e *AttributeError) Error() string {
	return fmt.Sprintf("unknown journey attribute %q; valid attributes are %s", e.Name, strings.Join(e.Valid, ", "))
}

// ValueError says that an attribute of a tree holds what it cannot hold. AM
// answers "Data validation failed for the attribute, Nodes".
type ValueError struct {
	// Attribute is the attribute of the tree; At is a JSON pointer to the place
	// within it, empty for the attribute itself.
	Attribute, At string
	Detail        string
}

func (e *ValueError) Error() string { return e.Attribute + e.At + ": " + e.Detail }

// EntryError says that a tree's entry node is not in the tree. AM answers "Node
// with ID <entry> must exist in the tree."
type EntryError struct{ Entry NodeID }

func (e *EntryError) Error() string {
	if e.Entry == "" {
		return "the journey has no entry node"
	}
	return fmt.Sprintf("the entry node %q is not in the journey", e.Entry)
}

// NameError says that a text cannot name a tree.
type NameError struct{ Name, Detail string }

func (e *NameError) Error() string { return fmt.Sprintf("journey name %.80q: %s", e.Name, e.Detail) }
