package clients

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"strings"
)

// MaxLogoBytes is the size of the largest image whose data URL stays within the limit of realm.CheckLogo.
const MaxLogoBytes = 12000

// EncodeLogo reads the image file with the given name and returns it as a data URL.
func EncodeLogo(name string, file io.Reader) (string, error) {
	image, err := io.ReadAll(io.LimitReader(file, MaxLogoBytes+1))
	if err != nil {
		return "", err
	}
	mediaType := http.DetectContentType(image)
	switch {
	case len(image) > MaxLogoBytes:
		return "", fmt.Errorf("%s is larger than %d bytes: use a smaller image", name, MaxLogoBytes)
	case strings.HasPrefix(mediaType, "image/"):
	case strings.HasSuffix(strings.ToLower(name), ".svg") && bytes.Contains(image, []byte("<svg")):
		mediaType = "image/svg+xml"
	default:
		return "", fmt.Errorf("%s is not an image: use a PNG, JPEG, GIF, WebP or SVG file", name)
	}
	return "data:" + mediaType + ";base64," + base64.StdEncoding.EncodeToString(image), nil
}
