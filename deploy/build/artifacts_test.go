package main

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/blakesmith/ar"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
)

// forms writes every artifact of a release, with a short text file as the binary. It returns their paths by kind.
func forms(t *testing.T) map[string]string {
	t.Helper()
	r := release{repoDir: "../..", version: "1.2.0+7.gabc1234", arch: "amd64", modTime: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)}
	dir := t.TempDir()
	program := filepath.Join(dir, "program")
	if err := os.WriteFile(program, []byte("a program\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{"share/man/man1/sojourn.1", zshCompletion} {
		r.reference = append(r.reference, file{path: path, mode: 0o644, source: program})
	}
	paths := map[string]string{}
	for name, write := range map[string]func(path, program string) error{
		"deb": r.writeDeb, "rpm": r.writeRPM, "archive": r.writeArchive, "image": r.writeImage, "chart": r.writeChart,
	} {
		paths[name] = filepath.Join(dir, name)
		if err := write(paths[name], program); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
	}
	return paths
}

// TestReproducible checks that packaging the same source and binary gives identical bytes, regardless of the time
// and the output directory.
func TestReproducible(t *testing.T) {
	first := forms(t)
	time.Sleep(time.Until(time.Now().Truncate(time.Second).Add(time.Second))) // archive timestamps have a resolution of one second
	second := forms(t)
	for name := range first {
		a, err := os.ReadFile(first[name])
		if err != nil {
			t.Fatal(err)
		}
		b, err := os.ReadFile(second[name])
		if err != nil {
			t.Fatal(err)
		}
		if string(a) != string(b) {
			t.Errorf("%s: two runs give different bytes", name)
		}
	}
}

// list returns the mode, owner and path of each entry in a tar archive.
func list(t *testing.T, r io.Reader) string {
	t.Helper()
	var all strings.Builder
	for archive := tar.NewReader(r); ; {
		h, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return all.String()
		}
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(&all, "%04o %d:%d %s\n", h.Mode&0o7777, h.Uid, h.Gid, strings.TrimPrefix(h.Name, "./"))
	}
}

func unzipped(t *testing.T, r io.Reader) io.Reader {
	t.Helper()
	plain, err := gzip.NewReader(r)
	if err != nil {
		t.Fatal(err)
	}
	return plain
}

func open(t *testing.T, path string) *os.File {
	t.Helper()
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { f.Close() })
	return f
}

func TestContents(t *testing.T) {
	made := forms(t)
	for name, tc := range map[string]struct {
		content func() io.Reader
		want    string
	}{
		"deb": {
			func() io.Reader {
				for parts := ar.NewReader(open(t, made["deb"])); ; {
					part, err := parts.Next()
					if err != nil {
						t.Fatal(err)
					}
					if strings.HasPrefix(part.Name, "data.tar") {
						return unzipped(t, parts)
					}
				}
			},
			`0755 0:0 etc/
0755 0:0 etc/sojourn/
0644 0:0 etc/sojourn/sojourn.yaml
0755 0:0 usr/
0755 0:0 usr/bin/
0755 0:0 usr/bin/sojourn
0755 0:0 usr/lib/
0755 0:0 usr/lib/sojourn/
0755 0:0 usr/lib/sojourn/secret
0755 0:0 usr/lib/systemd/
0755 0:0 usr/lib/systemd/system/
0644 0:0 usr/lib/systemd/system/sojourn.service
0755 0:0 usr/share/
0755 0:0 usr/share/man/
0755 0:0 usr/share/man/man1/
0644 0:0 usr/share/man/man1/sojourn.1
0755 0:0 usr/share/zsh/
0755 0:0 usr/share/zsh/vendor-completions/
0644 0:0 usr/share/zsh/vendor-completions/_sojourn
`,
		},
		"archive": {
			func() io.Reader { return unzipped(t, open(t, made["archive"])) },
			`0755 0:0 sojourn-1.2.0+7.gabc1234/bin/sojourn
0644 0:0 sojourn-1.2.0+7.gabc1234/share/man/man1/sojourn.1
0644 0:0 sojourn-1.2.0+7.gabc1234/share/zsh/site-functions/_sojourn
`,
		},
		"chart": {
			func() io.Reader { return unzipped(t, open(t, made["chart"])) },
			`0644 0:0 sojourn/Chart.yaml
0644 0:0 sojourn/templates/NOTES.txt
0644 0:0 sojourn/templates/_env.tpl
0644 0:0 sojourn/templates/_names.tpl
0644 0:0 sojourn/templates/_pod.tpl
0644 0:0 sojourn/templates/backup.yaml
0644 0:0 sojourn/templates/checks.yaml
0644 0:0 sojourn/templates/config.yaml
0644 0:0 sojourn/templates/disruption.yaml
0644 0:0 sojourn/templates/members.yaml
0644 0:0 sojourn/templates/node-access.yaml
0644 0:0 sojourn/templates/secret.yaml
0644 0:0 sojourn/templates/services.yaml
0644 0:0 sojourn/values.yaml
`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			if got := list(t, tc.content()); got != tc.want {
				t.Errorf("the artifact contains\n%s\nwant\n%s", got, tc.want)
			}
		})
	}
}

func TestImage(t *testing.T) {
	image, err := tarball.ImageFromPath(forms(t)["image"], nil)
	if err != nil {
		t.Fatal(err)
	}
	about, err := image.ConfigFile()
	if err != nil {
		t.Fatal(err)
	}
	if about.Config.User != "65532" || about.OS != "linux" || about.Architecture != "amd64" {
		t.Errorf("the image runs as %q on %s/%s, want 65532 on linux/amd64", about.Config.User, about.OS, about.Architecture)
	}
	layers, err := image.Layers()
	if err != nil || len(layers) != 1 {
		t.Fatalf("the image has %d layers (error %v), want 1", len(layers), err)
	}
	content, err := layers[0].Uncompressed()
	if err != nil {
		t.Fatal(err)
	}
	defer content.Close()
	const want = `0777 0:0 data/
0644 0:0 etc/ssl/certs/ca-certificates.crt
0755 0:0 usr/bin/sojourn
`
	if got := list(t, content); got != want {
		t.Errorf("the image contains\n%s\nwant\n%s", got, want)
	}
	if n := strings.Count(string(rootCertificatesPEM()), "BEGIN CERTIFICATE"); n < 100 {
		t.Errorf("the CA bundle has %d certificates, want at least 100", n)
	}
}
