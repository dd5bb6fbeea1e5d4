package tree

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/google/uuid"

	"sojourn/internal/amjson"
)

// Child is a Page node's reference to one of its nodes. The child's configuration is in the Set
// under its ID, like that of any node.
type Child struct {
	ID          NodeID
	Type        string
	Version     string
	DisplayName string
}

// BaseType returns a node type's name without the prefix that newer PingAM exports add to built-in
// types: "product-Saml2Node" becomes "Saml2Node".
func BaseType(typeName string) string { return strings.TrimPrefix(typeName, "product-") }

// Children returns the child nodes of a Page node in order, or nil for other node types. Each child
// is a JSON object or, in PingAM's file-based configuration, a string "id:type:name" or
// "id:type:version:name".
func Children(c Config) ([]Child, error) {
	raw := c.Attributes["nodes"]
	if BaseType(c.Type) != PageType || amjson.IsAbsent(raw) {
		return nil, nil
	}
	var items []json.RawMessage
	if err := json.Unmarshal(raw, &items); err != nil {
		return nil, fmt.Errorf("nodes: expected a list, got %s", amjson.DescribeType(raw))
	}
	children := make([]Child, len(items))
	for i, item := range items {
		child, err := decodeChild(item)
		if err != nil {
			return nil, fmt.Errorf("nodes[%d]: %w", i, err)
		}
		children[i] = child
	}
	return children, nil
}

// EncodeChildren returns the attribute "nodes" of a Page node that has the given children.
func EncodeChildren(children []Child) (json.RawMessage, error) {
	objects := make([]map[string]string, len(children))
	for i, child := range children {
		objects[i] = map[string]string{"_id": string(child.ID), "nodeType": child.Type, "displayName": child.DisplayName}
		if child.Version != "" {
			objects[i]["nodeVersion"] = child.Version
		}
	}
	return amjson.Marshal(objects)
}

// decodeChild parses one child of a Page node from a JSON object or string.
func decodeChild(raw json.RawMessage) (Child, error) {
	var text string
	if json.Unmarshal(raw, &text) == nil {
		return parseChildString(text)
	}
	var object struct {
		ID          NodeID `json:"_id"`
		NodeType    string `json:"nodeType"`
		NodeVersion string `json:"nodeVersion"`
		DisplayName string `json:"displayName"`
	}
	if err := json.Unmarshal(raw, &object); err != nil {
		return Child{}, errors.New("expected an object with the strings _id, nodeType and displayName")
	}
	if object.ID == "" || object.NodeType == "" {
		return Child{}, errors.New("_id and nodeType are required")
	}
	return Child{object.ID, object.NodeType, object.NodeVersion, object.DisplayName}, nil
}

// parseChildString parses a child of a Page node in the form "id:type:name" or
// "id:type:version:name".
func parseChildString(s string) (Child, error) {
	parts := strings.SplitN(s, ":", 4)
	switch {
	case len(parts) < 3 || parts[0] == "" || parts[1] == "":
		return Child{}, fmt.Errorf("%q must have the form id:type:name", s)
	case len(parts) == 4 && strings.Trim(parts[2], "0123456789.") == "":
		return Child{NodeID(parts[0]), parts[1], parts[2], parts[3]}, nil
	}
	return Child{NodeID(parts[0]), parts[1], "", strings.Join(parts[2:], ":")}, nil
}

// PageOutcome returns the name under which a Page node, which shows several nodes in one form,
// exposes the outcome o of its last child. Pages of version 2.x (PingAM 8) prefix the child's ID,
// as in "843dd22b-…-outcome". Other pages use the name unchanged.
func PageOutcome(pageVersion string, lastChild NodeID, o Outcome) Outcome {
	if strings.HasPrefix(pageVersion, "2.") {
		return Outcome(lastChild) + "-" + o
	}
	return o
}

// InnerTreeName returns the name of the tree that an inner tree node calls. It returns "" for other
// node types, or if no tree is configured.
func InnerTreeName(c Config) string {
	var name string
	if BaseType(c.Type) != InnerTreeType || json.Unmarshal(c.Attributes["tree"], &name) != nil {
		return ""
	}
	return name
}

// IsUUID reports whether id has the form that PingAM requires of node IDs: 32 hexadecimal digits in
// groups of 8-4-4-4-12. PingAM imports other IDs, but then fails to run the tree.
func IsUUID(id NodeID) bool { return len(id) == 36 && uuid.Validate(string(id)) == nil }

// IsStatic reports whether id is the Start, Success or Failure node, which every tree has.
func (id NodeID) IsStatic() bool { return id == Success || id == Failure || id == startNodeID }

// PageOutcomes returns the names under which a Page node, which shows several nodes in one form,
// exposes the outcomes of its last child. Pages of version 2.x prefix each name with the child's
// ID.
func PageOutcomes(pageVersion string, lastChild NodeID, outcomes []Outcome) []Outcome {
	named := slices.Clone(outcomes)
	for i, o := range named {
		named[i] = PageOutcome(pageVersion, lastChild, o)
	}
	return named
}

// IsTerminal reports whether id is the Success or Failure node, at which a tree ends.
func (id NodeID) IsTerminal() bool { return id == Success || id == Failure }
