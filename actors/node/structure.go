package node

import (
	"encoding/json"

	"sojourn/actors/tree"
)

// The structural types: their nodes contain or call other nodes, and the engine runs them.
const (
	PageType      = tree.PageType
	InnerTreeType = tree.InnerTreeType
)

// IsStructural reports whether the type is one of these.
func (t *Type) IsStructural() bool { return t.Name == PageType || t.Name == InnerTreeType }

// Structural are the types of PageType and InnerTreeType.
func Structural() []Type { return []Type{pageType(), innerTreeType()} }

// Page is what a PageNode's configuration says beside its children (tree.Children). The
// engine runs it: all children in order, in one step (am-contract section 7.5).
type Page struct {
	Node // none

	Header, Description map[string]string
	Stage               string
}

func pageType() Type {
	return Type{
		Name:  PageType,
		Title: "Page Node",
		Help:  describePage(),
		Pure:  true,
		New: func(c *Config) (Node, error) {
			p := Page{
				Header:      c.Dict("pageHeader", "Page Header"),
				Description: c.Dict("pageDescription", "Page Description"),
				Stage:       c.Text("stage", "Stage"),
			}
			c.Raw("nodes", "Nodes", Default(json.RawMessage("[]")))
			return p, nil
		},
	}
}

func describePage() Help {
	return Help{
		Category: CategoryFlow,
		Purpose: "Combines several nodes on one page, such as a username and a password field. " +
			"A Page Node has the outcomes of the last node on the page. Only the last node on a page may have more than one outcome. " +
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

// InnerTree is what an InnerTreeEvaluatorNode's configuration says. The engine
// runs it.
type InnerTree struct {
	Node // none

	Tree string
	// ErrorOutcome makes an error inside the tree an outcome instead of the
	// journey's end.
	ErrorOutcome bool
}

// Failed is the outcome of an inner tree that ended in an error.
const Failed tree.Outcome = "error"

func innerTreeType() Type {
	return Type{
		Name:  InnerTreeType,
		Title: "Inner Tree Evaluator",
		Help:  describeInnerTree(),
		Pure:  true,
		New: func(c *Config) (Node, error) {
			t := InnerTree{
				Tree:         c.Text("tree", "Tree Name", Required),
				ErrorOutcome: c.Flag("displayErrorOutcome", "Display Error Outcome"),
			}
			c.Leaves(True, False)
			if t.ErrorOutcome {
				c.Leaves(Failed)
			}
			return t, nil
		},
	}
}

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
