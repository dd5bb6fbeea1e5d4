package server

import (
	"bytes"
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"
)

func TestCertificateReload(t *testing.T) {
	dir := t.TempDir()
	one, two := SelfSigned(t, "one"), SelfSigned(t, "two")
	files := TLS{CertFile: dir + "/cert.pem", KeyFile: dir + "/key.pem"}
	install := func(p [2][]byte, at time.Time) {
		for i, name := range []string{files.CertFile, files.KeyFile} {
			if err := os.WriteFile(name, p[i], 0o600); err != nil {
				t.Fatal(err)
			}
			if err := os.Chtimes(name, at, at); err != nil {
				t.Fatal(err)
			}
		}
	}
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	var log bytes.Buffer
	install(one, now)
	p, err := newCertReloader(files, slog.New(slog.NewTextHandler(&log, nil)), func() time.Time { return now })
	if err != nil {
		t.Fatal(err)
	}
	name := func() string {
		c, err := p.getCertificate(nil)
		if err != nil {
			t.Fatal(err)
		}
		return c.Leaf.Subject.CommonName
	}
	install(two, now.Add(time.Minute))
	if got := name(); got != "one" {
		t.Errorf("the files were reloaded before ReloadInterval: got certificate %s", got)
	}
	now = now.Add(ReloadInterval)
	if got := name(); got != "two" {
		t.Errorf("the new pair is not in use: %s", got)
	}
	install([2][]byte{one[0], two[1]}, now.Add(time.Hour))
	now = now.Add(ReloadInterval)
	if got := name(); got != "two" {
		t.Errorf("a certificate with a mismatched key was loaded: %s", got)
	}
	if !strings.Contains(log.String(), "stays in use") {
		t.Errorf("log: %s", log.String())
	}
	install([2][]byte{two[0], []byte("-----BEGIN ENCRYPTED PRIVATE KEY-----\nAAAA\n-----END ENCRYPTED PRIVATE KEY-----\n")}, now.Add(time.Hour))
	if _, err := files.Load(); err == nil || !strings.Contains(err.Error(), "the key is encrypted") {
		t.Errorf("an encrypted key: %v", err)
	}
	install(one, now.Add(2*time.Hour))
	now = now.Add(ReloadInterval)
	if got := name(); got != "one" {
		t.Errorf("did not recover: %s", got)
	}
}
