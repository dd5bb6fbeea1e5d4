package realm

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
)

// Theme is how the pages of a realm look.
type Theme struct {
	// Name is whose page it is, for the title; empty for none.
	Name string
	// Logo is a picture as a data URL, or the path of one on this site.
	Logo string
	// Accent is the colour of links and the first button; empty is ours.
	Accent string
	// Style is a stylesheet that follows ours.
	Style string
	// Forgotten and Registration are where those go who have no password, or no
	// account.
	Forgotten, Registration string
	// Links stand under the page.
	Links []Link
	// Texts are by language, by the names that the language's file has.
	Texts map[string]json.RawMessage
}

// Link is a text that leads somewhere.
type Link struct{ Text, URL string }

// Bounds of a theme, in bytes: it is a part of every page.
const (
	maxLogo  = 16 << 10
	maxStyle = 16 << 10
)

// CheckLogo takes a picture that a page can show without asking another site.
func CheckLogo(text string) error {
	switch {
	case len(text) > maxLogo:
		return fmt.Errorf("the image must not be larger than %d KiB, because it is embedded in every page", maxLogo>>10)
	case text == "", strings.HasPrefix(text, "/") && !strings.HasPrefix(text, "//") && clean(text):
		return nil
	}
	kind, data, ok := strings.Cut(text, ",")
	if !ok || !strings.HasPrefix(kind, "data:image/") {
		return errors.New("expected an image data URL (data:image/svg+xml;base64,...) or a path on this site")
	}
	if strings.HasSuffix(kind, ";base64") {
		if _, err := base64.StdEncoding.DecodeString(data); err != nil {
			return errors.New("the image data URL is not valid base64")
		}
	}
	return nil
}

// CheckStyle takes a stylesheet that stays one inside a page.
func CheckStyle(text string) error {
	if len(text) > maxStyle {
		return fmt.Errorf("the stylesheet must not be larger than %d KiB, because it is embedded in every page", maxStyle>>10)
	}
	if strings.Contains(text, "</") || strings.Contains(text, "<!--") {
		return errors.New(`a stylesheet must not contain "</" or "<!--"`)
	}
	return nil
}

// CheckLink takes what a page may lead to.
func CheckLink(text string) error {
	if text == "" {
		return nil
	}
	if err := CheckURL(text); err != nil {
		return err
	}
	scheme, _, absolute := strings.Cut(text, ":")
	if absolute && !strings.ContainsAny(scheme, "/?#") && !strings.EqualFold(scheme, "https") && !strings.EqualFold(scheme, "http") && !strings.EqualFold(scheme, "mailto") {
		return fmt.Errorf("%.80q must be an http, https, mailto or relative URL", text)
	}
	return nil
}

// ParseLink reads "text|URL".
func ParseLink(text string) (Link, error) {
	label, to, ok := strings.Cut(text, "|")
	if !ok || strings.TrimSpace(label) == "" || to == "" {
		return Link{}, fmt.Errorf("%.80q must have the form text|URL", text)
	}
	return Link{strings.TrimSpace(label), to}, CheckLink(to)
}
