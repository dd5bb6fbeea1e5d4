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

// maxRenderedBytes limits the combined size of a webhook's URL, headers and body after variable
// substitution.
const maxRenderedBytes = 256 << 10

// errRenderedTooLarge reports a webhook request that exceeds maxRenderedBytes.
var errRenderedTooLarge = errors.New("larger than 256 KiB after substituting variables")

// renderedRequest is a webhook's HTTP request after variable substitution.
type renderedRequest struct {
	url    string
	header http.Header
	body   string
}

// renderWebhook substitutes values for the variables in a webhook's URL, headers and body, with the
// escaping that each part needs. Unknown variables are left unchanged.
func renderWebhook(w realm.Webhook, values map[string]string) (renderedRequest, error) {
	out := renderedRequest{url: expand(w.URL, values, escapeURL), header: http.Header{}}
	size := len(out.url)
	for name, value := range w.Headers {
		value = expand(value, values, escapeHeader)
		out.header.Set(name, value)
		size += len(name) + len(value)
	}
	contentType := out.header.Get("Content-Type")
	if contentType == "" {
		out.header.Set("Content-Type", inferContentType(w.Body))
	}
	out.body = detectBodyFormat(contentType, w.Body).expandBody(w.Body, values)
	if size+len(out.body) > maxRenderedBytes {
		return renderedRequest{}, errRenderedTooLarge
	}
	return out, nil
}

// inferContentType returns the Content-Type for a webhook that does not declare one, based on its
// body.
func inferContentType(body string) string {
	if detectBodyFormat("", body) == formatJSON {
		return "application/json"
	}
	return "text/plain; charset=utf-8"
}

// bodyFormat is the syntax of a webhook body, which determines how substituted values are escaped.
type bodyFormat int

const (
	formatText bodyFormat = iota
	formatJSON
	formatXML // also used for HTML
	formatURLEncoded
)

// detectBodyFormat returns the format for contentType. If the content type is missing or unknown,
// it infers the format from the start of body.
func detectBodyFormat(contentType, body string) bodyFormat {
	mediaType, _, _ := strings.Cut(strings.ToLower(contentType), ";")
	switch mediaType = strings.TrimSpace(mediaType); {
	case mediaType == "application/x-www-form-urlencoded":
		return formatURLEncoded
	case strings.Contains(mediaType, "json"):
		return formatJSON
	case strings.Contains(mediaType, "xml"), strings.Contains(mediaType, "html"):
		return formatXML
	case mediaType == "text/plain":
		return formatText
	}
	switch body = strings.TrimLeft(body, "\ufeff \t\r\n"); {
	case strings.HasPrefix(body, "{"), strings.HasPrefix(body, "["):
		return formatJSON
	case strings.HasPrefix(body, "<"):
		return formatXML
	}
	return formatText
}

// expandBody substitutes values for the variables in body, escaping them for format f.
func (f bodyFormat) expandBody(body string, values map[string]string) string {
	switch f {
	case formatJSON:
		return expand(body, values, escapeJSON)
	case formatXML:
		return expandXML(body, values)
	case formatURLEncoded:
		return expand(body, values, escapeURL)
	default:
		return expand(body, values, func(value string) string { return value })
	}
}

// expandXML substitutes values for the variables in an XML body. Inside CDATA sections, where XML
// escapes do not apply, it splits the section wherever a value contains "]]>".
func expandXML(body string, values map[string]string) string {
	const begin, end = "<![CDATA[", "]]>"
	var b strings.Builder
	for {
		before, rest, found := strings.Cut(body, begin)
		b.WriteString(expand(before, values, escapeXML))
		if !found {
			return b.String()
		}
		verbatim, after, closed := strings.Cut(rest, end)
		b.WriteString(begin + expand(verbatim, values, func(value string) string {
			return strings.ReplaceAll(replaceInvalidXMLChars(value), end, "]]"+end+begin+">")
		}))
		if closed {
			b.WriteString(end)
		}
		body = after
	}
}

// expand replaces each "${name}" in template with escape(values[name]). Unknown names are left
// unchanged.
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

// escapeURL percent-encodes all but unreserved characters, so that value is safe in both a URL path
// and a query.
func escapeURL(value string) string { return strings.ReplaceAll(url.QueryEscape(value), "+", "%20") }

// escapeHeader replaces control characters with spaces, to prevent header injection.
func escapeHeader(value string) string {
	return strings.Map(func(c rune) rune {
		if c < ' ' || c == 0x7f {
			return ' '
		}
		return c
	}, value)
}

// escapeJSON escapes value for use inside a JSON string.
func escapeJSON(value string) string {
	raw, err := json.Marshal(value)
	if err != nil {
		panic("a string does not encode: " + err.Error())
	}
	return string(raw[1 : len(raw)-1])
}

// escapeXML escapes value for use in element text or in a quoted attribute.
func escapeXML(value string) string {
	var b strings.Builder
	_ = xml.EscapeText(&b, []byte(value)) // writing to a strings.Builder cannot fail
	return b.String()
}

// replaceInvalidXMLChars replaces the characters that XML forbids with U+FFFD.
func replaceInvalidXMLChars(value string) string {
	return strings.Map(func(c rune) rune {
		if c < ' ' && c != '\t' && c != '\n' && c != '\r' || c == 0xfffe || c == 0xffff {
			return '\ufffd'
		}
		return c
	}, value)
}
