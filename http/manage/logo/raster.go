package logo

import (
	"bytes"
	"errors"
	"fmt"
	"image"
	_ "image/gif" // registers the decoder
	"image/jpeg"
	"image/png"

	"golang.org/x/image/draw"
	_ "golang.org/x/image/webp" // registers the decoder
)

const (
	// maxPixels bounds the memory for decoding, because a small file can describe a huge image.
	maxPixels = 4096 * 4096
	// The pages show a logo in a box of at most 360 by 48 CSS pixels.
	boxWidth, boxHeight = 360, 48
	jpegQuality         = 88
)

var errDamaged = errors.New("the image is damaged or has an unsupported encoding: export it again as PNG")

// fitRaster returns a raster image that is small enough to store, with its media type. A file that is
// small enough is returned unchanged.
func fitRaster(file []byte, mediaType string) ([]byte, string, error) {
	size, _, err := image.DecodeConfig(bytes.NewReader(file))
	switch {
	case errors.Is(err, image.ErrFormat):
		return nil, "", ErrNotImage
	case err != nil || size.Width == 0 || size.Height == 0:
		return nil, "", errDamaged
	case int64(size.Width)*int64(size.Height) > maxPixels:
		return nil, "", fmt.Errorf("the image has %d × %d pixels, which is too many: use at most 4096 × 4096", size.Width, size.Height)
	}
	decoded, _, err := image.Decode(bytes.NewReader(file))
	switch {
	case err != nil:
		return nil, "", errDamaged
	case len(file) <= maxStoredBytes:
		return file, mediaType, nil
	}
	return shrink(decoded)
}

// shrink encodes an image at the highest pixel density at which it is small enough to store. It
// prefers PNG, and uses JPEG only for an image without transparency.
func shrink(original image.Image) ([]byte, string, error) {
	for _, density := range []float64{3, 2, 1.5, 1} {
		scaled := scaleToBox(original, density)
		original = scaled // scaling the large image once is enough
		var encoded bytes.Buffer
		encoder := png.Encoder{CompressionLevel: png.BestCompression}
		if encoder.Encode(&encoded, scaled) == nil && encoded.Len() <= maxStoredBytes {
			return encoded.Bytes(), "image/png", nil
		}
		encoded.Reset()
		if scaled.Opaque() && jpeg.Encode(&encoded, scaled, &jpeg.Options{Quality: jpegQuality}) == nil && encoded.Len() <= maxStoredBytes {
			return encoded.Bytes(), "image/jpeg", nil
		}
	}
	return nil, "", errors.New("the image has too much detail to fit into 12 kB: use a simpler image, or one without transparency")
}

// scaleToBox scales an image down to fit the pages' logo box at the given pixels per CSS pixel.
func scaleToBox(source image.Image, density float64) *image.RGBA {
	width, height := float64(source.Bounds().Dx()), float64(source.Bounds().Dy())
	factor := min(1, density*boxWidth/width, density*boxHeight/height)
	scaled := image.NewRGBA(image.Rect(0, 0, max(1, int(width*factor+0.5)), max(1, int(height*factor+0.5))))
	draw.BiLinear.Scale(scaled, scaled.Bounds(), source, source.Bounds(), draw.Src, nil)
	return scaled
}
