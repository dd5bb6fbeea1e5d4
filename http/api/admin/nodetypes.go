package admin

import (
	"sojourn/actors/node"
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/amjson"
)

type shownNodeType struct {
	ID         string   `json:"_id"`
	Name       string   `json:"name"`
	Collection bool     `json:"collection"`
	Tags       []string `json:"tags"`
	Metadata   struct {
		Tags []string `json:"tags"`
	} `json:"metadata"`
	Help string `json:"help"`
}

func showNodeType(t *node.Type) shownNodeType {
	shown := shownNodeType{ID: t.Name, Name: t.Title, Collection: true, Tags: []string{}, Help: t.Help.Purpose}
	shown.Metadata.Tags = []string{}
	return shown
}

func (c Config) nodeTypes(r *api.Request) error {
	shown := []shownNodeType{}
	for _, t := range c.NodeTypes.Types() {
		if !t.AllowsExtraAttributes { // which stands for the types of others
			shown = append(shown, showNodeType(t))
		}
	}
	return api.AnswerJSON(r, map[string]any{"result": shown})
}

func (c Config) nodeType(r *api.Request) error {
	t, ok := c.NodeTypes.Type(typeOf(r))
	if !ok {
		return noNodeType(r)
	}
	return api.AnswerJSON(r, showNodeType(t))
}

// property is one attribute in a node type's JSON schema.
type property struct {
	Title       string   `json:"title"`
	Description string   `json:"description"`
	Order       int      `json:"propertyOrder"`
	Type        string   `json:"type"`
	Items       *items   `json:"items,omitempty"`
	Patterns    patterns `json:"patternProperties,omitempty"`
	Default     any      `json:"default,omitempty"`
	Required    bool     `json:"required"`
	Example     string   `json:"exampleValue"`
	Enum        []string `json:"enum,omitempty"`
	Options     *options `json:"options,omitempty"`
}

func (c Config) nodeSchema(r *api.Request) error {
	t, ok := c.NodeTypes.Type(typeOf(r))
	if !ok {
		return noNodeType(r)
	}
	fields, _ := c.NodeTypes.Schema(t.Name) // the type exists
	b := append(r.Buf[:0], `{"type":"object","properties":{`...)
	for i, f := range fields {
		p := property{
			Title: f.Title, Description: t.Help.Attributes[f.Name], Order: 100 * (i + 1),
			Type: f.Type, Default: f.TemplateValue, Required: f.Required, Enum: f.Options,
		}
		switch f.Type {
		case "array":
			p.Items = &items{"string"}
		case "object":
			p.Patterns = patterns{".*": {"string"}}
		}
		if len(f.Options) > 0 {
			p.Options = &options{f.Options}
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
	return r.Answer(append(b, `}}`...))
}

func (c Config) nodeTemplate(r *api.Request) error {
	template, ok := c.NodeTypes.Template(typeOf(r))
	if !ok {
		return noNodeType(r)
	}
	return api.AnswerJSON(r, template)
}
