package realm

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
)

// Theme holds the branding of a realm's pages.
type Theme struct {
	// Name is the organization or service name for page titles. It may be empty.
	Name string
	// Logo is an image data URL, or the path of an image on this site.
	Logo string
	// Accent is the color of links and the primary button. Empty selects the default.
	Accent string
	// Style is custom CSS that is applied after the built-in stylesheet.
	Style string
	// ForgotPasswordURL and RegistrationURL are the targets of the password reset and sign-up
	// links.
	ForgotPasswordURL, RegistrationURL string
	// Links are shown in the page footer.
	Links []Link
	// Texts replaces built-in texts of the realm's pages. It maps a language tag to a JSON object
	// with the replacements, in the same format as a translation file such as en.json.
	Texts map[string]json.RawMessage
}

// AccentColor returns the theme's accent color, or the default if it has none.
func (t Theme) AccentColor() Color {
	if color, err := ParseColor(t.Accent); err == nil {
		return color
	}
	return Color{0x17, 0x60, 0x4f}
}

// Link is a hyperlink with its label.
type Link struct{ Text, URL string }

// Size limits of a theme, which is embedded in every page.
const (
	maxLogoBytes  = 16 << 10
	maxStyleBytes = 16 << 10
)

// CheckLogo returns an error unless logo is empty, an image data URL or a path on this site. Pages
// must not load images from other sites.
func CheckLogo(logo string) error {
	switch {
	case len(logo) > maxLogoBytes:
		return fmt.Errorf("the image must not be larger than %d KiB, because it is embedded in every page", maxLogoBytes>>10)
	case logo == "", strings.HasPrefix(logo, "/") && !strings.HasPrefix(logo, "//") && hasOnlySafeURLChars(logo):
		return nil
	}
	header, data, ok := strings.Cut(logo, ",")
	if !ok || !strings.HasPrefix(header, "data:image/") {
		return errors.New("expected an image data URL (data:image/svg+xml;base64,...) or a path on this site")
	}
	if strings.HasSuffix(header, ";base64") {
		if _, err := base64.StdEncoding.DecodeString(data); err != nil {
			return errors.New("the image data URL is not valid base64")
		}
	}
	return nil
}

// CheckStyle returns an error if css is too large or could break out of an HTML style element.
func CheckStyle(css string) error {
	if len(css) > maxStyleBytes {
		return fmt.Errorf("the stylesheet must not be larger than %d KiB, because it is embedded in every page", maxStyleBytes>>10)
	}
	if strings.Contains(css, "</") || strings.Contains(css, "<!--") {
		return errors.New(`a stylesheet must not contain "</" or "<!--"`)
	}
	return nil
}

// CheckLink returns an error unless link is empty or an http, https, mailto or relative URL.
func CheckLink(link string) error {
	if link == "" {
		return nil
	}
	if err := CheckURL(link); err != nil {
		return err
	}
	scheme, _, absolute := strings.Cut(link, ":")
	if absolute && !strings.ContainsAny(scheme, "/?#") && !strings.EqualFold(scheme, "https") && !strings.EqualFold(scheme, "http") && !strings.EqualFold(scheme, "mailto") {
		return fmt.Errorf("%.80q must be an http, https, mailto or relative URL", link)
	}
	return nil
}

// ParseLink parses and validates a link in the form "text|URL".
func ParseLink(s string) (Link, error) {
	label, target, ok := strings.Cut(s, "|")
	if !ok || strings.TrimSpace(label) == "" || target == "" {
		return Link{}, fmt.Errorf("%.80q must have the form text|URL", s)
	}
	return Link{strings.TrimSpace(label), target}, CheckLink(target)
}
