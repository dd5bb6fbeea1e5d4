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

// keyPair is a certificate that follows its files.
type keyPair struct {
	files TLS
	log   *slog.Logger
	now   func() time.Time

	mu      sync.Mutex
	current *tls.Certificate
	stamp   [2]stamp
	looked  time.Time
}

// stamp tells one version of a file from another.
type stamp struct {
	size int64
	time time.Time
}

func newKeyPair(files TLS, log *slog.Logger, now func() time.Time) (*keyPair, error) {
	p := &keyPair{files: files, log: log, now: now}
	if err := p.load(); err != nil {
		return nil, err
	}
	p.looked = now()
	return p, nil
}

func (p *keyPair) certificate(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if now := p.now(); now.Sub(p.looked) >= ReloadInterval {
		p.looked = now
		if err := p.load(); err != nil {
			p.log.Error("cannot load the new certificate, so the old one stays in use: check the certificate and key files", "err", err)
		}
	}
	return p.current, nil
}

// load reads the files unless they are the ones in use.
func (p *keyPair) load() error {
	now, err := p.stamps()
	if err != nil {
		return fmt.Errorf("certificate: %w", err)
	}
	if now == p.stamp {
		return nil
	}
	pair, err := p.files.Load()
	if err != nil {
		return err
	}
	p.current, p.stamp = &pair, now
	return nil
}

// Load reads the certificate and its key. They must fit together.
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

func (p *keyPair) stamps() ([2]stamp, error) {
	var out [2]stamp
	for i, name := range [2]string{p.files.CertFile, p.files.KeyFile} {
		info, err := os.Stat(name)
		if err != nil {
			return out, err
		}
		out[i] = stamp{info.Size(), info.ModTime()}
	}
	return out, nil
}
