package diagram

import (
	"bytes"
	"cmp"
	"embed"
	"encoding/xml"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"sojourn/actors/diagram/layout"
	"sojourn/actors/node"
	"sojourn/actors/tree"
)

var (
	//go:embed diagram.css
	styleFiles embed.FS
	//go:embed diagram.css
	diagramStyle string
	//go:embed document.css
	documentStyle string
)

// Styles returns the stylesheet for a page that contains an Element. The page must define the colors
// that document.css lists.
func Styles() fs.FS { return styleFiles }

// Document returns the diagram as an SVG file. The file contains its styles for light and dark mode
// and a description of the journey for screen readers, and no script.
func (d *Diagram) Document() []byte {
	c := canvas{diagram: d}
	c.drawAll(`xmlns="http://www.w3.org/2000/svg" role="img"`, func() {
		c.printf("<title>Journey %s</title>\n<desc>%s</desc>\n", escape(d.Name), escape(d.describe()))
		c.printf("<style>\n%s%s</style>\n", documentStyle, diagramStyle)
		c.printf(`<rect class="backdrop" width="100%%" height="100%%" rx="12"/>` + "\n")
	})
	return c.Bytes()
}

// Element returns the diagram as an svg element for an HTML page that includes Styles. All text in it
// is escaped, and it has no style attributes.
func (d *Diagram) Element() string {
	c := canvas{diagram: d}
	c.drawAll(`role="group" aria-label="Journey `+escape(d.Name)+`"`, func() {})
	return c.String()
}

// describe returns the journey's connections as text.
func (d *Diagram) describe() string {
	var text strings.Builder
	fmt.Fprintf(&text, "Start: %s.", d.TargetName(&d.Start))
	for _, n := range d.Nodes {
		fmt.Fprintf(&text, " %s.", n.describe())
		for _, port := range n.Ports {
			fmt.Fprintf(&text, " %s: %s.", port.Name, d.TargetName(port))
		}
	}
	return text.String()
}

// describe returns the full name and type of a node.
func (l Label) describe() string {
	switch {
	case l.Type == nil:
		return l.Name + " (unsupported type " + l.TypeTitle + ")"
	case l.Name == l.TypeTitle:
		return l.Name
	}
	return l.Name + " (" + l.TypeTitle + ")"
}

// escape returns text in a form that is safe in the content and attributes of XML and HTML.
func escape(text string) string {
	var escaped strings.Builder
	_ = xml.EscapeText(&escaped, []byte(text)) // a strings.Builder never fails
	return escaped.String()
}

// joinClasses returns the value of a class attribute.
func joinClasses(class string, marks []Mark) string {
	classes := []string{class}
	for _, mark := range marks {
		classes = append(classes, string(mark))
	}
	return escape(strings.Join(classes, " "))
}

// canvas collects the SVG of a diagram.
type canvas struct {
	bytes.Buffer

	diagram *Diagram
}

func (c *canvas) printf(format string, args ...any) { fmt.Fprintf(c, format, args...) }

// drawAll lays the diagram out, and writes the svg element with the given attributes. drawHead writes
// the element's first children.
func (c *canvas) drawAll(attributes string, drawHead func()) {
	d := c.diagram
	graph, edges := d.buildGraph()
	l := layout.Arrange(graph)
	width, height, class := l.Width+2*padding, l.Height+2*padding, "diagram"
	if slices.Contains(d.Start.Marks, OnPath) {
		class += " has-path"
	}
	c.printf(`<svg %s class="%s" width="%d" height="%d" viewBox="0 0 %[3]d %[4]d">`+"\n", attributes, class, width, height)
	drawHead()
	c.printf(`<g transform="translate(%d %[1]d)">`+"\n", padding)
	for _, isMarked := range []bool{false, true} { // where edges overlap, a marked edge must be on top
		for i, e := range edges {
			if len(e.port.Marks) > 0 == isMarked {
				c.drawEdge(e, l.Routes[i])
			}
		}
	}
	c.drawStart(l.Corners[0])
	for i, n := range d.Nodes {
		c.drawNode(n, l.Corners[i+1])
	}
	c.printf("</g>\n</svg>\n")
}

func (c *canvas) drawStart(corner layout.Point) {
	const radius = startSize / 2
	c.printf(`<g class="start" transform="translate(%d %d)"><circle cx="%d" cy="%[3]d" r="%[3]d"/>`, corner.X, corner.Y, radius)
	c.printf(`<text class="type" x="%d" y="-9">Start</text>`, radius)
	c.drawPortTag(&c.diagram.Start, "start", layout.Point{X: startSize, Y: radius})
	c.drawHandle("", &c.diagram.Start, layout.Point{X: radius, Y: radius})
	c.printf("</g>\n")
}

func (c *canvas) drawEdge(e edge, route layout.Route) {
	const arrowLength = 8
	title := e.port.Name
	if e.from != nil {
		title = e.from.Name + ": " + title
	}
	c.printf(`<g class="%s"`, joinClasses("edge", e.port.Marks))
	if e.port.Weight != 0 {
		c.printf(` data-weight="%d"`, e.port.Weight)
	}
	c.printf(`><title>%s → %s</title>`, escape(title), escape(c.diagram.TargetName(e.port)))
	c.printf(`<path class="line" d="M%d %d`, route[0].X, route[0].Y)
	for i := 1; i+2 < len(route); i += 2 {
		c.drawBend(route[i-1], route[i], route[i+1])
	}
	inlet := route[len(route)-1]
	c.printf(`H%d"/><path class="arrow" d="M%d %dl-%d-5v10z"/></g>`+"\n", inlet.X-arrowLength, inlet.X, inlet.Y, arrowLength+1)
}

// drawBend continues a path, which arrives horizontally from previous, along the segment between from
// and to. A vertical segment becomes a U-turn with round corners, and any other an S-curve.
func (c *canvas) drawBend(previous, from, to layout.Point) {
	const radius = 8
	if from.X != to.X {
		c.printf("H%dC%d %d %[2]d %[4]d %d %[4]d", from.X, (from.X+to.X)/2, from.Y, to.Y, to.X)
		return
	}
	dx, dy := radius*cmp.Compare(from.X, previous.X), radius*cmp.Compare(to.Y, from.Y)
	c.printf("H%dq%d 0 %[2]d %dV%dq0 %[3]d %[5]d %[3]d", from.X-dx, dx, dy, to.Y-dy, -dx)
}

func (c *canvas) drawNode(n *Node, corner layout.Point) {
	class := "node"
	if n.Type == nil {
		class += " unsupported"
	}
	c.printf(`<g class="%s" transform="translate(%d %d)">`, joinClasses(class, n.Marks), corner.X, corner.Y)
	c.drawLink(n.URL, "node-"+string(n.ID), n.describe(), func() {
		c.printf(`<rect class="box" width="%d" height="%d" rx="10"/>`, nodeWidth, n.height())
		c.drawHeader(n)
		for i, child := range n.Children {
			c.printf(`<g><title>%s</title>`, escape(child.describe()))
			c.drawChip(i, child.Name, child.Type == nil)
			c.printf("</g>")
		}
		c.drawOutcomeRows(n)
	})
	if n.InnerJourney != "" {
		c.drawLink(n.InnerURL, "inner-"+string(n.ID), "Inner journey "+n.InnerJourney, func() {
			c.drawChip(0, n.InnerJourney, false)
			c.printf(`<path class="icon" d="M%d %dl4 4-4 4"/>`, nodeWidth-26, chipTop(0)+chipHeight/2-4)
		})
	}
	for i, port := range n.Ports {
		c.printf(`<circle class="%s" cx="%d" cy="%d" r="4.5"/>`, joinClasses("port", port.Marks), nodeWidth, n.portY(i))
		c.drawPortTag(port, fmt.Sprintf("%s-%d", n.ID, i), layout.Point{X: nodeWidth, Y: n.portY(i)})
		c.drawHandle(n.ID, port, layout.Point{X: nodeWidth, Y: n.portY(i)})
	}
	if n.Caption != "" {
		caption := tag{"broken", n.Caption}
		c.drawTag(caption, nil, layout.Point{X: (nodeWidth - caption.width()) / 2, Y: n.height() + chipSpacing})
	}
	c.printf("</g>\n")
}

// drawHandle writes the handle of a port if the diagram is editable. from is empty for the start.
func (c *canvas) drawHandle(from tree.NodeID, p *Port, at layout.Point) {
	if c.diagram.IsEditable {
		c.printf(`<circle class="handle" cx="%d" cy="%d" r="%d" data-from="%s" data-outcome="%s"/>`, at.X, at.Y, rowHeight/2, escape(string(from)), escape(string(p.Outcome)))
	}
}

// drawLink groups what drawContent writes under a title. If url is set, the group is a link with the
// given ID.
func (c *canvas) drawLink(url, id, title string, drawContent func()) {
	start, end := "<g>", "</g>"
	if url != "" {
		start, end = fmt.Sprintf(`<a id="%s" href="%s">`, escape(id), escape(url)), "</a>"
	}
	c.printf("%s<title>%s</title>", start, escape(title))
	drawContent()
	c.printf("%s", end)
}

func (c *canvas) drawHeader(n *Node) {
	const textLeft = 38
	subtitle := n.TypeTitle
	if n.Type == nil {
		subtitle = "Unsupported type"
	}
	c.printf(`<path class="icon" transform="translate(13 18)" d="%s"/>`, selectIcon(n))
	c.drawText(nameFont(), n.Name, layout.Point{X: textLeft, Y: 23}, nodeWidth-8)
	c.drawText(typeFont(), subtitle, layout.Point{X: textLeft, Y: 40}, nodeWidth-8)
}

func (c *canvas) drawChip(i int, text string, isUnsupported bool) {
	const inset = 12
	class := "slot"
	if isUnsupported {
		class, text = "slot unsupported", "Unsupported: "+text
	}
	c.printf(`<rect class="%s" x="%d" y="%d" width="%d" height="%d" rx="6"/>`, class, inset, chipTop(i), nodeWidth-2*inset, chipHeight)
	c.drawText(plainFont(), text, layout.Point{X: inset + 9, Y: chipTop(i) + 17}, nodeWidth-2*inset)
}

func (c *canvas) drawOutcomeRows(n *Node) {
	const inset = 14
	if !n.hasOutcomeRows() {
		return
	}
	c.printf(`<path class="rule" d="M1 %dh%d"/>`, n.rowsTop(), nodeWidth-2)
	for i, port := range n.Ports {
		c.drawText(plainFont(), port.Name, layout.Point{X: inset, Y: n.portY(i) + 4}, nodeWidth-inset)
	}
}

// drawPortTag writes the tag of the port at the given point, if the port has one. id identifies the port.
func (c *canvas) drawPortTag(p *Port, id string, at layout.Point) {
	t, isTag := c.diagram.tagOf(p)
	if !isTag {
		return
	}
	draw := func() { c.drawTag(t, p.Marks, layout.Point{X: at.X + tagDistance, Y: at.Y - tagHeight/2}) }
	if p.CountURL == "" {
		draw()
		return
	}
	c.drawLink(p.CountURL, "count-"+id, p.Name+": "+p.Count+". Show the logins", draw)
}

func (c *canvas) drawTag(t tag, marks []Mark, corner layout.Point) {
	c.printf(`<g class="%s" transform="translate(%d %d)">`, joinClasses("tag "+t.class, marks), corner.X, corner.Y)
	c.printf(`<rect width="%d" height="%d" rx="%d"/><text x="%d" y="14">%s</text></g>`, t.width(), tagHeight, tagHeight/2, t.width()/2, escape(t.text))
}

// drawText writes a line of text that must end before the x coordinate right. If the text has to be
// clipped, its tooltip shows all of it.
func (c *canvas) drawText(f font, text string, at layout.Point, right int) {
	c.printf(`<text x="%d" y="%d"`, at.X, at.Y)
	if f.class != "" {
		c.printf(` class="%s"`, f.class)
	}
	if clipped := f.clip(text, right-at.X); clipped != text {
		c.printf("><title>%s</title>%s</text>", escape(text), escape(clipped))
	} else {
		c.printf(">%s</text>", escape(text))
	}
}

// selectIcon returns the path of a node's icon, which is 16 pixels wide and high.
func selectIcon(n *Node) string {
	switch {
	case n.Type == nil:
		return "M8 1.5l7 13H1zM8 6.5v3.5M8 12.2v.1" // warning sign
	case n.InnerJourney != "":
		return "M1 5h10v10H1zM5 5V1h10v10h-4" // two frames
	case n.Type.Help.Category == node.CategoryScripts:
		return "M5 4L1 8l4 4M11 4l4 4-4 4" // angle brackets
	case n.Type.CountsRetries:
		return "M14 8a6 6 0 1 1-2-4.5M12 0v4H8" // circular arrow
	case n.Type.Suspends:
		return "M1 3h14v10H1zM1 4l7 5 7-5" // envelope
	case n.Type.Name == node.PageType || n.Type.Help.Category == node.CategoryInput:
		return "M2 2h12v12H2zM5 6h6M5 10h4" // form
	case n.Type.Help.Category == node.CategoryMFA || n.Type.Help.Category == node.CategoryDevices:
		return "M4 1h8v14H4zM7 12h2" // phone
	case len(n.Ports) > 1:
		return "M8 1l7 7-7 7-7-7z" // diamond
	}
	return "M2 8h12M9 3l5 5-5 5" // arrow
}
