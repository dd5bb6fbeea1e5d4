package nodes_test

import (
	"encoding/json"
	"reflect"
	"testing"

	"sojourn/actors/node"
	"sojourn/actors/nodes"
	"sojourn/actors/tree"
)

func TestDescribe(t *testing.T) {
	types := nodes.Builtin()
	if d, ok := types.Describe(config(t, "OS_Auth_VisualCodeNode", `{"a":1}`)); ok || !reflect.DeepEqual(d, tree.Description{}) {
		t.Errorf("an unsupported third-party type is described as %+v", d)
	}
	for name, test := range map[string]struct {
		c    tree.Config
		want tree.Description
	}{
		"good": {
			config(t, "product-PollingWaitNode", `{"exitable":true,"newer":1,"a":2}`),
			tree.Description{Title: "Polling Wait Node", Outcomes: []tree.Outcome{"DONE", "EXITED"}, UnknownAttributes: []string{"a", "newer"}},
		},
		"bad attributes": {
			config(t, "RetryLimitDecisionNode", `{"retryLimit":"x","incrementUserAttributeOnFailure":"y"}`),
			tree.Description{Title: "Retry Limit Decision", Errors: []string{
				`retryLimit: "x" is not a whole number`, `incrementUserAttributeOnFailure: "y" is not true or false`,
			}},
		},
		"bad together": {
			config(t, "AttributeValueDecisionNode", `{"comparisonAttribute":"sn"}`),
			tree.Description{Title: "Attribute Value Decision", Outcomes: []tree.Outcome{"true", "false"}},
		},
		"placeholders": {
			config(t, "RetryLimitDecisionNode", `{"retryLimit":{"$int":"&{esv.retries}"},"incrementUserAttributeOnFailure":"y"}`),
			tree.Description{
				Title: "Retry Limit Decision", MissingPlaceholders: []string{"esv.retries"},
				Errors: []string{`incrementUserAttributeOnFailure: "y" is not true or false`},
			},
		},
		"placeholder with a default, within a text": {
			config(t, "SetSuccessUrlNode", `{"successUrl":"&{am.platform.url|https://example.com}/enduser-ui"}`),
			tree.Description{Title: "Success URL", Outcomes: []tree.Outcome{"outcome"}},
		},
		"page": {
			config(t, "PageNode", `{"nodes":[{"_id":"a","nodeType":"MessageNode"}]}`),
			tree.Description{Title: "Page Node"},
		},
		"inner tree": {
			config(t, "InnerTreeEvaluatorNode", `{"tree":"Other","displayErrorOutcome":"true"}`),
			tree.Description{Title: "Inner Tree Evaluator", Outcomes: []tree.Outcome{"true", "false", "error"}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			got, ok := types.Describe(test.c)
			if !ok || !reflect.DeepEqual(got, test.want) {
				t.Errorf("got %+v, want %+v", got, test.want)
			}
		})
	}
}

func TestSchemaAndTemplate(t *testing.T) {
	types := nodes.Builtin()
	fields, ok := types.Schema("product-UpdateJourneyTimeoutNode")
	want := []node.Property{
		{Name: "operation", Title: "Operation", Type: "string", Required: true, Options: []string{"SET", "MODIFY"}},
		{Name: "value", Title: "Value", Type: "integer", Required: true},
	}
	if !ok || !reflect.DeepEqual(fields, want) {
		t.Errorf("got %+v, want %+v", fields, want)
	}
	template, ok := types.Template("PollingWaitNode")
	wantTemplate := `{"exitMessage":{},"exitable":false,"secondsToWait":8,"spamDetectionEnabled":false,"spamDetectionTolerance":3,"waitingMessage":{}}`
	if !ok || compactJSON(template) != wantTemplate {
		t.Errorf("got %s, want %s", compactJSON(template), wantTemplate)
	}
	_, schema := types.Schema("NoSuchNode")
	_, template2 := types.Template("NoSuchNode")
	if schema || template2 {
		t.Error("an unknown type has a schema or a template")
	}
}

// Every template, which is an editor's starting point for a node, is a valid configuration once its required
// values are filled in.
func TestEveryTemplateIsValid(t *testing.T) {
	types := nodes.Builtin()
	for _, typ := range types.Types() {
		template, _ := types.Template(typ.Name)
		fields, _ := types.Schema(typ.Name)
		for _, f := range fields {
			if f.Title == "" || f.Type == "" {
				t.Errorf("%s: %+v has no title or type", typ.Name, f)
			}
			if f.Required && template[f.Name] == nil {
				template[f.Name] = "1"
				if len(f.Options) > 0 {
					template[f.Name] = f.Options[0]
				}
			}
		}
		switch typ.Name {
		case "AttributeValueDecisionNode":
			template["comparisonValue"] = "1"
		case "DeviceGeoFencingNode":
			template["locations"] = []string{"1,1"}
		case "ConfigProviderNode":
			template["nodeType"] = "MessageNode"
		case "QueryFilterDecisionNode":
			template["queryFilter"] = "true"
		}
		for name := range template {
			if list, ok := template[name].([]string); ok && len(list) == 0 {
				template[name] = []string{"1"}
			}
		}
		delete(template, "cfgAttributeMappingClasses") // optional
		c := config(t, typ.Name, compactJSON(template))
		d, _ := types.Describe(c)
		if typ.Name != node.PageType && !typ.AllowsExtraAttributes && len(d.Errors) > 0 {
			t.Errorf("%s: %s: %v", typ.Name, compactJSON(template), d.Errors)
		}
		if len(d.UnknownAttributes) > 0 {
			t.Errorf("%s reads %v only sometimes", typ.Name, d.UnknownAttributes)
		}
	}
}

func FuzzDescribe(f *testing.F) {
	types := nodes.Builtin()
	names := make([]string, 0, len(types.Types()))
	for _, typ := range types.Types() {
		names = append(names, typ.Name)
	}
	f.Add(0, `{"choices":["a"],"retryLimit":"3","nodes":[{"_id":"a","nodeType":"b"}]}`)
	f.Add(3, `{"attributes":{"a":null},"length":6e0,"propertyNames":"x"}`)
	f.Fuzz(func(t *testing.T, which int, attributes string) {
		c := tree.Config{ID: "n1", Type: names[uint(which)%uint(len(names))]}
		if json.Unmarshal([]byte(attributes), &c.Attributes) != nil {
			return
		}
		d, ok := types.Describe(c)
		if !ok {
			t.Fatalf("%s is not known", c.Type)
		}
		typ, _ := types.Type(c.Type)
		made, err := typ.Build(c)
		if len(d.Errors) > 0 || typ.IsStructural() {
			return
		}
		if err != nil {
			t.Fatalf("Describe reported no errors, but Build failed: %v", err)
		}
		// PingAM accepts a choice node without choices and a script node without outcomes. A login ends at such a
		// node.
		named := c.Type == "ChoiceCollectorNode" || c.Type == "ScriptedDecisionNode"
		if len(made.Outcomes) == 0 && !named {
			t.Fatalf("a %s has no outcomes", c.Type)
		}
	})
}

func config(t *testing.T, typeName, attributes string) tree.Config {
	t.Helper()
	c := tree.Config{ID: "n1", Type: typeName}
	if err := json.Unmarshal([]byte(attributes), &c.Attributes); err != nil {
		t.Fatalf("%s: %v", attributes, err)
	}
	return c
}
