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
	"time"

	"sojourn/internal/redact"
)

// Template is an email template. In its subjects and bodies, "{{object.name}}" is a placeholder and
// "{{#if object.name}}" starts a conditional block. Substituted values are always escaped.
type Template struct {
	Enabled bool
	// From is the sender address, or empty to use the configured one. It may contain a
	// configuration placeholder that is not resolved yet.
	From string
	// DefaultLocale is the language to use if the template has no translation for the recipient.
	DefaultLocale string
	// Subjects and Bodies map each language to the email's subject and body in that language.
	Subjects, Bodies map[string]string
	HTML             bool
	// Branded is true if a plain text template is sent with the realm's branding and an HTML version.
	// Buttons then maps each language to the label of the link's button.
	Branded bool
	Buttons map[string]string
}

// TemplateError reports which field of an email template is invalid, and why.
type TemplateError struct{ Field, Detail string }

func (e *TemplateError) Error() string { return "email template: " + e.Field + ": " + e.Detail }

// CheckTemplateName returns a *TemplateError if name is not a valid name for an email template.
func CheckTemplateName(name string) error {
	if name == "" || len(name) > maxNameBytes || !isPrintable(name) || strings.ContainsAny(name, "/\\") {
		return &TemplateError{"_id", fmt.Sprintf("the name must have 1 to %d bytes and no slashes or control characters", maxNameBytes)}
	}
	return nil
}

// DecodeTemplate parses and validates an email template in the JSON format that PingIDM returns and
// frodo exports. It ignores unsupported fields such as styles. Every error is a *TemplateError.
func DecodeTemplate(raw json.RawMessage) (Template, error) {
	var t struct {
		Enabled       *bool             `json:"enabled"`
		From          string            `json:"from"`
		DefaultLocale string            `json:"defaultLocale"`
		MimeType      string            `json:"mimeType"`
		Subject       map[string]string `json:"subject"`
		Message       map[string]string `json:"message"`
		HTML          map[string]string `json:"html"`
		Branded       bool              `json:"branded"`
		Button        map[string]string `json:"button"`
	}
	if err := json.Unmarshal(raw, &t); err != nil {
		return Template{}, &TemplateError{"template", "subject, message, html and button must be objects of strings by language, and enabled and branded must be true or false"}
	}
	// A PingAM email template has its bodies in the JSON field "message", in "html", or in both.
	// Prefer "message", which is the same content with the styles inlined. Some newer templates
	// have only "html".
	out := Template{
		Enabled: t.Enabled == nil || *t.Enabled, From: strings.TrimSpace(t.From), DefaultLocale: t.DefaultLocale,
		Subjects: t.Subject, Bodies: t.Message, HTML: cmp.Or(t.MimeType, "text/html") == "text/html",
		Branded: t.Branded, Buttons: t.Button,
	}
	if len(out.Bodies) == 0 {
		out.Bodies = t.HTML
	}
	if emptyAddressPattern.MatchString(out.From) {
		out.From = ""
	}
	return out, out.validate(t.MimeType)
}

// emptyAddressPattern matches a sender that has a display name but no address, such as "Support
// <>".
var emptyAddressPattern = regexp.MustCompile(`^[^<>@]*<\s*>$`)

// HasUnresolvedSender reports whether From still contains a configuration placeholder, such as
// "&{esv.mail.from}", for which the operator has set no value.
func (t Template) HasUnresolvedSender() bool { return strings.Contains(t.From, "&{") }

// validate checks the template's sender, its MIME type, and the syntax of each subject and body.
func (t Template) validate(mimeType string) error {
	if t.From != "" && !t.HasUnresolvedSender() {
		if _, _, err := ParseSender(t.From); err != nil {
			return &TemplateError{"from", err.Error()}
		}
	}
	if !t.HTML && mimeType != "text/plain" {
		return &TemplateError{"mimeType", "must be text/html or text/plain"}
	}
	if t.Branded && t.HTML {
		return &TemplateError{"branded", "requires the mimeType text/plain"}
	}
	for _, m := range []struct {
		name  string
		texts map[string]string
	}{{"subject", t.Subjects}, {"message", t.Bodies}} {
		if len(m.texts) == 0 || len(m.texts) > maxLanguages {
			return &TemplateError{m.name, fmt.Sprintf("must have 1 to %d languages", maxLanguages)}
		}
		for _, locale := range slices.Sorted(maps.Keys(m.texts)) {
			if err := checkTemplateText(m.texts[locale]); err != nil {
				return &TemplateError{m.name + "." + truncate(locale, 20), err.Error()}
			}
		}
	}
	return nil
}

// Secret is a string that prints as [redacted], such as a login link.
type Secret string

func (Secret) String() string { return redact.Mark }

func (Secret) GoString() string { return redact.Mark }

// Render fills in the template and returns the email for a recipient, whose address must already be
// validated. The function localize selects the best translation for the recipient. A placeholder
// such as {{object.name}} is replaced with values["name"], or with nothing if that is missing.
// Values are escaped, so they cannot inject headers or HTML.
func (t Template) Render(to string, localize func(translations map[string]string) string, values map[string]any) Message {
	root := map[string]any{"object": values}
	m := Message{To: to, From: t.From, HTML: t.HTML}
	m.Subject = sanitizeLine(renderText(localize(t.Subjects), root, func(v string) string { return v }))
	if t.HTML {
		m.Body = renderText(localize(t.Bodies), root, html.EscapeString)
	} else {
		m.Body = renderText(localize(t.Bodies), root, joinLines)
	}
	return m
}

// LinkVariable is the template variable that holds the link which continues a login.
const LinkVariable = "resumeURI"

// Content holds what a template needs to become the email of one realm for one recipient.
type Content struct {
	Brand Brand
	// Localize selects the best translation for the recipient.
	Localize func(translations map[string]string) string
	Values   map[string]any
	// LinkLifetime is how long the link in Values is valid, or zero if that is unknown.
	LinkLifetime time.Duration
}

// Compose renders the template for a recipient, as Render does, and applies the realm's branding if
// the template asks for it. It adds the variables site, siteName and expiresIn.
func (t Template) Compose(to string, c Content) Message {
	tags := make(map[string]string, len(t.Bodies))
	for tag := range t.Bodies {
		tags[tag] = tag
	}
	layout := Layout{Language: c.Localize(tags), Button: c.Localize(t.Buttons)}
	values := map[string]any{"site": c.Brand.Host, "siteName": c.Brand.Name()}
	maps.Copy(values, c.Values)
	if t.Branded { // this also keeps a user's own attribute from renaming the site
		values["site"] = c.Brand.Name()
	}
	if c.LinkLifetime > 0 {
		words := lookupLifetimeWords(layout.Language)
		lifetime := words.format(c.LinkLifetime)
		if values["expiresIn"] = lifetime; !strings.Contains(c.Localize(t.Bodies), "object.expiresIn") {
			layout.Note = strings.Replace(words.sentence, "#", lifetime, 1)
		}
	}
	m := t.Render(to, c.Localize, values)
	if !t.Branded {
		return m
	}
	layout.Link, _ = values[LinkVariable].(Secret)
	return c.Brand.Apply(m, layout)
}
