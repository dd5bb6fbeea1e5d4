// Package logo converts an image file to the data URL that a realm or an OAuth client stores as its
// logo. The commands and the console both use it.
//
// The format is determined from the file's content, never from its name or claimed type. A logo
// cannot run script, even if a browser opens its URL as a document: a raster image gets the media
// type of its format, and an SVG image is rewritten from an allowlist.
package logo

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
)

const (
	// MaxFileBytes limits an image file.
	MaxFileBytes = 2 << 20
	// maxStoredBytes is the largest image whose data URL stays within the limit of realm.CheckLogo.
	maxStoredBytes = 12<<10 - 32
)

// Limits describes the accepted files, for help texts.
const Limits = "PNG, JPEG, GIF or WebP up to 2 MiB, which is scaled down if necessary, or SVG up to 12 kB"

// ErrNotImage is the error for a file that has none of the supported formats.
var ErrNotImage = errors.New("the file is not an image: use a PNG, JPEG, GIF, WebP or SVG file")

// Read returns the data URL for the image file in r. Its errors are meant for the user who chose the file.
func Read(r io.Reader) (string, error) {
	file, err := io.ReadAll(io.LimitReader(r, MaxFileBytes+1))
	if err != nil {
		return "", fmt.Errorf("read the image: %w", err)
	}
	if len(file) > MaxFileBytes {
		return "", fmt.Errorf("the file is larger than %d MiB: use a smaller image", MaxFileBytes>>20)
	}
	mediaType := http.DetectContentType(file)
	if strings.HasPrefix(mediaType, "image/") {
		file, mediaType, err = fitRaster(file, mediaType)
	} else {
		mediaType = "image/svg+xml"
		file, err = sanitizeSVG(file)
	}
	if err != nil {
		return "", err
	}
	return "data:" + mediaType + ";base64," + base64.StdEncoding.EncodeToString(file), nil
}

// ReadDataURL is like Read for an image in a base64 data URL, such as an earlier result of Read that
// a form has sent back. It returns such a result unchanged.
func ReadDataURL(dataURL string) (string, error) {
	_, encoded, _ := strings.Cut(dataURL, ";base64,")
	file, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil {
		return "", ErrNotImage
	}
	return Read(bytes.NewReader(file))
}
