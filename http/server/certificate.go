package server

import (
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"time"
)

func newTLSConfig(t TLS, log *slog.Logger) (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: t.GetCertificate, NextProtos: t.ExtraProtocols}
	if t.GetCertificate != nil {
		return config, nil
	}
	reloader, err := newCertReloader(t, log, time.Now)
	if err != nil {
		return nil, err
	}
	config.GetCertificate = reloader.getCertificate
	return config, nil
}

// certReloader provides the server's TLS certificate, and reloads it when the certificate or key
// file changes.
type certReloader struct {
	files TLS
	log   *slog.Logger
	now   func() time.Time

	mu        sync.Mutex
	current   *tls.Certificate
	versions  [2]fileVersion
	checkedAt time.Time
}

// fileVersion detects changes to a file by its size and modification time.
type fileVersion struct {
	size    int64
	modTime time.Time
}

// newCertReloader loads the TLS certificate and key, and returns a certReloader that loads them
// again when their files change.
func newCertReloader(files TLS, log *slog.Logger, now func() time.Time) (*certReloader, error) {
	cr := &certReloader{files: files, log: log, now: now}
	if err := cr.reloadIfChanged(); err != nil {
		return nil, err
	}
	cr.checkedAt = now()
	return cr, nil
}

// getCertificate implements tls.Config.GetCertificate. It checks the files for changes at most once
// per ReloadInterval, and keeps the old certificate if the new one cannot be loaded.
func (cr *certReloader) getCertificate(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	cr.mu.Lock()
	defer cr.mu.Unlock()
	if now := cr.now(); now.Sub(cr.checkedAt) >= ReloadInterval {
		cr.checkedAt = now
		if err := cr.reloadIfChanged(); err != nil {
			cr.log.Error("cannot load the new certificate, so the old one stays in use: check the certificate and key files", "err", err)
		}
	}
	return cr.current, nil
}

// reloadIfChanged loads the certificate and key if either file has changed since the last
// successful load.
func (cr *certReloader) reloadIfChanged() error {
	versions, err := cr.statFiles()
	if err != nil {
		return fmt.Errorf("certificate: %w", err)
	}
	if versions == cr.versions {
		return nil
	}
	pair, err := cr.files.Load()
	if err != nil {
		return err
	}
	cr.current, cr.versions = &pair, versions
	return nil
}

// Load reads the certificate chain and private key, and returns an error if they do not match.
func (t TLS) Load() (tls.Certificate, error) {
	read := t.ReadFile
	if read == nil {
		read = os.ReadFile
	}
	cert, err := read(t.CertFile)
	key, keyErr := read(t.KeyFile)
	if err = errors.Join(err, keyErr); err != nil {
		return tls.Certificate{}, fmt.Errorf("certificate: %w", err)
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil && bytes.Contains(key, []byte("ENCRYPTED")) {
		err = errors.New("the key is encrypted: remove its passphrase with \"openssl pkey -in FILE -out NEW\"")
	}
	if err != nil {
		return pair, fmt.Errorf("certificate %s with key %s: %w", t.CertFile, t.KeyFile, err)
	}
	return pair, nil
}

// statFiles returns the size and modification time of the certificate file and of the key file, to
// detect changes.
func (cr *certReloader) statFiles() ([2]fileVersion, error) {
	var out [2]fileVersion
	for i, name := range [2]string{cr.files.CertFile, cr.files.KeyFile} {
		info, err := os.Stat(name)
		if err != nil {
			return out, err
		}
		out[i] = fileVersion{info.Size(), info.ModTime()}
	}
	return out, nil
}
