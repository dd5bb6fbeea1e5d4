package tree

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"sojourn/internal/amexport"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// The names of custom node types from PingAM's Node Designer start with DesignerTypePrefix. An
// export includes the definition of such a type, and each imported node stores a copy in its
// attribute TypeDefinitionAttribute.
const (
	DesignerTypePrefix      = "designer-"
	TypeDefinitionAttribute = "_nodeType"
)

// IsDesignerType reports whether typeName is a custom node type from PingAM's Node Designer.
func IsDesignerType(typeName string) bool { return strings.HasPrefix(typeName, DesignerTypePrefix) }

// addNodeTypes copies the definitions of custom node types from PingAM's Node Designer into the
// nodes that use them. raw is the export's "nodeTypes" object, whose keys are
// "<serviceName>-<version>".
func (j *Journey) addNodeTypes(raw json.RawMessage) error {
	fields, err := amjson.Object(raw)
	if err != nil {
		return fmt.Errorf(": %w", err)
	}
	for _, key := range slices.Sorted(maps.Keys(fields)) {
		if len(fields[key]) > realm.MaxDocumentBytes {
			return fmt.Errorf("%s: larger than %d bytes", amjson.Pointer(key), realm.MaxDocumentBytes)
		}
		service := serviceNameOf(key)
		for id, c := range j.Nodes {
			if c.Type == DesignerTypePrefix+service {
				c.Attributes[TypeDefinitionAttribute] = fields[key]
				j.Nodes[id] = c
			}
		}
	}
	return nil
}

// serviceNameOf returns the service name from a Node Designer type's ID, which has the form
// "<serviceName>-<version>".
func serviceNameOf(id string) string {
	service, _, _ := strings.Cut(id, "-")
	return service
}

// addNodeTypes completes the journey's custom nodes (from PingAM's Node Designer) that lack the
// definition of their type, using definitions that were exported separately.
func (p partIndex) addNodeTypes(j *Journey) error {
	for _, id := range slices.Sorted(maps.Keys(j.Nodes)) {
		c := j.Nodes[id]
		if _, exists := c.Attributes[TypeDefinitionAttribute]; exists || !IsDesignerType(c.Type) {
			continue
		}
		found, err := p.findValid(amexport.KindNodeType, strings.TrimPrefix(c.Type, DesignerTypePrefix))
		if err != nil {
			return err
		}
		if found == nil {
			continue
		}
		if c.Attributes[TypeDefinitionAttribute], err = p.inlineFileReferences(found); err != nil {
			return fmt.Errorf("node type %q: %w", c.Type, err)
		}
	}
	return nil
}

// extractTypeDefinition prepares a node for export. If c embeds the definition of a custom node
// type from PingAM's Node Designer, it moves that definition into the map definitions and returns c
// without it.
func extractTypeDefinition(c Config, definitions map[string]json.RawMessage) Config {
	definition, ok := c.Attributes[TypeDefinitionAttribute]
	if !ok {
		return c
	}
	version := c.Version
	if version == "" {
		version = "1.0"
	}
	definitions[strings.TrimPrefix(c.Type, DesignerTypePrefix)+"-"+version] = definition
	c.Attributes = maps.Clone(c.Attributes)
	delete(c.Attributes, TypeDefinitionAttribute)
	return c
}
