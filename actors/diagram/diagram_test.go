package diagram

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"sojourn/actors/nodes"
	"sojourn/actors/tree"
)

type connections = map[tree.Outcome]tree.NodeID

// fixture is a journey whose entry node is "a".
type fixture struct {
	tree *tree.Tree
	set  *tree.Set
}

func newFixture() fixture {
	return fixture{&tree.Tree{Name: "Test", Entry: "a", Nodes: map[tree.NodeID]tree.Vertex{}}, &tree.Set{Nodes: map[tree.NodeID]tree.Config{}}}
}

// configure stores the configuration of a node. attributes is a JSON object.
func (f fixture) configure(id tree.NodeID, nodeType, attributes string) {
	config := tree.Config{ID: id, Type: nodeType}
	if err := json.Unmarshal([]byte(attributes), &config.Attributes); err != nil {
		panic(err)
	}
	f.set.Nodes[id] = config
}

// add adds a node whose name is its ID.
func (f fixture) add(id tree.NodeID, nodeType, attributes string, next connections) {
	f.configure(id, nodeType, attributes)
	f.tree.Nodes[id] = tree.Vertex{Type: nodeType, DisplayName: string(id), Connections: next}
}

func (f fixture) draw() *Diagram { return New(f.tree, f.set, nodes.Builtin()) }

// parseSVG returns the text of a well-formed SVG document, and fails if it has a script or a style
// attribute.
func parseSVG(t *testing.T, document []byte) (texts []string) {
	t.Helper()
	decoder := xml.NewDecoder(bytes.NewReader(document))
	for {
		token, err := decoder.Token()
		if errors.Is(err, io.EOF) {
			return texts
		} else if err != nil {
			t.Fatalf("%v in:\n%s", err, document)
		}
		switch token := token.(type) {
		case xml.CharData:
			texts = append(texts, string(token))
		case xml.StartElement:
			isForbidden := func(a xml.Attr) bool { return a.Name.Local == "style" || strings.HasPrefix(a.Name.Local, "on") }
			if token.Name.Local == "script" || slices.ContainsFunc(token.Attr, isForbidden) {
				t.Errorf("forbidden element %v", token)
			}
		}
	}
}

func expectTexts(t *testing.T, d *Diagram, want ...string) {
	t.Helper()
	texts := parseSVG(t, d.Document())
	for _, text := range want {
		if !slices.Contains(texts, text) {
			t.Errorf("the diagram lacks the text %q", text)
		}
	}
}

func TestPorts(t *testing.T) {
	for name, tc := range map[string]struct {
		nodeType, attributes string
		next                 connections
		want                 string
	}{
		"in the order of the type": {
			"DataStoreDecisionNode", `{}`, connections{"false": tree.Failure, "true": tree.Success}, "True: Success, False: Failure",
		},
		"unconnected, dangling and undeclared": {
			"DataStoreDecisionNode", `{}`, connections{"false": "gone", "MAYBE_LATER": "a"}, "True: Not connected, False: Missing node, Maybe later: a",
		},
		"named by the author": {
			"ChoiceCollectorNode", `{"prompt":"?","defaultChoice":"eMail","choices":["SMS","eMail"]}`, nil, "SMS: Not connected, eMail: Not connected",
		},
		"of an unknown type": {
			"AcmeNode", `{}`, connections{"false": tree.Failure, "error": tree.Failure, "true": tree.Success}, "True: Success, Error: Failure, False: Failure",
		},
		"of an invalid configuration": {"ChoiceCollectorNode", `{}`, connections{"SMS": tree.Success}, "SMS: Success"},
	} {
		f := newFixture()
		f.add("a", tc.nodeType, tc.attributes, tc.next)
		d := f.draw()
		var ports []string
		for _, port := range d.Node("a").Ports {
			ports = append(ports, port.Name+": "+d.TargetName(port))
		}
		if got := strings.Join(ports, ", "); got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

func TestSpellOutcome(t *testing.T) {
	for outcome, want := range map[string]string{
		"notRegisteredOutcome": "Not registered", "NOT_REGISTERED": "Not registered", "TRUE": "True", "outcome": "Next", "Outcome": "Outcome", "": "",
	} {
		if got := spellOutcome(outcome); got != want {
			t.Errorf("%q: got %q, want %q", outcome, got, want)
		}
	}
}

func TestPageHasItsNodesAndTheOutcomesOfTheLast(t *testing.T) {
	f := newFixture()
	f.add("a", tree.PageType, `{"nodes":["u:UsernameCollectorNode:","x:AcmeNode:Risk","d:DataStoreDecisionNode:Check"]}`, connections{"d-true": tree.Success})
	f.configure("d", "DataStoreDecisionNode", `{}`)
	page := f.tree.Nodes["a"]
	page.Version = "2.0"
	f.tree.Nodes["a"] = page
	expectTexts(t, f.draw(), "Username Collector", "Unsupported: Risk", "Check", "True", "✓ Success", "False", "Not connected")
}

func TestUnknownTypeIsMarked(t *testing.T) {
	f := newFixture()
	f.add("a", "AcmeNode", `{}`, connections{"outcome": tree.Success})
	expectTexts(t, f.draw(), "Unsupported type", "a (unsupported type AcmeNode)")
}

func TestJourneyWithoutNodes(t *testing.T) {
	f := newFixture()
	expectTexts(t, f.draw(), "Missing node")
	f.tree.Entry = tree.Success
	expectTexts(t, f.draw(), "✓ Success")
}

func TestNodesAreInReadingOrder(t *testing.T) {
	f := newFixture()
	f.add("a", "DataStoreDecisionNode", `{}`, connections{"true": "z", "false": "c"})
	f.tree.Entry = "s"
	for _, id := range []tree.NodeID{"b", "c", "s", "z"} {
		f.add(id, "UsernameCollectorNode", `{}`, connections{"outcome": "a"})
	}
	var names []string
	for _, n := range f.draw().Nodes {
		names = append(names, n.Name)
	}
	if got := strings.Join(names, ""); got != "sazcb" {
		t.Errorf("the order is %s, want sazcb", got)
	}
}

func TestLongNamesAreClippedAndMarkupStaysText(t *testing.T) {
	const name = `"><script>alert(1)</script> & a name that is too long for a node`
	f := newFixture()
	f.tree.Name, f.tree.Entry = name+"\x01", name
	f.add(name, tree.InnerTreeType, fmt.Sprintf(`{"tree":%q}`, name), connections{name: name})
	d := f.draw()
	d.Nodes[0].URL, d.Nodes[0].InnerURL = name, name
	expectTexts(t, d, name)
	if texts := parseSVG(t, []byte(d.Element())); !slices.ContainsFunc(texts, func(s string) bool { return strings.HasPrefix(s, `"><script>`) && strings.HasSuffix(s, "…") }) {
		t.Errorf("no text is clipped: %q", texts)
	}
}

// BenchmarkDraw150Nodes draws a journey with branches, shared targets and loops.
func BenchmarkDraw150Nodes(b *testing.B) {
	const count = 150
	id := func(i int) tree.NodeID {
		if i >= count {
			return tree.Success
		}
		return tree.NodeID(fmt.Sprint("node ", max(i, 0)))
	}
	f, types := newFixture(), nodes.Builtin()
	f.tree.Entry = id(0)
	for i := range count {
		f.add(id(i), "IdentityStoreDecisionNode", `{}`, connections{
			"TRUE": id(i + 1), "FALSE": id(i + 2 + i%7), "LOCKED": tree.Failure, "EXPIRED": id(i/10*10 + 12), "CANCELLED": id(i / 5 * 5),
		})
	}
	for b.Loop() {
		New(f.tree, f.set, types).Document()
	}
}
