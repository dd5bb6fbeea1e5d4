package mail

import (
	"cmp"
	"encoding/json"
	"fmt"
	"html"
	"maps"
	"regexp"
	"slices"
	"strings"

	"sojourn/internal/redact"
)

// Template is a mail without its values. In its texts "{{object.name}}" stands
// for a value, and "{{#if object.name}}" begins a condition; there is no way to put a
// value in unescaped.
type Template struct {
	Enabled bool
	// From is empty for the sender's own. One with a placeholder has yet to get its value.
	From string
	// DefaultLocale is the language for readers whose own is not there.
	DefaultLocale string
	// Subjects and Bodies are by language.
	Subjects, Bodies map[string]string
	HTML             bool
}

// TemplateError says what is wrong with a template, and where.
type TemplateError struct{ Member, Detail string }

func (e *TemplateError) Error() string { return "email template: " + e.Member + ": " + e.Detail }

// CheckName says what a template cannot be called.
func CheckName(name string) error {
	if name == "" || len(name) > maxName || !printable(name) || strings.ContainsAny(name, "/\\") {
		return &TemplateError{"_id", fmt.Sprintf("the name must have 1 to %d bytes and no slashes or control characters", maxName)}
	}
	return nil
}

// Decode reads a template in the form in which IDM shows it and frodo exports
// it. Members that mean nothing here, such as styles, are passed over. Every
// error is a *TemplateError.
func Decode(raw json.RawMessage) (Template, error) {
	var t struct {
		Enabled       *bool             `json:"enabled"`
		From          string            `json:"from"`
		DefaultLocale string            `json:"defaultLocale"`
		MimeType      string            `json:"mimeType"`
		Subject       map[string]string `json:"subject"`
		Message       map[string]string `json:"message"`
		HTML          map[string]string `json:"html"`
	}
	if err := json.Unmarshal(raw, &t); err != nil {
		return Template{}, &TemplateError{"template", "subject, message and html must be objects of strings by language, and enabled must be true or false"}
	}
	// message is html with the styles written into it; older templates have no
	// html, and some new ones no message.
	out := Template{
		Enabled: t.Enabled == nil || *t.Enabled, From: strings.TrimSpace(t.From), DefaultLocale: t.DefaultLocale,
		Subjects: t.Subject, Bodies: t.Message, HTML: cmp.Or(t.MimeType, "text/html") == "text/html",
	}
	if len(out.Bodies) == 0 {
		out.Bodies = t.HTML
	}
	if nobody.MatchString(out.From) {
		out.From = ""
	}
	return out, out.check(t.MimeType)
}

// nobody is a sender with a name and no address.
var nobody = regexp.MustCompile(`^[^<>@]*<\s*>$`)

// Pending reports whether the sender is one that operators set, as "&{esv.mail.from}", and that
// has no value.
func (t Template) Pending() bool { return strings.Contains(t.From, "&{") }

func (t Template) check(mimeType string) error {
	if t.From != "" && !t.Pending() {
		if _, _, err := Sender(t.From); err != nil {
			return &TemplateError{"from", err.Error()}
		}
	}
	if !t.HTML && mimeType != "text/plain" {
		return &TemplateError{"mimeType", "must be text/html or text/plain"}
	}
	for _, m := range []struct {
		name  string
		texts map[string]string
	}{{"subject", t.Subjects}, {"message", t.Bodies}} {
		if len(m.texts) == 0 || len(m.texts) > maxTexts {
			return &TemplateError{m.name, fmt.Sprintf("must have 1 to %d languages", maxTexts)}
		}
		for _, locale := range slices.Sorted(maps.Keys(m.texts)) {
			if err := checkText(m.texts[locale]); err != nil {
				return &TemplateError{m.name + "." + cut(locale, 20), err.Error()}
			}
		}
	}
	return nil
}

// Secret is a value that prints as [redacted], such as a link that lets its
// holder in.
type Secret string

func (Secret) String() string { return redact.Mark }

func (Secret) GoString() string { return redact.Mark }

// Message makes a mail to an address, which has been checked. choose picks the
// best text for the reader, and values are what "object" means: texts, numbers,
// truth values, lists and objects of those. What is not there is empty. A value
// can neither begin a header nor an element.
func (t Template) Message(to string, choose func(texts map[string]string) string, values map[string]any) Message {
	root := map[string]any{"object": values}
	m := Message{To: to, From: t.From, HTML: t.HTML}
	m.Subject = line(fill(choose(t.Subjects), root, func(v string) string { return v }))
	if t.HTML {
		m.Body = fill(choose(t.Bodies), root, html.EscapeString)
	} else {
		m.Body = fill(choose(t.Bodies), root, line)
	}
	return m
}
