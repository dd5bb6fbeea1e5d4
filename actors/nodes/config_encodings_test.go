package nodes_test

import (
	"encoding/json"
	"maps"
	"reflect"
	"strconv"
	"testing"

	"sojourn/actors/nodes"
	"sojourn/actors/tree"
)

// TestConfigurationsAcceptAlternativeEncodings checks that each published configuration keeps its meaning in the form that other tools and releases
// write: numbers and booleans as strings, also within lists, and the type name with the newer "product-" prefix.
func TestConfigurationsAcceptAlternativeEncodings(t *testing.T) {
	files, _ := loadCorpus(t)
	types, compared := nodes.Builtin(), 0
	for file, export := range files {
		for _, j := range export.Journeys {
			for _, c := range j.Nodes {
				want, known := types.Describe(c)
				if !known || hasUndefinedType(c) || tree.IsDesignerType(c.Type) {
					continue
				}
				other := c
				other.Attributes = map[string]json.RawMessage{}
				for name, value := range c.Attributes {
					other.Attributes[name] = asText(value)
				}
				if tree.BaseType(c.Type) == c.Type {
					other.Type = "product-" + c.Type
				}
				got, known := types.Describe(other)
				if !known || !reflect.DeepEqual(got, want) {
					t.Errorf("%s, %s %s: the alternative form is described as %+v, want %+v", file, c.Type, c.ID, got, want)
				}
				compared++
			}
		}
	}
	if compared == 0 {
		t.Error("nothing was compared")
	}
}

// asText converts numbers and booleans to strings, also within lists and objects.
func asText(raw json.RawMessage) json.RawMessage {
	var value any
	if json.Unmarshal(raw, &value) != nil {
		return raw
	}
	text, err := json.Marshal(inTexts(value))
	if err != nil {
		return raw
	}
	return text
}

func inTexts(value any) any {
	switch value := value.(type) {
	case float64:
		return strconv.FormatFloat(value, 'f', -1, 64)
	case bool:
		return strconv.FormatBool(value)
	case []any:
		all := make([]any, len(value))
		for i, one := range value {
			all[i] = inTexts(one)
		}
		return all
	case map[string]any:
		all := maps.Clone(value)
		for name, one := range all {
			all[name] = inTexts(one)
		}
		return all
	}
	return value
}
