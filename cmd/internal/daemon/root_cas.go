package daemon

import (
	"crypto/tls"
	"crypto/x509"

	"sojourn/cmd/internal/textfile"
)

// authorities are those that the setting ca has beside the system's; nil: the system's alone.
func authorities(ca string) (*x509.CertPool, error) {
	known, err := textfile.KnownAuthorities(ca)
	if err != nil {
		return nil, &misconfigured{"ca", err}
	}
	return known, nil
}

func trusting(known *x509.CertPool) *tls.Config {
	return &tls.Config{RootCAs: known, MinVersion: tls.VersionTLS12}
}

// trust says whom this member believes where it calls others. Each that calls has one of its
// own, for HTTP writes into it.
func (d *Daemon) trust() *tls.Config { return trusting(d.known) }
