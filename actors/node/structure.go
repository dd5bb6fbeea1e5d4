package node

import (
	"encoding/json"

	"sojourn/actors/tree"
)

// The structural node types, which contain or call other nodes. The engine runs them itself.
const (
	PageType      = tree.PageType
	InnerTreeType = tree.InnerTreeType
)

// IsStructural reports whether t is the Page or inner tree type, whose nodes contain or call other
// nodes.
func (t *Type) IsStructural() bool { return t.Name == PageType || t.Name == InnerTreeType }

// StructuralTypes returns the definitions of the Page and inner tree node types.
func StructuralTypes() []Type { return []Type{pageType(), innerTreeType()} }

// Page is the configuration of a PageNode, apart from its children (see tree.Children). The engine
// runs all children in order within one step.
type Page struct {
	Node // always nil; embedded only to satisfy the interface

	Header, Description map[string]string
	Stage               string
}

// pageType returns the definition of the PageNode type, which shows several nodes on one page.
func pageType() Type {
	return Type{
		Name:  PageType,
		Title: "Page Node",
		Help:  describePage(),
		Inert: true,
		Pure:  true,
		New: func(c *Config) (Node, error) {
			p := Page{
				Header:      c.StringMap("pageHeader", "Page Header"),
				Description: c.StringMap("pageDescription", "Page Description"),
				Stage:       c.String("stage", "Stage"),
			}
			c.Raw("nodes", "Nodes", Default(json.RawMessage("[]")))
			return p, nil
		},
	}
}

// describePage returns the reference documentation of the PageNode type.
func describePage() Help {
	return Help{
		Category: CategoryFlow,
		Purpose: "Combines several nodes on one page, such as a username and a password field. " +
			"The page has the outcomes of its last node. No other node on it may have more than one outcome. " +
			"A page cannot contain another page, an inner journey or a node that suspends the login.",
		Attributes: map[string]string{
			"pageHeader":      "The page's heading, by locale.",
			"pageDescription": "The text below the heading, by locale.",
			"stage":           "A name for the page. The client receives it as `stage`, and can use it to choose a layout.",
			"nodes":           "The nodes on the page, in order. In YAML, each entry is a type name, or a mapping with `type` and attributes.",
		},
		Example: []string{"pageHeader: {en: Sign in}", "nodes: [UsernameCollectorNode, PasswordCollectorNode]", "then: Next"},
	}
}

// InnerTree is the configuration of an InnerTreeEvaluatorNode, which calls another tree. The engine
// runs it.
type InnerTree struct {
	Node // always nil; embedded only to satisfy the interface

	Tree string
	// ErrorOutcome specifies what happens after an error in the inner journey. If it is true, this node
	// continues with its outcome "error". Otherwise the login fails.
	ErrorOutcome bool
}

// ErrorOutcome is the outcome that an Inner Tree Evaluator node takes when the journey that it calls
// ends with an error, if InnerTree.ErrorOutcome is true.
const ErrorOutcome tree.Outcome = "error"

// innerTreeType returns the definition of the InnerTreeEvaluatorNode type, which calls another
// tree.
func innerTreeType() Type {
	return Type{
		Name:  InnerTreeType,
		Title: "Inner Tree Evaluator",
		Help:  describeInnerTree(),
		Inert: true,
		Pure:  true,
		New: func(c *Config) (Node, error) {
			t := InnerTree{
				Tree:         c.String("tree", "Tree Name", Required),
				ErrorOutcome: c.Bool("displayErrorOutcome", "Display Error Outcome"),
			}
			c.Outcomes(True, False)
			if t.ErrorOutcome {
				c.Outcomes(ErrorOutcome)
			}
			return t, nil
		},
	}
}

// describeInnerTree returns the reference documentation of the InnerTreeEvaluatorNode type.
func describeInnerTree() Help {
	return Help{
		Category: CategoryFlow,
		Purpose:  "Runs another journey (an inner journey) as one step of this journey.",
		Attributes: map[string]string{
			"tree":                "The name of the journey to run, in the same realm.",
			"displayErrorOutcome": "Adds the outcome `error`. If false, an error in the inner journey ends the login.",
		},
		Outcomes: map[string]string{
			"true":  "The inner journey ended in success.",
			"false": "The inner journey ended in failure.",
			"error": "The inner journey ended with an error. Requires `displayErrorOutcome`.",
		},
		Example: []string{"tree: Login"},
	}
}
