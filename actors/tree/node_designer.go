package tree

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// Types that people have made with AM's Node Designer begin with DesignedType. What such a
// type is comes with an export, and stays with each of its nodes under Design.
const (
	DesignedType = "designer-"
	Design       = "_nodeType"
)

// IsDesigned reports whether a type was made with the Node Designer.
func IsDesigned(typeName string) bool { return strings.HasPrefix(typeName, DesignedType) }

// addNodeTypes gives nodes the definitions of their types, which an export has by
// "<serviceName>-<version>".
func (j *Journey) addNodeTypes(raw json.RawMessage) error {
	members, err := amjson.Object(raw)
	if err != nil {
		return fmt.Errorf(": %w", err)
	}
	for _, key := range slices.Sorted(maps.Keys(members)) {
		if len(members[key]) > realm.MaxDocumentBytes {
			return fmt.Errorf("%s: larger than %d bytes", amjson.Pointer(key), realm.MaxDocumentBytes)
		}
		service := serviceOf(key)
		for id, c := range j.Nodes {
			if c.Type == DesignedType+service {
				c.Attributes[Design] = members[key]
				j.Nodes[id] = c
			}
		}
	}
	return nil
}

// serviceOf is the name in the id of a type, "<serviceName>-<version>".
func serviceOf(id string) string {
	service, _, _ := strings.Cut(id, "-")
	return service
}

// kindNodeType is that of a type's definition among the parts of a folder. Types belong to all
// realms.
const kindNodeType realm.DocumentKind = "node type"

func (f *Files) addNodeType(file File, id string, raw json.RawMessage) {
	f.of("", false).addPart(kindNodeType, serviceOf(id), &part{file: file.Name, raw: raw})
}

// addNodeTypes gives nodes the definitions of their types that did not come with the journey.
func (p parts) addNodeTypes(j *Journey) error {
	for _, id := range slices.Sorted(maps.Keys(j.Nodes)) {
		c := j.Nodes[id]
		if _, there := c.Attributes[Design]; there || !IsDesigned(c.Type) {
			continue
		}
		found, err := p.use(kindNodeType, strings.TrimPrefix(c.Type, DesignedType))
		if err != nil {
			return err
		}
		if found == nil {
			continue
		}
		if c.Attributes[Design], err = p.template(found); err != nil {
			return fmt.Errorf("node type %q: %w", c.Type, err)
		}
	}
	return nil
}

// undesigned is a node as an export has it, whose type's definition stands in all.
func undesigned(c Config, all map[string]json.RawMessage) Config {
	definition, ok := c.Attributes[Design]
	if !ok {
		return c
	}
	version := c.Version
	if version == "" {
		version = "1.0"
	}
	all[strings.TrimPrefix(c.Type, DesignedType)+"-"+version] = definition
	c.Attributes = maps.Clone(c.Attributes)
	delete(c.Attributes, Design)
	return c
}
