package autotls

import (
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"time"

	"sojourn/cmd/internal/secret"
)

// LocalName is the server name of the local certificate, whose key is derived from the cluster secret.
// With it, commands can verify a member even if the CA's certificate is missing or has expired.
const LocalName = "local.sojourn.internal"

// LocalRoots returns the CA certificates that verify the local certificate of members with the secret s.
func LocalRoots(s secret.Secret) (*x509.CertPool, error) {
	roots := x509.NewCertPool()
	for _, version := range s.Accepted() {
		_, der, err := signLocally(version, localCATemplate())
		if err != nil {
			return nil, err
		}
		root, err := x509.ParseCertificate(der)
		if err != nil {
			return nil, fmt.Errorf("read the local CA certificate: %w", err)
		}
		roots.AddCert(root)
	}
	return roots, nil
}

func newLocalCertificate(s secret.Secret) (*tls.Certificate, error) {
	key, der, err := signLocally(s, &x509.Certificate{
		Subject:  pkix.Name{CommonName: LocalName},
		DNSNames: []string{LocalName},
	})
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, err
}

func localCATemplate() *x509.Certificate {
	return &x509.Certificate{
		Subject:               pkix.Name{CommonName: "Sojourn local CA"},
		BasicConstraintsValid: true,
		IsCA:                  true,
	}
}

// signLocally issues a certificate that never expires. The derived key is both its key and its issuer's.
func signLocally(s secret.Secret, template *x509.Certificate) (*ecdsa.PrivateKey, []byte, error) {
	key, err := parseKey(s.Derive(secret.LocalTLS))
	if err != nil {
		return nil, nil, err
	}
	template.NotBefore = time.Unix(0, 0)
	template.NotAfter = time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC) // RFC 5280, section 4.1.2.5
	der, err := x509.CreateCertificate(rand.Reader, template, localCATemplate(), key.Public(), key)
	if err != nil {
		return nil, nil, fmt.Errorf("sign a local certificate: %w", err)
	}
	return key, der, nil
}
