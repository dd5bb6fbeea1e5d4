package mail

import (
	"cmp"
	_ "embed"
	"encoding/base64"
	"html/template"
	"strings"

	"sojourn/internal/realm"
)

// Brand is a realm's name, logo and color, as emails show them.
type Brand struct {
	Theme realm.Theme
	// Host is the server's public host name, which emails use if the realm has no name.
	Host string
	// Origin is the server's public origin. Without it, a logo that is a path cannot be shown.
	Origin string
}

// NewBrand returns the brand of a realm with the given settings, which may be nil. host applies if they have no
// public URL.
func NewBrand(settings *realm.Settings, host string) Brand {
	if settings == nil {
		return Brand{Host: host}
	}
	_, public, _ := strings.Cut(settings.Deployment.PublicOrigin, "://")
	return Brand{Theme: settings.Theme, Host: cmp.Or(public, host), Origin: settings.Deployment.PublicOrigin}
}

// Name returns the name by which emails refer to the realm.
func (b Brand) Name() string { return cmp.Or(sanitizeLine(b.Theme.Name), b.Host) }

// Layout describes the parts of a plain text message that get special formatting.
type Layout struct {
	// Language is the language tag of the message.
	Language string
	// Link is a URL on a separate line, which becomes a button with the label Button.
	Link   Secret
	Button string
	// Note is a sentence to add after the link.
	Note string
	// Code is a one-time code to show in large type.
	Code Secret
}

// Image is an image that is attached to a message and shown in its HTML version.
type Image struct {
	// Name is the file name and the content ID.
	Name, ContentType string
	Data              []byte
}

//go:embed layout.html
var layoutSource string

var layoutTemplate = template.Must(template.New("layout").Parse(layoutSource)) //nolint:gochecknoglobals // parsed once

// layoutBlock is a paragraph, a button or a code in the HTML version. One field is set.
type layoutBlock struct {
	Lines      []string
	Link, Code string
}

// Apply returns the plain text message m with the layout's note, with the realm's name in its subject,
// sender and signature, and with an HTML version. A realm without a name, logo or color sends only plain
// text, as release 0.3.0 did.
func (b Brand) Apply(m Message, layout Layout) Message {
	text := strings.TrimSpace(m.Body) + "\n"
	if link := string(layout.Link); link != "" && layout.Note != "" {
		text = strings.Replace(text, link+"\n", link+"\n\n"+layout.Note+"\n", 1)
	}
	if m.Body = text; b.Theme.Name != "" {
		m.SenderName = b.Name()
		m.Body += "\n-- \n" + b.Name() + "\n" + b.Host + "\n"
	}
	layout.Button = cmp.Or(layout.Button, m.Subject)
	if !strings.Contains(m.Subject, m.SenderName) {
		m.Subject = sanitizeLine(m.Subject + " – " + m.SenderName)
	}
	if b.Theme.Name != "" || b.Theme.Logo != "" || b.Theme.Accent != "" {
		m.Alternative, m.Logo = b.renderHTML(m.Subject, text, layout)
	}
	return m
}

// renderHTML returns the HTML version of a plain text message, and the image to attach, if any.
func (b Brand) renderHTML(subject, text string, layout Layout) (string, *Image) {
	logo, image := b.logo()
	var page strings.Builder
	err := layoutTemplate.Execute(&page, struct {
		Subject, Name, Host, Language, Button, Color string
		RightToLeft                                  bool
		Logo                                         template.URL
		Blocks                                       []layoutBlock
	}{
		Subject: subject, Name: b.Name(), Host: b.Host, Language: layout.Language, Button: layout.Button, Logo: logo,
		Color: b.Theme.AccentColor().String(), RightToLeft: isRightToLeft(layout.Language), Blocks: splitBlocks(text, layout),
	})
	if err != nil { // not expected: the template is fixed, and a Builder does not fail
		return "", nil
	}
	return page.String(), image
}

// logo returns the URL of the logo in the HTML version, and the image to attach, if any. Gmail and
// Outlook do not show data URLs, so raster images are attached. SVG stays a data URL, because those
// clients show it in neither form, and spam filters distrust SVG attachments.
func (b Brand) logo() (template.URL, *Image) {
	source := b.Theme.Logo
	if strings.HasPrefix(source, "/") {
		if source = b.Origin + source; b.Origin == "" {
			return "", nil
		}
	}
	for _, format := range [...]string{"png", "jpeg", "gif"} {
		if encoded, ok := strings.CutPrefix(source, "data:image/"+format+";base64,"); ok {
			if data, err := base64.StdEncoding.DecodeString(encoded); err == nil {
				image := &Image{Name: "logo." + format, ContentType: "image/" + format, Data: data}
				return template.URL("cid:" + image.Name), image //nolint:gosec // a constant name
			}
		}
	}
	return template.URL(source), nil //nolint:gosec // validated by realm.CheckLogo
}

// splitBlocks divides plain text at empty lines, at the link and at the code.
func splitBlocks(text string, layout Layout) (blocks []layoutBlock) {
	var lines []string
	endParagraph := func() {
		if len(lines) > 0 {
			blocks, lines = append(blocks, layoutBlock{Lines: lines}), nil
		}
	}
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		switch label, endsWithCode := strings.CutSuffix(line, " "+string(layout.Code)); {
		case line == "":
			endParagraph()
		case line == string(layout.Link):
			endParagraph()
			blocks = append(blocks, layoutBlock{Link: line})
		case endsWithCode:
			lines = append(lines, label)
			endParagraph()
			blocks = append(blocks, layoutBlock{Code: string(layout.Code)})
		default:
			lines = append(lines, line)
		}
	}
	endParagraph()
	return blocks
}

func isRightToLeft(tag string) bool {
	switch baseLanguage(tag) {
	case "ar", "fa", "he", "ur":
		return true
	}
	return false
}

// baseLanguage returns a language tag without its region or script, such as "de" for "de_AT".
func baseLanguage(tag string) string {
	base, _, _ := strings.Cut(strings.ReplaceAll(strings.ToLower(tag), "_", "-"), "-")
	return base
}
