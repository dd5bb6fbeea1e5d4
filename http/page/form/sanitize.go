package form

import (
	"html/template"
	"net/url"
	"slices"
	"strings"

	"golang.org/x/net/html"
)

// SanitizeHTML converts text from a journey to safe HTML. It keeps the tags for emphasis,
// paragraphs, lists and links, and escapes everything else.
func SanitizeHTML(s string) template.HTML {
	if !strings.ContainsAny(s, "<&") {
		return template.HTML(html.EscapeString(s)) //nolint:gosec // the string is escaped
	}
	var (
		b        strings.Builder
		openTags []string
	)
	tokens := html.NewTokenizer(strings.NewReader(s))
	for {
		switch kind := tokens.Next(); kind {
		case html.ErrorToken:
			b.WriteString(html.EscapeString(string(tokens.Raw())))
			for _, name := range slices.Backward(openTags) {
				b.WriteString("</" + name + ">")
			}
			return template.HTML(b.String()) //nolint:gosec // contains only escaped text and allowlisted tags
		case html.TextToken:
			b.WriteString(html.EscapeString(string(tokens.Text())))
		case html.StartTagToken, html.EndTagToken, html.SelfClosingTagToken:
			raw := string(tokens.Raw())
			token := tokens.Token()
			switch {
			case token.Data == "br":
				b.WriteString("<br>")
			case !isAllowedTag(token.Data):
				b.WriteString(html.EscapeString(raw))
			case kind == html.StartTagToken:
				b.WriteString(sanitizeStartTag(token))
				openTags = append(openTags, token.Data)
			case kind == html.EndTagToken:
				if i := slices.Index(openTags, token.Data); i >= 0 {
					for _, name := range slices.Backward(openTags[i:]) {
						b.WriteString("</" + name + ">")
					}
					openTags = openTags[:i]
				}
			case kind == html.SelfClosingTagToken:
			}
		case html.CommentToken, html.DoctypeToken:
			b.WriteString(html.EscapeString(string(tokens.Raw())))
		}
	}
}

// PlainText strips the tags from the output of SanitizeHTML and collapses white space.
func PlainText(sanitized template.HTML) string {
	var b strings.Builder
	tokens := html.NewTokenizer(strings.NewReader(string(sanitized)))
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

// isAllowedTag reports whether the HTML sanitizer keeps the named tag. It keeps links, emphasis,
// paragraphs and lists.
func isAllowedTag(name string) bool {
	switch name {
	case "a", "b", "strong", "i", "em", "p", "ul", "ol", "li":
		return true
	}
	return false
}

// sanitizeStartTag returns the opening tag for token without its attributes. Only a link's href is
// kept, and only if the URL is safe.
func sanitizeStartTag(token html.Token) string {
	for _, attribute := range token.Attr {
		if token.Data == "a" && attribute.Key == "href" && IsSafeLink(attribute.Val) {
			return `<a href="` + html.EscapeString(attribute.Val) + `" rel="noopener">`
		}
	}
	return "<" + token.Data + ">"
}

// IsSafeLink reports whether rawURL may be used as a link target: an http, https or mailto URL, or
// a relative URL.
func IsSafeLink(rawURL string) bool {
	u, err := url.Parse(strings.TrimSpace(rawURL))
	if err != nil {
		return false
	}
	switch strings.ToLower(u.Scheme) {
	case "http", "https", "mailto", "":
		return true
	}
	return false
}
