package form

import (
	"html/template"
	"net/url"
	"slices"
	"strings"

	"golang.org/x/net/html"
)

// Clean is a text of a journey as HTML: what emphasises, lists and links stays, all else
// is text as it stands.
func Clean(text string) template.HTML {
	if !strings.ContainsAny(text, "<&") {
		return template.HTML(html.EscapeString(text)) //nolint:gosec // escaped
	}
	var (
		b    strings.Builder
		open []string
	)
	tokens := html.NewTokenizer(strings.NewReader(text))
	for {
		switch kind := tokens.Next(); kind {
		case html.ErrorToken:
			b.WriteString(html.EscapeString(string(tokens.Raw())))
			for _, name := range slices.Backward(open) {
				b.WriteString("</" + name + ">")
			}
			return template.HTML(b.String()) //nolint:gosec // made of escaped text and the tags of allowed alone
		case html.TextToken:
			b.WriteString(html.EscapeString(string(tokens.Text())))
		case html.StartTagToken, html.EndTagToken, html.SelfClosingTagToken:
			raw := string(tokens.Raw())
			token := tokens.Token()
			switch {
			case token.Data == "br":
				b.WriteString("<br>")
			case !allowed(token.Data):
				b.WriteString(html.EscapeString(raw))
			case kind == html.StartTagToken:
				b.WriteString(start(token))
				open = append(open, token.Data)
			case kind == html.EndTagToken:
				if at := slices.Index(open, token.Data); at >= 0 {
					for _, name := range slices.Backward(open[at:]) {
						b.WriteString("</" + name + ">")
					}
					open = open[:at]
				}
			case kind == html.SelfClosingTagToken:
			}
		case html.CommentToken, html.DoctypeToken:
			b.WriteString(html.EscapeString(string(tokens.Raw())))
		}
	}
}

// Plain is what Clean has made, without elements.
func Plain(clean template.HTML) string {
	var b strings.Builder
	tokens := html.NewTokenizer(strings.NewReader(string(clean)))
	for {
		switch tokens.Next() {
		case html.ErrorToken:
			return strings.Join(strings.Fields(b.String()), " ")
		case html.TextToken:
			b.Write(tokens.Text())
		default:
			b.WriteByte(' ')
		}
	}
}

func allowed(name string) bool {
	switch name {
	case "a", "b", "strong", "i", "em", "p", "ul", "ol", "li":
		return true
	}
	return false
}

// start is an opening tag, of a link with the address that it has.
func start(token html.Token) string {
	for _, attribute := range token.Attr {
		if token.Data == "a" && attribute.Key == "href" && Leads(attribute.Val) {
			return `<a href="` + html.EscapeString(attribute.Val) + `" rel="noopener">`
		}
	}
	return "<" + token.Data + ">"
}

// Leads reports whether a link may lead to this address: of the web, of a mailbox, or of
// this site.
func Leads(address string) bool {
	u, err := url.Parse(strings.TrimSpace(address))
	if err != nil {
		return false
	}
	switch strings.ToLower(u.Scheme) {
	case "http", "https", "mailto", "":
		return true
	}
	return false
}
