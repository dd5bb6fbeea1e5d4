package daemon

import (
	"crypto/tls"
	"crypto/x509"

	"sojourn/internal/textfile"
)

// loadRootCAs returns the system's CA certificates plus those in caFile, which is the "ca" setting.
// It returns nil, meaning only the system's certificates, if caFile is empty.
func loadRootCAs(caFile string) (*x509.CertPool, error) {
	rootCAs, err := textfile.LoadTrustedCAs(caFile)
	if err != nil {
		return nil, &settingError{"ca", err}
	}
	return rootCAs, nil
}

func newClientTLSConfig(rootCAs *x509.CertPool) *tls.Config {
	return &tls.Config{RootCAs: rootCAs, MinVersion: tls.VersionTLS12}
}

// clientTLSConfig returns a new TLS configuration for outbound connections that trusts the
// configured CAs. Each client needs a separate copy, because net/http modifies it.
func (d *Daemon) clientTLSConfig() *tls.Config { return newClientTLSConfig(d.rootCAs) }
