package realm

import (
	"encoding/hex"
	"fmt"
	"math"
	"strings"
)

// Color is an opaque sRGB color: red, green and blue.
type Color [3]byte

// Background colors of the login page in light and dark mode.
var (
	lightBackground = Color{0xff, 0xff, 0xff} //nolint:gochecknoglobals // Go has no array constants
	darkBackground  = Color{0x1c, 0x1b, 0x18} //nolint:gochecknoglobals // Go has no array constants
)

// minContrast is the minimum contrast ratio for text (WCAG 2.2, level AA).
const minContrast = 4.5

// ParseColor parses a CSS color of the form #rgb or #rrggbb.
func ParseColor(s string) (Color, error) {
	digits, ok := strings.CutPrefix(strings.TrimSpace(s), "#")
	if len(digits) == 3 {
		digits = string([]byte{digits[0], digits[0], digits[1], digits[1], digits[2], digits[2]})
	}
	raw, err := hex.DecodeString(digits)
	if !ok || err != nil || len(raw) != len(Color{}) {
		return Color{}, fmt.Errorf("%.40q is not a valid color: use the form #17604f", s)
	}
	return Color(raw), nil
}

func (c Color) String() string { return "#" + hex.EncodeToString(c[:]) }

// luminance returns the color's relative luminance as WCAG defines it, from 0 to 1.
func (c Color) luminance() float64 {
	linear := func(b byte) float64 {
		v := float64(b) / 255
		if v <= 0.04045 {
			return v / 12.92
		}
		return math.Pow((v+0.055)/1.055, 2.4)
	}
	return 0.2126*linear(c[0]) + 0.7152*linear(c[1]) + 0.0722*linear(c[2])
}

// Contrast returns the WCAG contrast ratio of two colors, from 1 to 21.
func (c Color) Contrast(other Color) float64 {
	a, b := c.luminance(), other.luminance()
	return (max(a, b) + 0.05) / (min(a, b) + 0.05)
}

// mix blends c with other. A fraction of 0 returns c, and 1 returns other.
func (c Color) mix(other Color, fraction float64) Color {
	for i := range c {
		c[i] = byte(math.Round(float64(c[i]) + (float64(other[i])-float64(c[i]))*fraction))
	}
	return c
}

// ensureContrast shifts c toward target just far enough to reach minContrast against background.
func (c Color) ensureContrast(background, target Color) Color {
	for fraction := 0.0; fraction < 1; fraction += 0.02 {
		if mixed := c.mix(target, fraction); mixed.Contrast(background) >= minContrast {
			return mixed
		}
	}
	return target
}

// Accent holds the colors of links and the primary button for one color scheme: the base color, its
// hover variant, and the button's text color.
type Accent struct{ Color, Hover, Text Color }

// Accents derives the light mode and dark mode colors from c, the theme's accent color.
func (c Color) Accents() (light, dark Accent) {
	black, white := Color{}, Color{0xff, 0xff, 0xff}
	light = Accent{Color: c, Hover: c.mix(black, 0.2), Text: white}
	darkAccent := c.lighten().ensureContrast(darkBackground, white)
	return light, Accent{Color: darkAccent, Hover: darkAccent.mix(white, 0.25), Text: darkAccent.mix(black, 0.88).ensureContrast(darkAccent, black)}
}

// lighten returns a color with the same hue that is bright enough for a dark background. It raises
// the HSL lightness, because mixing in white would make the color gray.
func (c Color) lighten() Color {
	const lightness = 0.67 // target HSL lightness, from 0 to 1
	high, low := float64(max(c[0], c[1], c[2])), float64(min(c[0], c[1], c[2]))
	middle := (high + low) / 2
	if high == low || middle >= lightness*255 {
		return c.mix(Color{0xff, 0xff, 0xff}, lightness)
	}
	saturation := 0.8 * (high - low) / min(high+low, 510-high-low) // 80% of the original HSL saturation
	chroma := (1 - math.Abs(2*lightness-1)) * saturation * 255
	for i := range c {
		c[i] = byte(math.Round(lightness*255 + chroma*((float64(c[i])-middle)/(high-low))))
	}
	return c
}

// CheckAccent returns an error if s is not a color or has too little contrast against white. The
// error suggests a similar color that passes. An empty string is valid.
func CheckAccent(s string) error {
	if s == "" {
		return nil
	}
	c, err := ParseColor(s)
	if err != nil {
		return err
	}
	if contrast := c.Contrast(lightBackground); contrast < minContrast {
		return fmt.Errorf("%s has a contrast ratio of %.1f against white, but text needs %.1f: try %s", c, contrast, minContrast, c.ensureContrast(lightBackground, Color{}))
	}
	return nil
}
