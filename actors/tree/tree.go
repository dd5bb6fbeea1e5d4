// Package tree parses, validates, imports and exports authentication trees, the definitions of
// journeys. It decodes the exports of PingAM and frodo leniently, and Validate checks them
// strictly.
//
//   - tree.go and structure.go define trees, and dependencies.go computes their dependencies and
//     versions.
//   - decode.go parses a tree and node_config.go a node. script.go, email_template.go and
//     node_designer.go parse the resources that nodes refer to.
//   - files.go finds journeys in exported files, and parts.go resolves references between the
//     files. import.go and merge.go build an Export, and encode.go writes one.
//   - validate.go finds the problems of a tree, and problem.go formats them.
//
// A tree is only data. Package actors/node defines the behavior of nodes, and actors/journey runs
// trees. Attributes that this package does not interpret are preserved, so that an export returns
// what was imported.
package tree

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"sojourn/internal/realm"
)

// NodeID identifies a node in a tree, or one of the terminal nodes Success and Failure.
type NodeID string

// PingAM's fixed IDs of the terminal nodes of every tree, and the key under which an export stores
// the position of the Start marker.
const (
	Success     NodeID = "70e691a5-1e33-4ac3-a356-e7b6d60d92e0"
	Failure     NodeID = "e301438c-0bd0-429c-ab0c-66126501069a"
	startNodeID NodeID = "startNode"
)

// Outcome is the named result of a node, which selects the next node. As in PingAM, outcomes are
// case-sensitive.
type Outcome string

// Size limits for tree definitions, which Validate and the REST API enforce.
const (
	MaxNodes     = 2000
	MaxNameBytes = 255
	MaxFileSize  = 8 << 20 // maximum size of one import file, in bytes
)

// Tree is the definition of a journey: a graph of nodes that their outcomes connect.
type Tree struct {
	Name        string
	Entry       NodeID
	Nodes       map[NodeID]Vertex
	Description string

	// Only an Enabled tree can run, and an InnerOnly tree runs only when another tree calls it. A
	// MustRun tree runs even if the user already has a session. A NoSession tree succeeds without
	// creating a session. A Transactional tree runs only for transactional authorization.
	Enabled, InnerOnly, MustRun, NoSession, Transactional bool

	// MaxDuration, MaxSession and MaxIdle override the realm's login timeout, session lifetime and
	// session idle timeout, unless they are zero. As in PingAM, they are ignored on inner trees.
	MaxDuration, MaxSession, MaxIdle time.Duration

	IdentityResource string
	// Extra preserves the JSON attributes of an imported tree for which this struct has no field:
	// uiConfig, staticNodes and any that a newer PingAM adds.
	Extra map[string]json.RawMessage
}

// Vertex is a node's entry in a tree: its type, and the next node for each outcome. The node's
// attributes are in a separate Config.
type Vertex struct {
	Type        string // the node type, such as "PageNode", including any "product-" prefix
	Version     string
	DisplayName string
	Connections map[Outcome]NodeID
	// Extra preserves the node's coordinates in the editor and any unknown attributes.
	Extra map[string]json.RawMessage
}

// Config is the configuration of one node or page child. Attributes uses PingAM's attribute names,
// and excludes the metadata _id, _type, _rev and _outcomes.
type Config struct {
	ID   NodeID
	Type string
	// Version and Title are the node type's version and display name from the imported JSON. Title
	// is displayed if the server does not know the type.
	Version, Title string
	Attributes     map[string]json.RawMessage
}

// Set holds a realm's trees by name and its node configurations by ID.
type Set struct {
	Realm realm.Name
	Trees map[string]*Tree
	Nodes map[NodeID]Config
}

// Types supplies the information about node types that is needed to validate a tree and to present
// its nodes as PingAM does. Package actors/node implements it.
type Types interface {
	// Describe returns the title, outcomes and configuration errors of one node, or the zero value
	// and false if its type is unknown. It ignores a "product-" prefix of the type name. The result
	// must depend only on c.
	Describe(c Config) (d Description, ok bool)
}

// Description holds the title, outcomes and configuration errors of one node, as its type
// determines them.
type Description struct {
	// Title is the node type's display name, such as "Data Store Decision".
	Title string
	// Outcomes lists the node's outcomes. It is nil if the configuration is invalid, or if the node
	// is a page, which has the outcomes of its last child.
	Outcomes []Outcome
	// CustomOutcomes is true if the journey's author named the outcomes, which are then displayed
	// verbatim.
	CustomOutcomes bool
	// Errors has one message for each invalid attribute. Each message includes the attribute's
	// name.
	Errors []string
	// MissingPlaceholders names the placeholders in the node's configuration, such as &{name}, that
	// have no default. The server that runs the tree must supply their values.
	MissingPlaceholders []string
	// UnknownAttributes holds the sorted names of the attributes that the node type does not
	// declare.
	UnknownAttributes []string
}

// The structural node types, which contain or call other nodes. This package reads those references
// (Children, InnerTreeName), and gets all other information from Types.
const (
	PageType      = "PageNode"
	InnerTreeType = "InnerTreeEvaluatorNode"
)

// AttributeError reports an unknown attribute of a tree. In this case PingAM responds with "Invalid
// attribute specified." and a list of validAttributes.
type AttributeError struct {
	Name  string
	Valid []string
}

func (e *AttributeError) Error() string {
	return fmt.Sprintf("unknown journey attribute %q; valid attributes are %s", e.Name, strings.Join(e.Valid, ", "))
}

// ValueError reports an invalid value in an attribute of a tree. In this case PingAM responds with
// "Data validation failed for the attribute, Nodes".
type ValueError struct {
	// Attribute is the name of the tree's attribute. At is a JSON pointer to the invalid value
	// within the attribute, or empty if the whole attribute is invalid.
	Attribute, At string
	Detail        string
}

func (e *ValueError) Error() string { return e.Attribute + e.At + ": " + e.Detail }

// EntryError reports that a tree's entry node is missing. In this case PingAM responds with "Node
// with ID <entry> must exist in the tree."
type EntryError struct{ Entry NodeID }

func (e *EntryError) Error() string {
	if e.Entry == "" {
		return "the journey has no entry node"
	}
	return fmt.Sprintf("the entry node %q is not in the journey", e.Entry)
}

// NameError reports an invalid tree name.
type NameError struct{ Name, Detail string }

func (e *NameError) Error() string { return fmt.Sprintf("journey name %.80q: %s", e.Name, e.Detail) }
