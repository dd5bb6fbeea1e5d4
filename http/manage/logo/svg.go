package logo

import (
	"bytes"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
)

const (
	svgNamespace   = "http://www.w3.org/2000/svg"
	xlinkNamespace = "http://www.w3.org/1999/xlink"
)

var (
	// drawingElement matches the SVG elements that only draw. It omits script, foreignObject, and the
	// animation elements, which can change any attribute.
	drawingElement = regexp.MustCompile(`^(svg|g|defs|symbol|use|switch|title|desc|style|path|rect|circle|ellipse|line|polyline|polygon|image|` +
		`text|tspan|textPath|linearGradient|radialGradient|stop|pattern|clipPath|mask|marker|filter|fe[A-Z][A-Za-z]+)$`)
	plainAttribute = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9-]*$`)
	// localReference matches a reference to an element of the same image, or to an embedded raster image.
	localReference = regexp.MustCompile(`^(#|data:image/(png|jpeg|gif|webp);base64,)`)
)

// sanitizeSVG returns a new SVG document with only the drawing elements of file. Writing a new
// document, instead of checking the old one, means that it does not matter how a browser would have
// parsed the original.
func sanitizeSVG(file []byte) ([]byte, error) {
	decoder := xml.NewDecoder(bytes.NewReader(file))
	decoder.CharsetReader = func(_ string, r io.Reader) (io.Reader, error) { return r, nil } // editors declare Latin-1 for ASCII files
	root, ok := findRoot(decoder)
	if !ok {
		return nil, ErrNotImage
	}
	w := svgWriter{namespace: root.Name.Space}
	if err := w.copyElement(decoder, root); err != nil {
		return nil, err
	}
	return w.out.Bytes(), nil
}

// findRoot returns a document's first element, and whether that is an SVG image.
func findRoot(decoder *xml.Decoder) (xml.StartElement, bool) {
	for {
		token, err := decoder.Token()
		if err != nil {
			return xml.StartElement{}, false
		}
		if start, ok := token.(xml.StartElement); ok {
			return start, start.Name.Local == "svg" && (start.Name.Space == svgNamespace || start.Name.Space == "")
		}
	}
}

// svgWriter writes the sanitized copy of an SVG image.
type svgWriter struct {
	namespace string // of the root element; empty in an image that was copied from an HTML page
	out       bytes.Buffer
}

var errSVGTooLarge = errors.New("the SVG image is larger than 12 kB, even without its metadata: simplify it, or use a PNG file")

// copyElement copies the element that begins with start. The size limit also bounds the recursion.
func (w *svgWriter) copyElement(decoder *xml.Decoder, start xml.StartElement) error {
	name := start.Name.Local
	if name == "a" { // keep the content of a link
		name = "g"
	}
	w.writeStartTag(name, start.Attr)
	for w.out.Len() <= maxStoredBytes {
		token, err := decoder.Token()
		if err != nil {
			return syntaxError(err)
		}
		switch token := token.(type) {
		case xml.StartElement:
			if err := w.copyChild(decoder, token); err != nil {
				return err
			}
		case xml.CharData:
			if slices.Contains([]string{"style", "text", "tspan", "textPath", "title", "desc"}, name) {
				w.writeEscaped(string(token))
			}
		case xml.EndElement:
			if w.writeEndTag(name); w.out.Len() <= maxStoredBytes {
				return nil
			}
		}
	}
	return errSVGTooLarge
}

// copyChild copies an element if it is on the allowlist, and otherwise skips it with its content.
func (w *svgWriter) copyChild(decoder *xml.Decoder, start xml.StartElement) error {
	if start.Name.Space == w.namespace && (start.Name.Local == "a" || drawingElement.MatchString(start.Name.Local)) {
		return w.copyElement(decoder, start)
	}
	if err := decoder.Skip(); err != nil {
		return syntaxError(err)
	}
	return nil
}

func syntaxError(err error) error {
	return fmt.Errorf("the SVG image cannot be read (%.120s): export it again as plain SVG", err.Error())
}

func (w *svgWriter) writeStartTag(name string, attributes []xml.Attr) {
	isRoot := w.out.Len() == 0
	w.out.WriteString("<" + name)
	if isRoot {
		w.out.WriteString(` xmlns="` + svgNamespace + `"`)
	}
	written := map[string]bool{} // href and xlink:href become the same attribute
	for _, a := range attributes {
		if isSafeAttribute(a) && !written[a.Name.Local] {
			written[a.Name.Local] = true
			w.out.WriteString(" " + a.Name.Local + `="`)
			w.writeEscaped(a.Value)
			w.out.WriteByte('"')
		}
	}
	w.out.WriteByte('>')
}

// writeEndTag ends an element, and uses the short form if the element is empty.
func (w *svgWriter) writeEndTag(name string) {
	written := w.out.Bytes()
	lastTag := written[bytes.LastIndexByte(written, '<'):]
	if bytes.HasSuffix(lastTag, []byte(">")) && !bytes.HasSuffix(lastTag, []byte("/>")) && !bytes.HasPrefix(lastTag, []byte("</")) {
		w.out.Truncate(len(written) - 1)
		w.out.WriteString("/>")
		return
	}
	w.out.WriteString("</" + name + ">")
}

func (w *svgWriter) writeEscaped(text string) {
	text = strings.NewReplacer("\n", " ", "\r", " ", "\t", " ").Replace(text) // their escapes would only add bytes
	_ = xml.EscapeText(&w.out, []byte(text))                                  // a Buffer does not fail
}

// isSafeAttribute reports whether an attribute is no event handler, no link to another document, and
// no namespace declaration.
func isSafeAttribute(a xml.Attr) bool {
	name := strings.ToLower(a.Name.Local)
	if name == "href" {
		return (a.Name.Space == "" || a.Name.Space == xlinkNamespace) && localReference.MatchString(a.Value)
	}
	return a.Name.Space == "" && plainAttribute.MatchString(name) && !strings.HasPrefix(name, "on") && !strings.HasPrefix(name, "xml")
}
