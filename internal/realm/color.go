package realm

import (
	"encoding/hex"
	"fmt"
	"math"
	"strings"
)

// Colour is an opaque colour of the web: red, green, blue.
type Colour [3]byte

// The grounds that the login page has in its two modes, and the contrast that text on
// them needs (WCAG 2.2, AA).
var (
	lightGround = Colour{0xff, 0xff, 0xff} //nolint:gochecknoglobals // a constant that Go cannot spell
	darkGround  = Colour{0x1c, 0x1b, 0x18} //nolint:gochecknoglobals // as above
)

const legible = 4.5

// ParseColour reads #rgb and #rrggbb.
func ParseColour(text string) (Colour, error) {
	digits, ok := strings.CutPrefix(strings.TrimSpace(text), "#")
	if len(digits) == 3 {
		digits = string([]byte{digits[0], digits[0], digits[1], digits[1], digits[2], digits[2]})
	}
	raw, err := hex.DecodeString(digits)
	if !ok || err != nil || len(raw) != len(Colour{}) {
		return Colour{}, fmt.Errorf("%.40q is not a valid color: use the form #17604f", text)
	}
	return Colour(raw), nil
}

func (c Colour) String() string { return "#" + hex.EncodeToString(c[:]) }

func (c Colour) luminance() float64 {
	linear := func(b byte) float64 {
		v := float64(b) / 255
		if v <= 0.04045 {
			return v / 12.92
		}
		return math.Pow((v+0.055)/1.055, 2.4)
	}
	return 0.2126*linear(c[0]) + 0.7152*linear(c[1]) + 0.0722*linear(c[2])
}

// Contrast is that of two colours, from 1 to 21.
func (c Colour) Contrast(other Colour) float64 {
	a, b := c.luminance(), other.luminance()
	return (max(a, b) + 0.05) / (min(a, b) + 0.05)
}

// toward mixes a part of another colour in.
func (c Colour) toward(other Colour, part float64) Colour {
	for i := range c {
		c[i] = byte(math.Round(float64(c[i]) + (float64(other[i])-float64(c[i]))*part))
	}
	return c
}

// legibleOn is the nearest colour toward another that can be read on a ground.
func (c Colour) legibleOn(ground, toward Colour) Colour {
	for part := 0.0; part < 1; part += 0.02 {
		if mixed := c.toward(toward, part); mixed.Contrast(ground) >= legible {
			return mixed
		}
	}
	return toward
}

// Accent is the colour of links and of the first button, with what goes with it, on the
// light page and on the dark one.
type Accent struct{ Colour, Over, Text Colour }

// Accents are made of the one colour that a theme names.
func (c Colour) Accents() (light, dark Accent) {
	black, white := Colour{}, Colour{0xff, 0xff, 0xff}
	light = Accent{Colour: c, Over: c.toward(black, 0.2), Text: white}
	on := c.lit().legibleOn(darkGround, white)
	return light, Accent{Colour: on, Over: on.toward(white, 0.25), Text: on.toward(black, 0.88).legibleOn(on, black)}
}

// lit is the same hue as bright as it takes on a dark ground: white mixed in would make it
// grey.
func (c Colour) lit() Colour {
	const bright = 0.67 // lightness
	high, low := float64(max(c[0], c[1], c[2])), float64(min(c[0], c[1], c[2]))
	middle := (high + low) / 2
	if high == low || middle >= bright*255 {
		return c.toward(Colour{0xff, 0xff, 0xff}, bright)
	}
	vivid := 0.8 * (high - low) / min(high+low, 510-high-low) // saturation, a little less than it had
	chroma := (1 - math.Abs(2*bright-1)) * vivid * 255
	for i := range c {
		c[i] = byte(math.Round(bright*255 + chroma*((float64(c[i])-middle)/(high-low))))
	}
	return c
}

// CheckAccent refuses a colour whose text cannot be read, and names one that passes.
func CheckAccent(text string) error {
	if text == "" {
		return nil
	}
	c, err := ParseColour(text)
	if err != nil {
		return err
	}
	if has := c.Contrast(lightGround); has < legible {
		return fmt.Errorf("%s has a contrast ratio of %.1f against white, but text needs %.1f: try %s", c, has, legible, c.legibleOn(lightGround, Colour{}))
	}
	return nil
}
