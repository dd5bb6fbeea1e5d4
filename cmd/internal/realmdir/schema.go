package realmdir

import (
	"sojourn/actors/node"
	"sojourn/actors/shortform"
	"sojourn/http/service/config"
)

// schemaFileName is the JSON Schema's name in an export.
const schemaFileName = "realm.schema.json"

// Schema returns the JSON Schema of the YAML form, for editors. It also describes the file of the global settings.
func Schema(e config.Environment) config.Object {
	shape := fileShape(e.Kinds, false)
	mergeShapes(shape, fileShape(e.Kinds, true))
	schema := describeShape(shape)
	schema["$schema"] = "http://json-schema.org/draft-07/schema#"
	schema["title"] = "Sojourn realm"
	schema["definitions"] = config.Object{"node": describeNodes(e.NodeTypes)}
	journey := config.Object{}
	for _, key := range shortform.JourneyKeys() {
		journey[key] = config.Object{}
	}
	journey["nodes"] = config.Object{"description": "The nodes by name. The journey starts at the first.", "additionalProperties": config.Object{"$ref": "#/definitions/node"}}
	properties, _ := schema["properties"].(config.Object)
	journeys, _ := properties[keyJourneys].(config.Object)
	journeys["additionalProperties"] = config.Object{"properties": journey, "additionalProperties": false}
	return schema
}

// mergeShapes adds the keys that only other has to shape.
func mergeShapes(shape, other *config.Shape) {
	for key, field := range other.Fields {
		if shape.Fields[key] == nil {
			shape.Fields[key] = field
		} else {
			mergeShapes(shape.Fields[key], field)
		}
	}
}

// describeShape constrains no type, because any value can be a reference such as {fromEnv: NAME}.
func describeShape(shape *config.Shape) config.Object {
	schema := config.Object{}
	if shape.Description != "" {
		schema["description"] = shape.Description
	}
	if len(shape.Choices) > 0 {
		schema["examples"] = shape.Choices
	}
	if shape.Fields != nil {
		properties := config.Object{}
		for key, field := range shape.Fields {
			properties[key] = describeShape(field)
		}
		schema["properties"] = properties
		schema["additionalProperties"] = shape.Lenient
	}
	if shape.Each != nil {
		schema["additionalProperties"] = describeShape(shape.Each)
	}
	return schema
}

// describeNodes returns the schema of a journey's node, whose attributes depend on its type.
func describeNodes(types *node.Registry) config.Object {
	var names []string
	var cases []config.Object
	for _, t := range types.Types() {
		attributes := config.Object{}
		all, _ := types.Schema(t.Name)
		for _, p := range all {
			attributes[p.Name] = describeShape(&config.Shape{Description: p.Title, Choices: p.Options})
		}
		names = append(names, t.Name)
		cases = append(cases, config.Object{
			"if":   config.Object{"required": []string{"type"}, "properties": config.Object{"type": config.Object{"const": t.Name}}},
			"then": config.Object{"properties": attributes},
		})
	}
	return config.Object{"allOf": cases, "properties": config.Object{
		"type": describeShape(&config.Shape{Description: "The node's type.", Choices: names}),
		"then": describeShape(&config.Shape{Description: "The next node, success or failure, or one of these for each outcome."}),
	}}
}
