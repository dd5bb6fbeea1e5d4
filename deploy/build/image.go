package main

import (
	"bytes"
	"compress/gzip"
	"encoding/pem"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"golang.org/x/crypto/x509roots/fallback/bundle"
)

// containerUID is the default user of the container's process.
const containerUID = "65532"

// writeImage writes a container image archive for "docker load" and "podman load". The image contains the
// binary, the root CA certificates, and a data volume that any user can write to.
func (r *release) writeImage(path, binary string) error {
	caFile := filepath.Join(filepath.Dir(binary), "ca-certificates.crt")
	if err := os.WriteFile(caFile, rootCertificatesPEM(), 0o600); err != nil {
		return err
	}
	var content bytes.Buffer
	if err := writeTar(&content, r.modTime, []file{
		{path: "data", mode: os.ModeDir | 0o777},
		{path: "etc/ssl/certs/ca-certificates.crt", mode: 0o644, source: caFile},
		{path: "usr/bin/sojourn", mode: 0o755, source: binary},
	}); err != nil {
		return err
	}
	layer, err := tarball.LayerFromOpener(func() (io.ReadCloser, error) {
		return io.NopCloser(bytes.NewReader(content.Bytes())), nil
	}, tarball.WithCompressionLevel(gzip.BestCompression))
	if err != nil {
		return fmt.Errorf("make the layer: %w", err)
	}
	image, err := mutate.ConfigFile(empty.Image, &v1.ConfigFile{
		Architecture: r.arch, OS: "linux", Created: v1.Time{Time: r.modTime},
		Config: v1.Config{
			User:       containerUID,
			Entrypoint: []string{"/usr/bin/sojourn"},
			Cmd:        []string{"serve"},
			Env: []string{
				"PATH=/usr/bin",
				"SOJOURN_DATA=/data/member", "SOJOURN_SECRET_FILE=/data/secret", "SOJOURN_HTTP_ADDR=:8080",
			},
			ExposedPorts: map[string]struct{}{"8080/tcp": {}, "7946/tcp": {}, "7946/udp": {}},
			Volumes:      map[string]struct{}{"/data": {}},
			Labels:       map[string]string{"org.opencontainers.image.title": "sojourn", "org.opencontainers.image.version": r.version},
		},
	})
	if err != nil {
		return fmt.Errorf("describe the image: %w", err)
	}
	if image, err = mutate.Append(image, mutate.Addendum{
		Layer: layer, History: v1.History{Created: v1.Time{Time: r.modTime}, CreatedBy: "deploy/build"},
	}); err != nil {
		return fmt.Errorf("put the image together: %w", err)
	}
	tag, err := name.NewTag("sojourn:" + r.imageTag())
	if err != nil {
		return err
	}
	return tarball.WriteToFile(path, tag, image)
}

// imageTag returns the version with the characters that image tags do not allow replaced by "-".
func (r *release) imageTag() string {
	return strings.NewReplacer("+", "-", "~", "-").Replace(r.version)
}

// rootCertificatesPEM returns the root CA certificates that browsers trust without constraints.
func rootCertificatesPEM() []byte {
	var entries bytes.Buffer
	for root := range bundle.Roots() {
		if root.Constraint == nil {
			entries.Write(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: root.Certificate}))
		}
	}
	return entries.Bytes()
}
