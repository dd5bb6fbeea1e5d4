package admin

import (
	"sojourn/actors/node"
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/amjson"
)

type nodeTypeResponse struct {
	ID         string   `json:"_id"`
	Name       string   `json:"name"`
	Collection bool     `json:"collection"`
	Tags       []string `json:"tags"`
	Metadata   struct {
		Tags []string `json:"tags"`
	} `json:"metadata"`
	Help string `json:"help"`
}

func newNodeTypeResponse(t *node.Type) nodeTypeResponse {
	resp := nodeTypeResponse{ID: t.Name, Name: t.Title, Collection: true, Tags: []string{}, Help: t.Help.Purpose}
	resp.Metadata.Tags = []string{}
	return resp
}

// listNodeTypes responds with the node types that journeys can use, except custom types from
// PingAM's Node Designer.
func (c Config) listNodeTypes(r *api.Request) error {
	resp := []nodeTypeResponse{}
	for _, t := range c.NodeTypes.Types() {
		if !t.AllowsExtraAttributes { // skip the generic type that represents all Node Designer types
			resp = append(resp, newNodeTypeResponse(t))
		}
	}
	return api.WriteJSON(r, map[string]any{"result": resp})
}

func (c Config) getNodeType(r *api.Request) error {
	t, ok := c.NodeTypes.Type(nodeTypeFromPath(r))
	if !ok {
		return nodeTypeNotFound(r)
	}
	return api.WriteJSON(r, newNodeTypeResponse(t))
}

// schemaProperty describes one attribute in a node type's JSON schema.
type schemaProperty struct {
	Title       string         `json:"title"`
	Description string         `json:"description"`
	Order       int            `json:"propertyOrder"`
	Type        string         `json:"type"`
	Items       *schemaItems   `json:"items,omitempty"`
	Patterns    schemaPatterns `json:"patternProperties,omitempty"`
	Default     any            `json:"default,omitempty"`
	Required    bool           `json:"required"`
	Example     string         `json:"exampleValue"`
	Enum        []string       `json:"enum,omitempty"`
	Options     *schemaOptions `json:"options,omitempty"`
}

// getNodeSchema responds with the JSON schema of the attributes of the node type in the URL.
func (c Config) getNodeSchema(r *api.Request) error {
	t, ok := c.NodeTypes.Type(nodeTypeFromPath(r))
	if !ok {
		return nodeTypeNotFound(r)
	}
	fields, _ := c.NodeTypes.Schema(t.Name) // cannot fail, because the type was found above
	b := append(r.Buf[:0], `{"type":"object","properties":{`...)
	for i, f := range fields {
		p := schemaProperty{
			Title: f.Title, Description: t.Help.Attributes[f.Name], Order: 100 * (i + 1),
			Type: f.Type, Default: f.TemplateValue, Required: f.Required, Enum: f.Options,
		}
		switch f.Type {
		case "array":
			p.Items = &schemaItems{"string"}
		case "object":
			p.Patterns = schemaPatterns{".*": {"string"}}
		}
		if len(f.Options) > 0 {
			p.Options = &schemaOptions{f.Options}
		}
		raw, err := amjson.Marshal(p)
		if err != nil {
			return err
		}
		if i > 0 {
			b = append(b, ',')
		}
		b = append(append(wire.AppendString(b, f.Name), ':'), raw...)
	}
	return r.WriteOK(append(b, `}}`...))
}

// getNodeTemplate responds with the default attribute values of the node type in the URL.
func (c Config) getNodeTemplate(r *api.Request) error {
	template, ok := c.NodeTypes.Template(nodeTypeFromPath(r))
	if !ok {
		return nodeTypeNotFound(r)
	}
	return api.WriteJSON(r, template)
}
