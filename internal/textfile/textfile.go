// Package textfile reads user-supplied keys, certificates and passwords from files, in any encoding
// that package textencoding accepts.
//
// The package also parses YAML with line numbers in errors (yaml.go), parses durations
// (duration.go), and suggests corrections for misspelled names (suggest.go).
package textfile

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"strings"
	"unicode/utf8"

	"sojourn/internal/textencoding"
)

const byteOrderMark = "\ufeff"

// DecodeArmored converts ASCII-armored data, such as PEM or base64, from UTF-8 or UTF-16 to plain
// ASCII. Input that does not decode to pure ASCII only loses its UTF-8 byte order mark, if any.
// Such input is either a binary key, which transcoding would corrupt, or text with harmless
// non-ASCII comments.
func DecodeArmored(raw []byte) []byte {
	text, err := textencoding.Decode(raw)
	if err == nil && !bytes.ContainsFunc(text, func(r rune) bool { return r >= utf8.RuneSelf }) {
		return text
	}
	return bytes.TrimPrefix(raw, []byte(byteOrderMark))
}

// ReadArmoredFile reads a file of keys or certificates and normalizes its text encoding with
// DecodeArmored.
func ReadArmoredFile(path string) ([]byte, error) {
	raw, err := os.ReadFile(path)
	return DecodeArmored(raw), err
}

// ReadCAFile returns a pool with only the CA certificates in the PEM or DER file at path.
func ReadCAFile(path string) (*x509.CertPool, error) {
	return appendCAFile(x509.NewCertPool(), path)
}

// LoadTrustedCAs returns a pool with the system's CA certificates and those in the file at path. If
// path is empty it returns nil, which crypto/tls treats as the system pool.
func LoadTrustedCAs(path string) (*x509.CertPool, error) {
	if path == "" {
		return nil, nil //nolint:nilnil // crypto/tls treats a nil pool as the system pool
	}
	system, err := x509.SystemCertPool()
	if err != nil { // some machines have no system CA certificates
		system = x509.NewCertPool()
	}
	return appendCAFile(system, path)
}

// appendCAFile adds the PEM or DER certificates in the file at path to pool, and returns pool. A
// file without a certificate is an error.
func appendCAFile(pool *x509.CertPool, path string) (*x509.CertPool, error) {
	data, err := ReadArmoredFile(path)
	if err != nil {
		return nil, err
	}
	if cert, err := x509.ParseCertificate(data); err == nil { // a DER certificate, as Windows exports it
		pool.AddCert(cert)
		return pool, nil
	}
	if !pool.AppendCertsFromPEM(data) {
		return nil, fmt.Errorf("%s contains no certificate: use a PEM or DER certificate file", path)
	}
	return pool, nil
}

// ParseCertificates parses the certificates in PEM data, or a single DER certificate. It returns an
// error if data contains no certificate.
func ParseCertificates(data []byte) ([]*x509.Certificate, error) {
	if cert, err := x509.ParseCertificate(data); err == nil {
		return []*x509.Certificate{cert}, nil
	}
	var certs []*x509.Certificate
	for {
		var block *pem.Block
		if block, data = pem.Decode(data); block == nil {
			break
		}
		if block.Type != "CERTIFICATE" {
			continue
		}
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("read a certificate: %w", err)
		}
		certs = append(certs, cert)
	}
	if len(certs) == 0 {
		return nil, errors.New("no certificate found: use a PEM or DER certificate file")
	}
	return certs, nil
}

// ReadPassword reads a file that contains one password, and strips trailing line endings. An empty
// password is an error.
func ReadPassword(path string) (string, error) {
	raw, err := os.ReadFile(path)
	if err != nil {
		return "", err
	}
	text, err := textencoding.Decode(raw)
	if err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
	}
	password := strings.TrimRight(string(text), "\r\n")
	if password == "" {
		return "", fmt.Errorf("%s is empty: write the password to it", path)
	}
	return password, nil
}
