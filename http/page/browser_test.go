package page_test

import (
	"maps"
	"net/url"
	"strings"
	"testing"

	"golang.org/x/net/html"
)

// document is a parsed page, as a browser without JavaScript sees it.
type document struct {
	root *html.Node
	text string
}

func parse(t testing.TB, text string) document {
	t.Helper()
	root, err := html.Parse(strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	return document{root, text}
}

func attr(n *html.Node, name string) (string, bool) {
	for _, a := range n.Attr {
		if a.Key == name {
			return a.Val, true
		}
	}
	return "", false
}

func (d document) all(tag string) []*html.Node { return findElements(d.root, tag) }

func findElements(root *html.Node, tag string) []*html.Node {
	var found []*html.Node
	for n := range root.Descendants() {
		if n.Type == html.ElementNode && n.Data == tag {
			found = append(found, n)
		}
	}
	return found
}

func textContent(n *html.Node) string {
	var b strings.Builder
	for c := range n.Descendants() {
		if c.Type == html.TextNode {
			b.WriteString(c.Data)
		}
	}
	return strings.TrimSpace(b.String())
}

// alert returns the page's status or error message, or "" if there is none.
func (d document) alert() string {
	for _, n := range d.all("div") {
		if id, _ := attr(n, "id"); id == "why" {
			return textContent(n)
		}
	}
	return ""
}

// submit returns the fields that a browser sends for the i-th form when the user enters fill and presses the
// button with the given text. An empty button means the Enter key.
func (d document) submit(t testing.TB, i int, button string, fill url.Values) url.Values {
	t.Helper()
	forms := d.all("form")
	if i >= len(forms) {
		t.Fatalf("there are %d forms:\n%s", len(forms), d.text)
	}
	sent := url.Values{}
	for _, n := range findElements(forms[i], "input") {
		name, _ := attr(n, "name")
		kind, _ := attr(n, "type")
		value, _ := attr(n, "value")
		if _, on := attr(n, "checked"); (kind == "radio" || kind == "checkbox") && !on {
			continue
		}
		if name != "" {
			sent.Set(name, value)
		}
	}
	for _, n := range findElements(forms[i], "select") {
		name, _ := attr(n, "name")
		for j, o := range findElements(n, "option") {
			value, _ := attr(o, "value")
			if _, on := attr(o, "selected"); on || j == 0 {
				sent.Set(name, value)
			}
		}
	}
	pressed := false
	for _, n := range findElements(forms[i], "button") {
		name, _ := attr(n, "name")
		value, _ := attr(n, "value")
		if kind, _ := attr(n, "type"); kind == "button" || button != "" && textContent(n) != button {
			continue
		}
		if name != "" {
			sent.Set(name, value)
		}
		pressed = true
		break
	}
	if !pressed {
		t.Fatalf("there is no button %q:\n%s", button, d.text)
	}
	maps.Copy(sent, fill)
	return sent
}
