package outbound

import (
	"encoding/json"
	"encoding/xml"
	"errors"
	"net/http"
	"net/url"
	"strings"

	"sojourn/internal/realm"
)

// maxCall bounds a call's URL, header and body together once their variables are
// replaced, in bytes.
const maxCall = 256 << 10

// errLarge says that a call is larger than any may be.
var errLarge = errors.New("larger than 256 KiB after substituting variables")

type call struct {
	url    string
	header http.Header
	body   string
}

// render puts values into a webhook. A name that has none stays as it stands.
func render(w realm.Webhook, values map[string]string) (call, error) {
	out := call{url: expand(w.URL, values, inURL), header: http.Header{}}
	size := len(out.url)
	for name, value := range w.Headers {
		value = expand(value, values, inHeader)
		out.header.Set(name, value)
		size += len(name) + len(value)
	}
	declared := out.header.Get("Content-Type")
	if declared == "" {
		out.header.Set("Content-Type", guess(w.Body))
	}
	out.body = formOf(declared, w.Body).fill(w.Body, values)
	if size+len(out.body) > maxCall {
		return call{}, errLarge
	}
	return out, nil
}

// guess is the type of a body whose webhook does not say it.
func guess(body string) string {
	if formOf("", body) == asJSON {
		return "application/json"
	}
	return "text/plain; charset=utf-8"
}

// form is the language of a body, in which a value stays one value.
type form int

const (
	asText form = iota
	asJSON
	asXML // HTML as well
	asQuery
)

// formOf goes by the type that a webhook declares. Where that is none, or says
// nothing of a language, the body shows it.
func formOf(declared, body string) form {
	kind, _, _ := strings.Cut(strings.ToLower(declared), ";")
	switch kind = strings.TrimSpace(kind); {
	case kind == "application/x-www-form-urlencoded":
		return asQuery
	case strings.Contains(kind, "json"):
		return asJSON
	case strings.Contains(kind, "xml"), strings.Contains(kind, "html"):
		return asXML
	case kind == "text/plain":
		return asText
	}
	switch body = strings.TrimLeft(body, "\ufeff \t\r\n"); {
	case strings.HasPrefix(body, "{"), strings.HasPrefix(body, "["):
		return asJSON
	case strings.HasPrefix(body, "<"):
		return asXML
	}
	return asText
}

func (f form) fill(body string, values map[string]string) string {
	switch f {
	case asJSON:
		return expand(body, values, inJSON)
	case asXML:
		return fillXML(body, values)
	case asQuery:
		return expand(body, values, inURL)
	default:
		return expand(body, values, func(value string) string { return value })
	}
}

// fillXML minds that nothing is escaped inside "<![CDATA[...]]>".
func fillXML(body string, values map[string]string) string {
	const begin, end = "<![CDATA[", "]]>"
	var b strings.Builder
	for {
		before, rest, found := strings.Cut(body, begin)
		b.WriteString(expand(before, values, inXML))
		if !found {
			return b.String()
		}
		verbatim, after, closed := strings.Cut(rest, end)
		b.WriteString(begin + expand(verbatim, values, func(value string) string {
			return strings.ReplaceAll(legal(value), end, "]]"+end+begin+">")
		}))
		if closed {
			b.WriteString(end)
		}
		body = after
	}
}

// expand replaces "${name}" by the value of that name, escaped.
func expand(template string, values map[string]string, escape func(string) string) string {
	var b strings.Builder
	for {
		before, rest, found := strings.Cut(template, "${")
		b.WriteString(before)
		if !found {
			return b.String()
		}
		name, after, closed := strings.Cut(rest, "}")
		value, known := values[name]
		if !closed || !known {
			b.WriteString("${")
			template = rest
			continue
		}
		b.WriteString(escape(value))
		template = after
	}
}

// inURL escapes all but what is never special, so that a value may stand in a
// path as well as in a query.
func inURL(value string) string { return strings.ReplaceAll(url.QueryEscape(value), "+", "%20") }

// inHeader makes a value one line.
func inHeader(value string) string {
	return strings.Map(func(c rune) rune {
		if c < ' ' || c == 0x7f {
			return ' '
		}
		return c
	}, value)
}

// inJSON escapes a value for the inside of a JSON string.
func inJSON(value string) string {
	raw, err := json.Marshal(value)
	if err != nil {
		panic("a string does not encode: " + err.Error())
	}
	return string(raw[1 : len(raw)-1])
}

// inXML escapes a value for an element's text and for an attribute in quotes.
func inXML(value string) string {
	var b strings.Builder
	_ = xml.EscapeText(&b, []byte(value)) // a Builder takes all
	return b.String()
}

// legal is a value without the characters that XML cannot hold.
func legal(value string) string {
	return strings.Map(func(c rune) rune {
		if c < ' ' && c != '\t' && c != '\n' && c != '\r' || c == 0xfffe || c == 0xffff {
			return '\ufffd'
		}
		return c
	}, value)
}
