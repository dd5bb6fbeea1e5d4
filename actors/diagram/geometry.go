package diagram

import (
	"strings"
	"unicode"

	"sojourn/actors/diagram/layout"
	"sojourn/actors/tree"
)

// The sizes of a diagram's parts, in pixels.
const (
	padding      = 32 // around the diagram
	startSize    = 16
	nodeWidth    = 192
	headerHeight = 52
	chipHeight   = 26 // of a node on a page, or the name of an inner journey
	chipSpacing  = 6
	rowHeight    = 26 // of an outcome
	rowPadding   = 3  // above the first outcome and below the last
	tagHeight    = 20
	tagDistance  = 9 // from the port
	minMargin    = 36
)

// font is a kind of text in diagram.css.
type font struct {
	class string
	em    int // the font size in pixels
}

func nameFont() font  { return font{"name", 14} }
func typeFont() font  { return font{"type", 12} }
func plainFont() font { return font{"", 13} }
func tagFont() font   { return font{"", 12} }

// measure estimates the width of a text in pixels, because the viewer's fonts are unknown.
func (f font) measure(text string) int {
	hundredths := 0
	for _, r := range text {
		hundredths += estimateWidth(r)
	}
	return hundredths * f.em / 100
}

// clip shortens a text to about the given width, and marks the cut with an ellipsis.
func (f font) clip(text string, width int) string {
	if f.measure(text) <= width {
		return text
	}
	hundredths := estimateWidth('…')
	for i, r := range text {
		if hundredths += estimateWidth(r); hundredths*f.em/100 > width {
			return strings.TrimSpace(text[:i]) + "…"
		}
	}
	return text
}

// estimateWidth returns the usual width of a character in a sans-serif font, in hundredths of the
// font size.
func estimateWidth(r rune) int {
	const firstWideScript = 0x2000 // symbols, East Asian scripts and emoji
	switch {
	case strings.ContainsRune(" iIjl.,:;!|'", r):
		return 28
	case strings.ContainsRune("frt-()/", r):
		return 38
	case strings.ContainsRune("mwMW@%…", r):
		return 90
	case r >= firstWideScript:
		return 100
	case unicode.IsUpper(r):
		return 68
	}
	return 59
}

// hasOutcomeRows reports whether the node lists its outcomes. A node that always continues the same way
// has a single connection point (port) next to its name instead.
func (n *Node) hasOutcomeRows() bool {
	return len(n.Ports) > 1 || len(n.Ports) == 1 && n.Ports[0].Name != nextName
}

// chipTop returns the y of the node's chip i. Chips show the nodes on a page, or an inner journey.
func chipTop(i int) int { return headerHeight + i*(chipHeight+chipSpacing) }

// rowsTop returns the y of the line above the node's outcomes.
func (n *Node) rowsTop() int {
	chips := len(n.Children)
	if n.InnerJourney != "" {
		chips++
	}
	if chips == 0 {
		return headerHeight
	}
	return chipTop(chips) + chipSpacing
}

// portY returns the y of the node's port i, the point at which the edge of an outcome starts.
func (n *Node) portY(i int) int {
	if !n.hasOutcomeRows() {
		return headerHeight / 2
	}
	return n.rowsTop() + rowPadding + i*rowHeight + rowHeight/2
}

func (n *Node) height() int {
	if !n.hasOutcomeRows() {
		return n.rowsTop()
	}
	return n.rowsTop() + 2*rowPadding + len(n.Ports)*rowHeight
}

// outerHeight returns the height of the node with its caption.
func (n *Node) outerHeight() int {
	if n.Caption == "" {
		return n.height()
	}
	return n.height() + chipSpacing + tagHeight
}

// tag is a label with round ends. It shows a node's caption, the count on an edge, or the end of an
// outcome that does not lead to a node.
type tag struct{ class, text string }

// tagOf returns the label to draw at an outcome's port, or false if the outcome leads to a node and has
// no count.
func (d *Diagram) tagOf(p *Port) (tag, bool) {
	if d.Node(p.Target) != nil {
		return tag{"edge-count", p.Count}, p.Count != ""
	}
	text := strings.TrimSpace(d.TargetName(p) + " " + p.Count)
	switch p.Target {
	case tree.Success:
		return tag{"success", "✓ " + text}, true
	case tree.Failure:
		return tag{"failure", "✕ " + text}, true
	}
	return tag{"broken", text}, true
}

func (t tag) width() int { return tagFont().measure(t.text) + tagHeight*3/5 }

// edge is a connection between two boxes.
type edge struct {
	from *Node // nil for the start
	port *Port
}

// buildGraph returns the input of the layout, in which box 0 is the start and box i+1 is d.Nodes[i].
// The edges are in the order of the graph's edges.
func (d *Diagram) buildGraph() (g layout.Graph, edges []edge) {
	boxOf := make(map[tree.NodeID]int, len(d.Nodes))
	g.Boxes = []layout.Box{{Width: startSize, Height: startSize, Margin: minMargin}}
	for _, n := range d.Nodes {
		boxOf[n.ID] = len(g.Boxes)
		g.Boxes = append(g.Boxes, layout.Box{Width: nodeWidth, Height: n.outerHeight(), Margin: minMargin, Inlet: headerHeight / 2})
	}
	connect := func(box, outlet int, e edge) {
		if t, isTag := d.tagOf(e.port); isTag {
			g.Boxes[box].Margin = max(g.Boxes[box].Margin, tagDistance+t.width()+chipSpacing)
		}
		if d.Node(e.port.Target) != nil {
			g.Edges, edges = append(g.Edges, layout.Edge{From: box, To: boxOf[e.port.Target], Outlet: outlet}), append(edges, e)
		}
	}
	connect(0, startSize/2, edge{port: &d.Start})
	for _, n := range d.Nodes {
		for i, port := range n.Ports {
			connect(boxOf[n.ID], n.portY(i), edge{n, port})
		}
	}
	return g, edges
}
