package form

import (
	"fmt"
	"html/template"
	"strings"

	"rsc.io/qr"
)

// quiet is the empty border that a code needs, in modules.
const quiet = 4

// draw makes a QR code of a text: the path of an SVG picture of so many units.
func draw(text string) (path template.HTMLAttr, size int, err error) {
	code, err := qr.Encode(text, qr.L)
	if err != nil {
		return "", 0, fmt.Errorf("draw a QR code: %w", err)
	}
	var b strings.Builder
	b.WriteString(`d="`)
	for y := range code.Size {
		for x := 0; x < code.Size; x++ {
			from := x
			for x < code.Size && code.Black(x, y) {
				x++
			}
			if x > from {
				fmt.Fprintf(&b, "M%d %dh%dv1h-%dz", from+quiet, y+quiet, x-from, x-from)
			}
		}
	}
	b.WriteByte('"')
	return template.HTMLAttr(b.String()), code.Size + 2*quiet, nil //nolint:gosec // numbers and letters of ours
}
