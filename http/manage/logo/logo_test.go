package logo

import (
	"bytes"
	"encoding/base64"
	"encoding/xml"
	"errors"
	"image"
	"image/color"
	"image/jpeg"
	"image/png"
	"io"
	"math/rand/v2"
	"strings"
	"testing"

	"sojourn/internal/realm"
)

const svgStart = `<svg xmlns="http://www.w3.org/2000/svg"`

// rewrites maps SVG files to their sanitized form.
var rewrites = map[string]string{
	svgStart + ` viewBox="0 0 2 2"><circle r="1"/></svg>`:                                                                    svgStart + ` viewBox="0 0 2 2"><circle r="1"/></svg>`,
	"\ufeff<?xml version='1.0' encoding='iso-8859-1'?><!-- editor --><svg>\n <g><g></g></g></svg>":                           svgStart + `><g><g/></g></svg>`,
	svgStart + ` onload="run()" ONCLICK="run()"><script>run()</script></svg><script>run()</script>`:                          svgStart + `/>`,
	svgStart + `><h:script xmlns:h="http://www.w3.org/1999/xhtml">run()</h:script><style xmlns="urn:other"/></svg>`:          svgStart + `/>`,
	svgStart + `><foreignObject><iframe src="javascript:run()"/></foreignObject><set attributeName="href"/></svg>`:           svgStart + `/>`,
	svgStart + `><a href="javascript:run()"><path d="M0 0"/></a><use href="data:image/svg+xml;base64,AA=="/></svg>`:          svgStart + `><g><path d="M0 0"/></g><use/></svg>`,
	svgStart + ` xmlns:l="http://www.w3.org/1999/xlink"><use l:href="#a" href="#b" xml:base="javascript:"/></svg>`:           svgStart + `><use href="#a"/></svg>`,
	`<?xml-stylesheet href="#x" type="text/xsl"?>` + svgStart + `><style><![CDATA[</style><script>]]></style></svg>`:         svgStart + `><style>&lt;/style&gt;&lt;script&gt;</style></svg>`,
	`<!DOCTYPE svg [<!ATTLIST svg onload CDATA "run()">]>` + svgStart + ` id='" onload="run()'><text>A &amp; B</text></svg>`: svgStart + ` id="&#34; onload=&#34;run()"><text>A &amp; B</text></svg>`,
}

func decodeDataURL(t testing.TB, dataURL string) (mediaType string, file []byte) {
	mediaType, encoded, _ := strings.Cut(strings.TrimPrefix(dataURL, "data:"), ";base64,")
	file, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil {
		t.Fatal(err)
	}
	return mediaType, file
}

// encodeNoise returns an image that compresses badly, as a PNG file.
func encodeNoise(width, height int, alpha uint8) []byte {
	random := rand.New(rand.NewPCG(1, 2))
	picture := image.NewNRGBA(image.Rect(0, 0, width, height))
	for i := range width * height {
		picture.SetNRGBA(i%width, i/width, color.NRGBA{uint8(random.Uint32()), uint8(random.Uint32()), uint8(random.Uint32()), alpha})
	}
	var file bytes.Buffer
	png.Encode(&file, picture)
	return file.Bytes()
}

func TestSVGKeepsOnlyDrawing(t *testing.T) {
	for file, want := range rewrites {
		dataURL, err := Read(strings.NewReader(file))
		if mediaType, got := decodeDataURL(t, dataURL); err != nil || mediaType != "image/svg+xml" || string(got) != want {
			t.Errorf("%s\n got %s %s, %v\nwant %s", file, mediaType, got, err, want)
		}
	}
}

func TestSmallRasterIsUnchanged(t *testing.T) {
	var photo bytes.Buffer
	jpeg.Encode(&photo, image.NewGray(image.Rect(0, 0, 8, 8)), nil)
	webp, _ := base64.StdEncoding.DecodeString("UklGRhoAAABXRUJQVlA4TA0AAAAvAAAAEAcQERGIiP4HAA==")
	for want, file := range map[string][]byte{"image/png": encodeNoise(8, 8, 255), "image/jpeg": photo.Bytes(), "image/webp": webp} {
		dataURL, err := Read(bytes.NewReader(file))
		if mediaType, got := decodeDataURL(t, dataURL); err != nil || mediaType != want || !bytes.Equal(got, file) {
			t.Errorf("%s became %s, %v", want, mediaType, err)
		}
	}
}

func TestLargeRasterIsScaledDown(t *testing.T) {
	for _, alpha := range []uint8{255, 128} {
		dataURL, err := Read(bytes.NewReader(encodeNoise(300, 200, alpha)))
		if err != nil || realm.CheckLogo(dataURL) != nil {
			t.Fatal(err, realm.CheckLogo(dataURL))
		}
		_, file := decodeDataURL(t, dataURL)
		got, _, err := image.Decode(bytes.NewReader(file))
		if err != nil {
			t.Fatal(err)
		}
		_, _, _, gotAlpha := got.At(1, 1).RGBA()
		if size := got.Bounds().Size(); size.X*2 != size.Y*3 || size.Y < boxHeight || (gotAlpha == 0xffff) != (alpha == 255) {
			t.Errorf("alpha %d: got size %v and alpha %d", alpha, size, gotAlpha)
		}
	}
}

func TestInvalidFilesAreExplained(t *testing.T) {
	for name, c := range map[string]struct{ file, want string }{
		"empty":        {"", "not an image"},
		"HTML":         {"<html><svg/></html>", "not an image"},
		"truncated":    {string(encodeNoise(8, 8, 255)[:60]), "damaged"},
		"many pixels":  {"GIF89a\xff\xff\xff\xff\x00\x00\x00", "65535 × 65535 pixels"},
		"large file":   {strings.Repeat("x", MaxFileBytes+1), "larger than 2 MiB"},
		"detailed":     {string(encodeNoise(360, 48, 128)), "too much detail"},
		"unclosed SVG": {"<svg><g>", "cannot be read"},
		"entity":       {`<!DOCTYPE svg [<!ENTITY a "b">]><svg>&a;</svg>`, "cannot be read"},
		"deep SVG":     {"<svg>" + strings.Repeat("<g>", 100_000), "larger than 12 kB"},
	} {
		if _, err := Read(strings.NewReader(c.file)); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}

// FuzzRead checks that every result can be stored, is stable, and contains nothing that runs script.
func FuzzRead(f *testing.F) {
	for file := range rewrites {
		f.Add([]byte(file))
	}
	f.Add(encodeNoise(2, 2, 255))
	f.Add([]byte(`<svg><title>` + strings.Repeat("x", maxStoredBytes-len(svgStart+"><title></title></svg>")) + `</title></svg>`))
	f.Fuzz(func(t *testing.T, file []byte) {
		dataURL, err := Read(bytes.NewReader(file))
		if err != nil {
			return
		}
		if again, err := ReadDataURL(dataURL); again != dataURL || realm.CheckLogo(dataURL) != nil {
			t.Fatalf("the result is not stable, or cannot be stored: %v, %v", err, realm.CheckLogo(dataURL))
		}
		if mediaType, stored := decodeDataURL(t, dataURL); mediaType == "image/svg+xml" {
			checkInert(t, stored)
		}
	})
}

func checkInert(t *testing.T, svg []byte) {
	decoder := xml.NewDecoder(bytes.NewReader(svg))
	for token, err := decoder.Token(); !errors.Is(err, io.EOF); token, err = decoder.Token() {
		switch token := token.(type) {
		case xml.CharData, xml.EndElement:
		case xml.StartElement:
			if name := token.Name; name.Space != svgNamespace || name.Local == "script" || name.Local == "foreignObject" || name.Local == "a" {
				t.Fatalf("%s has the element %v", svg, name)
			}
			for _, a := range token.Attr {
				if strings.HasPrefix(strings.ToLower(a.Name.Local), "on") {
					t.Fatalf("%s has the attribute %v", svg, a.Name)
				}
			}
		default:
			t.Fatalf("%s has a %T: %v", svg, token, err)
		}
	}
}
