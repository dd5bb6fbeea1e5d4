package form

import (
	"fmt"
	"html/template"
	"slices"
	"strings"

	"rsc.io/qr"

	"sojourn/actors/callback"
	"sojourn/http/wire"
)

// qrQuietZone is the width of the blank border that a QR code needs, in modules.
const qrQuietZone = 4

// drawQRCode encodes content as a QR code. It returns the "d" attribute of an SVG path, and the
// width of the square image in SVG units.
func drawQRCode(content string) (path template.HTMLAttr, size int, err error) {
	code, err := qr.Encode(content, qr.L)
	if err != nil {
		return "", 0, fmt.Errorf("draw a QR code: %w", err)
	}
	var b strings.Builder
	b.WriteString(`d="`)
	for y := range code.Size {
		for x := 0; x < code.Size; x++ {
			start := x
			for x < code.Size && code.Black(x, y) {
				x++
			}
			if x > start {
				fmt.Fprintf(&b, "M%d %dh%dv1h-%dz", start+qrQuietZone, y+qrQuietZone, x-start, x-start)
			}
		}
	}
	b.WriteByte('"')
	return template.HTMLAttr(b.String()), code.Size + 2*qrQuietZone, nil //nolint:gosec // contains only generated numbers and path commands
}

// LeadsToAppCode reports whether step shows an authenticator app's QR code, and confirming it stores
// nothing and leads to the prompt for the app's first code.
func LeadsToAppCode(step *wire.Step) bool {
	return slices.ContainsFunc(step.Callbacks, func(c callback.Callback) bool { return c.Out(callback.OutputCodeFollows) == true })
}
