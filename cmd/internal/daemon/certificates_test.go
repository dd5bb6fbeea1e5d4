package daemon

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"log/slog"
	"math/big"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cmd/internal/config"
)

// putCertificates writes a PEM file with one certificate for each value in days, which expires after that many
// days.
func putCertificates(t *testing.T, file string, days ...int) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	var text bytes.Buffer
	for _, n := range days {
		c := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(time.Duration(n)*24*time.Hour + time.Hour)}
		der, err := x509.CreateCertificate(rand.Reader, c, c, &key.PublicKey, key)
		if err != nil {
			t.Fatal(err)
		}
		if err := pem.Encode(&text, &pem.Block{Type: "CERTIFICATE", Bytes: der}); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(file, text.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
}

// lineWriter is a writer that sends each written line to the channel.
type lineWriter chan string

func (l lineWriter) Write(p []byte) (int, error) { l <- string(p); return len(p), nil }

// A certificate that expires within 30 days is logged once a day, until its file contains a new certificate.
func TestCertificateExpiryWarning(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log, folder := make(lineWriter, 9), t.TempDir()
		d := &Daemon{config: Config{Log: slog.New(slog.NewTextHandler(log, nil))}}
		d.config.HTTP.TLSCert, d.config.Cluster.TLSCA = filepath.Join(folder, "cert.pem"), filepath.Join(folder, "ca.pem")
		putCertificates(t, d.config.HTTP.TLSCert, 31, 90)
		putCertificates(t, d.config.Cluster.TLSCA, 1, 90) // the old CA certificate together with the new one
		ctx, stop := context.WithCancel(t.Context())
		go d.watchCertificateExpiry(ctx)
		loggedAfter := func(after time.Duration) string {
			time.Sleep(after)
			synctest.Wait()
			all := ""
			for len(log) > 0 {
				all += <-log
			}
			return all
		}
		const day = 24 * time.Hour
		if got := loggedAfter(day); got != "" {
			t.Errorf("warned too early: %s", got)
		}
		if got := loggedAfter(2 * day); strings.Count(got, "certificate=http.tlsCert") != 2 || strings.Count(got, "\n") != 2 || !strings.Contains(got, "days=29") {
			t.Errorf("want two warnings about http.tlsCert in two days, got:\n%s", got)
		}
		putCertificates(t, d.config.HTTP.TLSCert, 90)
		if got := loggedAfter(2 * day); got != "" {
			t.Errorf("warned about a renewed certificate: %s", got)
		}
		stop()
		synctest.Wait()
	})
	if ends := certificateExpiries(config.Config{HTTP: config.HTTP{TLSCert: "no such file"}}); len(ends) != 0 {
		t.Errorf("got the expiry times %v for a file that does not exist", ends)
	}
}
